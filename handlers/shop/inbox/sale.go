package inbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

// decide decides orders that were read: those of one id, or of one payment, in the order in which they came.
func (b *Inbox) decide(ctx context.Context, sales []reading) error {
	return each(groupSales(sales), func(group []reading) error {
		for _, r := range group {
			if err := b.decideOne(ctx, r); err != nil {
				return err
			}
		}
		return nil
	})
}

// groupSales puts each order with the earlier ones of its id, or else with those of its payment.
func groupSales(sales []reading) [][]reading {
	var groups [][]reading
	byID, byPayment := map[string]int{}, map[string]int{}
	for _, r := range sales {
		id := r.result.Sale.Order.OrderID
		payment := r.result.Sale.Refs["payment"]
		at, known := byID[id]
		if !known && payment != "" {
			at, known = byPayment[payment]
		}
		if !known {
			at = len(groups)
			groups = append(groups, nil)
		}
		groups[at] = append(groups[at], r)
		byID[id] = at
		byPayment[payment] = at
	}
	return groups
}

// decideOne asks for credit, where that is asked for outside, and decides. The delivery's new state and the decision are
// one transaction.
func (b *Inbox) decideOne(ctx context.Context, r reading) error {
	verdict, err := b.askCredit(ctx, b.newSale(r))
	if err != nil {
		return b.postpone(ctx, r, err)
	}
	crashed := false
	var last *lastVersion // once the transaction has asked for it
	var wanted int64
	decide := func(tx *outbox.Tx) error {
		s := b.newSale(r) // anew, since the transaction may run more than once
		s.verdict, s.last = verdict, last
		err := s.decide(tx)
		wanted = s.wantsRead
		if err != nil {
			return err
		}
		if !crashed && wanted == 0 {
			tx.WhenSure(func() {
				b.director.CrashAt("triage.before_commit")
				crashed = true
			})
		}
		return nil
	}
	for {
		err = b.director.DB.AcceptOptimistic(ctx, nil, decide)
		if err != nil {
			break
		}
		if wanted == 0 {
			break
		}
		last, err = b.readAgain(ctx, r.source, wanted)
		if err != nil {
			return b.postpone(ctx, r, err)
		}
	}
	if errors.Is(err, triage.ErrNoCreditAnswer) || errors.Is(err, triage.ErrDecisionGone) {
		return b.postpone(ctx, r, err)
	}
	if err != nil {
		return b.orAside(ctx, r, err)
	}
	b.director.CrashAt("triage.after_commit")
	return nil
}

// orAside sets a delivery aside that the file's rules refuse: it would be tried for ever, and hold up others.
func (b *Inbox) orAside(ctx context.Context, r reading, err error) error {
	if !db.AgainstRules(err) {
		return err
	}
	b.log.Error("a message was set aside that the file refuses", "source", r.source.Name, "delivery", r.delivery.ID, "error", err)
	r.err = fmt.Errorf("comanda could not write down what follows from it, which is a fault of comanda: report it, and see to the order by hand (%w)", err)
	return b.director.DB.Update(ctx, func(tx *outbox.Tx) error { return r.settle(tx) })
}

// askCredit asks the credit source before the deciding transaction. The verdict is nil if nothing was asked: the order
// needs no credit, its buyer is a guest whom no source knows, or the file has the sale already.
func (b *Inbox) askCredit(ctx context.Context, s *sale) (triage.Verdict, error) {
	if s.noCredit() || s.Guest || s.isOnlyVersion() {
		return nil, nil
	}
	// The look saves a request to a source outside. The local book is not read until its verdict is used.
	if b.director.Credit != nil {
		var known bool
		err := b.director.DB.View(ctx, func(tx *outbox.Tx) (err error) {
			_, known, err = shop.In(tx).Sale(s.Order.OrderID)
			return err
		})
		if err != nil {
			return nil, err
		}
		if known {
			return nil, nil
		}
	}
	return b.director.AskCredit(ctx, s.Left())
}

// postpone has a delivery tried again after a pause.
func (b *Inbox) postpone(ctx context.Context, r reading, why error) error {
	r.err = errNotYet{why}
	return b.director.DB.Update(ctx, func(tx *outbox.Tx) error { return r.settle(tx) })
}

// sale is an order of a shop's own system on its way to a decision.
type sale struct {
	triage.Sale
	reading
	verdict triage.Verdict // nil if no credit was asked for
	rules   *classify.Rules

	decidedLines []order.Line // nil while the order is not decided

	// For an order whose source has had another mapping: see sale_remapped.go.
	last      *lastVersion      // nil unless it was read again
	wantsRead int64             // the delivery that must be read again before anything is written, or 0
	sameTotal bool              // the shop has not changed the total, whatever it reads as now
	taken     money.Amount      // what was paid, if the order was decided with a former reading of its amount
	knownSKUs map[string]string // by which the order knows the articles that this delivery calls otherwise

	namesRefund bool   // the shop names a refund in the place of the payment
	corrected   string // the id by which the shop has replaced that of the payment, or ""
}

