package relay

import "comanda/store"

// atTheGate is the step for a ticket that is ready to be sent. It runs in the transaction that begins the send.
// through is set to that of the refund's wait.
func (l *lane) atTheGate(tx *store.Tx, j *job, past store.Past, through *int64) (step, error) {
	switch why, err := shopOf(tx).Gate(j.ticket); {
	case err != nil:
		return step{}, err
	case why != "" && past.Unknown > 0 && l.remote.CanLookup:
		return step{stepLookup, ""}, nil
	case why != "" && past.Unknown > 0:
		return step{stepPark, "it may have gone out, so ask the target whether it happened. It is not sent again, since " + why}, nil
	case why != "":
		return step{stepStop, why}, nil
	case !store.IsRefund(j.ticket.EffectType):
		return step{stepSend, ""}, nil
	}
	return l.refundMayGo(tx, j, past, through)
}

// refundMayGo is the step for a refund that the gate lets through.
func (l *lane) refundMayGo(tx *store.Tx, j *job, past store.Past, through *int64) (step, error) {
	send := step{stepSend, ""}
	switch w, err := shopOf(tx).WantLists(l.waiter(j, past)); {
	case err != nil:
		return step{}, err
	case w.Why != "":
		*through = w.Through
		return step{stepWait, w.Why}, nil
	case l.lacksRead(j, w):
		return step{stepRelease, ""}, nil
	case j.reads.unusable != "":
		return l.withoutList(j, past), nil
	case past.Unknown > 0: // a repeat counts against no limit again
		return send, nil
	}
	limit, err := shopOf(tx).OverLimit(j.ticket, l.r.opt.RefundLimits)
	if limit != "" {
		return step{stepPark, "nothing was sent: it would exceed the refund limit of " + limit + ". If it is right, retry it with --confirm 'send again', or in the console"}, err
	}
	return send, err
}

// stop ends the claim of a ticket that the gate has refused, and that has no unknown send.
func (l *lane) stop(j *job, why string) (e end, err error) {
	outcome := dead
	if store.IsRefund(j.ticket.EffectType) {
		outcome = review
	}
	err = l.write(j, func(tx *store.Tx) error {
		ours, err := shopOf(tx).Stop(j.claim.Token, j.ticket, why)
		e = end{orLost(ours, outcome), why}
		return err
	})
	return e, err
}
