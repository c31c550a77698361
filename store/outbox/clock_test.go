package outbox_test

import (
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// Time that passes before or inside a transaction is no step of the clock: nothing is logged and no wait is shifted.
func TestDelayIsNoClockStep(t *testing.T) {
	const start, delay = 1_800_000_000_000, 3500
	var passed, pause atomic.Int64
	database := open(t, migratedPath(t), db.Options{
		BusyTimeout: time.Minute,
		Boot:        func() (string, int64) { return "boot 1", passed.Load() },
		Now: func() time.Time {
			defer passed.Add(pause.Swap(0))
			return time.UnixMilli(start + passed.Load())
		},
	})
	put(t, database, outbox.TicketInventorySync, 1)
	waitAll(t, database, time.Hour)
	unmoved := func(t *testing.T) {
		wantNumber(t, database, 0, `SELECT count(*) FROM operator_log WHERE who = 'clock'`)
		wantNumber(t, database, start+time.Hour.Milliseconds(), `SELECT due_at FROM outbox`)
	}
	t.Run("another process holds the write lock", func(t *testing.T) {
		other, done := raw(t, database.Path()), make(chan error)
		release := pgtest.HoldWriteLock(t, other)
		var now int64
		go func() {
			done <- database.Update(t.Context(), func(tx *outbox.Tx) error { now = tx.Now(); return outbox.FollowClock(tx) })
		}()
		testrun.Await(t, "the writer to meet the lock", func() bool { return database.Writer().Doing == db.Locked })
		want := start + passed.Add(delay)
		release()
		if err := <-done; err != nil || now != want {
			t.Errorf("the transaction's time is %d ms old: %v", want-now, err)
		}
		unmoved(t)
	})
	t.Run("an earlier member of the group is slow", func(t *testing.T) {
		update(t, database, func(tx *outbox.Tx) error { passed.Add(delay); return outbox.FollowClock(tx) })
		unmoved(t)
	})
	t.Run("the process is paused between the two clocks", func(t *testing.T) {
		pause.Store(delay)
		update(t, database, outbox.FollowClock)
		unmoved(t)
	})
}
