package relay

import (
	"context"
	"errors"
	"time"

	"comanda/store/outbox"
)

// patience is for tickets whose write the file refuses: pauses of 1, 2, 4, 8 and 16 s, then review. Unlike a target's
// outage such a fault seldom ends by itself, so the retry settings can only shorten this.
func (o Options) patience() outbox.RetryPolicy {
	return outbox.RetryPolicy{First: min(time.Second, o.RetryBase), Tries: int64(min(6, o.RetryBudget))}
}

// setBack gives a claimed ticket whose write has failed a pause, or parks it, and returns its outcome.
func (r *Runner) setBack(token string, id int64, cause error) (outcome string, err error) {
	fate, err := r.opt.DB.SetBack(context.Background(), outbox.WriteFailure{Ticket: id, Token: token, Cause: cause}, r.opt.patience())
	return string(fate), err
}

// logSetback logs a ticket that a claim could not take or free.
func (r *Runner) logSetback(s outbox.WriteFailure, fate outbox.Outcome) {
	r.opt.Log.Error("ticket not claimed", "id", s.Ticket, "outcome", string(fate), "error", s.Cause)
}

// setBackIfWriteIgnored examines the settlements that changed nothing. If the claim still stands, the file has ignored the write,
// and the ticket would be freed and claimed again without a pause.
func (r *Runner) setBackIfWriteIgnored(token string, settled []settlement) {
	for i, s := range settled {
		if s.outcome != outcomeLost {
			continue
		}
		outcome, err := r.setBack(token, s.ticket.ID, outbox.ErrIgnored)
		if err != nil {
			continue // it stays reported as lost, and comes free with its lease
		}
		if outcome != outcomeLost {
			settled[i].outcome = outcome
			settled[i].err = outbox.ErrIgnored
		}
	}
}

// orSetBack passes on the end of a job, unless the file has refused or ignored one of its writes: then it sets the
// ticket back.
func (l *lane) orSetBack(j *job, e *end) *end {
	if errors.Is(e.err, errOutlived) {
		return &end{outcome: outcomeLost, err: e.err}
	}
	fault := e.fault()
	if !outbox.IsRowFault(fault) {
		return e
	}
	outcome, err := l.r.setBack(j.claim.Token, j.ticket.ID, fault)
	if err != nil {
		return e
	}
	if outcome != outcomeLost {
		return &end{outcome: outcome, detail: fault.Error()}
	}
	if errors.Is(e.err, outbox.ErrIgnored) { // the claim was really lost, which is no error
		return &end{outcome: outcomeLost}
	}
	return e
}

// fault is a job's error. A write that has left the ticket as it was counts as ignored, until setBack shows that the
// claim was really lost.
func (e *end) fault() error {
	if e.err != nil {
		return e.err
	}
	if e.outcome == outcomeLost || e.outcome == outcomeTooLate {
		return outbox.ErrIgnored
	}
	return nil
}
