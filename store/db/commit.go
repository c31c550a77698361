package db

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"

	"comanda/store/db/postgres"
)

// member is one caller's part of a group commit.
type member struct {
	fn    func(*Tx) error
	keys  []string     // nil unless it may run as an optimistic transaction; see UpdateOptimistic
	state atomic.Int32 // waiting → started | withdrawn
	done  chan error

	waitsForTables bool // see afterWait
}

const (
	waiting int32 = iota
	started
	withdrawn
)

// Update runs fn in a write transaction that it shares with whatever else arrives at the same time,
// and returns after the commit. fn may be run more than once: it must set its results anew each
// time, and they count only when Update returns nil. fn must not wait for anything but the
// transaction.
//
// It returns fn's own error (then nothing of fn was written), ErrBusy, ErrFull, ErrMoved or ErrOtherSchema
// (nothing was written), ErrUnknownOutcome (COMMIT failed, or the file was taken away in the meantime), ctx's
// error if fn had not been started, or ErrClosed.
func (db *DB) Update(ctx context.Context, fn func(*Tx) error) error { return db.update(ctx, nil, fn) }

func (db *DB) update(ctx context.Context, keys []string, fn func(*Tx) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	m := &member{fn: fn, keys: keys, done: make(chan error, 1)}
	select {
	case <-db.closing:
		return ErrClosed
	default:
	}
	select {
	case db.queue <- m:
		db.ring()
	case <-ctx.Done():
		return ctx.Err()
	case <-db.closing:
		return ErrClosed
	}
	select {
	case err := <-m.done:
		return err
	case <-ctx.Done():
		if m.state.CompareAndSwap(waiting, withdrawn) {
			return ctx.Err()
		}
		return <-m.done // begun: it may be on disk, so its outcome is worth the wait
	case <-db.stopped:
		select {
		case err := <-m.done:
			return err
		default:
			return ErrClosed
		}
	}
}

// Queued is how many calls of Update wait for the next group.
func (db *DB) Queued() int { return len(db.queue) }

func (db *DB) nextGroup(first *member) []*member {
	// On one processor no other goroutine may run during a short commit, so every group would have one member.
	if runtime.GOMAXPROCS(0) == 1 {
		runtime.Gosched()
	}
	group := make([]*member, 0, db.opt.GroupMax)
	for m := first; ; {
		if m.state.CompareAndSwap(waiting, started) {
			group = append(group, m)
		}
		if len(group) == db.opt.GroupMax {
			return group
		}
		select {
		case m = <-db.queue:
		default:
			return group
		}
	}
}

// commitGroup runs the members in one transaction, and answers them. A transaction that a server has lost is run again.
// It returns the answer that they had in common, if any.
func (db *DB) commitGroup(group []*member) (err error) {
	defer db.activity.enter(Idle)
	commits, failure := db.health.groups.Load(), db.health.last.Load()
	group = db.commitOptimistic(group)
	for try := 0; len(group) > 0 && try < lostAttempts && (try == 0 || isLost(err)); try++ {
		group, err = db.tryGroup(group)
	}
	answer(group, err)
	if db.health.groups.Load() != commits || db.health.last.Load() != failure {
		db.sawCommit()
		db.jobs.Changed()
	}
	return err
}

// tryGroup returns the members that are still to be answered, and their answer. If one of them fails the whole is rolled
// back and each runs alone, so that only the failing one gets its error.
func (db *DB) tryGroup(group []*member) ([]*member, error) {
	tx, err := db.beginGroup(len(group) > 0 && group[0].waitsForTables)
	if err != nil {
		return group, err
	}
	queued := len(group)
	group, err = db.runMembers(tx, group)
	if err != nil {
		db.seam.rollback(tx.conn)
		if isLost(tx.err) {
			return group, tx.err
		}
		db.suspect(cmp.Or(tx.err, err))
		err, again := afterWait(tx, group, err)
		if again = db.makeRoom(err) || again; len(group) == 1 && !again {
			db.health.member(err)
			return group, err
		}
		db.commitEach(group)
		return nil, nil
	}
	err = db.commitGroupTx(tx, len(group))
	if len(group) > queued && AgainstRules(err) { // the standby may have broken a deferred constraint; nothing was written
		db.commitEach(group)
		return nil, nil
	}
	return group, err
}

// beginGroup begins the writer's transaction, if need be after it has made room on the disk.
func (db *DB) beginGroup(waitsForTables bool) (*Tx, error) {
	tx := &Tx{conn: db.writer, ctx: context.Background(), waitsForTables: waitsForTables}
	err := db.begin(tx)
	if err == nil {
		return tx, nil
	}
	if db.makeRoom(err) {
		return db.beginGroup(waitsForTables)
	}
	db.suspect(err)
	db.health.commit(err, false)
	return nil, err
}

// commitGroupTx ends the writer's transaction, and tells those that follow its commits.
func (db *DB) commitGroupTx(tx *Tx, members int) error {
	began := time.Now()
	err := db.seam.commit(tx)
	if db.opt.Committed != nil && (tx.wrote || err != nil) {
		db.opt.Committed(members, time.Since(began), err)
	}
	db.makeRoom(err) // for later groups: this one's outcome is unknown
	db.suspect(err)
	db.health.commit(err, tx.wrote)
	if err == nil {
		db.announce(tx)
	}
	return err
}

// runMembers runs a group up to its first error, and returns it with the standby, if that has joined.
func (db *DB) runMembers(tx *Tx, group []*member) (_ []*member, err error) {
	for i := 0; i < len(group) && err == nil; i++ {
		if err = runMember(tx, group[i]); err == nil {
			group = db.withStandby(tx, group)
		}
	}
	return group, err
}

