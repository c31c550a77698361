package platform

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"
)

// FileID identifies a file whatever its name is. A copy has another one.
type FileID struct {
	Device uint64 // on Windows, the volume's serial number
	Inode  uint64 // on Windows, the file index
}

// FileInfo is fs.FileInfo with the facts that package os leaves to each system.
type FileInfo struct {
	fs.FileInfo
	ID        FileID
	Links     uint64    // how many names the file has
	Allocated int64     // bytes of the disk that it occupies
	Changed   time.Time // its last write or rename; only on Windows may a copy keep it
}

// Stat is os.Stat. It takes and drops no lock, so it is safe on an open database.
//
// Compare the IDs instead of calling os.SameFile. On Windows that reads the ID by name at the time of the comparison, and
// so takes a replaced file for the same one.
func Stat(path string) (*FileInfo, error) { return stat(path, true) }

// Lstat is Stat, and does not follow a symbolic link.
func Lstat(path string) (*FileInfo, error) { return stat(path, false) }

// Fstat is Stat for an open file.
func Fstat(f *os.File) (*FileInfo, error) { return fstat(f) }

// SameFile reports whether two paths exist and name one file.
func SameFile(a, b string) bool {
	first, err := Stat(a)
	if err != nil {
		return false
	}
	_, same := SizeIfSame(b, first.ID)
	return same
}

// SizeIfSame returns the size of the file at path, if that file has the given ID. It is cheap enough for every commit.
func SizeIfSame(path string, id FileID) (size int64, same bool) {
	size, same = sizeWithoutTimes(path, id)
	if same {
		return size, true
	}
	info, err := Stat(path)
	if err != nil {
		return 0, false
	}
	return info.Size(), info.ID == id
}

// Allocate reserves size bytes of the disk for f.
func Allocate(f *os.File, size int64) error {
	err := fallocate(f, size)
	if !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	_, err = io.CopyN(io.NewOffsetWriter(f, 0), rand.Reader, size) // random, since a filesystem may compress
	return err
}

// CopyFromDisk copies a synced file to w as the disk returns it, and not from the system's cache.
func CopyFromDisk(w io.Writer, f *os.File) (int64, error) { return copyFromDisk(w, f) }

// OpenFile is os.OpenFile for a file that exists. It waits for a virus scanner.
func OpenFile(path string, flag int) (f *os.File, err error) {
	err = whileHeld(isHeld, func() error {
		f, err = os.OpenFile(path, flag, 0)
		return err
	})
	return f, err
}

// Rename is os.Rename. It waits for a virus scanner: see whileHeld.
func Rename(from, to string) error {
	return whileHeld(isHeld, func() error { return os.Rename(from, to) })
}

// SyncName makes the name of a new or renamed file, which is no open database, outlast a power cut.
func SyncName(path string) error { return syncName(path) }

// SyncFolderOf makes the names beside a file outlast a power cut, and also their removals. It does not open that file.
func SyncFolderOf(path string) error { return syncFolderOf(path) }

// OpenToSync opens another program's file with the least rights that a read and a sync need. That program can still remove it.
func OpenToSync(path string) (*os.File, error) { return openToSync(path) }

// Remove is os.Remove. It waits for a virus scanner.
func Remove(path string) error {
	return whileHeld(isHeld, func() error { return os.Remove(path) })
}

// RemoveAll is os.RemoveAll. It waits for a virus scanner.
func RemoveAll(path string) error { return removeAll(path) }

// longestHold is how long another program may keep a file open before an operation on it fails.
const longestHold = 3 * time.Second

// whileHeld retries an operation with backoff while its error says that another program has the file open. On Windows a
// virus scanner or an indexer opens every new file for a moment, and meanwhile it can't be renamed or removed.
func whileHeld(isHeld func(error) bool, operation func() error) error {
	var waited time.Duration // without the attempts, since a scanner can also delay one for seconds
	backoff := time.Millisecond
	for {
		err := operation()
		if !isHeld(err) {
			return err
		}
		if waited >= longestHold {
			return fmt.Errorf("%w (another program, such as a virus scanner, may have the file open)", err)
		}
		time.Sleep(backoff)
		waited += backoff
		backoff = min(2*backoff, 200*time.Millisecond)
	}
}

// IsErrno is errors.Is for ENOSPC, EDQUOT, EROFS, EIO and ENODEV. It also matches the codes that Windows has for them.
func IsErrno(err error, errno syscall.Errno) bool {
	for _, code := range nativeErrnos[errno] {
		if errors.Is(err, code) {
			return true
		}
	}
	return errors.Is(err, errno)
}

// RenameAndSync is os.Rename. It waits for a virus scanner that has one of the files open, and tries to sync the new name.
func RenameAndSync(from, to string) error {
	if err := Rename(from, to); err != nil {
		return err
	}
	_ = SyncName(to) // an error would say that the file has its old name
	return nil
}
