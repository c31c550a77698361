package shop

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/bojanz/currency"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// RefundTicket is a refund's ticket with the facts from which its rows in the book follow.
type RefundTicket struct {
	book.Ticket
	OrderID, Payload, WireKey, Receipt string
	CreatedAt, Seq                     int64
	How                                string // of its ledger row; "" without one
	DoneAt, LedgerSeq                  int64
	Decision, Currency, Payment        string // of its order
	TakenBack                          bool
	sentUptime                         string // of its first send, as formatUptime writes it
	hasReturn, hasMovement             bool   // in the book already
	orderHasQuestion                   bool
}

const (
	ofTicket = `a.ticket_id = t.id AND a.seq > coalesce((SELECT max(seq) FROM retired_keys WHERE ticket_id = t.id), -1)`
	// A presumed send was made after all that the restored file knew, and perhaps before all that it has learnt since.
	// The upgrade's check reads this from older schemas, which lack the columns of inGap. Its other orders get the earliest place.
	presumedSince = `coalesce((SELECT min(e.seq) FROM outbox, epochs AS e WHERE outbox.id = t.id AND ` + olderThanEpoch + `), 1)`
	// A send that was cleared up was never made, if a later one was new to the gateway.
	neverMade = `a.closed_seq > 0 AND EXISTS (SELECT 1 FROM attempts AS l WHERE l.ticket_id = t.id AND l.kind = 'send' AND l.seq > a.closed_seq
		AND l.replayed = 0 AND NOT l.` + outbox.IsPresumed + `)`
	// The sends that may have made the refund. One that never left, or that the target turned away unread, is none of them.
	sendsOfTicket = `attempts AS a WHERE ` + ofTicket + ` AND a.kind = 'send' AND NOT (` + neverMade + `)
		AND coalesce(a.outcome, '') NOT IN ('not sent', 'not yet', 'denied', 'no place')`
	// When the first of them began, which nobody knows of a presumed one, by the wall clock and by the monotonic one.
	firstSend   = ` FROM ` + sendsOfTicket + ` ORDER BY ` + db.Sorted + `a.id LIMIT 1)`
	firstSendAt = `coalesce((SELECT CASE WHEN ` + outbox.IsPresumed + ` THEN 0 ELSE a.begun_at END` + firstSend + `, 0), coalesce((SELECT ` + sendUptime + firstSend + `, '')`
	sendUptime  = `CASE WHEN ` + outbox.IsPresumed + ` THEN '' WHEN a.boot = '' THEN a.begun_at || ' ` + wallBoot + `' ELSE a.boot_ms || ' ' || a.boot END`

	refundTicketIn = `SELECT t.id, t.idempotency_key, t.status, EXISTS (SELECT 1 FROM attempts WHERE ticket_id = t.id AND ` + outbox.IsUnknown + `),
	coalesce((SELECT min(CASE WHEN ` + outbox.IsPresumed + ` THEN ` + presumedSince + ` ELSE a.seq END) FROM ` + sendsOfTicket + `), 0), ` + firstSendAt + `,
	t.aggregate_id, coalesce(t.payload, ''), coalesce(t.wire_key, ''), coalesce((SELECT a.receipt FROM attempts AS a WHERE ` + ofTicket + ` AND +a.receipt <> '' ORDER BY ` + db.Sorted + `a.id DESC LIMIT 1), ''),
	t.created_at, t.seq, coalesce(l.how, ''), coalesce(l.created_at, 0), coalesce(l.seq, 0), o.decision, o.currency, o.compensating = 1,
	coalesce((SELECT thing FROM names WHERE name = s.payment_id), s.payment_id, (SELECT payment FROM movements WHERE order_id = o.order_id AND kind = 'payment' AND +payment <> '' LIMIT 1), ''),
	EXISTS (SELECT 1 FROM returns WHERE order_id = o.order_id AND effect_key = t.idempotency_key),
	EXISTS (SELECT 1 FROM movements WHERE order_id = o.order_id AND pays = t.idempotency_key) OR EXISTS (SELECT 1 FROM remarks WHERE order_id = o.order_id AND says = 'pays' AND effect_key = t.idempotency_key),
	EXISTS (SELECT 1 FROM questions WHERE order_id = o.order_id)
	FROM outbox AS t CROSS JOIN orders AS o LEFT JOIN sales AS s ON s.order_id = o.order_id LEFT JOIN ledger AS l ON l.effect_key = t.idempotency_key
	WHERE o.order_id = t.aggregate_id AND t.effect_type || '' IN ` + outbox.RefundTypeList

	// By outbox_order_id, and by the primary key.
	sqlOrdersRefundTickets = refundTicketIn + ` AND t.aggregate_id` + InTexts + ` ORDER BY ` + db.Sorted + `t.id`
	sqlRefundTickets       = refundTicketIn + ` AND t.id IN (SELECT value FROM json_each($1)) ORDER BY t.id`
)

