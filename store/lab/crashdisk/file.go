package crashdisk

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// File is an ordinary file whose ReadAt, WriteAt and Sync go through a Disk.
type File struct {
	*os.File
	disk *Disk
}

// Wrap puts a file that was opened outside SQLite on this disk.
func (d *Disk) Wrap(f *os.File) File { return File{f, d} }

// ReadAt reads, unless the disk's Fault fails the read.
func (f File) ReadAt(p []byte, offset int64) (int, error) {
	if err := f.disk.ask(Op{Kind: Read, File: f.base(), Offset: offset}).errno(); err != nil {
		return 0, err
	}
	return f.File.ReadAt(p, offset)
}

// WriteAt writes and records as much as the disk's Fault allows.
func (f File) WriteAt(p []byte, offset int64) (int, error) {
	op := Op{Kind: Write, File: f.base(), Offset: offset, Data: slices.Clone(p)}
	v := f.disk.ask(op)
	if v.Code != 0 && !v.Short {
		return 0, v.errno()
	}
	if v.Code != 0 {
		op.Data = op.Data[:len(p)/2]
	}
	n, err := f.File.WriteAt(op.Data, offset)
	if err != nil {
		return n, err
	}
	f.disk.Note(op)
	return n, v.errno()
}

// Sync syncs, unless the disk's Fault fails the sync. Either outcome is recorded.
func (f File) Sync() error {
	if err := f.disk.ask(Op{Kind: Sync, File: f.base()}).errno(); err != nil {
		f.disk.Note(Op{Kind: SyncFailed, File: f.base()})
		return err
	}
	if err := f.File.Sync(); err != nil {
		return err
	}
	f.disk.synced(f.base())
	return nil
}

func (f File) base() string { return filepath.Base(f.Name()) }

// errno is the verdict as the operating system would report it.
func (v Verdict) errno() error {
	switch v.Code {
	case 0:
		return nil
	case Full:
		return syscall.ENOSPC
	}
	return syscall.EIO
}
