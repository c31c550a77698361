package platform

import (
	"os"
	"testing"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

func TestSQLiteSeesAFailedSync(t *testing.T) {
	f, err := OpenFile(newFile(t, "shop.db", ""), os.O_RDWR)
	noError(t, err)
	defer f.Close()
	withFlushCall(func(tls *libc.TLS, vfs, name uintptr) {
		get := reinterpret[func(tls *libc.TLS, vfs, name uintptr) uintptr](reinterpret[*sqlitelib.Tsqlite3_vfs](vfs).FxGetSystemCall)
		flush := reinterpret[func(*libc.TLS, uintptr) int32](get(tls, vfs, name))
		if flush(tls, f.Fd()) == 0 {
			t.Error("the sync of a sound file counts as failed")
		}
		const noHandle = 0
		if flush(tls, noHandle) != 0 {
			t.Error("a failed sync counts as done")
		}
	})
}
