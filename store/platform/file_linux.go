package platform

import (
	"io/fs"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// getLock is the fcntl that finds a lock. Unlike F_GETLK, this one also sees the locks of this process.
const getLock = unix.F_OFD_GETLK

func changeTime(info fs.FileInfo) time.Time {
	return time.Unix(info.Sys().(*syscall.Stat_t).Ctim.Unix())
}

// birthTime is 0 if the filesystem keeps none, or if the kernel or a container's filter refuses statx.
func birthTime(path string, _ *FileInfo) int64 {
	var st unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &st); err != nil {
		return 0
	}
	if st.Mask&unix.STATX_BTIME == 0 {
		return 0
	}
	return time.Unix(st.Btime.Sec, int64(st.Btime.Nsec)).UnixNano()
}

// sizeWithoutTimes asks for no timestamps, unlike os.Stat. Since Linux 6.13 a file whose times were read gets new ones at
// its next write, and every sync of the -wal would wait for its inode too.
func sizeWithoutTimes(path string, id FileID) (size int64, same bool) {
	const mask = unix.STATX_INO | unix.STATX_SIZE
	var now unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, 0, mask, &now); err != nil {
		return 0, false
	}
	found := FileID{Device: unix.Mkdev(now.Dev_major, now.Dev_minor), Inode: now.Ino}
	return int64(now.Size), now.Mask&mask == mask && found == id
}

func fallocate(f *os.File, size int64) error { return unix.Fallocate(int(f.Fd()), 0, 0, size) }

func dropCache(f *os.File) { _ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }
