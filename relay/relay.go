package relay

import (
	"context"
	"time"
)

// runLocal is the relay of the lesson: pick up, mark, carry out, mark done. It works on local effects, which are those
// without a real target. A ticket of a real target is picked up and marked by lane.pass, and goes on in lane.send.
//
// While batches are full it goes on with the next, for at most goOnFor. It returns the tally of the last batch.
func (r *Runner) runLocal(ctx context.Context, goOnFor time.Duration) (Tally, error) {
	pass, err := r.beginLocalPass(ctx, goOnFor)
	if err != nil {
		return Tally{}, err
	}
	defer pass.end()

	for {
		// 1. Pick up the oldest pending tickets, and those that a dead relay has left behind.
		// 2. Mark them as processing. Both are one transaction, the claim, so no two relays get the same ticket.
		b, err := pass.pickUpAndMark(ctx)
		if err != nil {
			return Tally{}, err
		}
		if b.claim.Paused {
			return b.tally, ErrPaused
		}
		if len(b.claim.Tickets) == 0 {
			return b.tally, nil
		}
		r.opt.Crash("relay.claimed")

		// 3. Carry each one out, by the effect that its type names. No transaction is open. A simulated effect only has
		// its payload checked here, and step 4 writes it.
		r.carryAll(ctx, b)

		// 4. Mark them done. The same transaction writes each ledger row and, if that row is new, the simulated effect.
		// So a crash leaves all three or none, and a ticket that is picked up again has no second effect.
		more, err := pass.markDone(ctx, b)
		if err != nil {
			return b.tally, err
		}
		if !more {
			return b.tally, nil
		}
	}
}
