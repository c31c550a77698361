//go:build unix

package platform

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

const (
	// NoFollow is the flag that makes os.OpenFile fail at a symbolic link.
	NoFollow = syscall.O_NOFOLLOW
	// LocklessVFS is the name of SQLite's VFS that takes no locks.
	LocklessVFS = "unix-none"
)

var nativeErrnos map[syscall.Errno][]syscall.Errno

func stat(path string, follow bool) (*FileInfo, error) {
	if follow {
		return extended(os.Stat(path))
	}
	return extended(os.Lstat(path))
}

func fstat(f *os.File) (*FileInfo, error) { return extended(f.Stat()) }

func extended(info fs.FileInfo, err error) (*FileInfo, error) {
	if err != nil {
		return nil, err
	}
	sys := info.Sys().(*syscall.Stat_t)
	return &FileInfo{
		FileInfo:  info,
		ID:        FileID{Device: uint64(sys.Dev), Inode: uint64(sys.Ino)},
		Links:     uint64(sys.Nlink),
		Allocated: int64(sys.Blocks) * 512,
		Changed:   changeTime(info),
	}, nil
}

func copyFromDisk(w io.Writer, f *os.File) (int64, error) {
	dropCache(f)
	return io.Copy(w, f)
}

// isHeld is never true, since an open file can be renamed and removed.
func isHeld(error) bool { return false }

func openToSync(path string) (*os.File, error) { return os.Open(path) }

func syncName(path string) error { return syncFolderOf(path) }

func syncFolderOf(path string) error {
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close()
	err = dir.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) { // some shares sync no directory
		return nil
	}
	return err
}

func removeAll(path string) error { return os.RemoveAll(path) }

func finalPath(path string) (string, error) { return filepath.EvalSymlinks(path) }
