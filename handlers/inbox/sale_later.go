package inbox

import (
	"cmp"
	"fmt"
	"slices"

	"comanda/handlers/mapping"
	"comanda/handlers/order"
	"comanda/handlers/triage"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store"
)

// change is the difference between a later delivery and its decided order.
type change struct {
	paid       bool     // it was unpaid, and is paid now
	collected  bool     // its money was still to be collected, and the shop has it now
	instalment bool     // it is still unpaid, and the shop has got more of it
	reinstated bool     // the shop has changed it since its cancellation
	differs    []string // the fields in which it contradicts the decision
	payment    *string  // the order's payment, if it is named for the first time
	twice      []string // the orders that were told with that payment before
	corrects   bool     // it gives another number or another buyer's name
	books      bool     // its report adds to the book
	gave       string   // how much the shop has given back, if that has grown
}

func (s *sale) changeOf(tx *store.Tx, row store.Sale, standing store.Order) (c change, err error) {
	if standing.CustomerID == store.Forgotten {
		s.forgetCustomer()
	}
	before := triage.Standing(standing)
	s.decidedLines = before.Lines
	s.keepAmount(before)
	if old, err := mapping.Read(row.Sale); err != nil {
		s.keepCustomer(&mapping.Sale{Order: before})
	} else {
		before, c.collected = old.Order, s.followCollecting(old)
		s.keepCustomer(old)
		if s.GivenBack.Above(old.GivenBack) {
			c.gave = s.GivenBack.String() + " " + s.Order.Currency + " given back at the shop"
		}
	}
	if err := s.keepDebt(tx, standing); err != nil {
		return c, err
	}
	c.corrects = s.corrects(row)
	c.paid = standing.Unpaid && before.Unpaid && !s.Order.Unpaid
	c.instalment = standing.Unpaid && s.Order.Unpaid && s.Order.Deposit.Above(before.Deposit)
	if c.differs, err = triage.Differs(tx, *before, *s.Order); err != nil {
		return c, err
	}
	c.differs = slices.DeleteFunc(c.differs, func(field string) bool { return field == "deposit" })
	if row.PaymentID == nil && s.payment() != nil {
		c.payment = s.payment()
		if c.twice, err = tx.OrdersPaidBy(*c.payment); err != nil {
			return c, err
		}
		c.twice = slices.DeleteFunc(c.twice, func(id string) bool { return id == standing.OrderID })
	}
	if c.reinstated, err = tx.CancelledBefore(standing.OrderID, s.result.Report.At); err != nil {
		return c, err
	}
	c.books, err = tx.WouldBook(standing.OrderID, s.source.Name, s.report(standing.Currency))
	return c, err
}

func isForgotten(row store.Sale) bool {
	customer, _ := row.Customer()
	return customer == store.Forgotten
}

// forgetCustomer takes the personal data out of a delivery whose order's customer was forgotten.
func (s *sale) forgetCustomer() {
	s.Order.CustomerID, s.Buyer, s.Order.Lines = store.Forgotten, mapping.Buyer{}, slices.Clone(s.Order.Lines)
	for i := range s.Order.Lines {
		s.Order.Lines[i].Sold.Name = ""
	}
}

// corrects reports whether the delivery calls a sale otherwise. A name that is no longer kept is not asked for again.
func (s *sale) corrects(row store.Sale) bool {
	return (row.OrderID != "" && s.Number != "" && s.Number != row.Number) || (s.Buyer.Name != "" && row.Buyer != "" && s.Buyer.Name != row.Buyer)
}

// followCollecting reports whether the shop has collected an order's money since. Until it has, the order stays to be collected
// or on credit, as it was decided, and a late message never takes a payment back.
func (s *sale) followCollecting(old *mapping.Sale) bool {
	s.keepPaid(old)
	open := s.Collect || s.Order.Unpaid
	if s.Collect && old.Order.Unpaid {
		s.Order.Unpaid, s.Order.Deposit = true, old.Order.Deposit
	}
	s.Collect = old.Collect && open
	return old.Collect && !open
}

