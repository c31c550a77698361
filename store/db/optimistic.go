package db

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"comanda/store/db/postgres"
)

// On a server each statement costs a round trip, and under the write lock all processes would wait for it. So the hot
// transactions are optimistic: they run against guesses and rehearsals until their statements are known, and then take the
// lock for one batch. postgres/optimistic.go explains why the result is the same.

// UpdateOptimistic runs Update as an optimistic transaction on a server. fn is then also run with wrong results, mostly with
// none, so it must change nothing but its own results. Those must hold no sequence number and no id that it has made. keys
// name the things that fn reads and then changes: transactions that share a key are committed in turn.
func (db *DB) UpdateOptimistic(ctx context.Context, keys []string, fn func(*Tx) error) error {
	return db.update(ctx, db.optimisticKeys(keys), fn)
}

// AcceptOptimistic runs Accept as an optimistic transaction.
func (db *DB) AcceptOptimistic(ctx context.Context, keys []string, fn func(*Tx) error) error {
	return db.accept(ctx, db.optimisticKeys(keys), fn)
}

// HasOptimisticTx reports whether UpdateOptimistic differs from Update.
func (db *DB) HasOptimisticTx() bool { return db.OnServer() }

func (db *DB) optimisticKeys(keys []string) []string {
	if !db.HasOptimisticTx() {
		return nil
	}
	return slices.DeleteFunc(append([]string{}, keys...), func(key string) bool { return key == "" })
}

// The limits of an optimistic transaction. Beyond them a member runs under the lock, statement by statement.
const (
	mostRuns     = 16        // of one transaction
	mostAsked    = 2048      // statements of one run: by guessed results a loop may never end
	mostRefusals = 3         // of one member, or failures in a row that are no member's
	mostBytes    = 128 << 10 // of a batch, since the lock is held while it arrives
)

// commitOptimistic commits and answers the members that can run optimistically, and returns the others.
func (db *DB) commitOptimistic(group []*member) []*member {
	if !slices.ContainsFunc(group, func(m *member) bool { return m.keys != nil }) {
		return group
	}
	r := round{DB: db}
	for _, m := range group {
		if m.keys == nil {
			r.locked = append(r.locked, m)
		} else {
			r.open = append(r.open, &optimisticMember{member: m, OptimisticTx: postgres.NewOptimisticTx(&db.writer.guesses), used: m.keys})
		}
	}
	for failures := 0; len(r.open) > 0 && failures < mostRefusals; {
		switch mayGoOn, err := r.advance(); {
		case err == nil:
		case mayGoOn:
			failures++
		default:
			r.lockAll()
			answer(r.locked, err)
			return nil
		}
	}
	r.lockAll()
	return r.locked
}

// round holds the optimistic transactions of one group.
type round struct {
	*DB
	open   []*optimisticMember // in the order in which they go
	locked []*member
}

// advance makes one round trip's worth of progress. After an error that allows no other try, nothing was written.
func (r *round) advance() (mayGoOn bool, err error) {
	w := r.server.Writer
	if !w.OptimisticAllowed() { // an empty transaction connects, waits for the lock and deals with a failover
		for _, o := range r.open {
			o.outdate()
		}
		if _, err = r.tryGroup(nil); err == nil && !w.OptimisticAllowed() {
			return true, errNeedsLock
		}
		return isLost(err), err
	}
	r.activity.enter(Working)
	next, sure := r.next()
	switch {
	case len(next) == 0:
	case sure:
		err = r.commit(next)
	default:
		err = w.Rehearse(context.Background(), transactionsOf(next))
	}
	if postgres.FaultOf(err) == postgres.Busy && !postgres.WaitedForRow(err) { // every member would wait for that table
		r.lockAll()
		return true, nil
	}
	if refusal, is := errors.AsType[postgres.Refusal](err); is {
		r.refuse(refusal)
		if postgres.FaultOf(err) != postgres.Busy { // or each member might wait in its turn
			return true, nil
		}
	}
	if postgres.FaultOf(err) == postgres.Away {
		r.health.commit(translate(err), false)
		return false, translate(err)
	}
	return true, err
}

