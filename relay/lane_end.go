package relay

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// This file has every way in which a job's ticket leaves its claim, and so every place where a job writes a sentence
// into it. A function whose name ends in In is a part of its caller's transaction. The others make their own.

// end is how a job has ended. A step that may end its job returns a *end, which is nil if the job goes on.
type end struct {
	outcome string // see outcome.go; "" if an error came before there was one
	detail  string // for the log
	err     error  // a read or write of the file has failed, so the outcome may not be on disk
}

func endByError(err error) *end { return &end{err: err} }

// with returns the end that a transaction has written, with that transaction's error, which may be nil.
func (e end) with(err error) *end {
	e.err = err
	return &e
}

// finish ends a job by one transaction.
func (l *lane) finish(j *job, write func(*outbox.Tx) (end, error)) *end {
	var e end
	err := l.write(j, func(tx *outbox.Tx) (err error) {
		e, err = write(tx)
		return err
	})
	return e.with(err)
}

// markDoneIn writes the ledger rows of effects that happened at the target, marks their tickets done, and returns the ends by
// ticket. A success is a fact and needs no claim token. Every other end is fenced by it.
func markDoneIn(tx *outbox.Tx, jobs []*job) (map[int64]end, error) {
	byLedgerType := map[string][]outbox.Ticket{}
	for _, j := range jobs {
		ledgerType := j.effect.Kind().LedgerType
		byLedgerType[ledgerType] = append(byLedgerType[ledgerType], j.ticket)
	}
	ends := make(map[int64]end, len(jobs))
	for _, ledgerType := range slices.Sorted(maps.Keys(byLedgerType)) {
		settled, err := tx.RememberAll(byLedgerType[ledgerType], ledgerType, "remote")
		if err != nil {
			return nil, err
		}
		for id, how := range settled {
			ends[id] = end{outcome: string(how)}
		}
	}
	return ends, nil
}

// closeAndMarkDoneIn is markDoneIn for a ticket with unknown sends, which the news of its success has cleared up.
func closeAndMarkDoneIn(tx *outbox.Tx, j *job) (end, error) {
	if err := tx.CloseUnknown(j.ticket.ID); err != nil {
		return end{}, err
	}
	ends, err := markDoneIn(tx, []*job{j})
	return ends[j.ticket.ID], err
}

// doneUnsent marks a movement of stock done that needs no request. how is the ledger's word for the reason.
func (l *lane) doneUnsent(j *job, how, detail string) *end {
	return l.finish(j, func(tx *outbox.Tx) (end, error) {
		settled, err := tx.RememberAll([]outbox.Ticket{j.ticket}, j.outgoing.LedgerType, how)
		return end{outcome: string(settled[j.ticket.ID]), detail: detail}, err
	})
}

// release gives the ticket back untouched.
func (l *lane) release(j *job) *end {
	err := l.write(j, func(tx *outbox.Tx) error {
		_, err := tx.Release(j.claim.Token, []int64{j.ticket.ID})
		return err
	})
	return &end{outcome: outcomeReleased, err: err}
}

// requeue makes the ticket pending again.
func (l *lane) requeue(j *job, outcome string, again outbox.Requeue) *end {
	return l.finish(j, func(tx *outbox.Tx) (end, error) { return requeueIn(tx, j, outcome, again) })
}

func requeueIn(tx *outbox.Tx, j *job, outcome string, again outbox.Requeue) (end, error) {
	ours, err := tx.Requeue(j.claim.Token, j.ticket.ID, again)
	return end{outcome: orLost(ours, outcome), detail: again.Detail}, err
}

// slowestFollowUp is the longest time between two lookups of a pending effect.
const slowestFollowUp = time.Hour

// awaitIn has a ticket whose effect is pending at the target wait for its next lookup, or for the end of PendingFor.
// After that a person is asked. last is the target's last word, or the zero value.
func (l *lane) awaitIn(tx *outbox.Tx, j *job, past outbox.Past, last outbox.Reason) (end, error) {
	if err := tx.Accepted(j.ticket.ID); err != nil {
		return end{}, err
	}
	wait := l.remote.PendingFor.Milliseconds() - past.AcceptedMS
	if wait <= 0 {
		why := fmt.Sprintf("still pending at the target after %s: ask it how this has ended, and resolve it", l.remote.PendingFor)
		return parkIn(tx, j, withLast(outbox.NewReason(why, outbox.CauseStillPending, "after", l.remote.PendingFor.String()), last))
	}
	if l.remote.CanLookup || l.remote.CanFollow {
		pace := outbox.Pace{Least: l.remote.RetryBase, Most: min(l.remote.RetryMax, slowestFollowUp)}
		wait = min(wait, pace.After(past.AcceptedMS).Milliseconds())
	}
	accepted := outbox.NewReason("accepted there, and not finished", outbox.CauseWaits, "kind", "accepted")
	again := outbox.Requeue{WaitMS: max(1, wait)}.For(withLast(accepted, last))
	return requeueIn(tx, j, outcomePending, again)
}

