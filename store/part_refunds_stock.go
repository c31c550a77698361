package store

import (
	"encoding/json"
	"math/big"
)

// CanRestock reports whether a release would be carried out. A real warehouse needs an address for that.
func (tx *Tx) CanRestock() (bool, error) {
	t, err := tx.Target(LedgerRelease)
	return !t.Real() || t.Address != "", err
}

// ReleaseKeys are the keys under which a part puts stock back: "release:ORD-1:SKU-9:ID".
func (p Part) ReleaseKeys(orderID string) (keys []string) {
	for _, l := range p.Lines {
		if l.PutBack != "" {
			keys = append(keys, Key(LedgerRelease, orderID, l.SKU, p.ID))
		}
	}
	return keys
}

// putBack is how much of an article the parts return to the stock.
func putBack(parts []Part, sku string) *big.Rat {
	sum := new(big.Rat)
	for _, p := range parts {
		for _, l := range p.Lines {
			if l.SKU == sku && p.state != partUndone {
				sum.Add(sum, exactly(l.PutBack))
			}
		}
	}
	return sum
}

// AllPutBack reports whether the parts return the whole of an article to the stock.
func (g GivenBack) AllPutBack(l LeftLine) bool {
	back := putBack(g.Parts, l.SKU)
	return back.Sign() > 0 && back.Cmp(exactly(l.Quantity)) >= 0
}

const sqlAwaitStock = `UPDATE part_refunds SET awaits_stock = $3 WHERE order_id = $1 AND refund_id = $2 AND awaits_stock <> $3`

// restock puts a part's releases on the rail. That of a line which has not gone out waits for it: the line may be rejected.
func (tx *Tx) restock(orderID string, p Part) error {
	sale, err := tx.saleFacts(orderID)
	if err != nil {
		return err
	}
	awaits := 0
	for _, l := range p.Lines {
		if l.PutBack == "" {
			continue
		}
		out, err := tx.inLedger(Key(LedgerInventory, orderID, l.SKU))
		if out {
			_, err = tx.InsertTickets(NewTicket{OrderID: orderID, EffectType: TicketInventoryRelease, Payload: sale.releasePayload(l), Key: Key(LedgerRelease, orderID, l.SKU, p.ID)})
		} else {
			awaits = 1
		}
		if err != nil {
			return err
		}
	}
	_, err = tx.exec(sqlAwaitStock, orderID, p.ID, awaits)
	return err
}

// releasePayload takes the vendor's ids from the sale, since the line's own ticket may have been pruned.
func (f saleFacts) releasePayload(l PartLine) string {
	refs := f.Refs
	for _, sold := range f.Lines {
		if sold.SKU == l.SKU && len(sold.Refs) > 0 {
			refs = sold.Refs
		}
	}
	text, _ := json.Marshal(struct {
		PartLine
		Refs map[string]string `json:"refs,omitempty"`
	}{PartLine{SKU: l.SKU, Quantity: l.PutBack}, refs})
	return string(text)
}

// By part_refunds_awaiting: the orders of these tickets in which a release waits for its line.
const sqlAwaitingStock = `SELECT DISTINCT aggregate_id || '' FROM outbox WHERE id IN (SELECT value FROM json_each($1))
	AND EXISTS (SELECT 1 FROM part_refunds AS p WHERE p.order_id = outbox.aggregate_id AND p.awaits_stock = 1)`

// restockAwaiting is told of tickets that have become done.
func (tx *Tx) restockAwaiting(ids []int64) error {
	orders, err := collect(tx, sqlAwaitingStock, []any{idList(ids)}, func(scan func(...any) error, id *string) error { return scan(id) })
	for _, orderID := range orders {
		parts, err := tx.parts(orderID)
		for _, p := range parts {
			if err == nil && p.awaits {
				err = tx.restock(orderID, p)
			}
		}
		if err != nil {
			return err
		}
	}
	return err
}

// stockStillOut is a line's payload less the stock that parts put back, or "" if they put back all of it.
func (tx *Tx) stockStillOut(line Ticket) (string, error) {
	parts, err := tx.parts(line.AggregateID)
	var l PartLine
	_ = json.Unmarshal([]byte(line.Payload), &l) // no part names a line that can't be read
	back := putBack(parts, l.SKU)
	if err != nil || back.Sign() == 0 {
		return line.Payload, err
	}
	rest := remainder(exactly(l.Quantity), back)
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(line.Payload), &fields); err != nil || rest.Sign() == 0 {
		return "", err
	}
	fields["quantity"] = json.RawMessage(quantityOf(rest))
	text, err := json.Marshal(fields)
	return string(text), err
}
