package inbox

import (
	"cmp"
	"fmt"
	"slices"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// change is the difference between a later delivery and its decided order.
type change struct {
	paid       bool     // it was unpaid, and is paid now
	collected  bool     // its money was still to be collected, and the shop has it now
	instalment bool     // it is still unpaid, and the shop has got more of it
	settles    bool     // it was raised, and nothing is due any more
	reinstated bool     // the shop has changed it since its cancellation
	differs    []string // the fields in which it differs from the shop's last version
	payment    *string  // the order's payment, if it is named for the first time
	twice      []string // the orders that were told with that payment before
	corrects   bool     // it gives another number or another buyer's name
	books      bool     // its report adds to the book
	repriced   bool     // its total is another than the book has
	hold       bool     // the shop has put it on hold, or taken it off
	gaveMore   bool     // the shop has given back more of it
}

// changeOf compares the delivery with its decided order. First it gives s the facts that a later message can't change.
func (s *sale) changeOf(tx *outbox.Tx, row shop.Sale, standing shop.Order) (c change, err error) {
	if standing.CustomerID == shop.Forgotten {
		s.forgetCustomer()
	}
	before := triage.Standing(standing)
	s.decidedLines = before.Lines
	if old, readable := storedSale(row); readable { // the shop's last version, so that each change counts once
		before = old.Order
		s.keepUnchanged(old, standing)
		c.hold = s.OnHold != old.OnHold
		c.collected = s.followCollecting(old)
		s.keepCustomer(old)
		c.gaveMore = s.GivenBack.Above(old.GivenBack)
	} else {
		s.keepUnchanged(&mapping.Sale{Order: before}, standing)
		s.keepCustomer(&mapping.Sale{Order: before})
	}
	if err := s.keepDebt(tx, standing); err != nil {
		return c, err
	}
	c.corrects = s.corrects(row)
	c.paid = standing.Unpaid && before.Unpaid && !s.Order.Unpaid
	c.instalment = standing.Unpaid && s.Order.Unpaid && s.Order.Deposit.Above(before.Deposit)
	c.differs, err = triage.Differs(tx, *before, *s.Order)
	if err != nil {
		return c, err
	}
	c.differs = slices.DeleteFunc(c.differs, func(field string) bool { return field == "deposit" }) // a payment contradicts nothing
	if row.PaymentID == nil && s.payment() != nil {
		c.payment = s.payment()
		paidBy, err := shop.In(tx).OrdersPaidBy(*c.payment)
		if err != nil {
			return c, err
		}
		c.twice = slices.DeleteFunc(paidBy, func(id string) bool { return id == standing.OrderID })
	}
	c.reinstated, err = s.reopens(tx)
	if err != nil {
		return c, err
	}
	c.settles, err = s.settlesRaise(tx, standing)
	if err != nil {
		return c, err
	}
	c.books, err = shop.In(tx).WouldBook(standing.OrderID, s.source.Name, s.report(standing.Currency))
	if err != nil {
		return c, err
	}
	if c.books {
		c.repriced, err = shop.In(tx).WouldBook(standing.OrderID, s.source.Name, s.totalAlone(standing.Currency))
	}
	return c, err
}

func isForgotten(row shop.Sale) bool {
	customer, _ := row.Customer()
	return customer == shop.Forgotten
}

// forgetCustomer takes the personal data out of a delivery whose order's customer was forgotten.
func (s *sale) forgetCustomer() {
	s.Order.CustomerID = shop.Forgotten
	s.Buyer = mapping.Buyer{}
	s.Order.Lines = slices.Clone(s.Order.Lines)
	for i := range s.Order.Lines {
		s.Order.Lines[i].Sold.Name = ""
	}
}

// corrects reports whether the delivery calls a sale otherwise. A name that is no longer kept is not asked for again.
func (s *sale) corrects(row shop.Sale) bool {
	otherNumber := row.OrderID != "" && s.Number != "" && s.Number != row.Number
	otherBuyer := s.Buyer.Name != "" && row.Buyer != "" && s.Buyer.Name != row.Buyer
	return otherNumber || otherBuyer
}

// followCollecting reports whether the shop has collected an order's money since. Until it has, the order stays to be collected
// or on credit, as it was decided, and a late message never takes a payment back.
func (s *sale) followCollecting(old *mapping.Sale) bool {
	s.keepPaid(old)
	open := !isPaid(s.Sale.Sale)
	if s.Collect && old.Order.Unpaid {
		s.Order.Unpaid, s.Order.Deposit = true, old.Order.Deposit
	}
	s.Collect = old.Collect && open
	return old.Collect && !open
}

// keepPaid leaves a paid sale with its payment's ids and time if this message is from before the payment. Refunds need them.
func (s *sale) keepPaid(known *mapping.Sale) {
	if isPaid(known) && !isPaid(s.Sale.Sale) {
		s.Refs, s.PaidAt = known.Refs, known.PaidAt
	}
}

// keepCustomer leaves a sale with the customer that it is known with, unless the vendor's order names one.
func (s *sale) keepCustomer(known *mapping.Sale) {
	if s.CustomerInferred {
		s.Order.CustomerID, s.Guest = known.Order.CustomerID, known.Guest
	}
}

// keepDebt leaves an order unpaid that the shop had marked as paid before its mapping began to follow that mark. The
// owner has kept that debt in comanda since, and a repeated message must not erase it.
func (s *sale) keepDebt(tx *outbox.Tx, standing shop.Order) error {
	if !s.FormerUnpaid || !standing.Unpaid {
		return nil
	}
	source, _, err := shop.In(tx).Source(s.source.Name)
	if err != nil {
		return err
	}
	if max(standing.DecidedAt, s.PaidAt.UnixMilli()) < source.MappedAt {
		s.Order.Unpaid = true
	}
	return nil
}

// any reports whether the delivery changes the file.
func (c change) any() bool {
	contradicts := len(c.twice) > 0 || len(c.differs) > 0
	moneyCameIn := c.paid || c.collected || c.instalment || c.settles
	moneyMoved := moneyCameIn || c.gaveMore
	addsFacts := c.payment != nil || c.books || c.corrects
	stateChanged := c.reinstated || c.hold
	return contradicts || moneyMoved || addsFacts || stateChanged
}

// reasonFor is the sentence with which the delivery is settled, or "".
func (s *sale) reasonFor(c change) string {
	switch {
	case len(c.twice) > 0:
		return CauseSamePayment
	case len(c.differs) > 0:
		return "says otherwise: " + fmt.Sprint(c.differs)
	case c.paid, c.collected:
		return "paid"
	case c.instalment:
		return "paid in part"
	case c.gaveMore:
		return s.GivenBack.String() + " " + s.Order.Currency + " given back at the shop"
	}
	return ""
}

// report is the delivery's report on the money of an order that is decided in a currency. A total in another one is left out.
func (s *sale) report(currency string) book.Report {
	r := s.reportWithoutTotal()
	if s.Order.Currency == currency && !s.sameTotal {
		r.Total = cmp.Or(s.result.Report.Total, &s.Order.Amount)
	}
	return r
}

// totalAlone is the report without its payments and refunds.
func (s *sale) totalAlone(currency string) book.Report {
	return book.Report{Total: s.report(currency).Total, At: s.result.Report.At}
}

// reportWithoutTotal is what the delivery tells the book of payments and refunds.
func (s *sale) reportWithoutTotal() book.Report {
	r := *s.result.Report
	r.Total = nil

	// A payment keeps the id under which the file knows it, whatever the shop calls it now (see findByPayment).
	if s.namesRefund { // that id is not the payment's
		r.Payments = nil
	} else if s.corrected != "" { // the new id becomes a further name, after the known one
		r.Payments = append([]string{s.Refs["payment"]}, r.Payments...)
		r.Corrects = true
	}
	r.Movements = s.withKnownSKUs(r.Movements)
	r.Out = s.outWithKnownSKUs(r.Out)
	if s.NetLines {
		r.Movements = linesSince(s.decidedLines, s.Order.Lines, r.Movements)
	}
	paid, needed := s.missingPayment(r.Payments)
	if needed {
		r.Movements = append(slices.Clip(r.Movements), paid)
	}
	return r
}

// missingPayment returns a payment that the book would not learn from the order itself. names are its ids in the report.
func (s *sale) missingPayment(names []string) (paid book.Movement, needed bool) {
	paid = book.Movement{Kind: book.Payment, State: book.Done, Currency: s.Order.Currency}
	switch {
	case !s.taken.IsZero(): // the order has kept another amount than was paid: see keepUnchanged
		paid.Teller = book.Gateway
		paid.GatewayID = cmp.Or(s.Refs["payment"], s.Order.OrderID)
		paid.Amount = s.taken.String()
	case s.payment() == nil && len(names) > 0: // we send no refund against it, but the vendor's own refunds name it
		paid.Teller = book.Shop
		paid.GatewayID = names[0]
		paid.Amount = s.Order.Amount.String()
	default:
		return book.Movement{}, false
	}
	return paid, true
}

// decidedBefore records how a later delivery differs from its decided order, if it does.
func (s *sale) decidedBefore(tx *outbox.Tx, row shop.Sale, standing shop.Order) error {
	c, err := s.changeOf(tx, row, standing)
	if err != nil {
		return err
	}
	if s.mustReadAgain(c) {
		return s.askForReading(tx, row, standing, c)
	}
	return s.followChange(tx, row, standing, c)
}

// followChange settles a later delivery, and makes it the order's newest version.
func (s *sale) followChange(tx *outbox.Tx, row shop.Sale, standing shop.Order, c change) error {
	first, err := s.settled(tx, shop.DeliveryKnown, s.reasonFor(c))
	if err != nil {
		return err
	}
	if !first {
		return nil
	}
	if err := s.noteDetails(tx); err != nil {
		return err
	}
	if !c.any() {
		return s.dateVersion(tx, row)
	}
	if len(c.differs) > 0 {
		if err := s.recordDifference(tx, standing, c.differs); err != nil {
			return err
		}
	}
	if row.OrderID != "" { // else it was decided before this source had a mapping
		row.Sale = s.JSON()
		row.DeliveryID = s.delivery.ID
		row.PaymentID = s.payment()
		row.Number = s.Number
		row.AsOf = s.result.Report.At
		if err := shop.In(tx).PutSale(row); err != nil {
			return err
		}
	}
	if len(c.twice) > 0 {
		if err := shop.In(tx).HoldSamePayment(standing.OrderID, c.twice[0]); err != nil {
			return err
		}
	}
	return s.bookChange(tx, standing, c)
}

// bookChange books a new total before a payment, since that settles what is left, and the refunds after it, since they are
// money only once the shop has some. The lines come last, since they may be net of those refunds.
func (s *sale) bookChange(tx *outbox.Tx, standing shop.Order, c change) error {
	if c.reinstated {
		if err := shop.In(tx).Remark(standing.OrderID, book.Remark{Says: book.Reinstated, With: s.result.Report.At}); err != nil {
			return err
		}
	}
	if err := shop.In(tx).Book(standing.OrderID, s.source.Name, s.totalAlone(standing.Currency)); err != nil {
		return err
	}
	if err := s.bookPayment(tx, standing, c); err != nil {
		return err
	}
	if err := shop.In(tx).Book(standing.OrderID, s.source.Name, s.reportWithoutTotal()); err != nil {
		return err
	}
	if err := s.bookVersion(tx, c); err != nil {
		return err
	}
	return s.bookSettlement(tx, standing)
}

// bookPayment books the money that the shop has got since the order's last message.
func (s *sale) bookPayment(tx *outbox.Tx, standing shop.Order, c change) error {
	if c.collected {
		if err := shop.In(tx).Remark(standing.OrderID, book.Remark{Says: book.Collected, Amount: s.Order.Amount}); err != nil {
			return err
		}
	}
	if c.instalment {
		if err := shop.In(tx).OrderPaidInPart(standing.OrderID, s.Order.Deposit); err != nil {
			return err
		}
	}
	if !c.paid {
		return nil
	}
	delivered, err := shop.In(tx).OrderPaid(standing, "shop")
	if err != nil {
		return err
	}
	if s.ByHoldingToken { // it can be refunded from now on
		if err := shop.In(tx).Remark(standing.OrderID, book.Remark{Says: book.Held, Word: string(book.Token)}); err != nil {
			return err
		}
	}
	if delivered {
		return nil
	}
	// The customer has paid for an order that was declined, cancelled or taken back, so a person is asked.
	return shop.In(tx).Remark(standing.OrderID, book.Remark{Says: book.Ask, Word: string(book.AskPaidLate), Amount: s.Order.Amount})
}

func bookLines(lines []order.Line) []book.Line {
	all := make([]book.Line, len(lines))
	for i, l := range lines {
		all[i].SKU = l.SKU
		all[i].Quantity, _ = money.Parse(l.Amount()) // it was read as a quantity
	}
	return all
}

// recordDifference keeps a changed order as an event. A change back to the decided order settles the earlier ones. The book
// follows an edit, and asks about its money. It can't follow another currency, nor a debt that moves to another customer.
func (s *sale) recordDifference(tx *outbox.Tx, standing shop.Order, differs []string) error {
	fromDecided, err := triage.Differs(tx, *triage.Standing(standing), *s.Order)
	if err != nil {
		return err
	}
	if len(fromDecided) == 0 {
		differs = nil
	}
	event, err := s.Event(tx, triage.StatusAlreadyDecided, differs)
	if err != nil {
		return err
	}
	if _, err := shop.In(tx).Record(shop.Decision{Event: event}); err != nil {
		return err
	}
	movesDebt := standing.Unpaid && slices.Contains(differs, "customer_id")
	if len(differs) == 0 || movesDebt || slices.Contains(differs, "currency") {
		return nil
	}
	return shop.In(tx).FollowedDifference(event.EventID)
}

// isKnown reports whether the file has this very sale, so that deciding it would change nothing. It only reads.
func (s *sale) isKnown(tx *outbox.Tx) (bool, error) {
	row, known, err := s.matchStored(tx)
	if err != nil {
		return false, err
	}
	if !known {
		return s.isOnlyVersion(), nil
	}
	standing, decided, err := shop.In(tx).Order(row.OrderID)
	if err != nil {
		return false, err
	}
	if s.isOnlyVersion() && !decided {
		return true, nil
	}
	// A late webhook must find the time of this version, even if the shop has only undone a change that it will tell of.
	// And an order that was gone has come back, however little it differs from the sale that is stored.
	isNewer := s.result.Report.At > row.AsOf && row.AsOf != 0
	if isNewer && (!s.source.ByList() || row.State == shop.SaleGone) {
		return false, nil
	}
	newDetails, err := s.hasNewDetails(tx)
	if err != nil {
		return false, err
	}
	takesDetails := decided || row.State == shop.SaleHeld
	if newDetails && takesDetails {
		return false, nil
	}
	if decided {
		c, err := s.changeOf(tx, row, standing)
		if err != nil {
			return false, err
		}
		return !c.any(), nil
	}
	if s.changesUndecided(row) {
		return false, nil
	}
	books, err := shop.In(tx).WouldBook(row.OrderID, s.source.Name, s.reportWithoutTotal())
	if err != nil {
		return false, err
	}
	return !books, nil
}

// changesUndecided reports whether the delivery tells an undecided sale otherwise than its row does.
func (s *sale) changesUndecided(row shop.Sale) bool {
	before, readable := storedSale(row)
	if !readable {
		return true
	}
	if s.corrects(row) || len(order.Differs(before.Order, s.Order)) > 0 {
		return true
	}
	paidSince := before.Order.Unpaid && !s.Order.Unpaid
	collectedSince := before.Collect && !s.Collect
	holdChanged := before.OnHold != s.OnHold
	return paidSince || collectedSince || holdChanged || before.Refs["payment"] != s.Refs["payment"]
}
