//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"comanda/handlers/ops/drives"
)

// adoptFolder opens the folder of backups on a mounted drive, and makes it if it is missing. It gives the folder and the
// backups directly in it to the service, whose user had another number on the box that wrote them.
//
// Other users may change the drive meanwhile, so each name is opened once, without following a link.
func adoptFolder(top string, service owner) (*os.File, error) {
	path := filepath.Join(top, drives.Folder)
	err := os.Mkdir(path, 0o700)
	if err != nil && !errors.Is(err, os.ErrExist) {
		return nil, err
	}
	folder, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	if err := adoptBackups(folder, service); err != nil {
		_ = folder.Close() // nothing was written to it
		return nil, fmt.Errorf("give %s to the service: %w", path, err)
	}
	return folder, nil
}

func adoptBackups(folder *os.File, service owner) error {
	names, err := folder.Readdirnames(0)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !strings.HasSuffix(name, ".tar.age") {
			continue
		}
		// One file that is damaged or immutable must not bar the drive.
		_ = adopt(folder, name, unix.S_IFREG, service)
	}
	return adopt(folder, ".", unix.S_IFDIR, service)
}

// adopt changes the owner of a name in a folder, if it is of the wanted type.
func adopt(folder *os.File, name string, wantedType uint32, service owner) error {
	fd, err := unix.Openat(int(folder.Fd()), name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	var file unix.Stat_t
	if err := unix.Fstat(fd, &file); err != nil {
		return err
	}
	fileType := file.Mode & unix.S_IFMT
	hasOtherName := fileType == unix.S_IFREG && file.Nlink > 1 // which may be that of any file on the drive
	if fileType != wantedType || hasOtherName || int(file.Uid) == service.uid {
		return nil
	}
	return unix.Fchownat(fd, "", service.uid, service.gid, unix.AT_EMPTY_PATH)
}
