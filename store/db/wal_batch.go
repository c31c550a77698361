package db

import (
	"errors"
	"unsafe"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

// SQLite writes each frame of a commit with two system calls. During the writer's COMMIT its -wal gets methods that batch
// the frames into one write. Every other method writes them out first. Readers learn of a frame only after the sync, which
// ends the batch.

// maxBatchBytes is the largest write that SQLite's unix VFS takes.
const maxBatchBytes = 1<<17 - 1

// frameBatch lives in SQLite's memory.
type frameBatch struct {
	methods sqlitelib.Tsqlite3_io_methods // first, so that the file's pointer to them leads here
	own     uintptr                       // the file's real methods
	offset  int64                         // of the batched bytes in the file
	length  int
	bytes   [maxBatchBytes]byte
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

func frameBatchOf(file uintptr) *frameBatch {
	return at[frameBatch](at[sqlitelib.Tsqlite3_file](file).FpMethods)
}

func (b *frameBatch) ownMethods() *sqlitelib.Tsqlite3_io_methods {
	return at[sqlitelib.Tsqlite3_io_methods](b.own)
}

func (b *frameBatch) flush(tls *libc.TLS, file uintptr) int32 {
	n := b.length
	if n == 0 {
		return sqlitelib.SQLITE_OK
	}
	b.length = 0
	return function[moveMethod](b.ownMethods().FxWrite)(tls, file, uintptr(unsafe.Pointer(&b.bytes)), int32(n), b.offset)
}

func batchWrite(tls *libc.TLS, file, bytes uintptr, n int32, offset int64) int32 {
	b := frameBatchOf(file)
	follows := offset == b.offset+int64(b.length) && b.length+int(n) <= maxBatchBytes
	if !follows {
		if result := b.flush(tls, file); result != sqlitelib.SQLITE_OK {
			return result
		}
		b.offset = offset
	}
	b.length += copy(b.bytes[b.length:], bytesAt(bytes, int(n))) // a page has 64 KiB at most
	return sqlitelib.SQLITE_OK
}

// endBatch writes the batched frames, and gives the file its real methods back.
func endBatch(tls *libc.TLS, file uintptr) (own *sqlitelib.Tsqlite3_io_methods, result int32) {
	b := frameBatchOf(file)
	result = b.flush(tls, file)
	at[sqlitelib.Tsqlite3_file](file).FpMethods = b.own
	return b.ownMethods(), result
}

func flushAndRead(tls *libc.TLS, file, bytes uintptr, n int32, offset int64) int32 {
	own, result := endBatch(tls, file)
	if result != sqlitelib.SQLITE_OK {
		return result
	}
	return function[moveMethod](own.FxRead)(tls, file, bytes, n, offset)
}

// flushAnd serves a method with one argument, which choose names.
func flushAnd[Argument any](choose func(*sqlitelib.Tsqlite3_io_methods) uintptr) func(*libc.TLS, uintptr, Argument) int32 {
	return func(tls *libc.TLS, file uintptr, argument Argument) int32 {
		own, result := endBatch(tls, file)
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
	own, result := endBatch(tls, file)
	if result != sqlitelib.SQLITE_OK {
		return result
	}
	return function[controlMethod](own.FxFileControl)(tls, file, operation, argument)
}

func flushAndClose(tls *libc.TLS, file uintptr) int32 {
	own, _ := endBatch(tls, file) // frames without a sync are no commit
	return function[plainMethod](own.FxClose)(tls, file)
}

var errFramesRemain = errors.New("SQLite has ended a commit without a sync of its frames")

// commitBatched runs COMMIT. It needs synchronous = FULL.
func (d *direct) commitBatched() error {
	file := d.walFile()
	if file == nil {
		_, err := d.exec(sqlCommit, nil)
		return err
	}
	b := at[frameBatch](d.wal)
	b.own, b.length = file.FpMethods, 0
	b.methods = *b.ownMethods()
	m := &b.methods
	m.FxWrite, m.FxRead, m.FxSync = pointerTo(batchWrite), pointerTo(flushAndRead), pointerTo(flushAndSync)
	m.FxTruncate, m.FxFileSize = pointerTo(flushAndTruncate), pointerTo(flushAndMeasure)
	m.FxFileControl, m.FxClose = pointerTo(flushAndControl), pointerTo(flushAndClose)
	file.FpMethods = d.wal

	_, err := d.exec(sqlCommit, nil)
	if file.FpMethods == d.wal {
		file.FpMethods = b.own
	}
	if err == nil && b.length > 0 {
		return errFramesRemain
	}
	return err
}

// walFile returns nil unless the -wal is open, and there is memory to batch its frames.
func (d *direct) walFile() *sqlitelib.Tsqlite3_file {
	if d.wal == 0 {
		d.wal = libc.Xcalloc(d.tls, 1, libc.Tsize_t(unsafe.Sizeof(frameBatch{})))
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
