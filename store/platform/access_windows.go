package platform

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/windows"
)

func inheritOwner(_, _ string) {}

func otherWriters(string) string { return "" }

// A new file inherits the rights of its folder, whichever user makes it.
func isOwn(*FileInfo) bool { return true }

func createPrivate(path string) (*os.File, error) {
	security, err := privateAttributes(path)
	if err != nil {
		return nil, err
	}
	how := opening{
		access:      windows.GENERIC_WRITE,
		share:       windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE,
		disposition: windows.CREATE_NEW,
		security:    security,
	}
	return how.open(path)
}

// privateAttributes are for a new private file. They are nil where it should inherit its folder's list.
func privateAttributes(path string) (*windows.SecurityAttributes, error) {
	if !keepsOurAccounts(filepath.Dir(path)) {
		return nil, nil
	}
	descriptor, err := privateDescriptor(path, false)
	if err != nil {
		return nil, err
	}
	return &windows.SecurityAttributes{Length: uint32(unsafe.Sizeof(windows.SecurityAttributes{})), SecurityDescriptor: descriptor}, nil
}

func keepsOurAccounts(dir string) bool {
	v, err := volumeOf(dir)
	if err != nil { // the safe side is a private file
		return true
	}
	return v.keepsOurAccounts()
}

func privateDescriptor(path string, isFolder bool) (*windows.SECURITY_DESCRIPTOR, error) {
	user, err := currentUser()
	if err != nil {
		return nil, err
	}
	inherited, _ := grantsOf(filepath.Dir(path)) // a list that can't be read admits no further account
	return windows.SecurityDescriptorFromString(privateACL(user, inherited, isFolder))
}

func currentUser() (sid string, err error) {
	token, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return "", fmt.Errorf("find this process's account: %w", err)
	}
	return token.User.Sid.String(), nil
}

func protect(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !keepsOurAccounts(filepath.Dir(path)) {
		return nil
	}
	descriptor, err := privateDescriptor(path, info.IsDir())
	if err != nil {
		return err
	}
	return setACL(path, descriptor)
}

func copyACL(path, like string) error {
	if !keepsOurAccounts(filepath.Dir(path)) {
		return nil
	}
	descriptor, err := windows.GetNamedSecurityInfo(like, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return err
	}
	return setACL(path, descriptor)
}

func inheritACL(path string) error {
	if !keepsOurAccounts(filepath.Dir(path)) { // it has no list of its own
		return nil
	}
	user, err := currentUser()
	if err != nil {
		return err
	}
	own, err := windows.SecurityDescriptorFromString("D:(A;;FA;;;" + user + ")") // in case the folder hands nothing down
	if err != nil {
		return err
	}
	acl, _, err := own.DACL()
	if err != nil {
		return err
	}
	const parts = windows.DACL_SECURITY_INFORMATION | windows.UNPROTECTED_DACL_SECURITY_INFORMATION
	return windows.SetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, parts, nil, nil, acl, nil)
}

// setACL stores a list as it is. Microsoft advises SetSecurityInfo for files, which also hands a list down to a folder's
// contents. Ours are new and have none, and under Wine that call mixes the parent's entries in.
func setACL(path string, descriptor *windows.SECURITY_DESCRIPTOR) error {
	how := forAttributes
	how.access |= windows.READ_CONTROL | windows.WRITE_DAC
	f, err := how.open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := windows.SetKernelObjectSecurity(windows.Handle(f.Fd()), windows.DACL_SECURITY_INFORMATION, descriptor); err != nil {
		return &fs.PathError{Op: "set the access list of", Path: path, Err: err}
	}
	return nil
}

// errNoACL says that a file is open to all users, as every file on FAT is.
var errNoACL = errors.New("it has no access list")

func grantsOf(path string) ([]grant, error) {
	descriptor, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return nil, &fs.PathError{Op: "read the access list of", Path: path, Err: err}
	}
	if descriptor == nil {
		return nil, errNoACL
	}
	acl, _, _ := descriptor.DACL() // its error says that there is none
	if acl == nil {
		return nil, errNoACL
	}
	var grants []grant
	for i := range uint32(acl.AceCount) {
		var entry *windows.ACCESS_ALLOWED_ACE
		if err := windows.GetAce(acl, i, &entry); err != nil {
			return nil, err
		}
		if entry.Header.AceType != windows.ACCESS_ALLOWED_ACE_TYPE {
			continue
		}
		grants = append(grants, grant{
			sid:         (*windows.SID)(unsafe.Pointer(&entry.SidStart)).String(),
			mask:        uint32(entry.Mask),
			inheritOnly: entry.Header.AceFlags&windows.INHERIT_ONLY_ACE != 0,
			forFiles:    entry.Header.AceFlags&windows.OBJECT_INHERIT_ACE != 0,
		})
	}
	return grants, nil
}

func exposure(path string) (fs.FileMode, string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, "", err
	}
	grants, err := grantsOf(path)
	if errors.Is(err, errNoACL) {
		return info.Mode().Type() | 0o666, "move it to a private folder on an NTFS disk", nil
	}
	if err != nil {
		return 0, "", err
	}
	user, err := currentUser()
	if err != nil {
		return 0, "", err
	}
	mode, fix := exposureByACL(path, user, grants, info.IsDir())
	return mode, fix, nil
}
