package relay

import (
	"context"

	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// Whether a response with a caveat is a success depends on the ticket's step. No other response costs a read of the step.

// doubtReply applies the caveats of a reply.
func (l *lane) doubtReply(j *job, reply outbox.Reply) outbox.Reply {
	if len(reply.Caveats) == 0 {
		return reply
	}
	use, isKnown := l.stepUse(j)
	reply = reply.For(use)
	if !isKnown && reply.Evidence == outbox.Rejected { // a fail-when may have accepted it, and a rollback is final
		reply.Evidence, reply.Final = outbox.Doubtful, false
	}
	return reply
}

// doubtFinding is doubtReply for a lookup.
func (l *lane) doubtFinding(j *job, f outbox.Finding) outbox.Finding {
	if len(f.Caveats) == 0 {
		return f
	}
	use, _ := l.stepUse(j)
	return f.For(use).Hiding(j.outgoing.Hide)
}

// stepUse reads what the run of a job's ticket does with its success. If that fails, every caveat counts: a needless review is
// better than an unpaid shipment.
func (l *lane) stepUse(j *job) (use outbox.StepUse, isKnown bool) {
	isForwardStep := outbox.IsStepKey(j.ticket.Key) && !form.IsUndoKey(j.ticket.Key)
	if !isForwardStep {
		return use, true
	}
	err := l.r.opt.DB.View(context.Background(), func(tx *outbox.Tx) (err error) {
		use, err = runs.In(tx).StepUse(j.ticket.ID)
		return err
	})
	if err != nil {
		l.log.Warn("the step of a doubtful response can't be read", "id", j.ticket.ID, "error", err)
		return outbox.StepUse{HasDependents: true}, false
	}
	return use, true
}