// next runs the members that go into the next batch, and reports whether all of them are sure. A member that was refused
// before goes alone, after the others.
func (r *round) next() (next []*optimisticMember, sure bool) {
	taken, bytes := map[string]bool{}, 0
	free := func(o *optimisticMember) bool {
		return !slices.ContainsFunc(o.used, func(key string) bool { return taken[key] })
	}
	for _, o := range slices.Clone(r.open) {
		if len(next) > 0 && (o.refusals > 0 || bytes > mostBytes) {
			break
		}
		if free(o) && o.mustRun() {
			o.run(r.writer, r.DB)
		}
		if free(o) {
			o.confirm()
		}
		switch {
		case !free(o): // the earlier one will change its results
			o.outdate()
		case o.runs > mostRuns, o.asked > mostAsked, o.Sure() && o.err != nil, o.Size() > mostBytes, o.Taken > postgres.MostNumbers:
			r.lock(o)
		default:
			next, bytes = append(next, o), bytes+o.Size()
		}
		for _, key := range o.used {
			taken[key] = true
		}
	}
	return next, !slices.ContainsFunc(next, func(o *optimisticMember) bool { return !o.Sure() })
}

// commit answers the members, unless nothing was written.
func (r *round) commit(all []*optimisticMember) error {
	var counts postgres.Counts
	for _, o := range all {
		counts.Orders, counts.Deliveries = counts.Orders+o.tx.counts.Orders, counts.Deliveries+o.tx.counts.Deliveries
	}
	began := time.Now()
	r.activity.enter(Syncing)
	done, err := r.server.Writer.CommitOptimistic(context.Background(), transactionsOf(all), counts)
	if err != nil && postgres.FaultOf(err) != postgres.Unknown {
		return err
	}
	if err = translate(err); r.opt.Committed != nil && (done.Wrote || err != nil) {
		r.opt.Committed(len(all), time.Since(began), err)
	}
	r.activity.wasLocked(began, false)
	r.health.commit(err, done.Wrote)
	r.optimistic.committed.Add(int64(len(all)))
	for _, o := range all {
		r.remove(o)
		if err != nil {
			o.done <- err
			continue
		}
		o.logInVain(r.opt.Log)
		o.tx.next, o.tx.used = done.Seq, done.Seq > 0
		r.announce(o.tx)
		o.done <- o.readLate(translate(done.Late))
	}
	return nil
}

// refuse has the members of a failed statement run again. Only a transaction under the lock can tell a member's own error.
func (r *round) refuse(refusal postgres.Refusal) {
	for _, o := range slices.Clone(r.open) {
		if !slices.Contains(refusal.Txs, o.OptimisticTx) {
			continue
		}
		o.refusals++
		if o.refusals >= mostRefusals || (!refusal.Overtaken() && len(refusal.Txs) == 1) {
			r.lock(o)
			continue
		}
		o.Distrust()
		o.outdate()
		o.Thorough = o.refusals == mostRefusals-1
		r.remove(o)
		r.open = append(r.open, o)
	}
	r.optimistic.refused.Add(1)
}

func (r *round) remove(o *optimisticMember) {
	r.open = slices.DeleteFunc(r.open, func(other *optimisticMember) bool { return other == o })
}

// lock has a member run under the lock.
func (r *round) lock(o *optimisticMember) {
	o.Distrust()
	r.remove(o)
	o.keys, r.locked = nil, append(r.locked, o.member)
	r.optimistic.locked.Add(1)
}

func (r *round) lockAll() {
	for len(r.open) > 0 {
		r.lock(r.open[0])
	}
}

// OptimisticCounts tell how this process's optimistic transactions have ended.
type OptimisticCounts struct {
	Committed int64 // members
	Locked    int64 // members that had to run under the lock after all
	Refused   int64 // batches
}

type optimisticCounters struct{ committed, locked, refused atomic.Int64 }

// OptimisticCounts returns the counts since the database was opened.
func (db *DB) OptimisticCounts() OptimisticCounts {
	return OptimisticCounts{db.optimistic.committed.Load(), db.optimistic.locked.Load(), db.optimistic.refused.Load()}
}

// ViewOptimistic is View in fewer round trips to a server: fn is run with guessed results, as by UpdateOptimistic, until all its
// reads were made. Calls that come together share those round trips and their snapshot, if no context can end them.
func (db *DB) ViewOptimistic(ctx context.Context, fn func(*Tx) error) error {
	if !db.HasOptimisticTx() {
		return db.View(ctx, fn)
	}
	o := &optimisticMember{member: &member{fn: fn}}
	if ctx.Done() == nil {
		db.views.Do(o, func(all []*optimisticMember) { db.viewTogether(ctx, all) })
	} else {
		db.viewTogether(ctx, []*optimisticMember{o})
	}
	if errors.Is(o.err, errNeedsLock) {
		return db.View(ctx, fn)
	}
	return o.err
}