func (b *Inbox) newSale(r reading) *sale {
	o := *r.result.Sale.Order // a copy, since its id may become another one
	copied := *r.result.Sale
	copied.Order = &o
	s := &sale{Sale: triage.Sale{Sale: &copied, Source: r.source.Name, Delivery: r.delivery.ID}, reading: r, rules: b.director.Rules}
	s.ByHoldingToken = r.mapped().Headers[HoldHeader] == string(book.Token)
	return s
}

// noCredit reports whether the order needs no credit: it is paid at a shop that asks for none, or nothing is to pay.
func (s *sale) noCredit() bool {
	asksForNone := s.source.Credit != nil && !*s.source.Credit
	if asksForNone && !s.Order.Unpaid {
		return true
	}
	return s.Left().Amount.IsZero()
}

// payment is the id of the payment, or nil.
func (s *sale) payment() *string {
	if id := s.Refs["payment"]; id != "" {
		return &id
	}
	return nil
}

// row is the sale as the file keeps it.
func (s *sale) row(state, cause string) shop.Sale {
	row := shop.Sale{OrderID: s.Order.OrderID, Source: s.source.Name, PaymentID: s.payment(), DeliveryID: s.delivery.ID, CameBy: s.delivery.CameBy,
		Sale: s.JSON(), State: state, Cause: cause, AsOf: s.result.Report.At, OrderName: shop.OrderName{Number: s.Number}}
	if !s.PaidAt.IsZero() {
		at := s.PaidAt.UnixMilli()
		row.PaidAt = &at
	}
	return row
}

// storedSale reads the content of a row. A sale of which only the end is known has none, and is not readable.
func storedSale(row shop.Sale) (sale *mapping.Sale, readable bool) {
	sale, err := mapping.Read(row.Sale)
	if err != nil {
		return nil, false
	}
	return sale, true
}

// decide is the deciding transaction.
func (s *sale) decide(tx *outbox.Tx) error {
	row, known, err := s.matchStored(tx)
	if err != nil {
		return err
	}
	standing, decided, err := shop.In(tx).Order(s.Order.OrderID)
	if err != nil {
		return err
	}
	forgottenUndecided := known && !decided && isForgotten(row)
	if standing.CustomerID == shop.Forgotten || forgottenUndecided {
		s.forgetCustomer()
	}
	overtaken := known && s.isOvertakenBy(row)
	switch {
	case s.isOnlyVersion() && (overtaken || !decided):
		return s.skipVersion(tx, known)
	case overtaken && row.State == shop.SaleGone:
		return s.outdated(tx, row, shop.DeliveryGone, "cancelled before it was decided")
	case overtaken:
		return s.outdated(tx, row, shop.DeliveryKnown, "a later message is known")
	case decided:
		return s.decidedBefore(tx, row, standing)
	case known && row.State == shop.SaleClosed:
		return s.outdated(tx, row, shop.DeliveryKnown, "a person closed the order")
	case known:
		return s.holdAgain(tx, row)
	}
	return s.decideNew(tx)
}

// outdated settles a delivery that changes nothing of its sale. Its refunds count all the same, and a sale of which only the
// end was known gets its content, so that it can wait again if that refund fails.
func (s *sale) outdated(tx *outbox.Tx, row shop.Sale, state, reason string) error {
	first, err := s.settled(tx, state, reason)
	if err != nil {
		return err
	}
	if !first {
		return nil
	}
	if err := s.fillOutline(tx, &row); err != nil {
		return err
	}
	return shop.In(tx).Book(row.OrderID, s.source.Name, lateReport(s.reportWithoutTotal()))
}

// fillOutline gives this delivery's content to a sale of which only the end was known. The content may be from before the
// collection of which that end has told, so the collection is booked with it.
func (s *sale) fillOutline(tx *outbox.Tx, row *shop.Sale) error {
	if len(row.Sale) > 0 {
		return nil
	}
	paid, currency, payment, err := shop.In(tx).OutlinedPayment(row.OrderID)
	if err != nil {
		return err
	}
	whole := s.row(row.State, row.Cause)
	whole.DeliveryID = row.DeliveryID
	*row = whole
	if err := shop.In(tx).PutSale(whole); err != nil {
		return err
	}
	if paid.IsZero() {
		return nil
	}
	return bookCollected(tx, row, paid, currency, payment)
}

