package engine

import (
	"unsafe"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

// joiner joins the writes of a COMMIT to the -wal, where SQLite makes two system calls for each page. It stands in for
// the open -wal's table of methods (https://sqlite.org/c3ref/io_methods.html), above any VFS, and steps aside at the first
// sync or read. SQLite shows a commit to others only after its sync, so nobody can miss the bytes that are held back.
type joiner struct {
	methods sqlitelib.Tsqlite3_io_methods // first, so that a file's pointer to its methods leads here
	theirs  uintptr                       // the file's own methods
	file    uintptr                       // the sqlite3_file of the -wal
	offset  int64                         // of held in the -wal
	n       int                           // bytes in held
	held    [120 << 10]byte               // SQLite's VFS writes less than 128 KiB at once
}

// newJoiner takes C's memory, since SQLite gets pointers into it. Without memory it returns nil, which joins nothing.
func newJoiner() *joiner {
	tls := libc.NewTLS()
	defer tls.Close()
	return at[joiner](libc.Xcalloc(tls, 1, libc.Tsize_t(unsafe.Sizeof(joiner{}))))
}

func (j *joiner) free() {
	tls := libc.NewTLS()
	defer tls.Close()
	libc.Xfree(tls, uintptr(unsafe.Pointer(j)))
}

// commit runs a COMMIT that syncs whatever it writes.
func (j *joiner) commit(tx *Tx) error {
	if j != nil && j.standIn(tx.conn.handle) {
		defer j.leave()
	}
	return tx.conn.exec(tx.ctx, sqlCommit)
}

// standIn takes over the connection's -wal, and reports whether it could.
func (j *joiner) standIn(handle uintptr) bool {
	tls := libc.NewTLS()
	defer tls.Close()
	rc := sqlitelib.Xsqlite3_file_control(tls, handle, 0, sqlitelib.SQLITE_FCNTL_JOURNAL_POINTER, uintptr(unsafe.Pointer(&j.file)))
	if rc != sqlitelib.SQLITE_OK || j.file == 0 || *methodsOf(j.file) == 0 {
		return false
	}
	j.theirs, j.n = *methodsOf(j.file), 0
	j.methods = *at[sqlitelib.Tsqlite3_io_methods](j.theirs)
	j.methods.FxWrite, j.methods.FxRead, j.methods.FxSync = toC(holdWrite), toC(readHeld), toC(syncHeld)
	*methodsOf(j.file) = uintptr(unsafe.Pointer(j))
	return true
}

func (j *joiner) leave() { *methodsOf(j.file) = j.theirs }

func (j *joiner) own() *sqlitelib.Tsqlite3_io_methods {
	return at[sqlitelib.Tsqlite3_io_methods](j.theirs)
}

// flush writes what is held.
func (j *joiner) flush(tls *libc.TLS) (rc int32) {
	if j.n > 0 {
		rc = fromC[moveFunc](j.own().FxWrite)(tls, j.file, uintptr(unsafe.Pointer(&j.held)), int32(j.n), j.offset)
	}
	j.n = 0
	return rc
}

// holdWrite gets a page at most, which always fits.
func holdWrite(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	j := at[joiner](*methodsOf(file))
	if offset != j.offset+int64(j.n) || j.n+int(n) > len(j.held) {
		if rc := j.flush(tls); rc != sqlitelib.SQLITE_OK {
			return rc
		}
		j.offset = offset
	}
	j.n += copy(j.held[j.n:], unsafe.Slice(at[byte](data), n))
	return sqlitelib.SQLITE_OK
}

// readHeld is called when a transaction that outgrew the cache has its checksums made anew.
func readHeld(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32 {
	j := at[joiner](*methodsOf(file))
	j.leave()
	if rc := j.flush(tls); rc != sqlitelib.SQLITE_OK {
		return rc
	}
	return fromC[moveFunc](j.own().FxRead)(tls, file, data, n, offset)
}

func syncHeld(tls *libc.TLS, file uintptr, flags int32) int32 {
	j := at[joiner](*methodsOf(file))
	j.leave()
	if rc := j.flush(tls); rc != sqlitelib.SQLITE_OK {
		return rc
	}
	return fromC[func(*libc.TLS, uintptr, int32) int32](j.own().FxSync)(tls, file, flags)
}

type moveFunc = func(tls *libc.TLS, file, data uintptr, n int32, offset int64) int32

func methodsOf(file uintptr) *uintptr { return &at[sqlitelib.Tsqlite3_file](file).FpMethods }

// The driver is C that was translated to Go: a pointer is a number, and a function pointer is a Go function value. toC
// takes only declared functions, which the garbage collector never frees.

func at[T any](p uintptr) *T   { return *(**T)(unsafe.Pointer(&p)) }
func toC[F any](f F) uintptr   { return *(*uintptr)(unsafe.Pointer(&f)) }
func fromC[F any](p uintptr) F { return *(*F)(unsafe.Pointer(&p)) }
