package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const (
	sqlMovementSlice = `SELECT max(n) FROM (SELECT seq AS n FROM movements WHERE seq > $1 ORDER BY seq LIMIT $2) AS slice`
	// The orders whose last refund lies in the slice, so that each is read once. By movements_order.
	sqlOrdersGivenBack = `SELECT m.order_id FROM movements AS m WHERE m.seq > $1 AND m.seq <= $2 AND m.kind <> 'payment' AND +m.order_id <> ''
	AND NOT EXISTS (SELECT 1 FROM movements AS later WHERE later.order_id = m.order_id AND later.seq > m.seq AND later.kind <> 'payment')`
	sqlExaminedOrders = `SELECT DISTINCT order_id FROM movements WHERE kind <> 'payment' AND order_id <> '';`
	// By movements_gateway_id.
	sqlOthersWithName = `SELECT DISTINCT order_id FROM movements WHERE gateway_id = $1 AND gateway_id <> '' AND +order_id NOT IN ('', $2) AND teller <> 'person' LIMIT 10`

	// A ticket that another program has made done has no ended_seq after its ledger row's. The statement takes it as it stands.
	sqlNoRefundUnbooked = `SELECT t.id, t.idempotency_key FROM outbox AS t WHERE t.status = 'done' AND t.effect_type IN ` + outbox.RefundTypeList + `
AND EXISTS (SELECT 1 FROM orders WHERE order_id = t.aggregate_id) AND EXISTS (SELECT 1 FROM ledger WHERE effect_key = t.idempotency_key AND seq <= t.ended_seq)
AND NOT EXISTS (SELECT 1 FROM movements WHERE order_id = t.aggregate_id AND pays = t.idempotency_key)
AND NOT EXISTS (SELECT 1 FROM remarks WHERE order_id = t.aggregate_id AND says = 'pays' AND effect_key = t.idempotency_key);`
)

// statementsPerRead keeps a read far below its limit, even if each order has hundreds of movements.
const statementsPerRead = 25

// bookFindings are the orders whose statements are wrong, each with a few words.
type bookFindings struct {
	seenTo, twice, maybeTwice   int
	overpaid, named, unreadable []string
}

// CheckBook examines the statement of every order of which money has gone back, and the till's journal and stock.
// Invariants lacks these checks: no query can ask the first, and only some shops have a till.
func (d *DB) CheckBook(ctx context.Context) []Check {
	var f bookFindings
	err := outbox.BySlice(ctx, d.outboxDB, sqlMovementSlice, sqlOrdersGivenBack, nil, func(orders []string) error {
		for page := range slices.Chunk(orders, statementsPerRead) {
			var next bookFindings
			if err := d.View(ctx, func(tx *Tx) error { next = f; return tx.examineBooks(page, &next) }); err != nil {
				return err
			}
			f = next
		}
		return nil
	})
	overpaid := bookCheck("overpaid", "no more is given back than was paid", f.overpaid, err,
		"more has gone back than was paid: compare `comanda order show` with the gateway, and answer each order's question")
	if f.seenTo > 0 {
		overpaid.Answer += ", apart from " + rowCount(f.seenTo) + " that a person has seen to"
	}
	// A return can be paid twice within the order's total. That breaks no invariant, and its order's question tells more.
	if f.twice > 0 {
		overpaid.Answer += fmt.Sprintf("; orders whose customer was paid twice: %d", f.twice)
	}
	if f.maybeTwice > 0 {
		overpaid.Answer += fmt.Sprintf("; orders whose customer may have been paid twice: %d", f.maybeTwice)
	}
	return append([]Check{
		overpaid,
		bookCheck("named_twice", "no name has two movements", f.named, err,
			"these ids of a gateway count as two refunds: look each up at the gateway, and strike the wrong record on its order's page"),
		bookCheck("book_amounts", "the book's amounts can be read", f.unreadable, err, "another client changed these orders' rows: compare them with a backup"),
		d.askInvariant(ctx, invariant{"refund_booked", "a done refund has its movement", sqlNoRefundUnbooked, "another client has changed the book: compare these tickets' orders with a backup"}),
	}, d.checkTill(ctx)...)
}

