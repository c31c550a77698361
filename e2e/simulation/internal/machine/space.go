package machine

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"comanda/store/db"
)

// diskBytes is the size of a box's disk. Half of it is free until Fill.
const diskBytes = 32 << 30

// space is the room on a box's disk.
type space struct {
	dir string

	mu     sync.Mutex
	filled bool
	most   int64 // bytes that the folder may hold meanwhile
}

// Fill lets another program take all free space but leave bytes. What the folder's files give up afterwards, as the
// ballast does, is free for them again.
func (s *space) Fill(leave int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.filled, s.most = true, s.used()+leave
}

// Free undoes Fill.
func (s *space) Free() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.filled = false
}

func (s *space) used() (bytes int64) {
	walk(s.dir, func(_ string, info fs.FileInfo) {
		if !info.IsDir() {
			bytes += info.Size()
		}
	})
	return bytes
}

func (s *space) free() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.filled {
		return diskBytes / 2
	}
	return max(0, s.most-s.used())
}

func (s *space) measure(string) (db.Space, error) {
	free := s.free()
	return db.Space{Free: uint64(free), Total: diskBytes, Used: 100 - int(100*free/diskBytes), UsedFiles: 1, Filesystem: "ext4"}, nil
}

// allocate takes real blocks, since the store counts them.
func (s *space) allocate(f *os.File, size int64) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if size-info.Size() > s.free() {
		return syscall.ENOSPC
	}
	return db.Options{}.WithDefaults().Allocate(f, size)
}

// walk visits everything below dir, in the order of names. It passes over what is removed meanwhile.
func walk(dir string, visit func(path string, info fs.FileInfo)) {
	_ = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && path != dir {
			visit(path, info)
		}
		return nil
	})
}