// viewTogether runs the members on one snapshot, and leaves each with its outcome or with errNeedsLock.
func (db *DB) viewTogether(ctx context.Context, all []*optimisticMember) {
	err := db.View(ctx, func(tx *Tx) error {
		tx.conn.guesses.Wary = true
		for _, o := range all {
			o.OptimisticTx = postgres.NewOptimisticTx(&tx.conn.guesses)
		}
		for open := slices.Clone(all); ; {
			open = slices.DeleteFunc(open, func(o *optimisticMember) bool {
				if o.mustRun() {
					o.run(tx.conn, db)
				}
				if o.runs > mostRuns || o.Writes() {
					o.err = errNeedsLock
				}
				return o.Sure() || o.runs > mostRuns || o.Writes()
			})
			if len(open) == 0 {
				return nil
			}
			err := tx.conn.session.Rehearse(transactionsOf(open), func(all []postgres.Statement) ([]postgres.Result, error) {
				results := tx.send(all) // with BEGIN, the first time
				return results, tx.err
			})
			if err != nil { // only a view of its own tells whose error it is
				return errNeedsLock
			}
		}
	})
	for _, o := range all {
		if err != nil {
			o.err = err
		}
	}
}

// optimisticMember is a member with its optimistic transaction and the outcome of its last run.
type optimisticMember struct {
	*member
	*postgres.OptimisticTx
	used     []string // its keys, and those of Tx.Uses
	now      moment   // the same for all runs, so that they ask the same
	isNear   bool     // the server
	runs     int
	refusals int

	tx          *Tx
	err         error
	asked       int
	allowsStale bool
	cutShort    bool // by AwaitAnswers
	late        []func() error
	whenSure    []func()
	canned      *postgres.Result // the result of the Late statement that is being read
}

var errNeedsLock = errors.New("this can't be done in a draft")

func transactionsOf(all []*optimisticMember) []*postgres.OptimisticTx {
	txs := make([]*postgres.OptimisticTx, len(all))
	for i, o := range all {
		txs[i] = o.OptimisticTx
	}
	return txs
}

// run calls the member. No statement reaches the server.
func (o *optimisticMember) run(c *conn, db *DB) {
	o.runs++
	if o.runs == 1 {
		o.now, o.isNear = db.readClocks(), db.server.IsNear()
	}
	o.Restart()
	o.late, o.whenSure, o.asked, o.allowsStale = nil, nil, 0, false
	o.cutShort = false
	o.tx = &Tx{conn: c, ctx: context.Background(), now: o.now, optimistic: o, next: o.Before, read: true}
	o.err = runMember(o.tx, o.member)
	o.Taken = o.tx.next - o.Before
	c.session.Answer(nil)
}

// mustRun reports whether the last run, if there was one, can't stand.
func (o *optimisticMember) mustRun() bool { return o.tx == nil || o.cutShort || !o.Sure() }

// confirm calls the functions of WhenSure, if their time has come.
func (o *optimisticMember) confirm() {
	for ; o.Sure() && o.err == nil && len(o.whenSure) > 0; o.whenSure = o.whenSure[1:] {
		o.err = runMember(o.tx, &member{fn: func(*Tx) error { o.whenSure[0](); return nil }})
	}
}

// logInVain logs the statements that a finished transaction rehearsed only because of a wrong guess. Each has cost the
// server some work.
func (o *optimisticMember) logInVain(log *slog.Logger) {
	if !log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	for _, text := range o.InVain() {
		log.Debug("a statement was rehearsed in vain", "statement", text)
	}
}

// outdate discards the member's runs and rehearsed results, so that it begins anew.
func (o *optimisticMember) outdate() {
	o.Outdate()
	o.tx, o.runs = nil, 0
}

func (o *optimisticMember) answer(c *conn, use postgres.Use, text string, args []any) error {
	if o.canned != nil {
		c.session.Answer(o.canned)
		return nil
	}
	o.asked++
	if o.asked > mostAsked {
		return errNeedsLock
	}
	if o.allowsStale && use == postgres.Rows {
		use = postgres.Stale
	}
	r, err := o.Answer(use, text, args)
	c.session.Answer(&r)
	return err
}