func scanRefundTicket(scan func(...any) error, t *RefundTicket) error {
	return scan(&t.ID, &t.Key, &t.Status, &t.Unknown, &t.SentSeq, &t.SentAt, &t.sentUptime, &t.OrderID, &t.Payload, &t.WireKey, &t.Receipt, &t.CreatedAt, &t.Seq,
		&t.How, &t.DoneAt, &t.LedgerSeq, &t.Decision, &t.Currency, &t.TakenBack, &t.Payment, &t.hasReturn, &t.hasMovement, &t.orderHasQuestion)
}

// RefundMoney reads a refund's payload. amount is "" if it has none.
func RefundMoney(payload string) (amount, code string) {
	var p struct {
		Amount   json.Number
		Currency string
	}
	if json.Unmarshal([]byte(payload), &p) != nil {
		return "", ""
	}
	return p.Amount.String(), strings.ToUpper(p.Currency)
}

// AsReturn is the return that a ticket stands for. One without an amount in its order's currency stands for none.
func (t RefundTicket) AsReturn() (book.Return, bool) {
	text, code := RefundMoney(t.Payload)
	amount, err := money.Parse(text)
	if err != nil {
		return book.Return{}, false
	}
	places, known := currency.GetDigits(code)
	tooFine := known && amount.Short().Places() > int(places)
	if amount.Sign() <= 0 || code != t.Currency || tooFine {
		return book.Return{}, false
	}
	r := book.Return{Key: t.Key, Cause: book.ForTicket, Amount: amount, Promise: book.Stands, At: t.CreatedAt, Seq: t.Seq}
	ofWholeOrder := outbox.UsualKey(t.Key) == outbox.Key(outbox.LedgerRefund, t.OrderID)
	switch {
	case ofWholeOrder && t.Decision != outbox.LedgerInventory:
		r.Cause = book.ForRefusal
	case ofWholeOrder && t.TakenBack:
		r.Cause = book.ForTakingBack
	}
	if t.Status == outbox.StatusDiscarded {
		r.Promise = promiseAfterDiscard(r.Cause != book.ForTicket)
	}
	return r, true
}

func promiseAfterDiscard(owedAll bool) book.Promise {
	if owedAll {
		return book.Waived
	}
	return book.GivenUp
}

// Movement is the row for a ticket's present key in a state.
func (t RefundTicket) Movement(state book.Progress) book.Movement {
	m := book.Movement{OrderID: t.OrderID, Payment: t.Payment, Kind: book.Refunded, Teller: book.Comanda, Way: book.ByGateway, State: state, Pays: t.Key, At: t.DoneAt}
	m.Amount, m.Currency = RefundMoney(t.Payload)
	switch t.How {
	case "local":
		m.Way = book.Simulated
	case "by hand":
		m.Teller = book.Person
		m.Way = "" // the ledger does not say
		m.OwnID = "ticket " + Digits(t.ID)
	default:
		m.Key, m.GatewayID = t.WireKey, t.Receipt
		m.SentSeq, m.SentAt = t.SentSeq, t.SentAt
		m.Sent = parseUptime(t.sentUptime)
		if m.Key == "" { // its ledger row is another program's
			m.Key = t.Key + " " + Digits(t.LedgerSeq)
		}
	}
	return m
}

const sqlKnowsOurMovement = `SELECT 1 FROM movements WHERE order_id = $1 AND teller = 'comanda' AND wire_key = $2 AND state = $3 AND gateway_id = $4 AND pays = $5`

