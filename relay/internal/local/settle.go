package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"comanda/relay/config"
	"comanda/relay/internal/claims"
	"comanda/relay/internal/rules"
	"comanda/store/outbox"
)

// settleAndClaim settles a batch and claims the next in one transaction. After an error the batch is still to be
// settled, and the next claim, should it be on disk, is void.
func (r *Runner) settleAndClaim(b *batch) (next outbox.Claim, settled []settlement, err error) {
	want := r.claimer.NewRequest(r.opt.Batch)
	err = r.opt.DB.Update(context.Background(), func(tx *outbox.Tx) (err error) {
		settled, err = r.write(tx, b, b.results)
		if err != nil {
			return err
		}
		next, err = tx.Claim(want)
		return err
	})
	if err != nil {
		r.claimer.Watch.Drop(want.Token)
		return outbox.Claim{}, nil, err
	}
	return next, settled, nil
}

// settleLast settles a batch without claiming another.
func (r *Runner) settleLast(ctx context.Context, b *batch) error {
	if err := r.settle(b); err != nil {
		return err
	}
	stopped := ctx.Err() != nil
	if b.tally.Settled() == 0 && !stopped {
		r.opt.Log.Warn("a claim came to nothing", "tickets", b.tally.Claimed, "lease", r.opt.Lease)
	}
	return nil
}

// settle records the results of a batch in one transaction. If a row or a page makes that fail, each ticket is settled
// alone, and those that still fail are delayed or parked.
func (r *Runner) settle(b *batch) error {
	err := r.settleSome(b, b.results)
	if outbox.IsRowFault(err) {
		err = r.settleEach(b)
	}
	if err != nil {
		return fmt.Errorf("settle %d tickets: %w", len(b.results), err)
	}
	return nil
}

func (r *Runner) settleEach(b *batch) error {
	for _, res := range b.results {
		fault := r.settleSome(b, []result{res})
		if fault == nil {
			continue
		}
		if !outbox.IsRowFault(fault) {
			return fault
		}
		outcome, err := r.claimer.HandleWriteFailure(b.claim.Token, res.ticket.ID, fault)
		if err != nil {
			return err
		}
		res.err = fault // for the log
		settled := []settlement{{res, outcome}}
		r.count(b, settled)
		r.log(settled)
	}
	return nil
}

// settleSome settles some results of a batch. While the file can't be written it retries for claims.SettleFor, then leaves the
// tickets to the next pass. If a failed commit reached the disk after all, the retry finds its token gone, changes
// nothing and reports the tickets as lost.
func (r *Runner) settleSome(b *batch, results []result) error {
	giveUp := time.Now().Add(claims.SettleFor)
	for {
		var settled []settlement
		err := r.opt.DB.UpdateOptimistic(context.Background(), nil, func(tx *outbox.Tx) (err error) {
			settled, err = r.write(tx, b, results)
			return err
		})
		if err == nil {
			r.handleIgnoredWrites(b.claim.Token, settled)
			r.count(b, settled)
			r.log(settled)
			return nil
		}
		if !claims.FileUnavailable(err) {
			return err
		}
		if time.Now().After(giveUp) || b.claim.Left() <= 0 {
			return err
		}
		time.Sleep(claims.SettleAgain)
	}
}

// settlement is a result and the outcome that was recorded for it.
type settlement struct {
	result
	outcome string // done, already_done, retried, review, released, lost, unsettled
}

// write is the transaction that settles results. The successful ones share their statements, and so do the released ones.
func (r *Runner) write(tx *outbox.Tx, b *batch, results []result) ([]settlement, error) {
	token := b.claim.Token
	settled, results, err := r.holdRefunds(tx, token, results)
	if err != nil {
		return nil, err
	}
	did, err := settleLocal(tx, token, results)
	if err != nil {
		return nil, err
	}
	var release []int64
	for _, res := range results {
		outcome, err := r.writeOne(tx, token, res, did)
		if err != nil {
			return nil, err
		}
		if outcome == claims.OutcomeReleased {
			release = append(release, res.ticket.ID)
		}
		settled = append(settled, settlement{res, outcome})
		if claims.IsDone(outcome) && !b.pastCrashPoint[res.ticket.ID] {
			tx.WhenSure(func() {
				b.pastCrashPoint[res.ticket.ID] = true
				r.opt.Crash("effect.before_commit")
			})
		}
	}
	if len(release) == 0 {
		return settled, nil
	}
	_, err = tx.Release(token, release)
	return settled, err
}

