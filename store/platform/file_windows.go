package platform

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

const (
	// NoFollow is no flag here. Making a symbolic link is a privilege, and FILE_FLAG_OPEN_REPARSE_POINT would also bypass
	// the drivers behind compressed and cloud files.
	NoFollow = 0
	// LocklessVFS is the name of SQLite's VFS that takes no locks.
	LocklessVFS = "win32-none"

	shareAll = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
)

var nativeErrnos = map[syscall.Errno][]syscall.Errno{
	syscall.ENOSPC: {windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL},
	syscall.EDQUOT: {windows.ERROR_DISK_QUOTA_EXCEEDED},
	syscall.EROFS:  {windows.ERROR_WRITE_PROTECT},
	syscall.EIO:    {windows.ERROR_IO_DEVICE, windows.ERROR_CRC},
	syscall.ENODEV: {windows.ERROR_NOT_READY, windows.ERROR_DEV_NOT_EXIST, windows.ERROR_DEVICE_NOT_CONNECTED, windows.ERROR_FILE_INVALID},
}

// opening is the arguments of CreateFile.
type opening struct {
	access, share, disposition, flags uint32
	security                          *windows.SecurityAttributes
}

func (o opening) open(path string) (*os.File, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	handle, err := windows.CreateFile(name, o.access, o.share, o.security, o.disposition, o.flags, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(handle), path), nil
}

// forAttributes opens a file or a folder without access to its contents, so it conflicts with no other handle.
var forAttributes = opening{
	access:      windows.FILE_READ_ATTRIBUTES,
	share:       shareAll,
	disposition: windows.OPEN_EXISTING,
	flags:       windows.FILE_FLAG_BACKUP_SEMANTICS,
}

func stat(path string, follow bool) (*FileInfo, error) {
	how := forAttributes
	if !follow {
		how.flags |= windows.FILE_FLAG_OPEN_REPARSE_POINT
	}
	f, err := how.open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return fstat(f)
}

// fileBasicInfo is FILE_BASIC_INFO.
type fileBasicInfo struct {
	_          [3]int64
	ChangeTime windows.Filetime
	_          [2]uint32
}

// fileStandardInfo is FILE_STANDARD_INFO.
type fileStandardInfo struct {
	AllocationSize int64
	_              [2]int64
}

func fileInformation[T any](f *os.File, class uint32, into *T) error {
	return windows.GetFileInformationByHandleEx(windows.Handle(f.Fd()), class, (*byte)(unsafe.Pointer(into)), uint32(unsafe.Sizeof(*into)))
}

func fstat(f *os.File) (*FileInfo, error) {
	plain, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if plain.Mode()&(fs.ModeDevice|fs.ModeNamedPipe) != 0 { // such as NUL, which has none of the other facts
		return &FileInfo{FileInfo: plain}, nil
	}
	var identity windows.ByHandleFileInformation
	var basic fileBasicInfo
	var standard fileStandardInfo
	err = errors.Join(
		windows.GetFileInformationByHandle(windows.Handle(f.Fd()), &identity),
		fileInformation(f, windows.FileBasicInfo, &basic),
		fileInformation(f, windows.FileStandardInfo, &standard),
	)
	if err != nil {
		return nil, &fs.PathError{Op: "stat", Path: f.Name(), Err: err}
	}
	info := &FileInfo{
		FileInfo:  plain,
		ID:        FileID{Device: uint64(identity.VolumeSerialNumber), Inode: uint64(identity.FileIndexHigh)<<32 | uint64(identity.FileIndexLow)},
		Links:     uint64(identity.NumberOfLinks),
		Allocated: standard.AllocationSize,
		Changed:   plain.ModTime(),
	}
	if basic.ChangeTime != (windows.Filetime{}) { // FAT keeps none
		info.Changed = time.Unix(0, basic.ChangeTime.Nanoseconds())
	}
	return info, nil
}