// bookTickets is told of tickets of any type whose effect is pending, done or has failed, and books those that are refunds.
func (tx *Tx) bookTickets(state book.Progress, ids ...int64) error {
	tickets, err := db.Collect(tx.sql, sqlRefundTickets, []any{db.IDList(ids)}, scanRefundTicket)
	if err != nil {
		return err
	}
	var u unwritten
	var payments []string
	for _, t := range tickets {
		m := t.Movement(state)
		r, isReturn := t.AsReturn()
		if isReturn && !t.hasReturn {
			u.returns = append(u.returns, OfOrder[book.Return]{t.OrderID, r})
		}
		// The uptime shows a receipt that no older release made this part. A refused order needs none, which saves space.
		if m.Way == book.Simulated && r.Cause == book.ForTicket {
			m.Known = tx.uptime()
		}
		booked, err := tx.isBooked(t, m)
		if err != nil {
			return err
		}
		if !booked {
			u.movements = append(u.movements, m)
		}
		// Touching an order has its book followed. A simulated refund moves no money, so it matters only to an open question.
		if m.Way == book.Simulated && !t.orderHasQuestion {
			continue
		}
		tx.touch(t.OrderID)
		if isReturn {
			tx.noteRefunded(t.OrderID, t.Payment)
		}
		if t.Payment != "" {
			payments = append(payments, t.Payment)
		}
	}
	if err := tx.write(u); err != nil {
		return err
	}
	return tx.touchPaidByAny(payments) // after the write, so that an optimistic transaction asks this in the same round trip as the books
}

// isBooked reports whether the book has a ticket's movement already.
func (tx *Tx) isBooked(t RefundTicket, m book.Movement) (bool, error) {
	if !t.hasMovement {
		return false, nil
	}
	if t.How == "by hand" { // a person's act books its own
		return true, nil
	}
	return tx.sql.Find(sqlKnowsOurMovement, []any{t.OrderID, m.Key, string(m.State), m.GatewayID, t.Key}, new(int64))
}

const (
	isRefundOrRecord = `(` + outbox.IsRefundType + ` OR effect_type || '' = '` + outbox.Record + `')`
	sqlRefundOrder   = `SELECT aggregate_id FROM outbox WHERE id = $1 AND ` + isRefundOrRecord
)

// touchTicket is touch for the order of a ticket, if that is a refund or a record.
func (tx *Tx) touchTicket(id int64) error {
	orders, err := db.Collect(tx.sql, sqlRefundOrder, []any{id}, db.ScanText)
	tx.touch(orders...)
	return err
}

// KeyHasFailed books the failure of a refund's present key, before its ticket moves on to a later one.
func (tx *Tx) KeyHasFailed(ticket int64) error { return tx.bookFailure(ticket) }

// bookFailure books that a ticket's refund has failed. If it was paid by hand, that payment is the one that failed.
func (tx *Tx) bookFailure(id int64) error {
	t, found, err := db.First(tx.sql, sqlRefundTickets, []any{db.IDList([]int64{id})}, scanRefundTicket)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	if t.How != "by hand" {
		return tx.bookTickets(book.Failed, id)
	}
	b, err := OpenBook(tx, t.OrderID)
	if err != nil {
		return err
	}
	var rows []book.Movement
	for _, r := range b.Refunds {
		if r.Counts && slices.Contains(r.Pays, t.Key) {
			m := r.Movements[0]
			m.State = book.Failed
			m.At, m.KnownAt = 0, 0 // the failure is news of today
			m.Carried = false
			rows = append(rows, m)
		}
	}
	tx.touch(t.OrderID)
	return tx.insertMovements(rows...)
}

// strikePayers strikes the movements of a teller that pay a ticket's return and count.
func (tx *Tx) strikePayers(t outbox.Ticket, teller book.Teller) error {
	b, err := tx.bookOfRefund(t)
	if err != nil {
		return err
	}
	if b == nil {
		return nil
	}
	for _, r := range b.Refunds {
		i := slices.IndexFunc(r.Movements, func(m book.Movement) bool { return m.Teller == teller && m.Pays == t.Key })
		mayBeStruck := teller == book.Person || r.State == book.Pending // a gateway's word that it is done stands
		if r.Counts && i >= 0 && mayBeStruck {
			if err := tx.Remark(t.AggregateID, book.Remark{Says: book.Struck, Refund: r.Movements[i].Seq}); err != nil {
				return err
			}
		}
	}
	return nil
}

// bookOfRefund is OpenBook for a ticket's order. It is nil unless the ticket is a refund of a known order.
func (tx *Tx) bookOfRefund(t outbox.Ticket) (*OrderBook, error) {
	if !outbox.IsRefund(t.EffectType) {
		return nil, nil
	}
	b, err := OpenBook(tx, t.AggregateID)
	if NoBook(err) {
		return nil, nil
	}
	return b, err
}
