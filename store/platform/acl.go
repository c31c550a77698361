package platform

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// The rules for the access control lists of Windows.

// grant is an entry of an access list that allows something.
type grant struct {
	sid         string
	mask        uint32
	inheritOnly bool // it does not apply to the folder itself
	forFiles    bool // new files in the folder inherit it
}

// The bits of a mask (https://learn.microsoft.com/windows/win32/fileio/file-access-rights-constants).
const (
	genericAll  = 0x10000000
	readRights  = genericAll | 0x80000000 | 0x1 // GENERIC_READ, FILE_READ_DATA
	writeRights = genericAll | 0x40000000 | 0x2 // GENERIC_WRITE, FILE_WRITE_DATA
)

// Well-known SIDs (https://learn.microsoft.com/windows/win32/secauthz/well-known-sids).
const (
	sidSystem         = "S-1-5-18"
	sidAdministrators = "S-1-5-32-544"
	sidCreatorPrefix  = "S-1-3-" // placeholders for a new file's creator
	sidDomainPrefix   = "S-1-5-21-"
	ridDomainUsers    = "-513"
)

var broadGroups = []string{
	"S-1-1-0",      // Everyone
	"S-1-2-0",      // Local
	"S-1-5-2",      // Network
	"S-1-5-4",      // Interactive
	"S-1-5-3",      // Batch
	"S-1-5-6",      // Service
	"S-1-5-7",      // Anonymous
	"S-1-5-11",     // Authenticated Users
	"S-1-5-32-545", // Users
	"S-1-5-32-546", // Guests
}

// isBroad reports whether a grant is for a group that accounts belong to without being chosen.
func (g grant) isBroad() bool {
	isDomainUsers := strings.HasPrefix(g.sid, sidDomainPrefix) && strings.HasSuffix(g.sid, ridDomainUsers)
	return isDomainUsers || slices.Contains(broadGroups, g.sid)
}

// privateACL is the access list, in SDDL, of a private file or folder that user makes in a folder with the given grants.
// It admits the user, the system and the administrators. Accounts that the folder names as writers keep their rights, so
// that a shop's owner and its service can each use what the other has made.
func privateACL(user string, folder []grant, isFolder bool) string {
	inheritance := ""
	if isFolder {
		inheritance = "OICI"
	}
	acl := "D:P" // protected: it inherits nothing
	trusted := []string{user, sidSystem, sidAdministrators}
	for _, sid := range trusted {
		acl += fmt.Sprintf("(A;%s;FA;;;%s)", inheritance, sid)
	}
	for _, g := range folder {
		writesFiles := g.forFiles && g.mask&writeRights != 0
		isNamed := !g.isBroad() && !strings.HasPrefix(g.sid, sidCreatorPrefix)
		if writesFiles && isNamed && !slices.Contains(trusted, g.sid) {
			acl += fmt.Sprintf("(A;%s;%#x;;;%s)", inheritance, g.mask, g.sid)
		}
	}
	return acl
}

// exposureByACL is Exposure for a file or a folder with the given grants. The advice keeps the rights of user, who may have
// them through a broad group alone. Its commands work in cmd and PowerShell, in any language of Windows.
func exposureByACL(path, user string, grants []grant, isFolder bool) (mode fs.FileMode, fix string) {
	mode = 0o600
	rights := "F"
	if isFolder {
		mode = fs.ModeDir | 0o700
		rights = "(OI)(CI)F"
	}
	var groups []string
	for _, g := range grants {
		if !g.isBroad() || g.inheritOnly {
			continue
		}
		if g.mask&readRights != 0 {
			mode |= 0o044
		}
		if g.mask&writeRights != 0 {
			mode |= 0o022
		}
		if !slices.Contains(groups, "*"+g.sid) {
			groups = append(groups, "*"+g.sid)
		}
	}
	const advice = "run `icacls \"%[1]s\" /inheritance:d /grant \"*%[2]s:%[3]s\"` and then `icacls \"%[1]s\" /remove:g %[4]s`"
	return mode, fmt.Sprintf(advice, path, user, rights, strings.Join(groups, " "))
}
