package engine

import (
	"database/sql"
	"sync"
	"time"
	"unsafe"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

const (
	throttleWork  = 500 * time.Microsecond
	throttlePause = 4 * time.Millisecond
	throttleOps   = 500 // SQLite's instructions between two readings of the clock
)

// Throttle cuts one goroutine's long work into short runs, so that an order never waits long for a core. A nil
// Throttle never pauses.
type Throttle struct{ resumed time.Time }

// ThrottleBeside returns a Throttle for work beside the file at path, or nil if no process has that file open.
func ThrottleBeside(path string) *Throttle {
	if _, quiet := stillnessOf(path); quiet {
		return nil
	}
	return &Throttle{time.Now()}
}

// Pause sleeps if the present run has lasted long enough.
func (t *Throttle) Pause() {
	if t != nil && time.Since(t.resumed) >= throttleWork {
		time.Sleep(throttlePause)
		t.resumed = time.Now()
	}
}

// throttles finds a Throttle by its connection's handle, since SQLite can't hold a Go pointer.
var throttles sync.Map

// During runs fn, and pauses inside its statements on c: an integrity check is a single one. The driver has no call for
// https://sqlite.org/c3ref/progress_handler.html.
func (t *Throttle) During(c *sql.Conn, fn func() error) error {
	if t == nil {
		return fn()
	}
	raw := conn{sql: c}
	if err := raw.findHandle(); err != nil {
		return err
	}
	throttles.Store(raw.handle, t)
	defer throttles.CompareAndDelete(raw.handle, t) // the handler stays: an interrupted connection may be closed already
	tls, handler := libc.NewTLS(), pauseStatement
	defer tls.Close()
	sqlitelib.Xsqlite3_progress_handler(tls, raw.handle, throttleOps, *(*uintptr)(unsafe.Pointer(&handler)), raw.handle)
	return fn()
}

// pauseStatement is no closure, so its address stays valid.
func pauseStatement(_ *libc.TLS, handle uintptr) int32 {
	if t, ok := throttles.Load(handle); ok {
		t.(*Throttle).Pause()
	}
	return 0
}