// holdAgain has an undecided sale wait with this delivery's version of it.
func (s *sale) holdAgain(tx *outbox.Tx, row shop.Sale) error {
	s.keepFromHeld(row)
	if row.State != shop.SaleGone {
		return s.hold(tx, row.Cause)
	}
	first, err := s.settled(tx, shop.DeliveryHeld, CauseCameBack)
	if err != nil {
		return err
	}
	if !first {
		return nil
	}
	if err := shop.In(tx).Remark(row.OrderID, book.Remark{Says: book.Reinstated}); err != nil {
		return err
	}
	if err := s.fillOutline(tx, &row); err != nil {
		return err
	}
	s.keepFromHeld(row) // an outline's facts can be read only now
	return s.put(tx, shop.SaleHeld, CauseCameBack)
}

// keepFromHeld leaves an undecided sale with the facts that a further message can't take from it. Vendors deliver out of
// order, so a paid order stays paid; and a lower total is no refund, so it keeps the amount that was paid.
func (s *sale) keepFromHeld(row shop.Sale) {
	before, readable := storedSale(row)
	if !readable {
		return
	}
	if s.Guest {
		s.keepCustomer(before)
	}
	if !isPaid(before) {
		return
	}
	s.keepPaid(before)
	s.Collect = false
	s.Order.Unpaid = false
	s.Order.Deposit = money.Amount{}
	if before.Order.Currency == s.Order.Currency {
		s.Order.Amount = money.Max(s.Order.Amount, before.Order.Amount)
	}
}

// isPaid reports whether the shop has a sale's money: it is neither on credit nor still to be collected.
func isPaid(s *mapping.Sale) bool { return !s.Order.Unpaid && !s.Collect }

// decideNew decides or holds an order that the file does not know yet.
func (s *sale) decideNew(tx *outbox.Tx) error {
	cause, err := s.cause(tx)
	if err != nil {
		return err
	}
	if cause != "" {
		return s.hold(tx, cause)
	}
	credit, cause, err := s.credit(tx)
	if err != nil {
		return err
	}
	if cause != "" {
		return s.hold(tx, cause)
	}
	if !credit.OK {
		waits, err := s.waitForUnread(tx)
		if err != nil {
			return err
		}
		if waits {
			return nil
		}
	}
	first, err := s.settled(tx, shop.DeliveryDecided, "")
	if err != nil {
		return err
	}
	if !first {
		return nil
	}
	if err := s.Record(tx, credit, s.rules); err != nil {
		return err
	}
	return s.put(tx, shop.SaleDecided, "")
}

// put stores the sale with its report.
func (s *sale) put(tx *outbox.Tx, state, cause string) error {
	if err := shop.In(tx).PutSale(s.row(state, cause)); err != nil {
		return err
	}
	if err := s.noteDetails(tx); err != nil {
		return err
	}
	r := s.reportWithoutTotal()
	total := cmp.Or(s.result.Report.Total, &s.result.Sale.Order.Amount)
	if !total.Equal(s.Order.Amount) { // the sale is stored with another amount than the message has
		r.Total = total
	}
	return shop.In(tx).Book(s.Order.OrderID, s.source.Name, r)
}

// waitForUnread postpones a refund while a later delivery of the source waits for its look-up. Its order is not known yet,
// and it may be the shop's own refund of this one.
func (s *sale) waitForUnread(tx *outbox.Tx) (waits bool, err error) {
	later, err := shop.In(tx).UnreadAfter(s.source.Name, s.delivery.ID)
	if err != nil {
		return false, err
	}
	if later == 0 {
		return false, nil
	}
	r := s.reading
	r.err = errNotYet{fmt.Errorf("its refund waits until message %d can be read", later)}
	return true, r.settle(tx)
}

// settled ends the delivery's waiting. It reports false when another server did before: then nothing else is written.
func (s *sale) settled(tx *outbox.Tx, state, reason string) (first bool, err error) {
	d := s.delivery
	d.State = state
	d.Reason = reason
	d.OrderID = s.Order.OrderID
	d.Asked = s.asked
	d.Buyer = s.Buyer.Name
	first, err = shop.In(tx).SettleDelivery(d)
	if err != nil {
		return false, err
	}
	if first && s.Order.CustomerID == shop.Forgotten {
		return true, retain.In(tx).DropBody(d.ID)
	}
	return first, nil
}

// hold leaves the order to a person, with this delivery's version of it.
func (s *sale) hold(tx *outbox.Tx, cause string) error {
	first, err := s.settled(tx, shop.DeliveryHeld, cause)
	if err != nil {
		return err
	}
	if !first {
		return nil
	}
	return s.put(tx, shop.SaleHeld, cause)
}
