//go:build unix

package platform

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

func createPrivate(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
}

func protect(string) error { return nil }

func copyACL(_, _ string) error { return nil }

func inheritACL(string) error { return nil }

func inheritOwner(path, like string) {
	if os.Geteuid() != 0 {
		return
	}
	var model syscall.Stat_t
	err := syscall.Stat(like, &model)
	if err != nil {
		err = syscall.Stat(filepath.Dir(like), &model)
	}
	if err != nil {
		return
	}
	_ = os.Lchown(path, int(model.Uid), int(model.Gid)) // FAT has no owners
}

func exposure(path string) (fs.FileMode, string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, "", err
	}
	return info.Mode(), "", nil
}

func isOwn(info *FileInfo) bool {
	stat, hasOwner := info.Sys().(*syscall.Stat_t)
	return !hasOwner || int(stat.Uid) == os.Geteuid()
}
