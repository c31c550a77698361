package shop

import (
	"cmp"
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/operator"
	"comanda/store/outbox"
)

// The acts on an order's money that change a return and its ticket.

// unpaidReturn finds a return that lacks money. Its ticket, if it is open, has surely made no refund.
func (tx *Tx) unpaidReturn(b *OrderBook, name string) (r book.Promised, err error) {
	r, found := b.Return(name)
	if !found {
		return r, &PartRefusal{Code: "no_return", Invalid: true, Why: fmt.Sprintf("this order has no return %.100q: its statement lists them", name)}
	}
	if r.Promise != book.Stands || (r.Lacks.IsZero() && !IsOpen(r)) {
		return r, &PartRefusal{Code: "nothing", Why: "this return is paid, given up or undone, so it lacks nothing"}
	}
	if !IsOpen(r) {
		return r, nil
	}
	s, err := tx.ticketFacts(r.TicketID)
	if err != nil {
		return r, err
	}
	gateway, err := tx.Target(outbox.LedgerRefund)
	if err != nil {
		return r, err
	}
	mayBeMade := s.Unknown || s.InLedger || s.Ticket.AcceptedAt != nil
	// No byte goes to a real gateway before an attempt's row, so there a mere claim is no doubt.
	beingSimulated := r.Status == outbox.StatusProcessing && !gateway.Real()
	if mayBeMade || beingSimulated {
		return r, &PartRefusal{Code: "in_doubt", Why: "comanda's own refund may have been made: wait until it is looked up, or ask the gateway and resolve its ticket. " +
			"If the customer has got the money otherwise, note that refund now, and ours is not repeated"}
	}
	return r, nil
}

// unclaimed reads a ticket, and takes it from a worker that has not begun to send it.
func (tx *Tx) unclaimed(id int64) (outbox.Ticket, error) {
	t, err := tx.Ticket(id)
	if err != nil {
		return t, err
	}
	if t.ClaimToken == nil {
		return t, nil
	}
	if _, err := tx.Release(*t.ClaimToken, []int64{id}); err != nil {
		return t, err
	}
	return tx.Ticket(id)
}

// IsOpen reports whether the ticket of a return is unfinished.
func IsOpen(r book.Promised) bool { return book.Ticket{ID: r.TicketID, Status: r.Status}.Open() }

// endTicketOf ends the open ticket of a return that others pay: as done by hand if they pay all of it.
func (tx *Tx) endTicketOf(orderID, key, who string) error {
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return err
	}
	r, _ := b.Return(key)
	if !IsOpen(r) {
		return nil
	}
	t, err := tx.unclaimed(r.TicketID)
	if err != nil {
		return err
	}
	if err := outbox.LogOnTicket(tx.outboxTx, who, outbox.LogPaidOtherwise, t, outbox.Remarks{}); err != nil {
		return err
	}
	if r.Money().Above(r.Paid) {
		return tx.clearUpAndDiscard(t, whyReplaced)
	}
	return outbox.DoneByHand(tx.outboxTx, t.ID, ruled[t.EffectType])
}

// clearUpAndDiscard discards a ticket of which it is known by now that no send has had its effect.
func (tx *Tx) clearUpAndDiscard(t outbox.Ticket, why outbox.Reason) error {
	if err := tx.CloseUnknown(t.ID); err != nil {
		return err
	}
	return tx.discard(t, why)
}

func (tx *Tx) payAnotherWay(orderID, key string, amount money.Amount, a MoneyAction) error {
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return err
	}
	note := b.noteOf(a, amount)
	note.Pays = key
	tx.touch(orderID)
	if err := tx.addNotes(b, note); err != nil {
		return err
	}
	return tx.endTicketOf(orderID, key, a.Who)
}

func (tx *Tx) planPaid(b *OrderBook, a MoneyAction, _ book.Question) (p plannedAct, err error) {
	if err := checkWay(a.Way, a.Reference); err != nil {
		return p, err
	}
	if besideGateway(a.Way) {
		if err := RefuseIfMoneyIsLost(tx, b.OrderID); err != nil {
			return p, err
		}
	}
	r, err := tx.unpaidReturn(b, a.Return)
	if err != nil {
		return p, err
	}
	p.amount = r.Lacks
	if a.Amount != "" {
		if p.amount, err = b.typedAmount(a.Amount); err != nil {
			return p, err
		}
	}
	if p.amount.Above(r.Lacks) || p.amount.IsZero() {
		return p, &PartRefusal{Code: "too_much", Left: r.Lacks.String(), Why: fmt.Sprintf("this return lacks only %s %s: note any more as a refund of its own", r.Lacks, b.Currency)}
	}
	p.do = func() error { return tx.payAnotherWay(b.OrderID, r.Key, p.amount, a) }
	return p, tx.checkProof(b, a.Way, a.Reference, p.amount)
}