// birthTime is 0 if the filesystem keeps none. Wine then reports the last write in its place.
func birthTime(_ string, info *FileInfo) int64 {
	times := info.Sys().(*syscall.Win32FileAttributeData)
	if times.CreationTime == (syscall.Filetime{}) || times.CreationTime == times.LastWriteTime {
		return 0
	}
	return times.CreationTime.Nanoseconds()
}

// copyFromDisk reads through a second, unbuffered handle. Its offsets, lengths and memory must be aligned to the disk's
// sectors (https://learn.microsoft.com/windows/win32/fileio/file-buffering).
func copyFromDisk(w io.Writer, f *os.File) (copied int64, err error) {
	const chunk = 64 << 10 // a multiple of every sector size
	how := opening{access: windows.GENERIC_READ, share: shareAll, disposition: windows.OPEN_EXISTING, flags: windows.FILE_FLAG_NO_BUFFERING}
	direct, err := how.open(f.Name())
	if err != nil { // a filesystem may refuse the flag
		return io.Copy(w, f)
	}
	defer direct.Close()
	memory := make([]byte, 2*chunk)
	start := chunk - uintptr(unsafe.Pointer(&memory[0]))%chunk
	buffer := memory[start : start+chunk]
	for {
		n, err := direct.Read(buffer)
		if errors.Is(err, io.EOF) {
			return copied, nil
		}
		if err != nil {
			return copied, err
		}
		if _, err := w.Write(buffer[:n]); err != nil {
			return copied, err
		}
		copied += int64(n)
		if n < chunk { // the end, after which a read would not be aligned
			return copied, nil
		}
	}
}

// isHeld includes a denied access, which is the error for an open target of a rename. A folder is not empty while a removed
// file in it is still open.
func isHeld(err error) bool {
	return isSharingViolation(err) || errors.Is(err, windows.ERROR_ACCESS_DENIED) || errors.Is(err, windows.ERROR_DIR_NOT_EMPTY)
}

func isSharingViolation(err error) bool { return errors.Is(err, windows.ERROR_SHARING_VIOLATION) }

// syncName syncs the file, since a folder can't be synced. That also flushes the filesystem's log, which has the name.
func syncName(path string) error {
	f, err := opening{access: windows.GENERIC_WRITE, share: shareAll, disposition: windows.OPEN_EXISTING}.open(path)
	if err != nil { // it is read-only or being scanned, and the system flushes its log within seconds
		return nil
	}
	defer f.Close()
	return f.Sync()
}

func openToSync(path string) (f *os.File, err error) {
	how := opening{access: windows.GENERIC_READ | windows.GENERIC_WRITE, share: shareAll, disposition: windows.OPEN_EXISTING}
	err = whileHeld(isHeld, func() error {
		f, err = how.open(path)
		return err
	})
	return f, err
}

// syncFolderOf reports no error, since not every filesystem and account can flush a folder.
func syncFolderOf(path string) error {
	how := forAttributes
	how.access = windows.GENERIC_WRITE
	folder, err := how.open(filepath.Dir(path))
	if err != nil {
		return nil
	}
	_ = folder.Sync()
	return folder.Close()
}

// removeAll goes file by file, since a scanner may hold each in its turn. It follows no link or junction, for which
// os.Lstat reports no folder.
func removeAll(path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return Remove(path)
	}
	entries, err := os.ReadDir(path)
	for _, entry := range entries {
		err = errors.Join(err, removeAll(filepath.Join(path, entry.Name())))
	}
	if err != nil {
		return err
	}
	return Remove(path)
}

// finalPath asks the open file for its path. filepath.EvalSymlinks lists every folder on the way, which a service may not
// do in a user's profile, and it resolves neither junctions nor mapped drives.
func finalPath(path string) (string, error) {
	f, err := forAttributes.open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	name := make([]uint16, windows.MAX_LONG_PATH)
	_, err = windows.GetFinalPathNameByHandle(windows.Handle(f.Fd()), &name[0], uint32(len(name)), 0)
	if err != nil { // some RAM disks have no name that the system knows
		return filepath.Abs(path)
	}
	return filepath.Clean(withoutLongPrefix(windows.UTF16ToString(name))), nil
}
