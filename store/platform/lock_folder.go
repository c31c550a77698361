package platform

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
)

// LockFolder returns a private folder for locks among this user's processes, and makes it if need be. On Linux it is in /dev/shm,
// which a service with systemd's PrivateTmp shares with a shell.
func LockFolder() (string, error) {
	const sharedMemory = "/dev/shm"
	if runtime.GOOS == "linux" {
		folder, err := ownFolderIn(sharedMemory)
		if err == nil {
			return folder, nil
		}
	}
	return ownFolderIn(os.TempDir())
}

func ownFolderIn(parent string) (string, error) {
	folder := filepath.Join(parent, fmt.Sprintf("comanda-locks-%d", max(0, os.Geteuid()))) // on Windows the parent is the user's own
	err := os.Mkdir(folder, 0o700)
	if err == nil {
		return folder, nil
	}
	if !errors.Is(err, os.ErrExist) {
		return "", err
	}
	info, err := Lstat(folder)
	if err != nil {
		return "", err
	}
	if !info.IsDir() || !IsOwn(info) {
		return "", fmt.Errorf("%s is no folder of this user", folder)
	}
	return folder, nil
}
