package db

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/testrun"
)

// Work on the writer's connection waits for a caller's transaction, and gives up when its context ends.
func TestErrandWaitsForItsTurn(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, db *DB) {
		letGo, ran := hold(db), make(chan struct{}, 1)
		go db.BetweenWrites(func() { ran <- struct{}{} })
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := db.onWriterConn(ctx, time.Minute, nil); !errors.Is(err, context.DeadlineExceeded) || len(ran) > 0 {
			t.Errorf("beside a transaction: %v, and %d functions ran", err, len(ran))
		}
		letGo()
		<-ran
	})
}

// A panic of the writer itself ends the process, also in a caller that recovers, as an HTTP server does.
func TestWritersPanicEndsTheProcess(t *testing.T) {
	const variable = "COMANDA_TEST_PANIC_ON"
	if path := os.Getenv(variable); path != "" {
		defer func() { _ = recover() }()
		db := open(t, path, Options{})
		db.BetweenWrites(func() {})
		// The writer may tell its caller that it has stopped before its panic has ended the process.
		_ = db.Update(t.Context(), func(tx *Tx) error { tx.OnCommit(func() { panic("oranges") }); return nil })
		time.Sleep(10 * time.Second)
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=1m")
	child.Env = append(os.Environ(), variable+"="+migratedPath(t))
	if out, err := child.CombinedOutput(); err == nil || !strings.Contains(string(out), "panic: oranges") {
		t.Errorf("the process ended with %v:\n%s", err, out)
	}
}

// A lone caller's commit has a long -wal emptied, though no other write follows it.
func TestLoneCommitWakesTheWALKeeper(t *testing.T) {
	testrun.Slow(t, "many megabytes through the -wal")
	inBubble(t, Options{}, func(t *testing.T, db *DB) {
		synctest.Wait()
		writeMuch(t, db, walLong>>18+1)
		time.Sleep(2 * walTry)
		if n := db.WALBytes(); n != 0 {
			t.Errorf("the -wal has %d bytes", n)
		}
	})
}
