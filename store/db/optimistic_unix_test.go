//go:build unix

package db

import (
	"bytes"
	"errors"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// The server has a whole batch, and runs it only after its sender has lost the connection and sent it again.
func TestLateOptimisticTxIsStopped(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := pgtest.Server(t).URL()
	p := pgtest.Proxy(t, url)
	db := openWithNotes(t, p.URL(), Options{Heartbeat: time.Hour})
	updateOptimistic(t, db, addNote)
	var backend int
	update(t, db, func(tx *Tx) error { _, err := tx.Find(`SELECT pg_backend_pid()`, nil, &backend); return err })
	if err := syscall.Kill(backend, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	flights, done := p.Flights(), make(chan error, 1)
	go func() { done <- db.UpdateOptimistic(t.Context(), nil, addNote) }()
	testrun.Await(t, "the batch", func() bool { return p.Flights() > flights })
	time.Sleep(100 * time.Millisecond) // the proxy does not tell when it has passed the bytes on
	p.Cut()
	err := <-done
	if err := syscall.Kill(backend, syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	testrun.Await(t, "the session's end", func() bool {
		return askServer(t, url, `SELECT count(*) FROM pg_stat_activity WHERE pid = `+strconv.Itoa(backend)) == "0"
	})
	if n := askServer(t, url, sqlNotes); n != "2" || err != nil {
		t.Errorf("%s notes, want 2: %v", n, err)
	}
}

// The same for plain work, whose sender has been told by then that nothing was written.
func TestLatePlainWorkIsStopped(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := pgtest.Server(t).URL()
	p := pgtest.Proxy(t, url)
	db := openForPlainWork(t, p.URL())
	var backend int
	note := func(tx *Tx) error {
		return errors.Join(plainNote(tx), tx.Later(`SELECT pg_backend_pid()`, nil, func(scan func(...any) error) error { return scan(&backend) }))
	}
	updatePlain(t, db, note)
	if err := syscall.Kill(backend, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	var isSent atomic.Bool
	p.CutWhen(func(toServer bool, data []byte) bool {
		isSent.CompareAndSwap(false, toServer && bytes.Contains(data, []byte(`"name":"note"`)))
		return false
	})
	done := plainAside(db, note)
	testrun.Await(t, "the batch", isSent.Load)
	time.Sleep(100 * time.Millisecond) // the proxy does not tell when it has passed the bytes on
	p.Cut()
	err := <-done
	if err := syscall.Kill(backend, syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	testrun.Await(t, "the session's end", func() bool {
		return askServer(t, url, `SELECT count(*) FROM pg_stat_activity WHERE pid = `+strconv.Itoa(backend)) == "0"
	})
	if n := askServer(t, url, sqlNotes); n != "1" || !errors.Is(err, ErrNotPlain) {
		t.Errorf("%s notes, want 1: %v", n, err)
	}
}
