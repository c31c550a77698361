package crashdisk

import (
	"crypto/rand"
	"fmt"
	"sync"
	"time"
	"unsafe"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

// This file is the shim itself: a copy of SQLite's own VFS, and of the table of methods of each file that it opens,
// in which some functions are ours. The library is C that was translated to Go, so a function pointer of C is the
// address of a Go closure, and memory that C holds on to has to be C's own.

// A device stands between a VFS and the system. Its methods answer with SQLite's result codes, and call system to have
// the operation carried out.
type device interface {
	// open opens a file, or makes it if it is fresh. With syncsDir its next sync syncs the directory too.
	open(path string, fresh, syncsDir bool, system func() int32) (handle, int32)
	remove(path string, syncsDir bool, system func() int32) int32
	now() time.Time
}

// A handle is a file that is open on a device.
type handle interface {
	// do carries out a Read, Write, Truncate or Sync. op.Data is SQLite's own memory, and op.File is empty.
	do(op Op, system func(Op) int32) int32
	// mayLock is asked before a lock on the file or its shared memory is taken.
	mayLock() bool
	// unlocking is told before a lock on the shared memory is given back.
	unlocking()
	closed()
}

// SQLite passes its methods only addresses, so these maps lead back to Go's values.
var (
	devices   sync.Map // address of a VFS → device
	handles   sync.Map // address of a file → handle
	tables    = map[uintptr]uintptr{}
	tableLock sync.Mutex
	kept      []any // keeps functions that only C refers to from the garbage collector
	number    int
)

type (
	openFunc    = func(*libc.TLS, uintptr, uintptr, uintptr, int32, uintptr) int32
	accessFunc  = func(*libc.TLS, uintptr, uintptr, int32, uintptr) int32
	deleteFunc  = func(*libc.TLS, uintptr, uintptr, int32) int32
	closeFunc   = func(*libc.TLS, uintptr) int32
	moveFunc    = func(*libc.TLS, uintptr, uintptr, int32, sqlitelib.Tsqlite3_int64) int32 // xRead and xWrite
	sizeFunc    = func(*libc.TLS, uintptr, sqlitelib.Tsqlite3_int64) int32
	flagFunc    = func(*libc.TLS, uintptr, int32) int32 // xSync and xLock
	shmLockFunc = func(*libc.TLS, uintptr, int32, int32, int32) int32
)

// at converts a C address to a pointer.
func at[T any](p uintptr) *T { return *(**T)(unsafe.Pointer(&p)) }

// pointerTo converts a function to a C function pointer that stays valid. The caller holds tableLock.
func pointerTo(f any) uintptr {
	kept = append(kept, f)
	return (*[2]uintptr)(unsafe.Pointer(&f))[1]
}

// function turns such a pointer back.
func function[F any](p uintptr) F { return *(*F)(unsafe.Pointer(&struct{ uintptr }{p})) }

// model is the VFS that register copies. It is made once, from SQLite's own. The caller holds tableLock.
var model = sync.OnceValue(func() sqlitelib.Tsqlite3_vfs {
	tls := libc.NewTLS()
	defer tls.Close()
	theirs := sqlitelib.Xsqlite3_vfs_find(tls, 0)
	vfs := *at[sqlitelib.Tsqlite3_vfs](theirs)
	vfs.FxOpen = pointerTo(xOpen(theirs))
	vfs.FxDelete = pointerTo(xDelete(theirs))
	vfs.FxSleep, vfs.FxCurrentTimeInt64, vfs.FxRandomness = pointerTo(xSleep), pointerTo(xCurrentTime), pointerTo(xRandomness)
	return vfs
})

// registration is a VFS that SQLite knows.
type registration struct {
	name    string
	address uintptr
}

// register makes a VFS that reports to d.
func register(d device, asDefault bool) (registration, error) {
	tableLock.Lock()
	defer tableLock.Unlock()
	tls := libc.NewTLS()
	defer tls.Close()
	number++
	r := registration{fmt.Sprintf("crashdisk%d", number), libc.Xmalloc(tls, libc.Tsize_t(unsafe.Sizeof(sqlitelib.Tsqlite3_vfs{})))}
	zName, err := libc.CString(r.name)
	if err != nil || r.address == 0 {
		return registration{}, fmt.Errorf("register a VFS: no memory: %v", err)
	}
	vfs := at[sqlitelib.Tsqlite3_vfs](r.address)
	*vfs = model()
	vfs.FzName, vfs.FpNext = zName, 0
	devices.Store(r.address, d)
	if rc := sqlitelib.Xsqlite3_vfs_register(tls, r.address, libc.Bool32(asDefault)); rc != sqlitelib.SQLITE_OK {
		return registration{}, fmt.Errorf("register a VFS: SQLite answers %d", rc)
	}
	return r, nil
}

// unregister frees a VFS that no connection uses.
func (r registration) unregister() {
	tls := libc.NewTLS()
	defer tls.Close()
	sqlitelib.Xsqlite3_vfs_unregister(tls, r.address)
	devices.Delete(r.address)
	libc.Xfree(tls, at[sqlitelib.Tsqlite3_vfs](r.address).FzName)
	libc.Xfree(tls, r.address)
}

func deviceOf(vfs uintptr) device {
	d, _ := devices.Load(vfs)
	return d.(device)
}

func xOpen(theirs uintptr) openFunc {
	vfs := at[sqlitelib.Tsqlite3_vfs](theirs)
	openIt, access := function[openFunc](vfs.FxOpen), function[accessFunc](vfs.FxAccess)
	return func(tls *libc.TLS, ours, zName, pFile uintptr, flags int32, pOut uintptr) int32 {
		system := func() int32 { return openIt(tls, theirs, zName, pFile, flags, pOut) }
		if zName == 0 { // a temporary file, gone with the process anyway
			return system()
		}
		file := at[sqlitelib.Tsqlite3_file](pFile)
		file.FpMethods = 0
		syncsDir := flags&(sqlitelib.SQLITE_OPEN_WAL|sqlitelib.SQLITE_OPEN_MAIN_JOURNAL) != 0
		h, rc := deviceOf(ours).open(libc.GoString(zName), !exists(tls, access, theirs, zName), syncsDir, system)
		if rc == sqlitelib.SQLITE_OK {
			file.FpMethods = methods(tls, file.FpMethods)
			handles.Store(pFile, h)
		}
		return rc
	}
}

func exists(tls *libc.TLS, access accessFunc, vfs, zName uintptr) bool {
	p := libc.Xmalloc(tls, 4)
	defer libc.Xfree(tls, p)
	*at[int32](p) = 0
	access(tls, vfs, zName, sqlitelib.SQLITE_ACCESS_EXISTS, p)
	return *at[int32](p) != 0
}

func xDelete(theirs uintptr) deleteFunc {
	remove := function[deleteFunc](at[sqlitelib.Tsqlite3_vfs](theirs).FxDelete)
	return func(tls *libc.TLS, ours, zName uintptr, dirSync int32) int32 {
		return deviceOf(ours).remove(libc.GoString(zName), dirSync != 0, func() int32 { return remove(tls, theirs, zName, dirSync) })
	}
}

// xSleep waits for a busy file by Go's timers, so that time passes inside a testing/synctest bubble.
func xSleep(_ *libc.TLS, _ uintptr, microseconds int32) int32 {
	time.Sleep(time.Duration(microseconds) * time.Microsecond)
	return microseconds
}

// unixEpoch is the beginning of 1970 in milliseconds of the Julian day number, in which SQLite counts.
const unixEpoch = 24405875 * 8640000

func xCurrentTime(_ *libc.TLS, vfs, pNow uintptr) int32 {
	*at[int64](pNow) = unixEpoch + deviceOf(vfs).now().UnixMilli()
	return sqlitelib.SQLITE_OK
}

// xRandomness seeds SQLite's generator from crypto/rand, which testing/cryptotest can fix.
func xRandomness(_ *libc.TLS, _ uintptr, n int32, buf uintptr) int32 {
	_, _ = rand.Read(unsafe.Slice(at[byte](buf), n)) // never fails
	return n
}

// methods is a copy of SQLite's table for an open file in which reading, writing, truncating, syncing, locking and
// closing are ours.
func methods(tls *libc.TLS, theirs uintptr) uintptr {
	tableLock.Lock()
	defer tableLock.Unlock()
	if ours := tables[theirs]; ours != 0 {
		return ours
	}
	ours := libc.Xmalloc(tls, libc.Tsize_t(unsafe.Sizeof(sqlitelib.Tsqlite3_io_methods{})))
	m := at[sqlitelib.Tsqlite3_io_methods](ours)
	*m = *at[sqlitelib.Tsqlite3_io_methods](theirs)
	m.FxRead = pointerTo(ourRead(function[moveFunc](m.FxRead)))
	m.FxWrite = pointerTo(ourWrite(function[moveFunc](m.FxWrite)))
	m.FxTruncate = pointerTo(ourTruncate(function[sizeFunc](m.FxTruncate)))
	m.FxSync = pointerTo(ourSync(function[flagFunc](m.FxSync)))
	m.FxLock = pointerTo(ourLock(function[flagFunc](m.FxLock)))
	m.FxShmLock = pointerTo(ourShmLock(function[shmLockFunc](m.FxShmLock)))
	m.FxClose = pointerTo(ourClose(function[closeFunc](m.FxClose)))
	tables[theirs] = ours
	return ours
}

func handleOf(file uintptr) handle {
	h, _ := handles.Load(file)
	return h.(handle)
}

func ourRead(theirs moveFunc) moveFunc {
	return func(tls *libc.TLS, f, buf uintptr, n int32, offset sqlitelib.Tsqlite3_int64) int32 {
		return handleOf(f).do(Op{Kind: Read, Offset: offset}, func(Op) int32 { return theirs(tls, f, buf, n, offset) })
	}
}

func ourWrite(theirs moveFunc) moveFunc {
	return func(tls *libc.TLS, f, buf uintptr, n int32, offset sqlitelib.Tsqlite3_int64) int32 {
		op := Op{Kind: Write, Offset: offset, Data: unsafe.Slice(at[byte](buf), n)}
		return handleOf(f).do(op, func(op Op) int32 { return theirs(tls, f, buf, int32(len(op.Data)), offset) })
	}
}

func ourTruncate(theirs sizeFunc) sizeFunc {
	return func(tls *libc.TLS, f uintptr, size sqlitelib.Tsqlite3_int64) int32 {
		return handleOf(f).do(Op{Kind: Truncate, Offset: size}, func(Op) int32 { return theirs(tls, f, size) })
	}
}

func ourSync(theirs flagFunc) flagFunc {
	return func(tls *libc.TLS, f uintptr, flags int32) int32 {
		return handleOf(f).do(Op{Kind: Sync}, func(Op) int32 { return theirs(tls, f, flags) })
	}
}

func ourLock(theirs flagFunc) flagFunc {
	return func(tls *libc.TLS, f uintptr, level int32) int32 {
		if !handleOf(f).mayLock() {
			return sqlitelib.SQLITE_IOERR_LOCK
		}
		return theirs(tls, f, level)
	}
}

func ourShmLock(theirs shmLockFunc) shmLockFunc {
	return func(tls *libc.TLS, f uintptr, first, n, flags int32) int32 {
		if h := handleOf(f); flags&sqlitelib.SQLITE_SHM_UNLOCK != 0 {
			h.unlocking()
		} else if !h.mayLock() {
			return sqlitelib.SQLITE_IOERR_SHMLOCK
		}
		return theirs(tls, f, first, n, flags)
	}
}

func ourClose(theirs closeFunc) closeFunc {
	return func(tls *libc.TLS, f uintptr) int32 {
		h := handleOf(f)
		handles.Delete(f)
		defer h.closed()
		return theirs(tls, f)
	}
}
