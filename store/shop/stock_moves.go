package shop

import (
	"encoding/json"

	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// The done tickets that move goods, as far as their ledger rows came with this settling and not from a warehouse.
const sqlGoodsMoved = `SELECT t.effect_type, t.aggregate_id, coalesce(t.payload, ''), t.idempotency_key, t.seq, ` + sellerColumns + `
	FROM outbox AS t CROSS JOIN ledger AS l
	WHERE t.id IN (SELECT value FROM json_each($1)) AND t.effect_type || '' IN ('` + outbox.TicketInventorySync + `', '` + outbox.TicketInventoryRelease + `')
	AND l.effect_key = t.idempotency_key AND l.seq = t.ended_seq AND l.how <> 'remote' ORDER BY t.id`

// goodsTicket is a row of sqlGoodsMoved.
type goodsTicket struct {
	outbox.Ticket
	seller
}

// moveStock changes the levels of the articles of tickets that have become done.
func (tx *Tx) moveStock(ids []int64) error {
	tickets, err := db.Collect(tx.sql, sqlGoodsMoved, []any{db.IDList(ids)}, func(scan func(...any) error, t *goodsTicket) error {
		return scan(&t.EffectType, &t.AggregateID, &t.Payload, &t.Key, &t.Seq, &t.source, &t.vendor)
	})
	if err != nil {
		return err
	}
	var moved []stock.Goods
	orders := map[string]*orderLines{}
	for _, t := range tickets {
		l, readable := lineOf(t.Ticket)
		if !readable { // a person has resolved a ticket that no effect could read
			continue
		}
		if orders[t.AggregateID] == nil {
			orders[t.AggregateID] = tx.orderLines(t.AggregateID)
		}
		g, err := tx.goodsOfTicket(t, l, orders[t.AggregateID])
		if err != nil {
			return err
		}
		moved = append(moved, g)
	}
	return stock.Carried(stock.In(tx.outboxTx), moved)
}

func (tx *Tx) goodsOfTicket(t goodsTicket, l book.Line, order *orderLines) (g stock.Goods, err error) {
	g = stock.Goods{Move: till.Move{Kind: till.Sold, Quantity: l.Quantity.Short(), OrderID: t.AggregateID}, Key: t.Key, Cause: t.Seq}
	lineKey := outbox.Key(outbox.LedgerInventory, t.AggregateID, l.SKU)
	if lineKey != outbox.UsualKey(t.Key) {
		g.LineKey, err = tx.lineKey(t.AggregateID, l.SKU)
		if err != nil {
			return g, err
		}
	}
	var refs map[string]string
	if t.vendor != "" {
		refs = ownRefs(t.Ticket)
	}
	g.Line, err = order.lineSoldBy(t.seller, l.SKU, refs)
	if err != nil {
		return g, err
	}
	if t.EffectType == outbox.TicketInventoryRelease {
		g.Move.Kind = till.Returned
		g.Cause, err = tx.cameBackAt(t.Ticket, l.SKU)
	}
	return g, err
}

// lineOf reads the article and the quantity in a ticket's payload.
func lineOf(t outbox.Ticket) (l book.Line, readable bool) {
	if json.Unmarshal([]byte(t.Payload), &l) != nil {
		return l, false
	}
	return l, l.Quantity.Sign() > 0 && IsPlain(l.SKU, 1, 100)
}

// By the primary key.
const sqlReturnsOfOrder = `SELECT return_id, seq FROM returns WHERE order_id = $1`

// cameBackAt is the sequence number of a release's return. The ticket is younger if it had to wait for its line.
func (tx *Tx) cameBackAt(release outbox.Ticket, sku string) (int64, error) {
	at := release.Seq
	err := tx.sql.Each(sqlReturnsOfOrder, []any{release.AggregateID}, func(scan func(...any) error) error {
		var r book.Return
		err := scan(&r.ID, &r.Seq)
		if outbox.Key(outbox.LedgerRelease, release.AggregateID, sku, r.ID) == outbox.UsualKey(release.Key) {
			at = r.Seq
		}
		return err
	})
	return at, err
}
