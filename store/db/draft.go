package db

import (
	"context"
	"errors"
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
