package engine

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// DropCache has the next read of a synced file come from its disk.
func DropCache(f *os.File) { _ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }

// Inode tells the file from its copies. It is 0 on a filesystem whose numbers may change with a mount.
func (db *DB) Inode() int64 {
	if db.OnServer() {
		return 0
	}
	space, _ := SpaceUnder(filepath.Dir(db.path))
	st, ok := db.identity.file.Sys().(*syscall.Stat_t)
	if !ok || slices.Contains([]string{"FAT", "exFAT", "FUSE"}, space.Filesystem) {
		return 0
	}
	return int64(st.Ino)
}