// commitEach runs the members one by one. They share one busy timeout, or a locked table would cost a wait for each.
func (db *DB) commitEach(group []*member) {
	giveUp := time.Now().Add(db.opt.BusyTimeout)
	for i, alone := range group {
		if err := db.commitGroup([]*member{alone}); errors.Is(err, ErrBusy) && time.Now().After(giveUp) {
			answer(group[i+1:], err)
			return
		}
	}
}

// OnSeq has the writer call fn with the last sequence number of each commit, before any of its members returns. nil ends that.
func (db *DB) OnSeq(fn func(seq int64)) { db.onSeq.Store(&fn) }

// announce calls the functions of OnSeq and OnCommit.
func (db *DB) announce(tx *Tx) {
	if fn := db.onSeq.Load(); tx.used && fn != nil && *fn != nil {
		(*fn)(tx.next)
	}
	for _, fn := range tx.onCommit {
		fn()
	}
}

// begin takes the file's write lock. It polls every millisecond or two, because SQLite's own wait backs off and can be
// starved by a process that writes without a pause.
func (db *DB) begin(tx *Tx) error {
	db.activity.enter(Working)
	began := time.Now()
	giveUp := began.Add(db.opt.BusyTimeout)
	for first := true; ; first = false {
		err := db.seam.tryBegin(tx)
		busy := errors.Is(err, ErrBusy)
		if err == nil || !busy || time.Now().After(giveUp) {
			db.activity.wasLocked(began, busy)
			if err != nil {
				return fmt.Errorf("begin to write: %w", err)
			}
			db.activity.enter(Working)
			tx.now = db.readClocks() // under the lock, so that no earlier commit has a later reading
			if err = db.seam.checkWrite(tx); err != nil {
				db.seam.rollback(tx.conn)
			}
			return err
		}
		if first {
			db.activity.enter(Locked)
		}
		time.Sleep(time.Millisecond/2 + rand.N(time.Millisecond))
	}
}

// runMember turns a panic into that member's error: the group and the writer live on.
func runMember(tx *Tx, m *member) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic in a transaction: %v\n%s", p, debug.Stack())
		}
	}()
	if err := m.fn(tx); err != nil {
		return err
	}
	return tx.err // an error that fn swallowed still ends the transaction
}

func answer(group []*member, err error) {
	for _, m := range group {
		m.done <- err
	}
}

// lostAttempts is how often a group is run whose transaction the server loses.
const lostAttempts = 3

func isLost(err error) bool { return err != nil && postgres.FaultOf(err) == postgres.Lost }

// ErrHeld is the ErrBusy of a write on a server that has met a row or a key which another client's open transaction holds.
// Other writes go on.
var ErrHeld = errors.New("another client's open transaction holds a row")

// afterWait judges a group that has failed. A member that met a row is answered at once. A lock on a whole table may be the
// server's own and end soon, so the group is run again with a longer wait.
func afterWait(tx *Tx, group []*member, err error) (_ error, again bool) {
	if postgres.WaitedForRow(tx.err) {
		return serverError{err, []error{ErrHeld}}, false
	}
	if tx.waitsForTables || postgres.FaultOf(tx.err) != postgres.Busy {
		return err, false
	}
	for _, m := range group {
		m.waitsForTables = true
	}
	return err, true
}

// The writer is the goroutine that has the turn: commitLoop for a group, a caller of asWriter, or a Part. Goroutines that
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
		db.commitGroup(db.nextGroup(<-db.queue))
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

// onWriterConn runs fn on the writer's connection between two groups, outside any transaction, with a time limit. fn must end
// when its context does.
func (db *DB) onWriterConn(ctx context.Context, within time.Duration, fn func(context.Context, *sql.Conn) error) (err error) {
	if notBegun := db.asWriter(ctx, func() {
		if err = db.CheckPath(); err != nil { // the open -wal may not belong to the files at the path
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), within)
		defer cancel()
		defer db.activity.enter(Idle)
		db.activity.enter(Syncing)
		err = fn(ctx, db.writer.sql)
	}); notBegun != nil {
		return notBegun
	}
	return err
}

// BetweenWrites runs fn while this process is in no write transaction, and holds none of the file's locks that would keep
// another one from writing. fn must not write itself, and BetweenWrites must not be called from inside Update.
func (db *DB) BetweenWrites(fn func()) {
	if db.asWriter(context.Background(), fn) != nil { // closed, so no transaction is open
		fn()
	}
}

// Standby has fn join the next group that calls InviteStandby, as its last member. It joins once. If it fails, the others
// are committed without it, as in any group. A later Standby replaces an earlier one.
//
// end withdraws fn, or waits for its commit if it has begun. After false its writes may still be on disk, as after
// ErrUnknownOutcome.
func (db *DB) Standby(fn func(*Tx) error) (end func() (committed bool)) {
	m := &member{fn: fn, done: make(chan error, 1)}
	db.standby.Store(m)
	return func() bool { return !m.state.CompareAndSwap(waiting, withdrawn) && <-m.done == nil }
}

// InviteStandby lets the function of Standby join this transaction.
func (tx *Tx) InviteStandby() { tx.invited = true }

func (db *DB) withStandby(tx *Tx, group []*member) []*member {
	if m := db.standby.Load(); tx.invited && m != nil && m.state.CompareAndSwap(waiting, started) {
		return append(group, m)
	}
	return group
}
