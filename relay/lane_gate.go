package relay

import (
	"comanda/store/outbox"
	"comanda/store/shop"
)

// notSentAgain begins the sentence for a ticket that is held back, and has an unknown send. The reason follows.
const notSentAgain = "it may have gone out, so ask the target whether it happened. It is not sent again, since "

// atTheGate is the step for a ticket that is ready to be sent. It runs in the transaction that begins the send.
func (l *lane) atTheGate(tx *outbox.Tx, j *job, past outbox.Past) (step, error) {
	instead, runRefuses, err := l.atTheRunsGate(tx, j, past)
	if err != nil {
		return step{}, err
	}
	if runRefuses {
		return instead, nil
	}
	why, err := shop.In(tx).AskGate(j.ticket)
	if err != nil {
		return step{}, err
	}
	isRefused := why != outbox.Reason{} // also without a cause, so that a forgotten one lets nothing go
	// A ticket with an unknown send may have happened, so it can't simply be stopped.
	switch {
	case isRefused && past.Unknown > 0 && l.remote.policy(past) == repeatAlways:
		return parks(why), nil
	case isRefused && past.Unknown > 0 && l.remote.CanLookup:
		return step{do: stepLookup}, nil
	case isRefused && past.Unknown > 0:
		return parks(followedBy(outbox.NewReason(notSentAgain, outbox.CauseUnknown, "kind", "held_back"), why)), nil
	case isRefused:
		return stepFor(stepStop, why), nil
	}
	if outbox.IsRefund(j.ticket.EffectType) {
		return l.refundMayGo(tx, j, past)
	}
	if outbox.IsStepKey(j.ticket.Key) {
		return l.stepMayGo(tx, j, past)
	}
	if j.isManualRefund() && j.outgoing.WentOut {
		return l.withoutRepeat(past), nil
	}
	return step{do: stepSend}, nil
}

// refundMayGo is the step for a refund that the gate lets through. It still needs fresh news. holdOverLimit follows.
func (l *lane) refundMayGo(tx *outbox.Tx, j *job, past outbox.Past) (step, error) {
	w, err := shop.In(tx).WantLists(l.waiter(j, past))
	if err != nil {
		return step{}, err
	}
	switch {
	case w.Waits():
		return step{do: stepWait, why: w.Why, cause: w.Cause, through: w.Through}, nil
	case l.lacksRead(j, w):
		return step{do: stepRelease}, nil
	case j.reads.garbledTooLong:
		return l.withoutList(j, past), nil
	}
	return step{do: stepSend}, nil
}

// lacksRead reports whether a send would go without a read that it needs, since another step was planned a moment ago.
func (l *lane) lacksRead(j *job, w shop.Wait) bool {
	lacksList := w.HasOrder && l.remote.canList() && !j.reads.needsList
	lacksRecords := w.Shop != "" && !j.reads.sawShop
	return lacksList || lacksRecords
}

// withoutList is the step, in place of a send, for a refund whose list has been garbled for too long. A person is asked
// whether to send only once the gateway has said, if it can, that no earlier send has made the refund.
func (l *lane) withoutList(j *job, past outbox.Past) step {
	const why = "the gateway's list of this payment's refunds has not been understood for an hour. See there whether the money has gone back already. " +
		"To send it without looking, retry it with --confirm 'send again', or in the console; last: "
	switch {
	case past.Unknown == 0:
		return stepFor(stepAskOfList, followedBy(outbox.NewReason("nothing was sent: "+why, outbox.CauseGarbledList), j.reads.whyGarbled))
	case l.remote.CanLookup:
		return step{do: stepLookup}
	}
	return stepFor(stepAskOfList, followedBy(outbox.NewReason(notSentAgain+why, outbox.CauseUnknown, "kind", "garbled_list"), j.reads.whyGarbled))
}
