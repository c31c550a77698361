package db

import (
	"context"
	"time"
)

// The writer is the goroutine that has the turn: commitLoop for a group, the caller of an errand, or a Part. Those that wait for
// the turn get it in their order.

// commitLoop commits what is queued, and keeps the -wal short. It never waits for more members: the next group queues up
// while this one is synced. It has the turn at its start, and keeps it at its end.
func (db *DB) commitLoop() {
	defer close(db.stopped)
	ticker := time.NewTicker(walTry)
	defer ticker.Stop()
	for {
		var tick <-chan time.Time
		if db.endTurn() {
			tick = ticker.C
		}
		select {
		case <-db.bell:
			db.turn <- struct{}{}
			if !db.wal.held {
				db.commitQueued()
			}
		case <-tick:
			db.turn <- struct{}{}
			if db.wal.long {
				db.wal.empty()
			}
		case <-db.closing:
			db.turn <- struct{}{}
			for len(db.queue) > 0 { // writes queued before Close are still committed
				db.commitQueued()
			}
			return
		}
	}
}

func (db *DB) commitQueued() {
	if len(db.queue) > 0 {
		db.commitGroup(db.gather(<-db.queue))
	}
}

// asWriter waits for the turn and runs fn in it. It returns ctx's error or ErrClosed if fn was not begun.
func (db *DB) asWriter(ctx context.Context, fn func()) error {
	if err := db.takeTurn(ctx); err != nil {
		return err
	}
	defer db.endTurn()
	fn()
	return nil
}

func (db *DB) takeTurn(ctx context.Context) error {
	select {
	case db.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-db.closing:
		return ErrClosed
	}
}

// endTurn gives the turn up, wakes commitLoop if there is work for it, and reports whether the -wal should be emptied.
func (db *DB) endTurn() (long bool) {
	defer func() { <-db.turn }()
	was := db.wal.long
	db.wal.look()
	if (db.wal.long && !was) || (len(db.queue) > 0 && !db.wal.held) {
		db.ring()
	}
	return db.wal.long
}

func (db *DB) ring() { offer(db.bell) }