// park sends the ticket to review when the rows of its attempts already tell the cause.
func (l *lane) park(j *job, why outbox.Reason) *end {
	return l.toReview(j, func(tx *outbox.Tx) (end, error) { return parkIn(tx, j, why) })
}

func parkIn(tx *outbox.Tx, j *job, why outbox.Reason) (end, error) {
	ours, err := tx.ParkFor(j.claim.Token, j.ticket.ID, why)
	e := end{outcome: orLost(ours, outcomeReview), detail: why.Detail}
	if err != nil {
		return e, err
	}
	if ours && why.Cause.Code == outbox.CauseRetriesSpent {
		return giveUpIn(tx, j, why, e)
	}
	return e, nil
}

// parkAs sends the ticket to review and adds an attempt with the given outcome to its story.
func (l *lane) parkAs(j *job, attemptOutcome string, why outbox.Reason) *end {
	return l.toReview(j, func(tx *outbox.Tx) (end, error) {
		ours, err := tx.ReviewFor(j.claim.Token, j.ticket.ID, attemptOutcome, why)
		return end{outcome: orLost(ours, outcomeReview), detail: why.Detail}, err
	})
}

// askOfList parks a refund so that a person's confirmation sends it without its list.
func (l *lane) askOfList(j *job, why outbox.Reason) *end {
	return l.toReview(j, func(tx *outbox.Tx) (end, error) {
		ours, err := shop.In(tx).AskOfListFor(j.claim.Token, j.ticket.ID, why)
		return end{outcome: orLost(ours, outcomeReview), detail: why.Detail}, err
	})
}

// toReview is finish for a write that parks the ticket. It sets the ticket back by itself if the file refuses that write,
// since after a panic nothing else would.
func (l *lane) toReview(j *job, park func(*outbox.Tx) (end, error)) *end {
	e := l.orSetBack(j, l.finish(j, park))
	if e.err != nil {
		return &end{detail: e.err.Error()}
	}
	return e
}

// parkFailedIn parks a ticket of which the target says that its effect has failed, so it is known not to have happened.
func parkFailedIn(tx *outbox.Tx, j *job, why outbox.Reason) (end, error) {
	ours, err := tx.ParkFailedFor(j.claim.Token, j.ticket.ID, why)
	return end{outcome: orLost(ours, outcomeReview), detail: why.Detail}, err
}

// stop ends a ticket that the gate has refused, and that has no unknown send. A refund goes to review, and a line is dead.
func (l *lane) stop(j *job, why outbox.Reason) *end {
	outcome := outcomeDead
	if outbox.IsRefund(j.ticket.EffectType) {
		outcome = outcomeReview
	}
	return l.finish(j, func(tx *outbox.Tx) (end, error) {
		ours, err := shop.In(tx).StopFor(j.claim.Token, j.ticket, why)
		return end{outcome: orLost(ours, outcome), detail: why.Detail}, err
	})
}

// buryIn ends a ticket that the target has rejected for good.
func (l *lane) buryIn(tx *outbox.Tx, j *job, v verdict) (end, error) {
	why := v.reason()
	var ours bool
	var err error
	outcome := outcomeDead
	switch {
	case j.ticket.EffectType == outbox.TicketInventoryRelease: // a compensation is never compensated
		outcome = outcomeReview
		ours, err = tx.ParkFor(j.claim.Token, j.ticket.ID, why)
	case l.r.opt.Compensate:
		ours, err = shop.In(tx).MarkLineDeadFor(j.claim.Token, j.ticket.ID, why)
	default:
		ours, err = tx.MarkDeadFor(j.claim.Token, j.ticket.ID, why)
	}
	e := end{outcome: orLost(ours, outcome), detail: why.Detail}
	if err != nil {
		return e, err
	}
	if ours && v.endsDoubt {
		return e, tx.CloseUnknown(j.ticket.ID)
	}
	staysInDoubt := j.next.past.Unknown > 0 && l.remote.policy(j.next.past) == repeatAlways
	if ours && staysInDoubt { // it gets no further attempt, as if its retry budget were spent
		return giveUpIn(tx, j, why, e)
	}
	return e, nil
}
