package platform

import (
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// OtherWriters says who may write a file beside its owner, root and this process's user, such as "everybody". It is "" if
// nobody may, and on a filesystem without modes, which includes all of Windows.
func OtherWriters(path string) string { return otherWriters(path) }

// withoutModes are the filesystems and shared folders on which a file's mode is, or often is, made up by the mount.
var withoutModes = []string{"FAT", "exFAT", "NTFS", "FUSE", "SMB", "AFP", "WebDAV", "9P", "VirtualBox's shared folders",
	"VMware's shared folders", "virtiofs", "AppleVirtIOFS", "fakeowner", "prl_fs"}

// fileRights is what decides who may write a file on Unix.
type fileRights struct {
	mode        fs.FileMode
	uid, gid    int
	filesystems []string // the names that its filesystem has
}

// otherWriters is OtherWriters for the user self, with the texts of /etc/passwd and /etc/group. Package os/user can't list
// a group's members.
func (f fileRights) otherWriters(self int, passwd, groups string) string {
	hasNoModes := slices.ContainsFunc(f.filesystems, func(name string) bool { return slices.Contains(withoutModes, name) })
	if hasNoModes || f.mode&0o022 == 0 {
		return ""
	}
	if f.mode&0o002 != 0 {
		return "everybody"
	}
	owner, gid := strconv.Itoa(f.uid), strconv.Itoa(f.gid)
	group, isGroupListed := gid, false
	var members []string
	for _, entry := range accountEntries(groups) { // name:password:gid:members
		if entry[2] == gid {
			group, isGroupListed = entry[0], true
			members = append(members, strings.Split(entry[3], ",")...)
		}
	}
	trusted, isOwnerListed := []string{""}, false
	for _, entry := range accountEntries(passwd) { // name:password:uid:gid
		isOwnerListed = isOwnerListed || entry[2] == owner
		if slices.Contains([]string{"0", owner, strconv.Itoa(self)}, entry[2]) {
			trusted = append(trusted, entry[0])
		} else if entry[3] == gid {
			members = append(members, entry[0])
		}
	}
	for _, member := range members {
		if !slices.Contains(trusted, member) {
			return member + " of the group " + group
		}
	}
	// The accounts of a directory service, of macOS or of a container's host are not in these files. A private group
	// commonly has its user's number.
	isKnown := isGroupListed && isOwnerListed
	if !isKnown && gid != owner {
		return "the group " + group + ", whose members are not known,"
	}
	return ""
}

// accountEntries splits the lines of /etc/passwd or /etc/group into at least four fields.
func accountEntries(text string) (entries [][]string) {
	for line := range strings.Lines(text) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) >= 4 && !strings.HasPrefix(line, "#") {
			entries = append(entries, fields)
		}
	}
	return entries
}