// readLate gives the member the rows of its Late statements, unless they went missing.
func (o *optimisticMember) readLate(missing error) (err error) {
	defer o.tx.conn.session.Answer(nil)
	for i, r := range o.LateResults() {
		o.canned = &r
		if err == nil && missing == nil {
			err = o.late[i]()
		}
		err = cmp.Or(missing, err)
	}
	return err
}

// WhenSure calls fn before the commit. An optimistic transaction calls it as soon as this run rests on no mere guess, and
// any other calls it at once.
func (tx *Tx) WhenSure(fn func()) {
	if tx.optimistic == nil {
		fn()
		return
	}
	tx.optimistic.whenSure = append(tx.optimistic.whenSure, fn)
}

var errAwaitsAnswers = errors.New("the draft runs again when its reads are answered")

// AwaitAnswers ends an optimistic run that has guessed a result, and has the function run again with the true results. Call
// it before work that is of no use with wrong rows. In any other run it returns nil.
func (tx *Tx) AwaitAnswers() error {
	if !tx.Guessing() {
		return nil
	}
	tx.optimistic.cutShort = true
	return tx.fail(errAwaitsAnswers)
}

// Guessing reports whether this is an optimistic run that has guessed a result so far.
func (tx *Tx) Guessing() bool { return tx.optimistic != nil && !tx.optimistic.Sure() }

// IsOptimistic reports whether this is a run of an optimistic transaction.
func (tx *Tx) IsOptimistic() bool { return tx.optimistic != nil }

// NeedLock ends an optimistic transaction, so that its function runs under the lock. In any other it returns nil.
func (tx *Tx) NeedLock() error {
	if tx.optimistic == nil {
		return nil
	}
	return tx.fail(errNeedsLock)
}

// NeedLockIfNear is NeedLock for a function that reads much of what it has written. A near server runs that sooner once under the
// lock than two or three times in rehearsals.
func (tx *Tx) NeedLockIfNear() error {
	if tx.optimistic == nil || !tx.optimistic.isNear {
		return nil
	}
	return tx.NeedLock()
}

// Uses adds a key to those of UpdateOptimistic. Without it the server refuses the later of two conflicting transactions,
// which costs time.
func (tx *Tx) Uses(key string) {
	if o := tx.optimistic; o != nil && !slices.Contains(o.used, key) {
		o.used = append(slices.Clip(o.used), key)
	}
}

// Alone keeps the statements of an optimistic transaction apart from those of others: see Insert.
func (tx *Tx) Alone() {
	if tx.optimistic != nil {
		tx.optimistic.Alone = true
	}
}

// Insert is Exec for `INSERT INTO … VALUES (…), (…) ON CONFLICT … DO NOTHING`, where a conflict is rare. Optimistic
// transactions that write nothing else share such statements, so their reads are checked before any of them writes. One that
// reads what another may insert, under another key, must call Alone.
func (tx *Tx) Insert(text string, args ...any) (int64, error) {
	return tx.exec(postgres.Insert, text, args)
}

// Do is Exec where the number of rows does not matter, so that an optimistic transaction need not guess it.
func (tx *Tx) Do(text string, args ...any) error {
	_, err := tx.exec(postgres.Blind, text, args)
	return err
}

// Expect tells an optimistic transaction how many rows the next write is likely to change, and which it returns. The usual
// guess is one.
func (tx *Tx) Expect(changed int, rows ...[]any) {
	if tx.optimistic != nil {
		tx.optimistic.Expect(changed, rows...)
	}
}

// AllowStale runs reads whose results may be outdated by the commit, and need not show the transaction's own writes. The server
// does not refuse an optimistic transaction because of them.
func (tx *Tx) AllowStale(read func() error) error {
	if o := tx.optimistic; o != nil && !o.allowsStale {
		o.allowsStale = true
		defer func() { o.allowsStale = false }()
	}
	return read()
}

// Later is Each for a statement whose rows only the caller of UpdateOptimistic needs. An optimistic transaction calls row
// after its commit, so the statement may have any result. If the rows are lost on their way, the caller gets
// ErrUnknownOutcome. Plain work repeats the statement then, so there it must only read.
func (tx *Tx) Later(text string, args []any, row func(scan func(...any) error) error) error {
	if w := tx.plain; w != nil {
		w.reads = append(w.reads, plainRead{place: len(w.statements), row: row})
		return tx.Do(text, args...)
	}
	o := tx.optimistic
	if o == nil {
		return tx.Each(text, args, row)
	}
	o.late = append(o.late, func() error { return tx.Each(text, args, row) })
	_, err := tx.exec(postgres.Late, text, args)
	return err
}
