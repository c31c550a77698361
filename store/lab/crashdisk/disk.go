// Package crashdisk is a disk that loses unsynced writes and fails on request. It stands between SQLite and real files
// as a VFS (https://sqlite.org/vfs.html) and records every operation that a power cut could undo. A State then gives
// the possible contents of the disk after any of them. The idea is that of SQLite's own crash and I/O-error tests
// (https://sqlite.org/testing.html, 3.2 and 3.3).
//
// A Volume is the same disk for runs of any length. It keeps no log, only what is not synced yet, and a power cut changes
// the real files. Several processes share it, each through a Mount that can be killed.
//
// Only tests, proofs and the drill use it, never a shop's file.
package crashdisk

import (
	"path/filepath"
	"slices"
	"sync"
	"time"

	sqlitelib "modernc.org/sqlite/lib"
)

// Kind says what an operation does.
type Kind int

// The operations of a disk.
const (
	Create Kind = iota
	Open        // of an existing file; a Fault sees it, the log does not
	Read        // likewise
	Write
	Truncate
	Sync       // the file's earlier writes are on the disk
	SyncFailed // they never will be: Linux drops them (https://lwn.net/Articles/752063/)
	SyncDir    // the names of all files are on the disk
	Delete
)

func (k Kind) String() string {
	return [...]string{"create", "open", "read", "write", "truncate", "sync", "failed sync", "sync of the directory", "delete"}[k]
}

// Op is one operation.
type Op struct {
	Kind   Kind
	File   string // base name
	Offset int64  // of a write or a read; the size of a truncate
	Data   []byte // of a write
}

// Verdict is the outcome of an operation. The zero value lets it succeed.
type Verdict struct {
	Code  int32 // SQLite's result code: one of those below
	Short bool  // of a write: the first half is written before it fails
}

// The errors of a disk (https://sqlite.org/rescode.html).
const (
	Full          = sqlitelib.SQLITE_FULL
	ReadError     = sqlitelib.SQLITE_IOERR_READ
	WriteError    = sqlitelib.SQLITE_IOERR_WRITE
	SyncError     = sqlitelib.SQLITE_IOERR_FSYNC
	TruncateError = sqlitelib.SQLITE_IOERR_TRUNCATE
	DeleteError   = sqlitelib.SQLITE_IOERR_DELETE
	CantOpen      = sqlitelib.SQLITE_CANTOPEN
)

// A Fault is asked before each operation. It is called with the disk's lock held, from any goroutine.
type Fault func(Op) Verdict

// Disk is one such disk. It is safe for concurrent use.
type Disk struct {
	vfs string

	mu    sync.Mutex
	log   []Op
	fresh map[string]bool // files whose first sync also syncs the directory, as SQLite's own VFS does
	fault Fault
}

// New returns a disk. Its VFS stays registered for the life of the process.
func New() (*Disk, error) {
	d := &Disk{fresh: map[string]bool{}}
	r, err := register(d, false)
	d.vfs = r.name
	return d, err
}

// VFS is the name under which SQLite knows this disk.
func (d *Disk) VFS() string { return d.vfs }

// At is the number of recorded operations.
func (d *Disk) At() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.log)
}

// Log returns the recorded operations.
func (d *Disk) Log() []Op {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.log)
}

// Reset forgets all operations but the first n.
func (d *Disk) Reset(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.log = slices.Clone(d.log[:n])
}

// Note records an operation.
func (d *Disk) Note(op Op) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.log = append(d.log, op)
}

// Break sets the Fault; nil heals the disk.
func (d *Disk) Break(f Fault) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fault = f
}

func (d *Disk) ask(op Op) Verdict {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fault == nil {
		return Verdict{}
	}
	return d.fault(op)
}

func (d *Disk) synced(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.log = append(d.log, Op{Kind: Sync, File: name})
	if d.fresh[name] {
		d.fresh[name] = false
		d.log = append(d.log, Op{Kind: SyncDir})
	}
}

func (d *Disk) now() time.Time { return time.Now() }

func (d *Disk) open(path string, fresh, syncsDir bool, system func() int32) (handle, int32) {
	op := Op{Kind: Open, File: filepath.Base(path)}
	if fresh {
		op.Kind = Create
	}
	if v := d.ask(op); v.Code != 0 {
		return nil, v.Code
	}
	rc := system()
	if rc == sqlitelib.SQLITE_OK && fresh {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.log = append(d.log, op)
		d.fresh[op.File] = syncsDir
	}
	return logged{disk: d, name: op.File}, rc
}

func (d *Disk) remove(path string, syncsDir bool, system func() int32) int32 {
	op := Op{Kind: Delete, File: filepath.Base(path)}
	if v := d.ask(op); v.Code != 0 {
		return v.Code
	}
	rc := system()
	if rc == sqlitelib.SQLITE_OK {
		d.Note(op)
		if syncsDir {
			d.Note(Op{Kind: SyncDir})
		}
	}
	return rc
}

// logged is a file that is open on a Disk.
type logged struct {
	plain
	disk *Disk
	name string
}

func (f logged) do(op Op, system func(Op) int32) int32 {
	op.File, op.Data = f.name, slices.Clone(op.Data)
	v := f.disk.ask(op)
	switch {
	case v.Code == 0:
	case op.Kind == Write && v.Short:
		op.Data = op.Data[:len(op.Data)/2]
	case op.Kind == Sync:
		f.disk.Note(Op{Kind: SyncFailed, File: f.name})
		return v.Code
	default:
		return v.Code
	}
	if rc := system(op); rc != sqlitelib.SQLITE_OK || op.Kind == Read {
		return rc
	}
	if op.Kind == Sync {
		f.disk.synced(f.name)
	} else {
		f.disk.Note(op)
	}
	return v.Code
}
