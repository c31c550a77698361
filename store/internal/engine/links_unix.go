//go:build unix

package engine

import (
	"os"
	"path/filepath"
	"syscall"
)

// links is how many names a file has. SQLite knows a file by one of them
// (https://sqlite.org/howtocorrupt.html, 2.5).
func links(st os.FileInfo) uint64 {
	if s, ok := st.Sys().(*syscall.Stat_t); ok {
		return uint64(s.Nlink)
	}
	return 1
}

// SameDisk reports whether two paths may be on one filesystem.
func SameDisk(a, b string) bool {
	var x, y syscall.Stat_t
	return syscall.Stat(a, &x) != nil || syscall.Stat(b, &y) != nil || x.Dev == y.Dev
}

// InheritOwner gives a file that root has made the owner of the file like, or else of like's directory.
func InheritOwner(path, like string) {
	var st syscall.Stat_t
	if os.Geteuid() == 0 && (syscall.Stat(like, &st) == nil || syscall.Stat(filepath.Dir(like), &st) == nil) {
		_ = os.Lchown(path, int(st.Uid), int(st.Gid)) // FAT has no owners
	}
}
