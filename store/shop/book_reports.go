package shop

import (
	"cmp"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// booking is what a vendor's report adds to the book.
type booking struct {
	toJoin    []string // main names that turn out to be of one payment; none, or several
	payment   string
	orderID   string // "" if only the payment is known
	movements []book.Movement
	remarks   []book.Remark
}

// Book adds a vendor's report to the book, and settles the tickets whose refunds it tells of. orderID is "" if only the
// report's payment names the order. source is the name of the source or the target that has reported.
func (tx *Tx) Book(orderID, source string, r book.Report) error {
	b, err := tx.planBooking(orderID, source, r)
	if err != nil {
		return err
	}
	if len(b.toJoin) > 0 {
		if err := tx.joinNames(b.toJoin); err != nil {
			return err
		}
	}
	for _, remark := range b.remarks {
		if err := tx.Remark(b.orderID, remark); err != nil {
			return err
		}
	}
	if len(b.movements) == 0 {
		return nil
	}
	var rows []book.Movement
	for _, m := range b.movements {
		if err := tx.hearOf(m); err != nil {
			return err
		}
		if err := tx.findTicketOf(&m); err != nil {
			return err
		}
		if m.OrderID != "" || m.Payment != "" { // any other is kept as news, for a ticket that may yet get its id
			rows = append(rows, m)
			tx.touch(m.OrderID)
		}
	}
	if err := tx.insertMovements(rows...); err != nil {
		return err
	}
	if slices.ContainsFunc(rows, func(m book.Movement) bool { return m.Kind == book.Payment }) {
		if err := tx.adoptMovements(b.payment); err != nil {
			return err
		}
	}
	return tx.touchPaidBy(b.payment)
}

// WouldBook reports whether Book would change anything. It only reads.
func (tx *Tx) WouldBook(orderID, source string, r book.Report) (bool, error) {
	b, err := tx.planBooking(orderID, source, r)
	return len(b.toJoin)+len(b.movements)+len(b.remarks) > 0, err
}

const (
	sqlPaymentOf = `SELECT ` + paymentOfOrder + ` FROM (SELECT CAST($1 AS TEXT) AS value) AS k LEFT JOIN sales AS s ON s.order_id = k.value`
	// By movements_gateway_id.
	sqlPlaceOfRefund = `SELECT order_id, payment FROM movements WHERE gateway_id = $1 AND gateway_id <> '' AND teller <> 'person' ORDER BY seq LIMIT 1`
)

// planBooking only reads. It finds what a report is about, and keeps of it what the book does not have.
func (tx *Tx) planBooking(orderID, source string, r book.Report) (b booking, err error) {
	r, err = tx.withLostDispute(orderID, r)
	if err != nil {
		return b, err
	}
	dispute, err := tx.nextDispute(orderID, r)
	if err != nil {
		return b, err
	}
	fall, err := tx.fallOfSum(orderID, source, r)
	if err != nil {
		return b, err
	}
	reported := slices.Concat(reportedMovements(r), dispute, fall)
	names := slices.DeleteFunc(slices.Clone(r.Payments), func(name string) bool { return name == "" })
	namesNothing := len(names) == 0 && orderID == ""
	if namesNothing && len(reported) == 1 && reported[0].Payment != "" {
		names = []string{reported[0].Payment}
	}
	mainNames, err := tx.mainNamesOf(names)
	if err != nil {
		return b, err
	}
	b.orderID = orderID
	if len(mainNames) > 1 {
		b.toJoin = mainNames
		if r.Corrects {
			b.remarks = []book.Remark{{Says: book.Ask, Word: string(book.AskCorrected), Names: names}}
		}
	}
	tellsOfOrder := r.Total != nil || r.Ends != "" || r.Complete || r.Out != nil
	if len(reported) == 0 && !tellsOfOrder {
		return b, nil
	}
	if err := tx.place(&b, mainNames, reported); err != nil {
		return b, err
	}
	b.movements, err = tx.newMovements(b, mainNames, source, reported)
	if err != nil {
		return b, err
	}
	if b.orderID == "" { // a remark needs an order
		return b, nil
	}
	fresh, err := tx.newRemarks(b.orderID, source, r)
	if err != nil {
		return b, err
	}
	b.remarks = append(b.remarks, fresh...)
	return b, nil
}

// newMovements are the reported movements that the book does not have, with the booking's order and payment.
func (tx *Tx) newMovements(b booking, mainNames []string, source string, reported []book.Movement) (fresh []book.Movement, err error) {
	if len(reported) == 0 {
		return nil, nil
	}
	known, err := db.Collect(tx.sql, sqlBookMovements, []any{TextList(nonEmpty(b.orderID)), TextList(append(mainNames, b.payment))}, ScanMovement)
	if err != nil {
		return nil, err
	}
	for _, m := range reported {
		m.OrderID, m.Payment = b.orderID, b.payment
		m.Source = source
		m.KnownAt = 0
		m.Lines = linesToBook(known, m)
		if isNews(known, m) {
			fresh = append(fresh, m)
			known = append(known, m) // a report may tell the same twice
		}
	}
	return fresh, nil
}

func nonEmpty(text string) []string {
	if text == "" {
		return nil
	}
	return []string{text}
}

// place finds the order and the payment that a report is about.
func (tx *Tx) place(b *booking, mainNames []string, reported []book.Movement) (err error) {
	switch {
	case len(mainNames) > 0:
		b.payment = mainNames[0]
	case b.orderID != "" && len(reported) > 0:
		b.payment, err = PaymentOf(tx, b.orderID)
	case b.orderID == "" && len(reported) == 1: // it names neither, but an earlier report of its refund may have
		_, err = tx.sql.Find(sqlPlaceOfRefund, []any{reported[0].GatewayID}, &b.orderID, &b.payment)
	}
	if err != nil {
		return err
	}
	for _, name := range mainNames {
		if b.orderID != "" {
			break
		}
		_, b.orderID, err = tx.ordersPaidBy(name)
		if err != nil {
			return err
		}
	}
	return nil
}

// PaymentOf returns the main name of an order's payment, or "".
func PaymentOf(tx *Tx, orderID string) (payment string, err error) {
	_, err = tx.sql.Find(sqlPaymentOf, []any{orderID}, &payment)
	return payment, err
}

// reportedMovements returns a report's movements with their defaults filled in. If the report says that all money is back,
// that is one more movement.
func reportedMovements(r book.Report) (all []book.Movement) {
	for _, m := range r.Movements {
		m.Kind = cmp.Or(m.Kind, book.Refunded)
		m.Teller = cmp.Or(m.Teller, book.Gateway)
		m.State = cmp.Or(m.State, book.Reported)
		m.Pays = "" // only a key of ours tells that, see findTicketOf
		if m.Teller == book.Gateway {
			m.Way = cmp.Or(m.Way, book.ByGateway)
		}
		// This shop never records a refund that was made elsewhere, so the book must not take its refunds for copies.
		if r.Original && m.Teller == book.Shop {
			m.Original = m.Kind == book.Refunded || m.Kind == book.Sum
		}
		all = append(all, m)
	}
	if r.AllBack {
		all = append(all, book.Movement{Kind: book.Sum, Teller: book.Shop, State: book.Reported, OwnID: book.AllBack, Original: r.Original})
	}
	return all
}

// isNews reports whether a movement says something beyond the known ones.
func isNews(known []book.Movement, m book.Movement) bool {
	total, isSum := totalOf(m)
	if isSum {
		return !total.Equal(lastSum(known, m))
	}
	return !slices.ContainsFunc(known, func(k book.Movement) bool { return sameReport(k, m) })
}

// sameReport reports whether a new movement says nothing beyond a known one.
func sameReport(known, m book.Movement) bool {
	if known.Kind != m.Kind || known.Teller != m.Teller {
		return false
	}
	sameSum := m.Kind == book.Sum && known.OwnID == m.OwnID
	hasName := m.Key+m.GatewayID+m.OwnID != ""
	if !sameSum && !hasName { // nothing tells a repeat from a second refund of that amount
		return false
	}
	adds := func(known, fresh string) bool { return fresh != "" && fresh != known }
	newName := adds(known.Key, m.Key) || adds(known.GatewayID, m.GatewayID) || adds(known.OwnID, m.OwnID)
	newState := m.State != known.State && m.State != book.Reported
	if newName || newState {
		return false
	}
	newOrder := known.OrderID == "" && m.OrderID != ""
	newLines := len(known.Lines) == 0 && len(m.Lines) > 0
	newDate := known.At == 0 && m.At != 0 && m.Kind == book.Refunded && known.Known.Boot != "" // an older row keeps its day
	if newOrder || newLines || newDate || correctsSKUs(known, m) {
		return false
	}
	return !adds(known.Currency, m.Currency) && !newAmount(known, m)
}

// newAmount reports whether a movement's amount says more than that of a known one.
func newAmount(known, m book.Movement) bool {
	was, err := money.Parse(known.Amount)
	wasReadable := err == nil
	is, err := money.Parse(m.Amount)
	if err != nil {
		return wasReadable && m.Kind == book.Sum // an unreadable sum may be a rise
	}
	return !wasReadable || !was.Equal(is)
}

// hearOf applies a movement to the ticket that it may be about. A shop's own id is no receipt, and its mere record no news.
func (tx *Tx) hearOf(m book.Movement) error {
	if m.Kind != book.Refunded || m.State == book.Reported {
		return nil
	}
	n := News{Key: m.Key, Receipt: m.GatewayID, Payment: m.Payment, Outcome: outbox.Evidence(m.State), Says: cmp.Or(m.Says, string(m.State))}
	n.Asked = outbox.Family(m.Source) == outbox.LedgerRefund
	if m.Teller == book.Shop {
		n.Receipt = ""
	}
	_, err := tx.Hear(n)
	return err
}

// By outbox_refund_key, outbox_part_refund_key and the ticket's own key. Retired keys are few.
const sqlTicketOfKey = `SELECT aggregate_id, idempotency_key FROM outbox WHERE id IN (
	SELECT id FROM outbox WHERE wire_key = $1 AND effect_type = '` + outbox.TicketIssueRefund + `'
	UNION ALL SELECT id FROM outbox WHERE wire_key = $1 AND effect_type = '` + outbox.TicketPartRefund + `'
	UNION ALL SELECT id FROM outbox WHERE idempotency_key = $1 AND ` + outbox.IsRefundType + `
	UNION ALL SELECT ticket_id FROM retired_keys WHERE wire_key = $1)
	UNION ALL SELECT order_id, effect_key FROM pruned_tickets WHERE refund IS NOT NULL AND wire_key = $1 LIMIT 1`

// findTicketOf gives a movement with a key of ours the order and the return of that key. Another shop may use the same key
// for another payment.
func (tx *Tx) findTicketOf(m *book.Movement) error {
	if m.Key == "" {
		return nil
	}
	var orderID, key string
	found, err := tx.sql.Find(sqlTicketOfKey, []any{m.Key}, &orderID, &key)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	payment, err := PaymentOf(tx, orderID)
	if err != nil {
		return err
	}
	otherPayment := m.Payment != "" && payment != "" && payment != m.Payment
	if !otherPayment || orderID == m.OrderID {
		m.OrderID, m.Pays = orderID, key
	}
	return nil
}

const sqlCancelledAt = `SELECT says = 'cancelled', coalesce(nullif(other, 0), at) FROM remarks WHERE order_id = $1 AND says IN ('cancelled', 'released', 'reinstated') ORDER BY seq DESC LIMIT 1`

// CancelledBefore reports whether an order stands cancelled at its shop, since before a time at the shop.
func (tx *Tx) CancelledBefore(orderID string, at int64) (cancelled bool, err error) {
	var since int64
	if at != 0 {
		_, err = tx.sql.Find(sqlCancelledAt, []any{orderID}, &cancelled, &since)
	}
	return cancelled && since < at, err
}

// By movements_order and movements_payment. Every decision of a shop's order asks this, so it reads one column.
const sqlAmountsBack = `SELECT amount FROM movements WHERE order_id = $1 AND +kind <> 'payment'
	UNION ALL SELECT amount FROM movements WHERE payment = $2 AND payment <> '' AND +kind <> 'payment' /*SQLite*/ /*PostgreSQL ORDER BY 1*/`

// HasRefunds reports whether a refund or a dispute was reported of an order or of a payment, which may be "".
func (tx *Tx) HasRefunds(orderID, payment string) (bool, error) {
	payment, err := tx.paymentCalled(payment)
	if err != nil {
		return false, err
	}
	amounts, err := db.Collect(tx.sql, sqlAmountsBack, []any{orderID, payment}, db.ScanText)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(amounts, func(amount string) bool {
		return amount == "" || SignOf(amount) != 0 // one without an amount may be of all
	}), nil
}