// keepPaid leaves a paid sale with its payment's ids and time if this message is from before the payment. Refunds need them.
func (s *sale) keepPaid(known *mapping.Sale) {
	if (s.Collect || s.Order.Unpaid) && !known.Collect && !known.Order.Unpaid {
		s.Refs, s.PaidAt = known.Refs, known.PaidAt
	}
}

// keepCustomer leaves a sale with the customer that it is known with, unless the vendor's order names one.
func (s *sale) keepCustomer(known *mapping.Sale) {
	if s.CustomerInferred {
		s.Order.CustomerID, s.Guest = known.Order.CustomerID, known.Guest
	}
}

// keepAmount leaves an order with the amount that an earlier version of its mapping has read. The book learns what was paid.
func (s *sale) keepAmount(decided *order.Order) {
	if former := s.FormerAmount; !former.IsZero() && former.Equal(decided.Amount) && !former.Equal(s.Order.Amount) && s.Order.Currency == decided.Currency {
		s.taken, s.Order.Amount = s.Order.Amount, decided.Amount
	}
}

// keepDebt leaves an order unpaid that the shop had marked as paid before its mapping began to follow that mark. The
// owner has kept that debt in comanda since, and a repeated message must not erase it.
func (s *sale) keepDebt(tx *store.Tx, standing store.Order) error {
	if !s.FormerUnpaid || !standing.Unpaid {
		return nil
	}
	source, _, err := tx.Source(s.source.Name)
	if max(standing.DecidedAt, s.PaidAt.UnixMilli()) < source.MappedAt {
		s.Order.Unpaid = true
	}
	return err
}

// any reports whether the delivery changes the file.
func (c change) any() bool {
	return c.reason() != "" || c.payment != nil || c.books || c.reinstated || c.corrects
}

func (c change) reason() string {
	switch {
	case len(c.twice) > 0:
		return CauseSamePayment
	case len(c.differs) > 0:
		return "says otherwise: " + fmt.Sprint(c.differs)
	case c.paid, c.collected:
		return "paid"
	case c.instalment:
		return "paid in part"
	}
	return c.gave
}

// report is the delivery's word on the money of an order that is decided in a currency.
func (s *sale) report(currency string) book.Report {
	r := s.refunds()
	r.Total = s.result.Report.Total
	if s.Order.Currency != currency {
		r.Total = nil
	} else if r.Total == nil {
		r.Total = &s.Order.Amount
	}
	return r
}

// refunds is the delivery's report without a total. A payment's name is never replaced: a refund's id is left out, and a corrected
// one is a further name.
func (s *sale) refunds() book.Report {
	r := *s.result.Report
	r.Total = nil
	if s.renamed {
		r.Payments = nil
	} else if s.corrected != "" {
		r.Payments, r.Corrects = append([]string{s.Refs["payment"]}, r.Payments...), true
	}
	if s.NetLines {
		r.Movements = linesSince(s.decidedLines, s.Order.Lines, r.Movements)
	}
	paid := book.Movement{Kind: book.Payment, State: book.Done, Currency: s.Order.Currency}
	switch {
	case !s.taken.IsZero():
		paid.Teller, paid.GatewayID, paid.Amount = book.Gateway, cmp.Or(s.Refs["payment"], s.Order.OrderID), s.taken.String()
	case s.payment() == nil && len(r.Payments) > 0: // no refund is sent against it, but the vendor's own name it
		paid.Teller, paid.GatewayID, paid.Amount = book.Shop, r.Payments[0], s.Order.Amount.String()
	default:
		return r
	}
	r.Movements = append(slices.Clip(r.Movements), paid)
	return r
}

