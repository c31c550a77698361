package shop

import (
	"cmp"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// booking is what a vendor's report adds to the book.
type booking struct {
	things    []string // the payment's names, if some of them are not known to be one yet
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
	if len(b.things) > 0 {
		if err := tx.joinNames(b.things); err != nil {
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
	return len(b.things)+len(b.movements)+len(b.remarks) > 0, err
}

const (
	sqlPaymentOf = `SELECT ` + paymentOfOrder + ` FROM (SELECT CAST($1 AS TEXT) AS value) AS k LEFT JOIN sales AS s ON s.order_id = k.value`
	// By movements_gateway_id.
	sqlPlaceOfRefund = `SELECT order_id, payment FROM movements WHERE gateway_id = $1 AND gateway_id <> '' AND teller <> 'person' ORDER BY seq LIMIT 1`
)

func (tx *Tx) planBooking(orderID, source string, r book.Report) (b booking, err error) {
	names := slices.DeleteFunc(slices.Clone(r.Payments), func(name string) bool { return name == "" })
	dispute, err := tx.nextDispute(orderID, r)
	if err != nil {
		return b, err
	}
	fall, err := tx.fallOfSum(orderID, source, r)
	if err != nil {
		return b, err
	}
	reported := slices.Concat(reportedMovements(r), dispute, fall)
	if len(names) == 0 && len(reported) == 1 && orderID == "" && reported[0].Payment != "" {
		names = []string{reported[0].Payment}
	}
	things, err := tx.thingsOf(names)
	if len(things) > 1 {
		b.things = things
		if r.Corrects {
			b.remarks = []book.Remark{{Says: book.Ask, Word: string(book.AskCorrected), Names: names}}
		}
	}
	b.orderID = orderID
	if err != nil || (len(reported) == 0 && r.Total == nil && r.Ends == "" && !r.Complete) {
		return b, err
	}
	if err := tx.place(&b, things, reported); err != nil {
		return b, err
	}
	var known []book.Movement
	if len(reported) > 0 {
		if known, err = engine.Collect(tx.sql, sqlBookMovements, []any{TextList(nonEmpty(b.orderID)), TextList(append(things, b.payment))}, scanMovement); err != nil {
			return b, err
		}
	}
	for _, m := range reported {
		m.OrderID, m.Payment, m.Source, m.KnownAt = b.orderID, b.payment, source, 0
		if isNews(known, m) {
			b.movements, known = append(b.movements, m), append(known, m)
		}
	}
	if b.orderID == "" {
		return b, nil
	}
	fresh, err := tx.newRemarks(b.orderID, source, r)
	b.remarks = append(b.remarks, fresh...)
	return b, err
}

func nonEmpty(text string) []string {
	if text == "" {
		return nil
	}
	return []string{text}
}

// place finds the order and the payment that a report is about.
func (tx *Tx) place(b *booking, things []string, reported []book.Movement) (err error) {
	switch {
	case len(things) > 0:
		b.payment = things[0]
	case b.orderID != "" && len(reported) > 0:
		_, err = tx.sql.Find(sqlPaymentOf, []any{b.orderID}, &b.payment)
	case b.orderID == "" && len(reported) == 1:
		_, err = tx.sql.Find(sqlPlaceOfRefund, []any{reported[0].GatewayID}, &b.orderID, &b.payment)
	}
	for _, thing := range things {
		if err == nil && b.orderID == "" {
			_, b.orderID, err = tx.ordersPaidBy(thing)
		}
	}
	return err
}

// reportedMovements are a report's movements, and its word that all money is back as one more.
func reportedMovements(r book.Report) (all []book.Movement) {
	for _, m := range r.Movements {
		m.Kind, m.Teller, m.State, m.Pays = cmp.Or(m.Kind, book.Refunded), cmp.Or(m.Teller, book.Gateway), cmp.Or(m.State, book.Reported), ""
		if m.Teller == book.Gateway {
			m.Way = cmp.Or(m.Way, book.ByGateway)
		}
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
	same := func(known, fresh string) bool { return fresh == "" || fresh == known }
	a, unread := money.Parse(known.Amount)
	b, err := money.Parse(m.Amount)
	named := (m.Kind == book.Sum && known.OwnID == m.OwnID) || m.Key+m.GatewayID+m.OwnID != ""
	sameAmount := (err == nil && unread == nil && a.Equal(b)) || (err != nil && (unread != nil || m.Kind != book.Sum)) // an unreadable sum may be a rise
	placed := known.OrderID != "" || m.OrderID == ""                                                                   // else the new one says whose it is
	return named && placed && known.Kind == m.Kind && known.Teller == m.Teller && (known.State == m.State || m.State == book.Reported) &&
		same(known.Key, m.Key) && same(known.GatewayID, m.GatewayID) && same(known.OwnID, m.OwnID) && same(known.Currency, m.Currency) &&
		sameAmount && (len(m.Lines) == 0 || len(known.Lines) > 0)
}

const (
	sqlShopsRemarks = `SELECT says, word, names, amount, at, other FROM remarks WHERE order_id = $1 AND says IN ('total', 'cancelled', 'released', 'reinstated', 'listed') ORDER BY seq`
	sqlHasRecord    = `SELECT 1 FROM movements WHERE order_id = $1 AND teller = 'shop' AND kind <> 'payment' LIMIT 1`
	sqlOrderAmount  = `SELECT amount FROM orders WHERE order_id = $1`
)

// newRemarks are the remarks of a report that the book does not have.
func (tx *Tx) newRemarks(orderID, source string, r book.Report) (fresh []book.Remark, err error) {
	var ends book.Says
	var total string
	var totalAt int64 // when the shop gave it
	var outdated bool // the shop has reinstated the order since this report
	listed, lists := book.Remark{Says: book.Listed, Word: source, At: r.At}, false
	for _, m := range r.Movements {
		if m.OwnID != "" {
			listed.Names = append(listed.Names, m.OwnID)
		}
	}
	slices.Sort(listed.Names)
	var newestAt int64
	var newestNames string
	var tied bool // the two newest lists are of one second, so only a later one tells which holds
	knownList := !r.Complete || r.At == 0
	err = tx.sql.Each(sqlShopsRemarks, []any{orderID}, func(scan func(...any) error) error {
		var says book.Says
		var word, names, amount string
		var at, atShop int64
		err := scan((*string)(&says), &word, &names, &amount, &at, &atShop)
		switch says {
		case book.NewTotal:
			total, totalAt = amount, atShop
		case book.Listed:
			lists, knownList = true, knownList || (at >= r.At && names == jsonOr(listed.Names, ""))
			if at >= newestAt {
				tied = at == newestAt
				newestAt, newestNames = at, names
			}
		default:
			ends, outdated = says, says == book.Reinstated && r.At != 0 && r.At < atShop
		}
		return err
	})
	if err == nil && !knownList && !lists && len(listed.Names) == 0 {
		lists, err = tx.sql.Find(sqlHasRecord, []any{orderID}, new(int64))
	}
	saysMore := newestAt == 0 || tied || newestNames != jsonOr(listed.Names, "")
	if !knownList && (lists || len(listed.Names) > 0) && saysMore {
		fresh = append(fresh, listed)
	}
	if r.Ends != "" && r.Ends != ends && ends != book.Released && !outdated {
		fresh = append(fresh, book.Remark{Says: r.Ends, With: r.At})
	}
	if err != nil {
		return fresh, err
	}
	isOlderThanTotal := r.At != 0 && r.At < totalAt // a webhook may come twice and late
	if r.Total == nil || isOlderThanTotal {
		return fresh, nil
	}
	if total == "" {
		_, err = tx.sql.Find(sqlOrderAmount, []any{orderID}, &total)
	}
	if was, unknown := money.Parse(total); unknown != nil || !was.Equal(*r.Total) {
		fresh = append(fresh, book.Remark{Says: book.NewTotal, Amount: *r.Total, With: r.At})
	}
	return fresh, err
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
	var orderID, key, payment string
	if m.Key == "" {
		return nil
	}
	if found, err := tx.sql.Find(sqlTicketOfKey, []any{m.Key}, &orderID, &key); err != nil || !found {
		return err
	}
	if _, err := tx.sql.Find(sqlPaymentOf, []any{orderID}, &payment); err != nil {
		return err
	}
	if m.Payment == "" || payment == "" || payment == m.Payment || orderID == m.OrderID {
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

// HasRefunds reports whether a refund or a dispute was reported of an order or of a payment, which may be "".
func (tx *Tx) HasRefunds(orderID, payment string) (bool, error) {
	payment, err := tx.paymentCalled(payment)
	if err != nil {
		return false, err
	}
	all, err := engine.Collect(tx.sql, sqlBookMovements, []any{TextList([]string{orderID}), TextList(nonEmpty(payment))}, scanMovement)
	return slices.ContainsFunc(all, func(m book.Movement) bool { return m.Kind != book.Payment && (m.Amount == "" || SignOf(m.Amount) != 0) }), err
}