// planYes has an outside refund pay a return, or takes it for ours whose answer was lost. If ours is still pending,
// its ticket follows it to its end.
func (tx *Tx) planYes(b *OrderBook, a MoneyAction, q book.Question) (p plannedAct, err error) {
	r, _ := b.Return(a.Return)
	if q.Topic != book.AskOurs {
		r, err = tx.unpaidReturn(b, a.Return)
		if err != nil {
			return p, err
		}
	}
	refund, _, err := b.record(a.Refund)
	if err != nil {
		return p, err
	}
	shown := slices.IndexFunc(q.News, func(n book.News) bool { return n.Refund == a.Refund })
	payer, free := refund.ID, refund.Free
	if shown >= 0 { // the sums may have taken it for a copy, which the Yes overrules
		payer, free = a.Refund, q.News[shown].Amount
	}
	if refund.OrderID != b.OrderID && !refund.Counts { // of a shared payment
		p.amount = money.Min(refund.Amount, r.Lacks)
		a.Way, a.Reference = book.ByGateway, ""
		p.do = func() error { return tx.payAnotherWay(b.OrderID, r.Key, p.amount, a) }
		return p, nil
	}
	if q.Topic == book.AskOurs && refund.ID == q.Refund && refund.State == book.Pending {
		t, err := tx.Ticket(r.TicketID)
		if err != nil {
			return p, err
		}
		canBeFollowed := t.WireKey != nil && refund.Reference != "" // a send that is only presumed may have no key
		if canBeFollowed {
			return plannedAct{q.Amount, func() error { return outbox.AcceptedAs(tx.outboxTx, t.ID, refund.Reference) }}, nil
		}
	}
	yes := b.Yes(r.Key, payer)
	if !yes.Amount.IsZero() {
		free = yes.Amount
	}
	p.amount = money.Min(free, r.Lacks)
	if p.amount.IsZero() {
		return p, &PartRefusal{Code: "nothing", Why: "this refund does not count, or pays other returns already"}
	}
	p.do = func() error {
		err := tx.Remark(b.OrderID, yes)
		if err != nil {
			return err
		}
		return tx.endTicketOf(b.OrderID, r.Key, a.Who)
	}
	return p, nil
}

// planNo lets a ticket go in spite of its question, or all tickets of an order that is held.
func (tx *Tx) planNo(b *OrderBook, a MoneyAction, q book.Question) (p plannedAct, err error) {
	r, _ := b.Return(q.Return)
	p.amount = r.Money()
	if q.Return == "" {
		p.amount = q.Amount
	} else if !IsOpen(r) {
		p.amount = r.Lacks
	}
	if a.Question == "" && len(q.News) > 1 { // the caller may have seen the question before the other reports came
		oldest := slices.MinFunc(q.News, func(a, b book.News) int { return cmp.Compare(a.Refund, b.Refund) })
		q.Refund, q.News = oldest.Refund, nil
	}
	p.do = func() error {
		if err := tx.Remark(b.OrderID, q.No()); err != nil {
			return err
		}
		if err := tx.followTouched(); err != nil {
			return err
		}
		tickets, err := db.Collect(tx.sql, outbox.SQLOrderTickets, []any{b.OrderID}, outbox.ScanTicket)
		if err != nil {
			return err
		}
		for _, t := range tickets {
			isAsked := t.Key == q.Return && (t.Status == outbox.StatusReview || t.Status == outbox.StatusDead)
			isHeldLine := q.Return == "" && t.Status == outbox.StatusDead && b.wasStopped(t)
			if !isAsked && !isHeldLine {
				continue
			}
			if err := tx.retryIfLetGo(t, a); err != nil {
				return err
			}
		}
		return nil
	}
	return p, nil
}

// wasStopped reports whether a ticket of goods, or its announcement, was never tried and is kept from leaving.
func (b *OrderBook) wasStopped(t outbox.Ticket) bool {
	return t.Failures == 0 && !outbox.IsRefund(t.EffectType) && b.gateGoods(t).Ground != ""
}

// retryIfLetGo retries a ticket unless the gate still refuses it.
func (tx *Tx) retryIfLetGo(t outbox.Ticket, a MoneyAction) error {
	v, err := tx.gate(t)
	if err != nil {
		return err
	}
	noGateway, err := tx.awaitsGateway(t)
	if err != nil {
		return err
	}
	asksAboutItsKey := t.Cause.Code == outbox.CauseKeyTaken // no answer about the book settles that
	if v.refuses() || asksAboutItsKey || noGateway {
		return nil
	}
	acts := operator.In(tx.outboxTx, actHooks{tx: tx, onlyAnswersBook: true})
	_, err = acts.Act(t.ID, operator.TicketAction{Do: outbox.ActRetry, SendAgain: outbox.IsRefund(t.EffectType), Who: a.Who, Reason: a.Reason})
	if conflict, refused := err.(*outbox.Conflict); refused {
		return &PartRefusal{Code: "in_doubt", Why: conflict.Message}
	}
	return err
}

// completion is a new return that pays what another lacks.
func completion(b *OrderBook, a MoneyAction, cause book.Cause, of book.Promised, amount money.Amount) book.Return {
	return book.Return{Key: outbox.Key(outbox.LedgerPartRefund, b.OrderID, a.ID), ID: a.ID, Cause: cause, Completes: of.Key, Amount: amount.Like(b.Amount), Promise: book.Stands}
}

