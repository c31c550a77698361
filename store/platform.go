package store

import (
	"io/fs"
	"os"
	"syscall"

	"comanda/store/internal/platform"
)

// These are the calls for files beside the database, such as settings, secrets and backups, that differ between systems.

// SameDisk reports whether two paths may be on one disk.
func SameDisk(a, b string) bool { return platform.SameDisk(a, b) }

// RemovableDisks lists the roots of the other disks that could take a backup of the path beside.
func RemovableDisks(beside string) []string { return platform.RemovableDisks(beside) }

// InheritOwner gives a file that root has made the owner of the file like, or else of like's directory.
func InheritOwner(path, like string) { platform.InheritOwner(path, like) }

// CreatePrivate makes a new file for writing that other users can't read, and fails if the name is taken.
func CreatePrivate(path string) (*os.File, error) { return platform.CreatePrivate(path) }

// InheritACL gives a private file the access list of its folder on Windows. Elsewhere it does nothing.
func InheritACL(path string) error { return platform.InheritACL(path) }

// FileExposure returns a mode whose last six bits say what other users may do with a file. On Windows it is derived from
// the access list, and fix is the advice that takes the place of a chmod. Elsewhere fix is "".
func FileExposure(path string) (mode fs.FileMode, fix string, err error) {
	return platform.Exposure(path)
}

// OtherWriters says who may write a file beside its owner, root and this process's user, such as "everybody". It is "" if
// nobody may, and on a filesystem without modes.
func OtherWriters(path string) string { return platform.OtherWriters(path) }

// RealPath is filepath.EvalSymlinks, as the store resolves the path of a database.
func RealPath(path string) (string, error) {
	real, err := platform.RealPath(path)
	if err != nil {
		return "", err
	}
	return platform.AsStored(real), nil
}

// RenameFile is os.Rename. It waits for a virus scanner that has one of the files open, and tries to sync the new name.
func RenameFile(from, to string) error {
	if err := platform.Rename(from, to); err != nil {
		return err
	}
	_ = platform.SyncName(to) // an error would say that the file has its old name
	return nil
}

// RemoveFile is os.Remove. It waits for a virus scanner that has the file open.
func RemoveFile(path string) error { return platform.Remove(path) }

// RemoveTree is os.RemoveAll, and waits as RemoveFile does.
func RemoveTree(path string) error { return platform.RemoveAll(path) }

// IsErrno is errors.Is for ENOSPC, EDQUOT, EROFS, EIO and ENODEV. It also matches the codes that Windows has for them.
func IsErrno(err error, errno syscall.Errno) bool { return platform.IsErrno(err, errno) }
