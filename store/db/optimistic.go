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
// transactions go as drafts: they run against guesses and rehearsals until their statements are known, and then take the
// lock for one batch. postgres/draft.go says why the result is the same.

// UpdateOptimistic is Update for a transaction that a server gets as a draft. fn is then also run with wrong results, mostly
// with none, so it changes nothing but its own results. Those must hold no sequence number and no id that it has made.
// keys name the things that fn reads and then changes: drafts that share one are committed in turn.
func (db *DB) UpdateOptimistic(ctx context.Context, keys []string, fn func(*Tx) error) error {
	return db.update(ctx, db.draftKeys(keys), fn)
}

// AcceptOptimistic is Accept as UpdateOptimistic is Update.
func (db *DB) AcceptOptimistic(ctx context.Context, keys []string, fn func(*Tx) error) error {
	return db.accept(ctx, db.draftKeys(keys), fn)
}

// HasOptimisticTx reports whether UpdateOptimistic differs from Update.
func (db *DB) HasOptimisticTx() bool { return db.OnServer() }

func (db *DB) draftKeys(keys []string) []string {
	if !db.HasOptimisticTx() {
		return nil
	}
	return slices.DeleteFunc(append([]string{}, keys...), func(key string) bool { return key == "" })
}

// The bounds of drafting. Beyond them a member runs under the lock, statement by statement.
const (
	mostRuns     = 16        // of one draft
	mostAsked    = 2048      // statements of one run: by guessed results a loop may never end
	mostRefusals = 3         // of one member, or failures in a row that are no member's
	mostBytes    = 128 << 10 // of a batch, since the lock is held while it arrives
)

