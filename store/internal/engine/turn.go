package engine

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"time"
)

// The writer is the goroutine that has the turn: commitLoop for a group, an errand, or a caller that is alone. Those that
// wait for the turn get it in their order.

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
			db.turn <- (struct{}{})
			if !db.wal.held {
				db.commitQueued()
			}
		case <-tick:
			db.turn <- (struct{}{})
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

// commitOwn commits m in its caller's goroutine if the writer is idle, which saves waking two threads. It reports whether
// it did. It leaves a server's commits to commitLoop.
func (db *DB) commitOwn(m *member) bool {
	if db.OnServer() {
		return false
	}
	select {
	case db.turn <- struct{}{}:
	default:
		return false
	}
	letOthersQueue()
	if len(db.queue) > 0 || db.wal.held {
		<-db.turn
		return false
	}
	growStack(0)
	m.state.Store(started)
	db.useTurn(func() { db.commitGroup([]*member{m}) })
	return true
}

// growStack makes room for SQLite in one step. A new goroutine would otherwise copy its stack several times, deep inside
// a statement, and lose more than commitOwn saves.
//
//go:noinline
func growStack(i int) byte {
	var room [24 << 10]byte
	return room[i]
}

// letOthersQueue matters on one processor, where no other goroutine may run during a short commit.
func letOthersQueue() {
	if runtime.GOMAXPROCS(0) == 1 {
		runtime.Gosched()
	}
}

// asWriter waits for the turn and runs fn in it. It returns ctx's error or ErrClosed if fn was not begun.
func (db *DB) asWriter(ctx context.Context, fn func()) error {
	select {
	case db.turn <- struct{}{}:
		db.useTurn(fn)
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-db.closing:
		return ErrClosed
	}
}

// useTurn runs fn and ends the turn. A panic ends the process, as one in commitLoop does: the caller might recover, and
// go on after half a commit.
func (db *DB) useTurn(fn func()) {
	returned := false
	defer func() {
		if p := recover(); p != nil {
			go panic(fmt.Sprintf("%v\n%s", p, debug.Stack()))
			select {}
		}
		if !returned { // runtime.Goexit
			db.seam.rollback(db.writer)
		}
		db.endTurn()
	}()
	fn()
	returned = true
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

func (db *DB) ring() {
	select {
	case db.bell <- struct{}{}:
	default: // it has rung already
	}
}
