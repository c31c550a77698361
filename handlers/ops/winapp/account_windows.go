package winapp

import (
	"fmt"
	"os"
	"strings"
	"unsafe"

	"golang.org/x/sys/windows"
)

func isElevated() bool {
	administrators, err := windows.CreateWellKnownSid(windows.WinBuiltinAdministratorsSid)
	if err != nil {
		return false
	}
	member, _ := windows.Token(0).IsMember(administrators) // false while UAC filters the group, and after an error
	return member
}

// ownerOf is the SID of the person who has made the shop's folder. If an elevated process did, it is that of the desktop's
// user, or else of this process. The database's owner does not count, since any user may have put a file there.
func ownerOf(s shop) (string, error) {
	descriptor, err := windows.GetNamedSecurityInfo(s.folder(), windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err != nil {
		return "", fmt.Errorf("find the owner of %s: %w", s.folder(), err)
	}
	owner, _, _ := descriptor.Owner() // nil after an error
	if owner != nil && isPerson(owner.String()) {
		return owner.String(), nil
	}
	atDesktop, _, kind, _ := windows.LookupSID("", desktopUser()) // no kind after an error
	if kind == windows.SidTypeUser {
		return atDesktop.String(), nil
	}
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return "", err
	}
	return user.User.Sid.String(), nil
}

// isPerson reports whether a SID is that of an account of the PC, of a domain or of Entra ID.
func isPerson(sid string) bool {
	return strings.HasPrefix(sid, "S-1-5-21-") || strings.HasPrefix(sid, "S-1-12-1-")
}

// desktopAppData is %LOCALAPPDATA%, unless this terminal was elevated with another account than the one that is signed in.
// A double click does not open the shop of that other account.
func desktopAppData() (string, error) {
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return "", err
	}
	own, _, _, err := user.User.Sid.LookupAccount("")
	if err != nil {
		return "", fmt.Errorf("find this terminal's account (%w): name the shop's database with --db", err)
	}
	if !strings.EqualFold(own, desktopUser()) {
		return "", fmt.Errorf("this terminal runs as %s, who is not the user of this desktop: name the shop's database with --db; "+
			`it is usually C:\Users\NAME\AppData\Local\comanda\comanda.db`, own)
	}
	return os.UserCacheDir()
}

var querySession = windows.NewLazySystemDLL("wtsapi32.dll").NewProc("WTSQuerySessionInformationW")

// desktopUser is the name of the account that is signed in to this session, or "".
func desktopUser() string {
	const (
		thisServer  = 0          // WTS_CURRENT_SERVER_HANDLE
		thisSession = 0xFFFFFFFF // WTS_CURRENT_SESSION
		userName    = 5          // WTSUserName
	)
	var name *uint16
	var size uint32
	ok, _, _ := querySession.Call(thisServer, thisSession, userName, uintptr(unsafe.Pointer(&name)), uintptr(unsafe.Pointer(&size)))
	if ok == 0 {
		return ""
	}
	defer windows.WTSFreeMemory(uintptr(unsafe.Pointer(name)))
	return windows.UTF16PtrToString(name)
}
