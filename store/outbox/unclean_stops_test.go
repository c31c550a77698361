package outbox_test

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// takeOverBesideAStart lets a process start while a relay frees the ticket of a dead holder, which has acknowledged
// commits that the file lacks. The relay's commit takes the given time.
func takeOverBesideAStart(t *testing.T, commit time.Duration) (stop outbox.UncleanStop, lockFile string) {
	t.Helper()
	db := openNew(t)
	put(t, db, "refund", 1)
	dead, err := db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	claim(t, db, outbox.ClaimRequest{Holder: dead.ID})
	outbox.WriteWitnessLine(dead, 1000)
	_, _ = dead.File().Close(), dead.Lock().Unlock()
	starting, err := db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = starting.Close() })

	watch := db.NewWatch("other")
	void := lookForVoid(t, watch)
	arrived := make(chan error, 1)
	go func() {
		var err error
		stop, err = db.Arrive(t.Context(), starting)
		arrived <- err
	}()
	time.Sleep(commit)
	takeOver(t, db, watch, void)
	if err := <-arrived; err != nil {
		t.Fatal(err)
	}
	return stop, dead.Path()
}

// A start examines a crash although a relay is freeing its tickets, and then removes the lock file.
func TestStartBesideATakeOver(t *testing.T) {
	pgtest.FileOnly(t, "lock files")
	synctest.Test(t, func(t *testing.T) {
		stop, lockFile := takeOverBesideAStart(t, 100*time.Millisecond)
		if stop.ID == 0 || stop.Missing == 0 {
			t.Errorf("the start has found %+v, want a crash that lost commits", stop)
		}
		if _, err := os.Stat(lockFile); err == nil {
			t.Error("the dead holder's lock file is left")
		}
	})
}

// A start that gives up waiting for that relay still reports the lost commits, since its own writes hide them.
func TestStartBesideAHangingTakeOver(t *testing.T) {
	pgtest.FileOnly(t, "lock files")
	synctest.Test(t, func(t *testing.T) {
		stop, _ := takeOverBesideAStart(t, time.Minute)
		if stop.Missing == 0 {
			t.Errorf("the start has found %+v, want lost commits", stop)
		}
	})
}
