package restore

import (
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A return that the backup lacks is a difference if no movement tells all of it: it was still owed, some of it came off a
// debt, or its refund was sent and had no outcome. An order's own refund that was only owed follows from its decision.

const (
	// A condition on a ticket t. A presumed send is a doubt of an earlier restore, which this one has too.
	hasSendInDoubt = `EXISTS (SELECT 1 FROM attempts WHERE ticket_id = t.id AND ` + outbox.IsUnknown + ` AND NOT ` + outbox.IsPresumed + `)`

	// The returns that people have made, and then the tickets in doubt that have none of those.
	sqlReplacedPromises = `SELECT order_id, effect_key, return_id, cause, completes, amount, to_account, line_items, restock, created_at, '',
		EXISTS (SELECT 1 FROM outbox AS t WHERE idempotency_key = r.effect_key AND ` + hasSendInDoubt + `),
		EXISTS (SELECT 1 FROM movements WHERE order_id = r.order_id AND source = '` + book.Till + `')
	FROM returns AS r WHERE return_id <> '' AND state = '` + string(book.Stands) + `'
		AND NOT EXISTS (SELECT 1 FROM movements WHERE order_id = r.order_id AND pays = r.effect_key AND way = '` + string(book.Simulated) + `')
	UNION ALL SELECT aggregate_id, idempotency_key, '', '', '', '0', '0', '[]', 0, created_at, coalesce(payload, ''), TRUE, FALSE
	FROM outbox AS t WHERE effect_type = '` + outbox.TicketIssueRefund + `' AND status NOT IN ('done', 'discarded') AND ` + hasSendInDoubt

	sqlRestoredPromises = `SELECT effect_key || ' ' || amount FROM returns WHERE order_id` + shop.InTexts
	sqlRestoredKeys     = `SELECT idempotency_key FROM outbox WHERE idempotency_key` + shop.InTexts
)

// promise is a return of the replaced file.
type promise struct {
	book.Return
	orderID, currency string // the latter only of a ticket
	isInDoubt, atTill bool
}

// scanPromise leaves an amount that can't be read at zero, and articles that can't be read out.
func scanPromise(scan func(...any) error, p *promise) error {
	var amount, toAccount, lines, payload string
	err := scan(&p.orderID, &p.Key, &p.ID, (*string)(&p.Cause), &p.Completes, &amount, &toAccount, &lines, &p.Restock, &p.At, &payload, &p.isInDoubt, &p.atTill)
	if p.ID == "" {
		amount, p.currency = shop.RefundMoney(payload)
	}
	p.Promise = book.Stands
	p.Amount, _ = money.Parse(amount)
	p.ToAccount, _ = money.Parse(toAccount)
	_ = json.Unmarshal([]byte(lines), &p.Lines)
	return err
}

func (c *comparison) comparePromises() error {
	lost := map[string][]promise{}
	var orders []string
	unread := inPages(c, sqlReplacedPromises, scanPromise, func(page []promise) error {
		returns, err := setOf(c.tx.sql.Each, sqlRestoredPromises, listOf(page, func(p promise) string { return p.orderID }))
		if err != nil {
			return err
		}
		tickets, err := setOf(c.tx.sql.Each, sqlRestoredKeys, listOf(page, func(p promise) string { return p.Key }))
		if err != nil {
			return err
		}
		for _, p := range page {
			isRestored := returns[p.Key+" "+p.Amount.String()] || (p.ID == "" && tickets[p.Key])
			if isRestored {
				continue
			}
			if lost[p.orderID] == nil {
				orders = append(orders, p.orderID)
			}
			lost[p.orderID] = append(lost[p.orderID], p)
		}
		return nil
	})
	for page := range slices.Chunk(orders, pageSize) {
		books, err := c.replaced.books(page)
		unread = cmp.Or(unread, err)
		for _, id := range page {
			c.addPromises(*books[id], lost[id])
		}
	}
	return unread
}

// addPromises records the lost returns of one order. facts has that order's refunds, and no returns.
func (c *comparison) addPromises(facts book.Facts, lost []promise) {
	for _, p := range lost {
		facts.Returns = append(facts.Returns, p.Return)
	}
	statement := book.State(facts)
	for _, p := range lost {
		r, _ := statement.Return(p.Key)
		isPaid := !r.Money().Above(r.Paid)
		if isPaid && p.ToAccount.IsZero() {
			continue
		}
		known := shop.KnownMovement{Kind: book.Refunded, Teller: book.Person, Amount: p.Amount.String(), Currency: cmp.Or(p.currency, facts.Order.Currency),
			At: p.At, Pays: p.Key, Promised: &p.Return, InDoubt: p.isInDoubt && !isPaid}
		if known.InDoubt {
			known.Teller, known.Amount = book.Comanda, p.Money().String()
		}
		if p.atTill {
			known.Source = book.Till
		}
		c.addKnown(outbox.OfMovement, p.orderID, "return "+p.Key, known)
	}
}
