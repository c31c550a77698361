//go:build unix

package setup

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// writable is false on a read-only mount too, such as /etc under the packaged unit.
func writable(path string) bool { return unix.Access(path, unix.W_OK) == nil }

// keepOwner gives a new file the group and the owner of the old one, as far as this user may.
func keepOwner(f *os.File, old fs.FileInfo) {
	if s, ok := old.Sys().(*syscall.Stat_t); ok {
		_ = f.Chown(-1, int(s.Gid))
		_ = f.Chown(int(s.Uid), -1)
	}
}
