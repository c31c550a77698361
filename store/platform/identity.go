package platform

import "path/filepath"

// Identity tells a file from its copies. Unlike a FileID it outlasts a reboot, so it can be stored. A part that is unknown is 0.
type Identity struct {
	Inode  int64
	BornAt int64 // Unix nanoseconds. A copy often gets the inode of the deleted file whose place it takes.
}

// IdentityOf does not open the file for its contents, so it is safe on an open database. Both parts are unknown on FAT and
// FUSE, where a mount may change the inodes, and the time zone of the birth times.
func IdentityOf(path string) Identity {
	info, err := Stat(path)
	if err != nil {
		return Identity{}
	}
	if !KeepsInodes(filepath.Dir(path)) {
		return Identity{}
	}
	return Identity{Inode: int64(info.ID.Inode), BornAt: max(0, birthTime(path, info))}
}

// Differs reports whether two identities prove two files.
func (id Identity) Differs(other Identity) bool {
	differ := func(a, b int64) bool { return a != 0 && b != 0 && a != b }
	return differ(id.Inode, other.Inode) || differ(id.BornAt, other.BornAt)
}
