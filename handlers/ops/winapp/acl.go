package winapp

import (
	"crypto/sha1"
	"encoding/binary"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Access lists are edited in SDDL (https://learn.microsoft.com/windows/win32/secauthz/ace-strings).

const (
	serviceName = "comanda"

	// modifyRights lack the rights to change an access list, and to delete a file against its own list.
	modifyRights = "0x1301bf"
	// changeRights are the part of modifyRights that writes or deletes.
	changeRights = "0x10116"
)

// serviceSID is what `sc showsid` prints for a name in ASCII. Unlike a lookup it needs no installed service.
func serviceSID(name string) string {
	var wide []byte
	for _, letter := range []byte(strings.ToUpper(name)) {
		wide = append(wide, letter, 0)
	}
	sum := sha1.Sum(wide)
	sid := "S-1-5-80"
	for part := range slices.Chunk(sum[:], 4) {
		sid += fmt.Sprint("-", binary.LittleEndian.Uint32(part))
	}
	return sid
}

var (
	serviceEntries = regexp.MustCompile(`\([AD];[^()]*;` + serviceSID(serviceName) + `\)`)
	// leadingDenials ends where a new entry keeps the canonical order: own denials, own grants, inherited entries.
	leadingDenials = regexp.MustCompile(`^D:[A-Z]*(\(D;(OI|CI|NP|IO)*;[^()]*\))*`)

	programEndings = []string{".exe", ".com", ".dll", ".msi", ".bat", ".cmd", ".ps1", ".vbs", ".lnk"}
)

func withoutService(acl string) string { return serviceEntries.ReplaceAllString(acl, "") }

// withService is the access list of a file or folder of a shop that the service runs. A folder also names the shop's owner,
// because the service's private files admit only the accounts that their folder names. A program stays out of the service's
// reach, since a person will run it.
func withService(acl, name string, isFolder bool, owner string) string {
	acl = withoutService(acl)
	sid := serviceSID(serviceName)
	switch {
	case isFolder:
		acl = withEntry(acl, "(A;OICI;"+modifyRights+";;;"+owner+")")
		return withEntry(acl, "(A;OICI;"+modifyRights+";;;"+sid+")")
	case slices.Contains(programEndings, strings.ToLower(filepath.Ext(name))):
		return withEntry(acl, "(D;;"+changeRights+";;;"+sid+")")
	}
	return withEntry(acl, "(A;;"+modifyRights+";;;"+sid+")")
}

func withEntry(acl, entry string) string {
	if strings.Contains(acl, entry) {
		return acl
	}
	head := leadingDenials.FindString(acl)
	return head + entry + acl[len(head):]
}
