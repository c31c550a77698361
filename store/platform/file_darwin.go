package platform

import (
	"io/fs"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// getLock is F_OFD_GETLK of sys/fcntl.h, which x/sys lacks. Unlike F_GETLK it also sees the locks of this process.
const getLock = 92

func changeTime(info fs.FileInfo) time.Time {
	return time.Unix(info.Sys().(*syscall.Stat_t).Ctimespec.Unix())
}

// birthTime is 0 or negative if the filesystem keeps none.
func birthTime(_ string, info *FileInfo) int64 {
	return info.Sys().(*syscall.Stat_t).Birthtimespec.Nano()
}

// dropCache uses msync(2), since F_NOCACHE still reads pages that are cached already.
func dropCache(f *os.File) {
	info, err := f.Stat()
	if err != nil {
		return
	}
	pages, err := unix.Mmap(int(f.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return
	}
	_ = unix.Msync(pages, unix.MS_INVALIDATE) // after a failure the cached pages are read
	_ = unix.Munmap(pages)
}
