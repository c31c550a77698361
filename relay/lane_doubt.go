package relay

import (
	"context"

	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// Whether some responses are a success depends on the ticket's step. They are rare, so no other response costs a read of the step.

// doubtReply leaves a success in doubt if it reports a nested failure, or if a step's dependents would rest on a mere 202.
func (l *lane) doubtReply(j *job, reply outbox.Reply) outbox.Reply {
	why := l.reasonForDoubt(j, reply.NestedFailure, reply.OnlyAccepted)
	if why == (outbox.Reason{}) {
		return reply
	}
	reply.Evidence = outbox.Doubtful
	return reply.Saying(why)
}

// doubtFinding is doubtReply for a lookup.
func (l *lane) doubtFinding(j *job, f outbox.Finding) outbox.Finding {
	why := l.reasonForDoubt(j, f.NestedFailure, outbox.Reason{})
	if why == (outbox.Reason{}) {
		return f
	}
	f.Lookup = outbox.Unclear
	f.Result = ""
	return f.Saying(why).Hiding(j.outgoing.Hide)
}

// reasonForDoubt returns the one of two reasons that counts for a job's ticket, or the zero value.
func (l *lane) reasonForDoubt(j *job, nestedFailure, onlyAccepted outbox.Reason) (none outbox.Reason) {
	isForwardStep := outbox.IsStepKey(j.ticket.Key) && !form.IsUndoKey(j.ticket.Key)
	if !isForwardStep || (nestedFailure == none && onlyAccepted == none) {
		return nestedFailure
	}
	var hasFailWhen, hasDependents bool
	err := l.r.opt.DB.View(context.Background(), func(tx *outbox.Tx) (err error) {
		if nestedFailure != none {
			hasFailWhen, err = runs.In(tx).StepHasFailWhen(j.ticket.ID)
		}
		if onlyAccepted != none && err == nil {
			hasDependents, err = runs.In(tx).StepHasDependents(j.ticket.ID)
		}
		return err
	})
	if err != nil { // a needless review is better than an unpaid shipment
		l.log.Warn("the step of a doubtful response can't be read", "id", j.ticket.ID, "error", err)
		hasFailWhen, hasDependents = false, true
	}
	switch {
	case nestedFailure != none && !hasFailWhen:
		return nestedFailure
	case hasDependents:
		return onlyAccepted
	}
	return none
}
