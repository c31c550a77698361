package views

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/shop"
)

// Hit is the order or ticket that a search found.
type Hit struct {
	Kind string // "order", "ticket" or "event"
	ID   string // an order's or event's id, or a ticket's number
}

// An order is known by its decision, by its sale, or by rows that another client inserted for it: each by its index.
const sqlAnyOfOrder = `SELECT 1 FROM orders WHERE order_id = $1
	UNION ALL SELECT 1 FROM sales WHERE order_id = $1
	UNION ALL SELECT 1 FROM outbox WHERE aggregate_id = $1
	UNION ALL SELECT 1 FROM events WHERE order_id = $1 AND ` + shop.OtherEvent + `
	UNION ALL SELECT 1 FROM ledger WHERE ` + shop.EffectOfOrder + `
	UNION ALL SELECT 1 FROM external_effects_log WHERE ` + shop.EffectOfOrder + ` LIMIT 1`

const (
	sqlIsTicket  = `SELECT 1 FROM outbox WHERE id = $1`
	sqlIsEvent   = `SELECT 1 FROM events WHERE event_id = $1`
	sqlKeyTicket = `SELECT id FROM outbox WHERE idempotency_key = $1`
)

// An effect that another client inserted has a key and no ticket: it leads to its order.
const sqlKeyOrder = `SELECT order_id FROM ledger WHERE effect_key = $1
	UNION ALL SELECT order_id FROM external_effects_log WHERE effect_key = $1 LIMIT 1`

// Find searches for the exact text: an order's id, a shop's number that one order has, the number of a ticket ("12", "#12"),
// an event's id, an idempotency key or the number of a sale or a return at the till, in this order, since a shop's orders may be called "12" too. False means that there is nothing of that name;
// SearchOrders then finds orders that begin with it. Customers are not searched.
func (tx *Tx) Find(q string) (Hit, bool, error) {
	searches := []func(string) (Hit, bool, error){tx.findOrder, tx.findNumber, tx.findTicket, tx.findEvent, tx.findKey, tx.findReceipt}
	texts := slices.Compact([]string{q, strings.TrimSpace(q)})
	hits := make([]Hit, len(searches)*len(texts))
	err := tx.sql.ForAll(len(hits), func(i int) error {
		hit, found, err := searches[i/len(texts)](texts[i%len(texts)])
		if found {
			hits[i] = hit
		}
		return err
	})
	first := cmp.Or(hits...)
	return first, first != Hit{}, err
}

func (tx *Tx) findOrder(id string) (Hit, bool, error) {
	found, err := tx.sql.Find(sqlAnyOfOrder, []any{id}, new(int64))
	return Hit{"order", id}, found, err
}

func (tx *Tx) findNumber(number string) (Hit, bool, error) {
	ids, err := tx.shop.OrdersNumbered(number)
	if len(ids) != 1 {
		return Hit{}, false, err
	}
	return Hit{"order", ids[0]}, true, err
}

// OrderCalled returns the id of the order with this id, or else with this number. It refuses a number that several orders
// have, and returns any other text as it is.
func (tx *Tx) OrderCalled(text string) (string, error) {
	if _, found, err := tx.findOrder(text); found || err != nil || text == "" {
		return text, err
	}
	ids, err := tx.shop.OrdersNumbered(text)
	switch {
	case len(ids) == 0:
		return text, err
	case len(ids) > 1:
		const most = 10
		return text, db.Refuse("%d orders have the number %s: name one by its id, such as %s", len(ids), text, strings.Join(ids[:min(len(ids), most)], ", "))
	}
	return ids[0], err
}

func (tx *Tx) findTicket(text string) (Hit, bool, error) {
	id, err := strconv.ParseInt(strings.TrimPrefix(text, "#"), 10, 64)
	if err != nil {
		return Hit{}, false, nil
	}
	found, err := tx.sql.Find(sqlIsTicket, []any{id}, new(int64))
	return Hit{"ticket", strconv.FormatInt(id, 10)}, found, err
}

func (tx *Tx) findEvent(id string) (Hit, bool, error) {
	found, err := tx.sql.Find(sqlIsEvent, []any{id}, new(int64))
	return Hit{"event", id}, found, err
}

func (tx *Tx) findKey(key string) (Hit, bool, error) {
	var id int64
	found, err := tx.sql.Find(sqlKeyTicket, []any{key}, &id)
	if err != nil || found {
		return Hit{"ticket", strconv.FormatInt(id, 10)}, found, err
	}
	var order string
	found, err = tx.sql.Find(sqlKeyOrder, []any{key}, &order)
	return Hit{"order", order}, found, err
}

func (tx *Tx) findReceipt(number string) (Hit, bool, error) {
	e, _, err := journal.In(tx.outboxTx).TillEntry(number)
	return Hit{"order", e.OrderID}, e.OrderID != "", err
}
