package shop

import (
	"errors"
	"fmt"

	"comanda/schema/book"
	"comanda/store/operator"
	"comanda/store/outbox"
)

// actHooks add the shop's gate to the checks of an act, and draw the consequences for the order. [operator.Hooks] says when each
// is called.
type actHooks struct {
	tx *Tx

	// onlyAnswersBook marks the retry that follows a person's No to a question of the order's book. The person has not been
	// shown that a restore holds the refund, or that its gateway's list is garbled, so either still stops it.
	onlyAnswersBook bool
}

// Operator returns the layer of acts with the shop's hooks.
func Operator(tx *outbox.Tx) *operator.Tx { return operator.In(tx, actHooks{tx: In(tx)}) }

func (tx *Tx) ticketFacts(id int64) (outbox.ActionFacts, error) {
	return operator.FactsOf(Operator(tx.outboxTx), id)
}

func (h actHooks) Facts(t outbox.Ticket) (facts operator.OrderFacts, err error) {
	var gate verdict
	var compensating, noGateway bool
	err = h.tx.Together(
		func() (err error) { gate, err = h.tx.gate(t); return err },
		func() (err error) { noGateway, err = h.tx.awaitsGateway(t); return err },
		func() (err error) { facts.Outdated, err = h.tx.isOutdatedHandover(t); return err },
		func() (err error) { facts.Erased, err = h.tx.isErasedTicket(t); return err },
		func() (err error) { compensating, err = h.tx.Compensating(t.AggregateID); return err })
	// In an order that is taken back only the lines are not sent again; its releases and its refund may be.
	facts.TakenBack = compensating && t.EffectType == outbox.TicketInventorySync
	parks := outbox.IsRefund(t.EffectType) && (gate.asked.Topic != "" || gate.asked.Waits)
	facts.Gate = outbox.GateFacts{Refuses: gate.refuses(), Says: gate.why.Detail, Beyond: gate.beyond, Waits: gate.asked.Waits,
		Parks: parks, Deaf: gate.refuses() && gate.book == nil, NoGateway: noGateway}
	return facts, err
}

func (h actHooks) Check(t outbox.Ticket, a operator.TicketAction, conflict *outbox.Conflict) error {
	paysByHand := a.Do == outbox.ActSettle && outbox.IsRefund(t.EffectType)
	if conflict == nil && paysByHand {
		err := RefuseIfMoneyIsLost(h.tx, t.AggregateID)
		if lost, isRefused := errors.AsType[*PartRefusal](err); isRefused {
			return &outbox.Conflict{State: t.Status, Refusal: outbox.MoneyIsLost, Message: fmt.Sprintf("ticket %d is not settled, since %s", t.ID, lost.Why)}
		}
		if err != nil {
			return err
		}
	}
	if conflict == nil {
		return checkWay(a.Way, "")
	}
	if conflict.Refusal != outbox.HasQuestion {
		return nil
	}
	epoch, err := h.tx.Epoch()
	if err != nil {
		return err
	}
	if epoch.Number == 0 {
		return nil
	}
	warning, err := h.tx.warningOfGap(t)
	conflict.Message += warning
	return err
}

func (h actHooks) BeforeMove(code outbox.ActionCode, t outbox.Ticket, a operator.TicketAction) error {
	switch code {
	case outbox.LogRetried:
		return h.liftHolds(t, a)
	case outbox.LogDiscarded:
		return h.tx.giveUpReturn(t)
	case outbox.LogHappened, outbox.LogDoneByHand:
		return h.tx.bookAsPaid(t, a)
	case outbox.LogDidNotHappen:
		return h.tx.bookAsUnpaid(t)
	case outbox.LogUndone:
		return h.tx.undoInBook(t)
	}
	return nil
}

func (h actHooks) AfterMove(code outbox.ActionCode, t outbox.Ticket) error {
	if code == outbox.LogUndone {
		return h.tx.backInTurn(t)
	}
	if code == outbox.LogDiscarded || code == outbox.LogDidNotHappen {
		if err := h.tx.lineEnded(t.AggregateID); err != nil {
			return err
		}
	}
	return h.tx.touchTicket(t.ID)
}

func (h actHooks) Fail(f outbox.Failure) error { return h.tx.recordLateFailure(f) }

func (h actHooks) BeforeResend(t outbox.Ticket) ([]int64, error) { return h.tx.handoversBeforeCopy(t) }

func (h actHooks) AfterAct(t outbox.Ticket, a operator.TicketAction) error {
	if a.Do == outbox.ActResend {
		h.tx.touch(t.AggregateID)
	}
	staysFailed := a.Do == outbox.ActResolve && !a.Happened && !a.ThenRetry // no customer is told of a failure that is retried
	if staysFailed {
		if err := h.tx.rulesOnFailed(t.ID); err != nil {
			return err
		}
	}
	if err := h.tx.touchStockOf(t); err != nil {
		return err
	}
	return h.tx.followTouched()
}

// liftHolds lifts each hold that the person has decided on, or a retried ticket would only be stopped again: the gate's
// question, the gap after a restore, a refund limit, and a garbled list of refunds.
func (h actHooks) liftHolds(t outbox.Ticket, a operator.TicketAction) error {
	tx := h.tx
	if err := tx.confirm(t, a); err != nil {
		return err
	}
	// Without a confirmation, a ticket that is on its way, pending at its target or to be looked up is only made due.
	onlyDue := t.Status == outbox.StatusPending || t.AcceptedAt != nil || t.LookupsAreSpent()
	wantsItSent := a.SendAgain || !onlyDue
	if wantsItSent && !h.onlyAnswersBook {
		if err := ReleaseFromGap(tx, t.ID); err != nil {
			return err
		}
	}
	newKey, err := tx.RetryRenewsKey(t)
	if err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlReleaseFromLimits, t.ID); err != nil {
		return err
	}
	waivesList := a.SendAgain && !h.onlyAnswersBook
	return tx.retryGarbled(t, waivesList, newKey)
}

// confirm notes that a person wants a ticket to go out in spite of the gate's question.
func (tx *Tx) confirm(t outbox.Ticket, a operator.TicketAction) error {
	v, err := tx.gate(t)
	if err != nil {
		return err
	}
	if !v.refuses() || !a.SendAgain {
		return nil
	}
	v.asked.Return = t.Key
	return tx.Remark(t.AggregateID, v.asked.No())
}

// giveUp discards a ticket, and gives a refund's return up with it.
func (tx *Tx) giveUp(t outbox.Ticket, why outbox.Reason) error {
	if err := tx.giveUpReturn(t); err != nil {
		return err
	}
	return tx.discard(t, why)
}

func (tx *Tx) giveUpReturn(t outbox.Ticket) error {
	b, err := tx.bookOfRefund(t)
	if err != nil {
		return err
	}
	if b == nil {
		return nil
	}
	r, isReturn := b.Return(t.Key)
	if !isReturn || r.Promise != book.Stands {
		return nil
	}
	return tx.setPromise(t.AggregateID, t.Key, b.afterDiscard(r.Return))
}

// discard leaves the book as it is.
func (tx *Tx) discard(t outbox.Ticket, why outbox.Reason) error {
	if err := outbox.Discard(tx.outboxTx, t, why); err != nil {
		return err
	}
	return tx.lineEnded(t.AggregateID)
}
