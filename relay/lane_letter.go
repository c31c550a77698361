package relay

import (
	"context"
	"errors"

	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// makeLetter sets j.letter, or ends a job whose letter can't be made.
func (l *lane) makeLetter(ctx context.Context, j *job) *end {
	interrupted := l.timeRequest(ctx)
	isFrozen := j.outgoing.FrozenFor == l.remote.Address && !j.outgoing.FrozenIsStale
	if isFrozen && !j.isManualRefund() {
		return nil
	}
	// The errors below say that nothing was sent, so such a ticket is left to plan. One that may be repeated after a restore
	// needs its letter anyway.
	if j.outgoing.WentOut && !l.remote.isAtLeastOnce() && !j.addedInGap {
		return nil
	}
	letter, err := l.checkedLetter(ctx, j)
	var unprepared *outbox.Unprepared
	if errors.As(err, &unprepared) {
		read := missedRead{reply: unprepared.Reply}
		read.reply = read.reply.Hiding(j.outgoing.Hide)
		read.interrupted = interrupted()
		return l.endByMissedRead(j, read)
	}
	if errors.Is(err, outbox.ErrUnkept) {
		return l.doneUnsent(j, outbox.Unkept, outbox.ErrUnkept.Error())
	}
	if mayPay(err) {
		return l.park(j, whyRecordMayPay)
	}
	if err != nil {
		return l.endWithoutLetter(j, undecodable(j.outgoing.Hide(err.Error())))
	}
	if isFrozen && j.isFrozenRefundOfZero() && !letter.Restocks {
		return l.park(j, whyReleaseMayPay)
	}
	if !isFrozen {
		j.letter = letter
	}
	return nil
}

// endWithoutLetter parks a ticket whose letter can't be made. For a refund the gate's question comes first, since it may end
// without a person: an order that is paid on delivery gets its payment id only with its money.
func (l *lane) endWithoutLetter(j *job, why outbox.Reason) *end {
	if !outbox.IsRefund(j.ticket.EffectType) {
		return l.parkAs(j, "undecodable", why)
	}
	return l.toReview(j, func(tx *outbox.Tx) (end, error) {
		refusal, err := shop.In(tx).AskGate(j.ticket)
		if err != nil {
			return end{}, err
		}
		if refusal.Cause.Code == outbox.CauseQuestion {
			ours, err := shop.In(tx).StopFor(j.claim.Token, j.ticket, refusal)
			return end{outcome: orLost(ours, outcomeReview), detail: refusal.Detail}, err
		}
		current, err := tx.Outgoing(j.ticket.ID, j.outgoing.LedgerType)
		if err != nil {
			return end{}, err
		}
		if current.SaleRefs != j.outgoing.SaleRefs { // the missing id may have come since the ticket was loaded
			return requeueIn(tx, j, outcomeReleased, outbox.Requeue{})
		}
		ours, err := tx.ReviewFor(j.claim.Token, j.ticket.ID, "undecodable", why)
		return end{outcome: orLost(ours, outcomeReview), detail: why.Detail}, err
	})
}

// checkFrozenPayload ends a job whose function must not get its payload. A claim by template freezes a letter unchecked, and the
// process may die after that claim. So the check comes before each call whose letter the job has not made itself.
func (l *lane) checkFrozenPayload(j *job) *end {
	mayBeUnchecked := l.remote.inCode() && l.remote.Template != nil && l.r.opt.DB.HasOptimisticTx()
	if !mayBeUnchecked || j.letter.Key != "" {
		return nil
	}
	refusal := l.r.checkPayload(j.ticket.EffectType, string(j.next.attempt.Letter.Body))
	if refusal == nil {
		return nil
	}
	why := undecodable(j.outgoing.Hide(refusal.Error()))
	return l.toReview(j, func(tx *outbox.Tx) (end, error) {
		err := outbox.WithdrawSend(tx, j.ticket.ID, j.next.attempt.ID, why)
		if err != nil {
			return end{}, err
		}
		ours, err := tx.ReviewFor(j.claim.Token, j.ticket.ID, "undecodable", why)
		return end{outcome: orLost(ours, outcomeReview), detail: why.Detail}, err
	})
}

// checkedLetter has the effect check the payload, and the client build the letter.
func (l *lane) checkedLetter(ctx context.Context, j *job) (outbox.Request, error) {
	var err error
	switch effect := j.effect.(type) {
	case Checker:
		err = l.r.checkPayload(j.ticket.EffectType, j.outgoing.Payload)
	case Carrier: // it shares the key prefix of a target, and Carry is its only check
		_, err = effect.Carry(ctx, store.Work(j.outgoing.Work))
	}
	if err != nil {
		return outbox.Request{}, err
	}
	return l.remote.Client.Letter(ctx, j.outgoing)
}
