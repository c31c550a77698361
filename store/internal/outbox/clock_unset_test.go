package outbox_test

import (
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/pgtest"
	"comanda/store/testrun"
)

// Time that passes before or inside a transaction is no step of the clock: nothing is logged and no wait is shifted.
func TestDelayIsNoClockStep(t *testing.T) {
	const start, delay = 1_800_000_000_000, 3500
	var passed, pause atomic.Int64
	db := open(t, migratedPath(t), engine.Options{
		BusyTimeout: time.Minute,
		Boot:        func() (string, int64) { return "boot 1", passed.Load() },
		Now: func() time.Time {
			defer passed.Add(pause.Swap(0))
			return time.UnixMilli(start + passed.Load())
		},
	})
	put(t, db, outbox.TicketInventorySync, 1)
	waitAll(t, db, time.Hour)
	unmoved := func(t *testing.T) {
		wantNumber(t, db, 0, `SELECT count(*) FROM operator_log WHERE who = 'clock'`)
		wantNumber(t, db, start+time.Hour.Milliseconds(), `SELECT due_at FROM outbox`)
	}
	t.Run("another process holds the write lock", func(t *testing.T) {
		other, done := raw(t, db.Path()), make(chan error)
		release := pgtest.HoldWriteLock(t, other)
		var now int64
		go func() {
			done <- db.Update(t.Context(), func(tx *outbox.Tx) error { now = tx.Now(); return outbox.FollowClock(tx) })
		}()
		testrun.Await(t, "the writer to meet the lock", func() bool { return db.Writer().Doing == engine.Locked })
		want := start + passed.Add(delay)
		release()
		if err := <-done; err != nil || now != want {
			t.Errorf("the transaction's time is %d ms old: %v", want-now, err)
		}
		unmoved(t)
	})
	t.Run("an earlier member of the group is slow", func(t *testing.T) {
		update(t, db, func(tx *outbox.Tx) error { passed.Add(delay); return outbox.FollowClock(tx) })
		unmoved(t)
	})
	t.Run("the process is paused between the two clocks", func(t *testing.T) {
		pause.Store(delay)
		update(t, db, outbox.FollowClock)
		unmoved(t)
	})
}
