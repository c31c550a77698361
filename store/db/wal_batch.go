package db

import (
	"errors"
	"unsafe"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

// SQLite writes each frame of a commit with two system calls. During the writer's COMMIT its -wal gets methods that gather the frames
// into one write. Every other method writes them out first. Readers learn of a frame only after the sync, which ends the gathering.

// mostGathered is the largest write that SQLite's unix VFS takes.
const mostGathered = 1<<17 - 1

// gatherer lives in SQLite's memory.
type gatherer struct {
	methods sqlitelib.Tsqlite3_io_methods // first, so that the file's pointer to them leads here
	own     uintptr                       // the file's real methods
	offset  int64                         // of the gathered bytes in the file
	length  int
	bytes   [mostGathered]byte
}

// The types of the methods that a -wal has.
type (
	plainMethod   = func(tls *libc.TLS, file uintptr) int32
	moveMethod    = func(tls *libc.TLS, file, bytes uintptr, n int32, offset int64) int32
	controlMethod = func(tls *libc.TLS, file uintptr, operation int32, argument uintptr) int32
)

// A function pointer of this library is the address of a Go closure.
func pointerTo[F any](f F) uintptr      { return *(*uintptr)(unsafe.Pointer(&f)) }
func function[F any](pointer uintptr) F { return *(*F)(unsafe.Pointer(&pointer)) }

func gathererOf(file uintptr) *gatherer {
	return at[gatherer](at[sqlitelib.Tsqlite3_file](file).FpMethods)
}

func (g *gatherer) ownMethods() *sqlitelib.Tsqlite3_io_methods {
	return at[sqlitelib.Tsqlite3_io_methods](g.own)
}

func (g *gatherer) flush(tls *libc.TLS, file uintptr) int32 {
	n := g.length
	if n == 0 {
		return sqlitelib.SQLITE_OK
	}
	g.length = 0
	return function[moveMethod](g.ownMethods().FxWrite)(tls, file, uintptr(unsafe.Pointer(&g.bytes)), int32(n), g.offset)
}

func gatherWrite(tls *libc.TLS, file, bytes uintptr, n int32, offset int64) int32 {
	g := gathererOf(file)
	follows := offset == g.offset+int64(g.length) && g.length+int(n) <= mostGathered
	if !follows {
		if result := g.flush(tls, file); result != sqlitelib.SQLITE_OK {
			return result
		}
		g.offset = offset
	}
	g.length += copy(g.bytes[g.length:], bytesAt(bytes, int(n))) // a page has 64 KiB at most
	return sqlitelib.SQLITE_OK
}

// endGathering writes what is gathered, and gives the file its real methods back.
func endGathering(tls *libc.TLS, file uintptr) (own *sqlitelib.Tsqlite3_io_methods, result int32) {
	g := gathererOf(file)
	result = g.flush(tls, file)
	at[sqlitelib.Tsqlite3_file](file).FpMethods = g.own
	return g.ownMethods(), result
}

func flushAndRead(tls *libc.TLS, file, bytes uintptr, n int32, offset int64) int32 {
	own, result := endGathering(tls, file)
	if result != sqlitelib.SQLITE_OK {
		return result
	}
	return function[moveMethod](own.FxRead)(tls, file, bytes, n, offset)
}

// flushAnd serves a method with one argument, which choose names.
func flushAnd[Argument any](choose func(*sqlitelib.Tsqlite3_io_methods) uintptr) func(*libc.TLS, uintptr, Argument) int32 {
	return func(tls *libc.TLS, file uintptr, argument Argument) int32 {
		own, result := endGathering(tls, file)
		if result != sqlitelib.SQLITE_OK {
			return result
		}
		return function[func(*libc.TLS, uintptr, Argument) int32](choose(own))(tls, file, argument)
	}
}

var (
	flushAndSync     = flushAnd[int32](func(m *sqlitelib.Tsqlite3_io_methods) uintptr { return m.FxSync })
	flushAndTruncate = flushAnd[int64](func(m *sqlitelib.Tsqlite3_io_methods) uintptr { return m.FxTruncate })
	flushAndMeasure  = flushAnd[uintptr](func(m *sqlitelib.Tsqlite3_io_methods) uintptr { return m.FxFileSize })
)

func flushAndControl(tls *libc.TLS, file uintptr, operation int32, argument uintptr) int32 {
	own, result := endGathering(tls, file)
	if result != sqlitelib.SQLITE_OK {
		return result
	}
	return function[controlMethod](own.FxFileControl)(tls, file, operation, argument)
}

func flushAndClose(tls *libc.TLS, file uintptr) int32 {
	own, _ := endGathering(tls, file) // frames without a sync are no commit
	return function[plainMethod](own.FxClose)(tls, file)
}

var errFramesRemain = errors.New("SQLite has ended a commit without a sync of its frames")

// commitGathered runs COMMIT. It needs synchronous = FULL.
func (d *direct) commitGathered() error {
	file := d.walFile()
	if file == nil {
		_, err := d.exec(sqlCommit, nil)
		return err
	}
	g := at[gatherer](d.wal)
	g.own, g.length = file.FpMethods, 0
	g.methods = *g.ownMethods()
	m := &g.methods
	m.FxWrite, m.FxRead, m.FxSync = pointerTo(gatherWrite), pointerTo(flushAndRead), pointerTo(flushAndSync)
	m.FxTruncate, m.FxFileSize = pointerTo(flushAndTruncate), pointerTo(flushAndMeasure)
	m.FxFileControl, m.FxClose = pointerTo(flushAndControl), pointerTo(flushAndClose)
	file.FpMethods = d.wal

	_, err := d.exec(sqlCommit, nil)
	if file.FpMethods == d.wal {
		file.FpMethods = g.own
	}
	if err == nil && g.length > 0 {
		return errFramesRemain
	}
	return err
}

// walFile returns nil unless the -wal is open, and there is memory to gather its frames.
func (d *direct) walFile() *sqlitelib.Tsqlite3_file {
	if d.wal == 0 {
		d.wal = libc.Xcalloc(d.tls, 1, libc.Tsize_t(unsafe.Sizeof(gatherer{})))
	}
	out := d.tls.Alloc(8)
	defer d.tls.Free(8)
	result := sqlitelib.Xsqlite3_file_control(d.tls, d.handle, 0, sqlitelib.SQLITE_FCNTL_JOURNAL_POINTER, out)
	file := at[sqlitelib.Tsqlite3_file](*at[uintptr](out))
	if result != sqlitelib.SQLITE_OK || d.wal == 0 || file == nil || file.FpMethods == 0 {
		return nil
	}
	return file
}