// decidedBefore records how a later delivery differs from its decided order, if it does.
func (s *sale) decidedBefore(tx *store.Tx, row store.Sale, standing store.Order) error {
	c, err := s.changeOf(tx, row, standing)
	if err != nil {
		return err
	}
	first, err := s.settled(tx, store.DeliveryKnown, c.reason())
	if err != nil || !first {
		return err
	}
	if err := s.noteDetails(tx); err != nil || !c.any() {
		return err
	}
	if len(c.differs) > 0 {
		if err := s.recordDifference(tx, standing, c.differs); err != nil {
			return err
		}
	}
	if row.OrderID != "" { // else it was decided before this source had a mapping
		row.Sale, row.DeliveryID, row.PaymentID, row.Number = s.JSON(), s.delivery.ID, s.payment(), s.Number
		if err := tx.PutSale(row); err != nil {
			return err
		}
	}
	if len(c.twice) > 0 {
		if err := tx.HoldSamePayment(standing.OrderID, c.twice[0]); err != nil {
			return err
		}
	}
	return s.bookChange(tx, standing, c)
}

// bookChange books a new total before a payment, since that settles what is left, and the refunds after it, since they are
// money only once the shop has some.
func (s *sale) bookChange(tx *store.Tx, standing store.Order, c change) error {
	if slices.Contains(c.differs, "line_items") {
		if err := tx.Remark(standing.OrderID, book.AddedBeyond(bookLines(s.decidedLines), bookLines(s.Order.Lines))); err != nil {
			return err
		}
	}
	if c.reinstated {
		if err := tx.Remark(standing.OrderID, book.Remark{Says: book.Reinstated, With: s.result.Report.At}); err != nil {
			return err
		}
	}
	err := tx.Book(standing.OrderID, s.source.Name, book.Report{Total: s.report(standing.Currency).Total, At: s.result.Report.At})
	if err == nil && c.collected {
		err = tx.Remark(standing.OrderID, book.Remark{Says: book.Collected, Amount: s.Order.Amount})
	}
	if err == nil && c.instalment {
		err = tx.OrderPaidInPart(standing.OrderID, s.Order.Deposit)
	}
	if delivered := true; err == nil && c.paid {
		if delivered, err = tx.OrderPaid(standing, "shop"); err == nil && !delivered {
			err = tx.Remark(standing.OrderID, book.Remark{Says: book.Ask, Word: string(book.AskPaidLate), Amount: s.Order.Amount})
		}
	}
	if err != nil {
		return err
	}
	return tx.Book(standing.OrderID, s.source.Name, s.refunds())
}

func bookLines(lines []order.Line) []book.Line {
	all := make([]book.Line, len(lines))
	for i, l := range lines {
		all[i].SKU = l.SKU
		all[i].Quantity, _ = money.Parse(l.Amount()) // it was read as a quantity
	}
	return all
}

// recordDifference keeps a changed order as an event. A change back to the decided order settles the earlier ones.
func (s *sale) recordDifference(tx *store.Tx, standing store.Order, differs []string) error {
	if still, err := triage.Differs(tx, *triage.Standing(standing), *s.Order); err != nil {
		return err
	} else if len(still) == 0 {
		differs = nil
	}
	event, err := s.Event(tx, triage.StatusAlreadyDecided, differs)
	if err == nil {
		_, err = tx.Record(store.Decision{Event: event})
	}
	return err
}

// isKnown reports whether the file has this very sale, so that deciding it would change nothing. It only reads.
func (s *sale) isKnown(tx *store.Tx) (bool, error) {
	row, known, err := s.find(tx)
	if err != nil || !known {
		return false, err
	}
	standing, decided, err := tx.Order(row.OrderID)
	if err != nil {
		return false, err
	}
	if news, err := s.hasNewDetails(tx); err != nil || (news && (decided || row.State == store.SaleHeld)) {
		return false, err
	}
	if decided {
		c, err := s.changeOf(tx, row, standing)
		return !c.any(), err
	}
	before, unreadable := mapping.Read(row.Sale)
	if unreadable != nil || s.corrects(row) || len(order.Differs(before.Order, s.Order)) > 0 || (before.Order.Unpaid && !s.Order.Unpaid) || (before.Collect && !s.Collect) || before.Refs["payment"] != s.Refs["payment"] {
		return false, nil
	}
	books, err := tx.WouldBook(row.OrderID, s.source.Name, s.refunds())
	return !books, err
}
