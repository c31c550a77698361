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

func otherWriters(path string) string {
	info, err := os.Stat(path)
	if err != nil {
		return "" // reading the file fails too, and says why
	}
	stat, hasOwner := info.Sys().(*syscall.Stat_t)
	if !hasOwner || info.Mode()&0o022 == 0 {
		return ""
	}
	usage, _ := usageOf(path) // an unknown filesystem has modes
	rights := fileRights{mode: info.Mode(), uid: int(stat.Uid), gid: int(stat.Gid), filesystems: []string{usage.Filesystem, networkFilesystem(path)}}
	passwd, _ := os.ReadFile("/etc/passwd") // without these files no account is known
	groups, _ := os.ReadFile("/etc/group")
	return rights.otherWriters(os.Geteuid(), string(passwd), string(groups))
}