// commitDrafts commits and answers the members that can go as drafts, and returns the others.
func (db *DB) commitDrafts(group []*member) []*member {
	if !slices.ContainsFunc(group, func(m *member) bool { return m.keys != nil }) {
		return group
	}
	r := round{DB: db}
	for _, m := range group {
		if m.keys == nil {
			r.locked = append(r.locked, m)
		} else {
			r.open = append(r.open, &drafting{member: m, OptimisticTx: postgres.NewOptimisticTx(&db.writer.guesses), used: m.keys})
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

// round is the drafts of one group.
type round struct {
	*DB
	open   []*drafting // in the order in which they go
	locked []*member
}

// advance makes one round trip's worth of progress. After an error that allows no other try, nothing was written.
func (r *round) advance() (mayGoOn bool, err error) {
	w := r.server.Writer
	if !w.MayDraft() { // an empty transaction connects, waits for the lock and deals with a failover
		for _, d := range r.open {
			d.outdate()
		}
		if _, err = r.tryGroup(nil); err == nil && !w.MayDraft() {
			return true, errNoDraft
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
		err = w.Rehearse(context.Background(), draftsOf(next))
	}
	if postgres.FaultOf(err) == postgres.Busy && !postgres.WaitedForRow(err) { // every draft would wait for that table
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

// next runs the drafts that go into the next batch, and reports whether all of them are sure. A member that was
// refused before goes alone, after the others.
func (r *round) next() (next []*drafting, sure bool) {
	taken, bytes := map[string]bool{}, 0
	free := func(d *drafting) bool {
		return !slices.ContainsFunc(d.used, func(key string) bool { return taken[key] })
	}
	for _, d := range slices.Clone(r.open) {
		if len(next) > 0 && (d.refusals > 0 || bytes > mostBytes) {
			break
		}
		if free(d) && d.mustRun() {
			d.run(r.writer, r.DB)
		}
		if free(d) {
			d.confirm()
		}
		switch {
		case !free(d): // the earlier one will change its results
			d.outdate()
		case d.runs > mostRuns, d.asked > mostAsked, d.Sure() && d.err != nil, d.Size() > mostBytes, d.Taken > postgres.MostNumbers:
			r.lock(d)
		default:
			next, bytes = append(next, d), bytes+d.Size()
		}
		for _, key := range d.used {
			taken[key] = true
		}
	}
	return next, !slices.ContainsFunc(next, func(d *drafting) bool { return !d.Sure() })
}

// commit answers the members, unless nothing was written.
func (r *round) commit(all []*drafting) error {
	var counts postgres.Counts
	for _, d := range all {
		counts.Orders, counts.Deliveries = counts.Orders+d.tx.counts.Orders, counts.Deliveries+d.tx.counts.Deliveries
	}
	began := time.Now()
	r.activity.enter(Syncing)
	done, err := r.server.Writer.CommitDrafts(context.Background(), draftsOf(all), counts)
	if err != nil && postgres.FaultOf(err) != postgres.Unknown {
		return err
	}
	if err = translate(err); r.opt.Committed != nil && (done.Wrote || err != nil) {
		r.opt.Committed(len(all), time.Since(began), err)
	}
	r.activity.wasLocked(began, false)
	r.health.commit(err, done.Wrote)
	r.drafts.committed.Add(int64(len(all)))
	if done.Admitted > 1 { // more than the ticket that was announced
		defer r.jobs.OthersChanged()
	}
	for _, d := range all {
		r.remove(d)
		if err != nil {
			d.done <- err
			continue
		}
		d.logInVain(r.opt.Log)
		d.tx.next, d.tx.used = done.Seq, done.Seq > 0
		r.announce(d.tx)
		d.done <- d.readLate(translate(done.Late))
	}
	return nil
}

// refuse has the drafts of a failed statement go again. Only a transaction under the lock can tell a member's own error.
func (r *round) refuse(refusal postgres.Refusal) {
	for _, d := range slices.Clone(r.open) {
		if !slices.Contains(refusal.Drafts, d.OptimisticTx) {
			continue
		}
		d.refusals++
		if d.refusals >= mostRefusals || (!refusal.Overtaken() && len(refusal.Drafts) == 1) {
			r.lock(d)
			continue
		}
		d.Distrust()
		d.outdate()
		d.Thorough = d.refusals == mostRefusals-1
		r.remove(d)
		r.open = append(r.open, d)
	}
	r.drafts.refused.Add(1)
}

func (r *round) remove(d *drafting) {
	r.open = slices.DeleteFunc(r.open, func(other *drafting) bool { return other == d })
}

// lock has a member run under the lock.
func (r *round) lock(d *drafting) {
	d.Distrust()
	r.remove(d)
	d.keys, r.locked = nil, append(r.locked, d.member)
	r.drafts.locked.Add(1)
}

func (r *round) lockAll() {
	for len(r.open) > 0 {
		r.lock(r.open[0])
	}
}

// OptimisticCounts tell how this process's drafts have ended.
type OptimisticCounts struct {
	Committed int64 // members
	Locked    int64 // members that had to run under the lock after all
	Refused   int64 // batches
}

type draftCounts struct{ committed, locked, refused atomic.Int64 }

// OptimisticCounts returns the counts since the database was opened.
func (db *DB) OptimisticCounts() OptimisticCounts {
	return OptimisticCounts{db.drafts.committed.Load(), db.drafts.locked.Load(), db.drafts.refused.Load()}
}

// ViewOptimistic is View in fewer round trips to a server: fn is run with guessed results, as by UpdateOptimistic, until all its
// reads were made. Calls that come together share those round trips and their snapshot, if no context can end them.
func (db *DB) ViewOptimistic(ctx context.Context, fn func(*Tx) error) error {
	if !db.HasOptimisticTx() {
		return db.View(ctx, fn)
	}
	d := &drafting{member: &member{fn: fn}}
	if ctx.Done() == nil {
		db.views.Do(d, func(all []*drafting) { db.viewDrafts(ctx, all) })
	} else {
		db.viewDrafts(ctx, []*drafting{d})
	}
	if errors.Is(d.err, errNoDraft) {
		return db.View(ctx, fn)
	}
	return d.err
}

// viewDrafts leaves each draft with its outcome, or with errNoDraft.
func (db *DB) viewDrafts(ctx context.Context, all []*drafting) {
	err := db.View(ctx, func(tx *Tx) error {
		tx.conn.guesses.Wary = true
		for _, d := range all {
			d.OptimisticTx = postgres.NewOptimisticTx(&tx.conn.guesses)
		}
		for open := slices.Clone(all); ; {
			open = slices.DeleteFunc(open, func(d *drafting) bool {
				if d.mustRun() {
					d.run(tx.conn, db)
				}
				if d.runs > mostRuns || d.Writes() {
					d.err = errNoDraft
				}
				return d.Sure() || d.runs > mostRuns || d.Writes()
			})
			if len(open) == 0 {
				return nil
			}
			err := tx.conn.session.Rehearse(draftsOf(open), func(all []postgres.Statement) ([]postgres.Result, error) {
				results := tx.send(all) // with BEGIN, the first time
				return results, tx.err
			})
			if err != nil { // only a view of its own tells whose error it is
				return errNoDraft
			}
		}
	})
	for _, d := range all {
		if err != nil {
			d.err = err
		}
	}
}

// drafting is a member with its draft and the outcome of its last run.
type drafting struct {
	*member
	*postgres.OptimisticTx
	used     []string // its keys, and those of Tx.Uses
	now      moment   // the same for all runs, so that they ask the same
	runs     int
	refusals int

	tx       *Tx
	err      error
	asked    int
	glancing bool
	cutShort bool // by AwaitAnswers
	late     []func() error
	whenSure []func()
	canned   *postgres.Result // the result of the Late statement that is being read
}

var errNoDraft = errors.New("this can't be done in a draft")

func draftsOf(all []*drafting) []*postgres.OptimisticTx {
	drafts := make([]*postgres.OptimisticTx, len(all))
	for i, d := range all {
		drafts[i] = d.OptimisticTx
	}
	return drafts
}

// run calls the member. No statement reaches the server.
func (d *drafting) run(c *conn, db *DB) {
	d.runs++
	if d.runs == 1 {
		d.now = db.readClocks()
	}
	d.Restart()
	d.late, d.whenSure, d.asked, d.glancing = nil, nil, 0, false
	d.cutShort = false
	d.tx = &Tx{conn: c, ctx: context.Background(), now: d.now, draft: d, next: d.Before, read: true}
	d.err = runMember(d.tx, d.member)
	d.Taken = d.tx.next - d.Before
	c.session.Answer(nil)
}

// mustRun reports whether the last run, if there was one, can't stand.
func (d *drafting) mustRun() bool { return d.tx == nil || d.cutShort || !d.Sure() }

// confirm calls the functions of WhenSure, if their time has come.
func (d *drafting) confirm() {
	for ; d.Sure() && d.err == nil && len(d.whenSure) > 0; d.whenSure = d.whenSure[1:] {
		d.err = runMember(d.tx, &member{fn: func(*Tx) error { d.whenSure[0](); return nil }})
	}
}

// logInVain names the statements that a wrong guess has led a finished draft to. Each has cost the server some work.
func (d *drafting) logInVain(log *slog.Logger) {
	if !log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	for _, text := range d.InVain() {
		log.Debug("a statement was rehearsed in vain", "statement", text)
	}
}

// outdate has the draft begin anew.
func (d *drafting) outdate() {
	d.Outdate()
	d.tx, d.runs = nil, 0
}

func (d *drafting) answer(c *conn, use postgres.Use, text string, args []any) error {
	if d.canned != nil {
		c.session.Answer(d.canned)
		return nil
	}
	d.asked++
	if d.asked > mostAsked {
		return errNoDraft
	}
	if d.glancing && use == postgres.Rows {
		use = postgres.Glance
	}
	r, err := d.Answer(use, text, args)
	c.session.Answer(&r)
	return err
}

// readLate gives the member the rows of its Late statements, unless they went missing.
func (d *drafting) readLate(missing error) (err error) {
	defer d.tx.conn.session.Answer(nil)
	for i, r := range d.LateResults() {
		d.canned = &r
		if err == nil && missing == nil {
			err = d.late[i]()
		}
		err = cmp.Or(missing, err)
	}
	return err
}

// WhenSure calls fn before the commit: at once, or in a draft as soon as this run rests on no mere guess.
func (tx *Tx) WhenSure(fn func()) {
	if tx.draft == nil {
		fn()
		return
	}
	tx.draft.whenSure = append(tx.draft.whenSure, fn)
}

var errAwaitsAnswers = errors.New("the draft runs again when its reads are answered")

// AwaitAnswers ends a run of a draft that has guessed a result, and has the draft run again with the true ones. It comes
// before work that is of no use with wrong rows. Elsewhere it returns nil.
func (tx *Tx) AwaitAnswers() error {
	if !tx.Guessing() {
		return nil
	}
	tx.draft.cutShort = true
	return tx.fail(errAwaitsAnswers)
}

// Guessing reports whether this is a run of a draft that has guessed a result so far.
func (tx *Tx) Guessing() bool { return tx.draft != nil && !tx.draft.Sure() }

// IsOptimistic reports whether this is a run of a draft.
func (tx *Tx) IsOptimistic() bool { return tx.draft != nil }

// NeedLock ends a draft, so that its member runs under the lock. Elsewhere it returns nil.
func (tx *Tx) NeedLock() error {
	if tx.draft == nil {
		return nil
	}
	return tx.fail(errNoDraft)
}

// Uses adds a key to those of UpdateOptimistic. Without it the server refuses the later of two drafts, which costs time.
func (tx *Tx) Uses(key string) {
	if d := tx.draft; d != nil && !slices.Contains(d.used, key) {
		d.used = append(slices.Clip(d.used), key)
	}
}

// Alone keeps the statements of a draft together: see Insert.
func (tx *Tx) Alone() {
	if tx.draft != nil {
		tx.draft.Alone = true
	}
}

// Insert is Exec for `INSERT INTO … VALUES (…), (…) ON CONFLICT … DO NOTHING`, where a conflict is rare. Drafts that write
// nothing else share such statements, so their reads are checked before any of them writes. One that reads what another
// may insert, under another key, must call Alone.
func (tx *Tx) Insert(text string, args ...any) (int64, error) {
	return tx.exec(postgres.Insert, text, args)
}

// Do is Exec where the number of rows does not matter, so that a draft need not guess it.
func (tx *Tx) Do(text string, args ...any) error {
	_, err := tx.exec(postgres.Blind, text, args)
	return err
}

// Expect tells a draft how many rows the next write is likely to change, and which it returns. The usual guess is one.
func (tx *Tx) Expect(changed int, rows ...[]any) {
	if tx.draft != nil {
		tx.draft.Expect(changed, rows...)
	}
}

// Glance runs reads whose results may be outdated by the commit, and need not show the transaction's own writes. A draft
// is not refused for them.
func (tx *Tx) Glance(read func() error) error {
	if d := tx.draft; d != nil && !d.glancing {
		d.glancing = true
		defer func() { d.glancing = false }()
	}
	return read()
}

// Later is Each for a statement whose rows only the caller of UpdateOptimistic needs. A draft calls row after its commit, so the
// statement may have any result. If the rows are lost on their way, the caller gets ErrUnknownOutcome.
func (tx *Tx) Later(text string, args []any, row func(scan func(...any) error) error) error {
	d := tx.draft
	if d == nil {
		return tx.Each(text, args, row)
	}
	d.late = append(d.late, func() error { return tx.Each(text, args, row) })
	_, err := tx.exec(postgres.Late, text, args)
	return err
}
