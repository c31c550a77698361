package relay

import (
	"context"
	"errors"
	"time"

	"comanda/store/outbox"
)

// voidEvery is how often a busy drain or lane searches for void leases. The claims in between free none.
const voidEvery = time.Second

// drain carries out local effects until no ticket is due, the relay is paused, a pass fails, or orders ask for a rest.
// After such a rest it must be called again. It calls beat after each round that settled tickets.
func (r *Runner) drain(ctx context.Context, beat func()) (rest time.Duration, err error) {
	for ctx.Err() == nil {
		began := time.Now()
		tally, err := r.runLocal(ctx, voidEvery)
		if errors.Is(err, ErrPaused) || errors.Is(err, context.Canceled) {
			return 0, nil
		}
		if err != nil {
			return 0, err
		}
		rest = r.restAfter(began, tally)
		if rest > 0 || tally.settled() == 0 {
			return rest, nil
		}
		beat()
	}
	return 0, nil
}

// passIfEmpty is the pass over an empty outbox, in one transaction that seldom writes. A fault of single rows is left to
// the whole pass.
func (r *Runner) passIfEmpty(ctx context.Context) (empty bool, err error) {
	err = r.opt.DB.UpdateOptimistic(ctx, nil, func(tx *outbox.Tx) (err error) {
		empty, err = tx.PassIfEmpty(r.opt.Holder.ID)
		return err
	})
	if outbox.IsRowFault(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if empty {
		r.noteUnaddressed(nil)
	}
	return empty, nil
}
