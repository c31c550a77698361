package crashdisk

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	sqlitelib "modernc.org/sqlite/lib"
)

// A Gate is asked before each operation that changes a Volume, with no lock held. op.File is the whole path, and growth
// is the number of bytes by which the file would grow. It returns 0, or the code with which the operation fails.
type Gate func(op Op, growth int64) int32

// Mount is one process's way to a Volume.
type Mount struct {
	volume *Volume
	gate   Gate
	vfs    registration
	killed atomic.Bool
	files  atomic.Int64 // open ones
}

// Mount registers a VFS for one process.
func (v *Volume) Mount(gate Gate) (m *Mount, err error) {
	m = &Mount{volume: v, gate: gate}
	m.vfs, err = register(m, false)
	return m, err
}

// VFS is the name under which SQLite knows this mount.
func (m *Mount) VFS() string { return m.vfs.name }

// Kill ends the process's use of the disk: from now on it can open, lock and change nothing. Its unsynced writes stay in
// the page cache, and it gives back its locks as it closes its files. A Gate may call Kill; its operation then fails too.
func (m *Mount) Kill() { m.killed.Store(true) }

// Close frees the VFS. While a file is open it fails, and may be called again.
func (m *Mount) Close() error {
	if n := m.files.Load(); n > 0 {
		return fmt.Errorf("%d files of SQLite are still open", n)
	}
	m.vfs.unregister()
	return nil
}

// ask returns the code with which an operation fails, or 0.
func (m *Mount) ask(op Op, growth int64) (code int32) {
	if !m.killed.Load() {
		code = m.gate(op, growth)
	}
	if m.killed.Load() {
		return sqlitelib.SQLITE_IOERR
	}
	return code
}

func (m *Mount) now() time.Time { return m.volume.clock() }

func (m *Mount) open(path string, fresh, syncsDir bool, system func() int32) (handle, int32) {
	if m.killed.Load() || (fresh && m.ask(Op{Kind: Create, File: path}, 0) != 0) {
		return nil, CantOpen
	}
	m.volume.mu.Lock()
	defer m.volume.mu.Unlock()
	_, missing := os.Stat(path) // SQLite takes an empty file for a missing one
	if rc := system(); rc != sqlitelib.SQLITE_OK {
		return nil, rc
	}
	c, err := m.volume.use(path, missing != nil)
	if err != nil {
		return nil, CantOpen
	}
	c.syncsDir = c.syncsDir || syncsDir
	m.files.Add(1)
	return mounted{m, c}, sqlitelib.SQLITE_OK
}

func (m *Mount) remove(path string, syncsDir bool, system func() int32) int32 {
	if code := m.ask(Op{Kind: Delete, File: path}, 0); code != 0 {
		return code
	}
	v := m.volume
	v.mu.Lock()
	defer v.mu.Unlock()
	v.setTimes()
	c, err := v.use(path, false)
	if err != nil {
		return system()
	}
	defer v.release(c)
	last, err := os.ReadFile(path)
	if err != nil {
		return DeleteError
	}
	if rc := system(); rc != sqlitelib.SQLITE_OK {
		return rc
	}
	c.removed = last
	if syncsDir {
		v.syncDir(path)
	}
	return sqlitelib.SQLITE_OK
}

// mounted is a file that is open on a Mount.
type mounted struct {
	mount *Mount
	*cached
}

func (f mounted) do(op Op, system func(Op) int32) int32 {
	if op.Kind == Read {
		return system(op)
	}
	op.File = f.path
	v := f.mount.volume
	if code := f.mount.ask(op, f.growth(op)); code != 0 {
		return code
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if op.Kind == Sync {
		v.sync(f.cached)
		return sqlitelib.SQLITE_OK
	}
	if v.note(f.cached, op) != nil {
		return WriteError
	}
	return system(op)
}

func (f mounted) growth(op Op) int64 {
	if op.Kind == Sync {
		return 0
	}
	f.mount.volume.mu.Lock()
	defer f.mount.volume.mu.Unlock()
	size, _ := f.mount.volume.prepare(f.cached) // note meets the same error
	return max(0, op.Offset+int64(len(op.Data))-size)
}

func (f mounted) mayLock() bool { return !f.mount.killed.Load() }

func (f mounted) unlocking() {
	f.mount.volume.mu.Lock()
	defer f.mount.volume.mu.Unlock()
	f.mount.volume.setTimes()
}

func (f mounted) closed() {
	f.mount.volume.mu.Lock()
	defer f.mount.volume.mu.Unlock()
	f.mount.volume.release(f.cached)
	f.mount.files.Add(-1)
}

// MountedFile is a file that a process has opened beside SQLite, and whose writes and syncs go through its Mount.
type MountedFile struct{ f mounted }

// Open opens the existing file at path for reading and writing.
func (m *Mount) Open(path string) (*MountedFile, error) {
	h, rc := m.open(path, false, false, func() int32 { return sqlitelib.SQLITE_OK })
	if rc != sqlitelib.SQLITE_OK {
		return nil, &os.PathError{Op: "open", Path: path, Err: syscall.EIO}
	}
	return &MountedFile{h.(mounted)}, nil
}

// ReadAt is that of io.ReaderAt.
func (f *MountedFile) ReadAt(p []byte, offset int64) (int, error) { return f.f.file.ReadAt(p, offset) }

// WriteAt is that of io.WriterAt.
func (f *MountedFile) WriteAt(p []byte, offset int64) (n int, err error) {
	code := f.f.do(Op{Kind: Write, Offset: offset, Data: p}, func(Op) int32 {
		n, err = f.f.file.WriteAt(p, offset)
		return sqlitelib.SQLITE_OK
	})
	return n, errors.Join(err, Verdict{Code: code}.errno())
}

// Sync puts the file's writes, by whichever process, on the disk.
func (f *MountedFile) Sync() error { return Verdict{Code: f.f.do(Op{Kind: Sync}, nil)}.errno() }

// Close must be called once.
func (f *MountedFile) Close() error {
	f.f.closed()
	return nil
}
