package platform

import (
	"unsafe"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

// The driver's libc returns -1 from a failed FlushFileBuffers, where Windows returns 0, and SQLite takes anything but 0 for
// success. So a commit that never reached the disk would be acknowledged. SQLite lets a program replace its system calls
// (https://sqlite.org/c3ref/vfs.html). That must precede every connection of the process, and so it is done here.
func init() {
	withFlushCall(func(tls *libc.TLS, vfs, name uintptr) {
		set := reinterpret[func(tls *libc.TLS, vfs, name, call uintptr) int32](reinterpret[*sqlitelib.Tsqlite3_vfs](vfs).FxSetSystemCall)
		if set(tls, vfs, name, reinterpret[uintptr](flushFileBuffers)) != sqlitelib.SQLITE_OK {
			panic("this SQLite does not sync with FlushFileBuffers")
		}
	})
}

func flushFileBuffers(tls *libc.TLS, handle uintptr) int32 {
	return max(0, libc.XFlushFileBuffers(tls, handle))
}

// withFlushCall runs fn with SQLite's default VFS and the name of the system call.
func withFlushCall(fn func(tls *libc.TLS, vfs, name uintptr)) {
	tls := libc.NewTLS()
	defer tls.Close()
	name, err := libc.CString("FlushFileBuffers")
	if err != nil {
		panic(err) // out of memory
	}
	defer libc.Xfree(tls, name)
	fn(tls, sqlitelib.Xsqlite3_vfs_find(tls, 0), name)
}

// reinterpret converts between the translated C's addresses and Go's pointers or top-level functions, which are one word each.
func reinterpret[To, From any](value From) To { return *(*To)(unsafe.Pointer(&value)) }