func bookCheck(code, name string, found []string, err error, detail string) Check {
	const shown = 5
	c := Check{Code: code, Name: "invariant: " + name, SQL: "/* the statements of */ " + sqlExaminedOrders, Level: LevelWrong, Detail: detail}
	switch {
	case err != nil:
		c.Answer, c.Detail = "can't be read: "+err.Error(), ""
	case len(found) == 0:
		c.Level, c.Answer, c.Detail = LevelOK, "no row", ""
	case len(found) > shown:
		c.Answer = rowCount(len(found)) + ": " + strings.Join(found[:shown], "; ") + "; …"
	default:
		c.Answer = rowCount(len(found)) + ": " + strings.Join(found, "; ")
	}
	return c
}

func (tx *Tx) examineBooks(orders []string, f *bookFindings) error {
	all, err := tx.shop.Statements(orders)
	if errors.Is(err, shop.ErrUnreadable) {
		all = nil // then one by one, to find the order
	} else if err != nil {
		return err
	}
	for _, id := range orders {
		s, found := all[id]
		var err error
		if !found {
			s, err = tx.shop.Statement(id)
		}
		switch {
		case errors.Is(err, shop.ErrUnreadable):
			f.unreadable, err = append(f.unreadable, id), nil
		case err == nil:
			err = tx.examineBook(s, f)
		}
		if err != nil && !errors.Is(err, outbox.ErrNotFound) {
			return err
		}
	}
	return nil
}

func (tx *Tx) examineBook(s book.Statement, f *bookFindings) error {
	if slices.ContainsFunc(s.Questions, func(q book.Question) bool { return q.Topic == book.AskOverpaid }) {
		f.overpaid = append(f.overpaid, fmt.Sprintf("%s by %s %s", s.OrderID, s.Overpaid, s.Currency))
	} else if !s.Overpaid.IsZero() {
		f.seenTo++
	}
	twice := slices.IndexFunc(s.Questions, func(q book.Question) bool { return q.Topic == book.AskTwice })
	if twice >= 0 && s.Questions[twice].Maybe {
		f.maybeTwice++
	} else if twice >= 0 {
		f.twice++
	}
	named := refundsByName(s)
	for _, r := range s.Refunds {
		if r.Origin == book.Ours { // a mock server answers each of our keys with one id
			continue
		}
		for _, name := range gatewayIDs(s, r) {
			where, err := tx.countsElsewhere(name, s.OrderID)
			if err != nil {
				return err
			}
			if named[name] > 1 {
				where, named[name] = s.OrderID, 0
			}
			if where != "" {
				f.named = append(f.named, fmt.Sprintf("%s in %s and %s", name, s.OrderID, where))
			}
		}
	}
	return nil
}

// gatewayIDs are the ids under which a refund counts in an order. A person's reference may be any text, and is none.
func gatewayIDs(s book.Statement, r book.Refund) (ids []string) {
	for _, m := range r.Movements {
		if r.Counts && r.OrderID == s.OrderID && m.GatewayID != "" && m.Teller != book.Person && !slices.Contains(ids, m.GatewayID) {
			ids = append(ids, m.GatewayID)
		}
	}
	return ids
}

func refundsByName(s book.Statement) map[string]int {
	counts := map[string]int{}
	for _, r := range s.Refunds {
		for _, name := range gatewayIDs(s, r) {
			counts[name]++
		}
	}
	return counts
}

// countsElsewhere returns another order in which a gateway's id counts as a refund, or "".
func (tx *Tx) countsElsewhere(name, orderID string) (string, error) {
	others, err := db.Collect(tx.sql, sqlOthersWithName, []any{name, orderID}, db.ScanText)
	for _, id := range others {
		s, err := tx.shop.Statement(id)
		if err != nil && !shop.NoBook(err) {
			return "", err
		}
		if refundsByName(s)[name] > 0 {
			return id, nil
		}
	}
	return "", err
}