// holdRefunds parks the refunds that would be simulated, unless the database allows that, and returns the other results. It
// shares the transaction that would make them done, so no rule that another process has just added tells of one.
func (r *Runner) holdRefunds(tx *outbox.Tx, token string, results []result) (held []settlement, others []result, err error) {
	var refunds []int64
	for _, res := range results {
		if r.isSimulatedRefund(res) {
			refunds = append(refunds, res.ticket.ID)
		}
	}
	if len(refunds) == 0 {
		return nil, results, nil
	}
	parked, err := r.shop.HoldRefunds(tx, token, refunds)
	if err != nil {
		return nil, nil, err
	}
	for _, res := range results {
		ours, isParked := parked[res.ticket.ID]
		if !isParked {
			others = append(others, res)
			continue
		}
		res.err = errNoGateway // for the log
		held = append(held, settlement{res, claims.OrLost(ours, claims.OutcomeReview)})
	}
	return held, others, nil
}

var errNoGateway = errors.New("no gateway is connected")

func (r *Runner) isSimulatedRefund(res result) bool {
	_, carries := r.opt.Effects[res.ticket.EffectType].(config.Carrier)
	return res.succeeded() && outbox.IsRefund(res.ticket.EffectType) && !carries
}

// settleLocal settles the successful tickets as done, with one set of statements for each ledger type.
func settleLocal(tx *outbox.Tx, token string, results []result) (map[int64]outbox.Settled, error) {
	sets := map[string][]outbox.Ticket{}
	for _, res := range results {
		if res.succeeded() {
			sets[res.ledgerType] = append(sets[res.ledgerType], *res.ticket)
		}
	}
	did := make(map[int64]outbox.Settled, len(results))
	for _, ledgerType := range slices.Sorted(maps.Keys(sets)) {
		settled, err := tx.SettleLocal(token, sets[ledgerType], ledgerType)
		if err != nil {
			return nil, err
		}
		maps.Copy(did, settled)
	}
	return did, nil
}

// writeOne returns the outcome of a result. It parks or retries a ticket that has failed, and leaves the others to write.
func (r *Runner) writeOne(tx *outbox.Tx, token string, res result, did map[int64]outbox.Settled) (string, error) {
	if res.succeeded() {
		return string(did[res.ticket.ID]), nil
	}
	if !res.begun {
		return claims.OutcomeReleased, nil
	}
	if res.parked() {
		ours, err := tx.ReviewFor(token, res.ticket.ID, res.parkAs, reasonOf(res.err))
		return claims.OrLost(ours, claims.OutcomeReview), err
	}
	budgetSpent := res.ticket.Failures+1 >= int64(r.opt.RetryBudget)
	if budgetSpent {
		reason := outbox.NewReason(fmt.Sprintf("failed %d times, last: ", r.opt.RetryBudget), outbox.CauseEffectFailed, "kind", "gave_up", "times", fmt.Sprint(r.opt.RetryBudget))
		ours, err := tx.ReviewFor(token, res.ticket.ID, "gave up", rules.FollowedBy(reason, reasonOf(res.err)))
		return claims.OrLost(ours, claims.OutcomeReview), err
	}
	ours, err := tx.RetryFor(token, res.ticket.ID, r.opt.RetryWait(res.ticket.ID, res.ticket.Failures).Milliseconds(), reasonOf(res.err))
	return claims.OrLost(ours, claims.OutcomeRetried), err
}

// count adds committed settlements to the tally and the metrics.
func (r *Runner) count(b *batch, settled []settlement) {
	for _, s := range settled {
		r.opt.Observe.Settled(r.opt.TargetLabel(s.ticket.EffectType), s.outcome, time.Since(s.began))
		switch s.outcome {
		case claims.OutcomeDone, claims.OutcomeAlreadyDone:
			b.tally.Done++
			r.opt.Crash("effect.after_commit")
		case claims.OutcomeRetried, claims.OutcomeUnsettled:
			b.tally.Retried++
		case claims.OutcomeReview:
			b.tally.Review++
		}
	}
}

// log writes one line for each committed settlement.
func (r *Runner) log(settled []settlement) {
	for _, s := range settled {
		level := slog.LevelInfo
		switch s.outcome {
		case claims.OutcomeRetried:
			level = slog.LevelWarn
		case claims.OutcomeReview, claims.OutcomeUnsettled:
			level = slog.LevelError
		}
		attrs := claims.TicketAttrs(s.ticket, s.outcome, s.took)
		if s.err != nil {
			attrs = append(attrs, slog.Any("error", s.err))
		}
		r.opt.Log.LogAttrs(context.Background(), level, "ticket", attrs...)
	}
}

// handleIgnoredWrites examines the settlements that changed nothing. If the claim still stands, the file has ignored the write,
// and the ticket would be freed and claimed again without a pause.
func (r *Runner) handleIgnoredWrites(token string, settled []settlement) {
	for i, s := range settled {
		if s.outcome != claims.OutcomeLost {
			continue
		}
		outcome, err := r.claimer.HandleWriteFailure(token, s.ticket.ID, outbox.ErrIgnored)
		if err != nil {
			continue // it stays reported as lost, and comes free with its lease
		}
		if outcome != claims.OutcomeLost {
			settled[i].outcome = outcome
			settled[i].err = outbox.ErrIgnored
		}
	}
}