// orderLacks is the money that an order without goods has left, though no return promises it.
func (b *OrderBook) orderLacks() (money.Amount, error) {
	if rest := b.Left.Less(b.OnCredit()); b.OwedAll() && !rest.IsZero() {
		return rest, nil
	}
	return money.Amount{}, &PartRefusal{Code: "no_return", Invalid: true, Why: "name a return that lacks money: the order's statement lists them"}
}

func (tx *Tx) planRest(b *OrderBook, a MoneyAction, _ book.Question) (p plannedAct, err error) {
	var r book.Promised
	if a.Return == "" {
		p.amount, err = b.orderLacks()
		if err != nil {
			return p, err
		}
	} else {
		r, err = tx.unpaidReturn(b, a.Return)
		if err != nil {
			return p, err
		}
		p.amount = money.Min(r.Lacks, b.Room(r.Key))
	}
	switch {
	case IsOpen(r) && (b.Gate(r.Key) == nil || b.Gate(r.Key).Topic != book.AskUncovered):
		return p, &PartRefusal{Code: "has_ticket", Why: "this return has a ticket that pays all of it: answer its question, or retry it"}
	case p.amount.IsZero():
		return p, &PartRefusal{Code: "too_much", Left: p.amount.Like(b.Amount).String(), Why: "nothing of this payment is left to give back"}
	}
	p.do = func() error {
		rest := completion(b, a, book.ForRest, r, p.amount)
		if r.Key != "" {
			if err := tx.endTicketOf(b.OrderID, r.Key, a.Who); err != nil {
				return err
			}
		}
		return tx.promise(b, &rest, a.Wait)
	}
	return p, nil
}

func (tx *Tx) planReal(b *OrderBook, a MoneyAction, _ book.Question) (p plannedAct, err error) {
	r, _ := b.Return(a.Return)
	if i := slices.IndexFunc(b.Returns, func(r book.Promised) bool { return r.Simulated }); a.Return == "" && i >= 0 {
		r = b.Returns[i]
	}
	gateway, err := tx.Target(outbox.LedgerRefund)
	if err != nil {
		return p, err
	}
	switch {
	case !r.Simulated:
		return p, &PartRefusal{Code: "not_simulated", Why: "name a return that was only simulated, and has not been paid for real since"}
	case !gateway.Real():
		return p, &PartRefusal{Code: "no_gateway", Why: "connect a gateway first"}
	}
	p.amount = r.Money()
	p.do = func() error {
		real := completion(b, a, book.ForReal, r, p.amount)
		return tx.promise(b, &real, a.Wait)
	}
	return p, nil
}

func (tx *Tx) planGiveUp(b *OrderBook, a MoneyAction, q book.Question) (p plannedAct, err error) {
	if a.Return == "" && q.Topic == book.AskHeld {
		return plannedAct{q.Amount, func() error { return tx.discardHeld(b, a, q) }}, nil
	}
	if a.Return == "" {
		p.amount, err = b.orderLacks()
		waived := completion(b, a, book.ForRest, book.Promised{}, p.amount)
		waived.Promise = book.Waived
		p.do = func() error { return tx.promise(b, &waived, 0) }
		return p, err
	}
	r, err := tx.unpaidReturn(b, a.Return)
	p.amount = r.Lacks
	p.do = func() error {
		if !IsOpen(r) {
			return tx.setPromise(b.OrderID, r.Key, b.afterDiscard(r.Return))
		}
		return tx.discardWithLog(r.TicketID, a)
	}
	return p, err
}

// afterDiscard is the state of a return that a person gives up. In an order that is owed all its money it keeps its amount;
// otherwise giving it up would bring a refund of that money about.
func (b *OrderBook) afterDiscard(r book.Return) book.Promise {
	ordersOwn := r.Completes == "" && r.Cause != book.ForTicket
	owedAll := b.OwedAll() || b.Rows.Order.Standing != book.Accepted
	return promiseAfterDiscard(ordersOwn && owedAll)
}

func (tx *Tx) discardWithLog(id int64, a MoneyAction) error {
	t, err := tx.unclaimed(id)
	if err != nil {
		return err
	}
	reason := cmp.Or(a.Reason, "given up")
	if err := outbox.LogOnTicket(tx.outboxTx, a.Who, outbox.LogDiscarded, t, outbox.Remarks{Reason: reason}); err != nil {
		return err
	}
	return tx.giveUp(t, operator.WhyDiscarded(reason))
}

// discardHeld gives up the tickets that a hold has stopped.
func (tx *Tx) discardHeld(b *OrderBook, a MoneyAction, q book.Question) error {
	tickets, err := db.Collect(tx.sql, outbox.SQLOrderTickets, []any{b.OrderID}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	for _, t := range tickets {
		if t.Status != outbox.StatusDead || !b.wasStopped(t) {
			continue
		}
		if err := tx.discardWithLog(t.ID, a); err != nil {
			return err
		}
	}
	return tx.Remark(b.OrderID, book.Remark{Says: book.Seen, Word: q.ID})
}
