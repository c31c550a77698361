//go:build unix

package db

import (
	"strconv"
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
