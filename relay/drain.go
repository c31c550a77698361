package relay

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"comanda/store"
)

// voidEvery is how often a busy drain or lane searches for void leases. The claims in between free none.
const voidEvery = time.Second

// lockLocal waits until no other local pass runs. A drain gives way to a waiter after its current batch.
func (r *Runner) lockLocal(ctx context.Context) error {
	r.waiters.Add(1)
	defer r.waiters.Add(-1)
	select {
	case r.local <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *Runner) unlockLocal() { <-r.local }

// drain carries out local effects until no ticket is due, the relay is paused, or a pass fails. It calls beat after
// each round that settled tickets.
func (r *Runner) drain(ctx context.Context, beat func()) error {
	for ctx.Err() == nil {
		tally, err := r.runLocal(ctx, voidEvery)
		if errors.Is(err, ErrPaused) || errors.Is(err, context.Canceled) {
			return nil
		}
		if err != nil || tally.settled() == 0 {
			return err
		}
		beat()
	}
	return nil
}

// passIfEmpty is the pass over an empty rail, in one transaction that seldom writes. A fault of single rows is left to
// the whole pass.
func (r *Runner) passIfEmpty(ctx context.Context) (empty bool, err error) {
	err = r.opt.DB.UpdateDraft(ctx, nil, func(tx *store.Tx) (err error) {
		empty, err = tx.PassIfEmpty(r.opt.Holder.ID)
		return err
	})
	if store.IsRowFault(err) {
		return false, nil
	}
	if err == nil && empty {
		r.noteUnaddressed(nil)
	}
	return empty, err
}

// oneBatch makes runLocal return after its first batch.
const oneBatch time.Duration = 0

// runLocal frees void leases, then claims, carries out and settles a batch of local effects. While batches are full
// it goes on with the next, for at most goOnFor. It returns the tally of the last batch.
func (r *Runner) runLocal(ctx context.Context, goOnFor time.Duration) (Tally, error) {
	if err := r.lockLocal(ctx); err != nil {
		return Tally{}, err
	}
	defer r.unlockLocal()
	began, want := time.Now(), r.newRequest(r.opt.Batch)
	defer func() { r.watch.Drop(want.Token) }() // after a panic too: the claim is then void at once
	claim, err := r.freeAndClaim(ctx, want)
	if err != nil {
		return Tally{}, err
	}
	var logging sync.WaitGroup
	defer logging.Wait()
	for {
		r.noteUnaddressed(claim.Elsewhere)
		claim.Tickets = r.compareLocal(ctx, claim)
		b := newBatch(claim)
		if claim.Paused {
			return b.tally, ErrPaused
		}
		if len(claim.Tickets) == 0 {
			return b.tally, nil
		}
		r.opt.Crash("relay.claimed")
		r.carryAll(ctx, b)
		if time.Since(began) >= goOnFor || !r.mayGoOn(ctx, b) {
			return r.settleLast(ctx, b)
		}
		next, settled, err := r.settleAndClaim(b)
		if err != nil {
			return r.settleLast(ctx, b) // the fault may have been the next claim's
		}
		r.setBackIgnored(claim.Token, settled)
		r.watch.Drop(want.Token)
		claim, want.Token = next, next.Token
		r.count(b, settled)
		logging.Wait()
		logging.Go(func() { r.log(settled) }) // a twentieth of the work, which the next batch need not wait for
	}
}

// mayGoOn reports whether the next claim may share the transaction that settles b: the batch was full, succeeded
// within its lease, and no other pass waits. With batches of one, each step keeps a commit of its own to be watched.
// So it does where both go as drafts, since a draft's claim would not see what its settling has made due.
func (r *Runner) mayGoOn(ctx context.Context, b *batch) bool {
	full := r.opt.Batch > 1 && !r.opt.DB.Drafts() && len(b.results) == r.opt.Batch
	failed := slices.ContainsFunc(b.results, func(res result) bool { return !res.succeeded() })
	return full && !failed && b.claim.Left() > 0 && ctx.Err() == nil && r.waiters.Load() == 0
}

// settleAndClaim settles a batch and claims the next in one transaction, so that a batch costs one sync and not two.
// After an error the batch is still to be settled, and the next claim, should it be on disk, is void.
func (r *Runner) settleAndClaim(b *batch) (next store.Claim, settled []settlement, err error) {
	want := r.newRequest(r.opt.Batch)
	err = r.opt.DB.Update(context.Background(), func(tx *store.Tx) (err error) {
		if settled, err = r.write(tx, b, b.results); err == nil {
			next, err = tx.Claim(want)
		}
		return err
	})
	if err != nil {
		r.watch.Drop(want.Token)
	}
	return next, settled, err
}

// settleLast settles a batch without claiming another.
func (r *Runner) settleLast(ctx context.Context, b *batch) (Tally, error) {
	err := r.settle(b)
	if err == nil && b.tally.settled() == 0 && ctx.Err() == nil {
		r.opt.Log.Warn("a claim came to nothing", "tickets", b.tally.Claimed, "lease", r.opt.Lease)
	}
	return b.tally, err
}
