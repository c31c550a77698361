package db

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"comanda/schema/health"
	"comanda/store/lab/crashdisk"
	"comanda/store/lab/testrun"
)

func awaitWriter(t *testing.T, db *DB, want Doing) {
	t.Helper()
	testrun.Await(t, "the writer to be seen", func() bool { return db.Writer().Doing == want })
}

// The writer's state tells a long transaction from a lock of another process, and returns to Idle after each.
func TestWriterIsSeen(t *testing.T) {
	path := migratedPath(t)
	db := open(t, path, Options{BusyTimeout: 50 * time.Millisecond})
	awaitWriter(t, db, Idle)
	release, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- db.Update(context.Background(), func(*Tx) error { <-release; return nil }) }()
	awaitWriter(t, db, Working)
	testrun.Await(t, "its time to pass", func() bool { return db.Writer().For > 20*time.Millisecond })
	if words := db.Writer().String(); !strings.Contains(words, "a transaction has not come to its end") {
		t.Error(words)
	}
	close(release)
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	awaitWriter(t, db, Idle)

	other := raw(t, path)
	mustExec(t, other, `BEGIN IMMEDIATE`)
	before := time.Now()
	for range 3 { // the wait is one, though the tries are many
		if err := db.Update(t.Context(), touch); !errors.Is(err, ErrBusy) {
			t.Fatal(err)
		}
	}
	if state := db.Writer(); state.Doing != Locked || state.For < 150*time.Millisecond || state.For > time.Since(before) {
		t.Errorf("%+v, since %v", state, time.Since(before))
	}
	if words := db.Writer().String(); !strings.Contains(words, "another program has held it") {
		t.Error(words)
	}
	mustExec(t, other, `ROLLBACK`)
	update(t, db, touch)
	awaitWriter(t, db, Idle)
}

// A sync that hangs shows as Syncing.
func TestSilentDiskIsSeen(t *testing.T) {
	d, err := crashdisk.New()
	if err != nil {
		t.Fatal(err)
	}
	db := open(t, migratedPath(t), Options{VFS: d.VFS()})
	answers := make(chan struct{})
	d.Break(func(op crashdisk.Op) crashdisk.Verdict {
		if op.Kind == crashdisk.Sync {
			<-answers
		}
		return crashdisk.Verdict{}
	})
	ended := make(chan error, 1)
	go func() { ended <- db.Update(context.Background(), touch) }()
	awaitWriter(t, db, Syncing)
	if words := db.Writer().String(); !strings.Contains(words, "the disk has not answered a write") {
		t.Error(words)
	}
	close(answers)
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	awaitWriter(t, db, Idle)
}

func TestFaultOfAServerAsksForNoRestart(t *testing.T) {
	for says, state := range map[string]WriterState{
		"write lock":   {Doing: Locked},
		"standby":      {Doing: Syncing},
		"out of reach": {Doing: Working, Unreached: time.Minute},
	} {
		state.For, state.OnServer = time.Minute, true
		all := state.Problems(time.Second)
		if len(all) == 0 || all[0].Level == health.Wedged || !strings.Contains(all[0].String(), says) {
			t.Errorf("%q, of which %q wedged; want %q", all, all.AtLeast(health.Wedged), says)
		}
	}
}
