package platform

import (
	"io/fs"
	"os"
)

// CreatePrivate makes a new file for writing that other users can't read, and fails if the name is taken. On Windows the
// file gets an access list of its own: see privateACL.
func CreatePrivate(path string) (*os.File, error) { return createPrivate(path) }

// Protect gives the access list of CreatePrivate to a file or a folder that was just made with a private mode, which
// Windows ignores. Elsewhere it does nothing.
func Protect(path string) error { return protect(path) }

// CopyACL gives a file the access list of the file like. Only Windows needs it.
func CopyACL(path, like string) error { return copyACL(path, like) }

// InheritACL drops a file's own access list for that of its folder. Only Windows needs it.
func InheritACL(path string) error { return inheritACL(path) }

// InheritOwner gives a file that root has made the owner of the file like, or else of like's directory. On Windows the
// access list does that job.
func InheritOwner(path, like string) { inheritOwner(path, like) }

// Exposure returns a mode whose last six bits say what other users may do with a file or a folder. On Windows it is derived
// from the access list, and fix is the advice that takes the place of a chmod. Elsewhere fix is "".
func Exposure(path string) (mode fs.FileMode, fix string, err error) { return exposure(path) }

// IsOwn reports whether a file belongs to this process's user, so that its owner can use the files that this process makes beside it.
func IsOwn(info *FileInfo) bool { return isOwn(info) }
