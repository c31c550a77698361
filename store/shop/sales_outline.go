package shop

import (
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
)

// An order that is refunded or cancelled when it first arrives is never read in full. Its sale has an outline instead,
// which is enough for a book: a refund of it that fails later is then told like any other.

// outline has the names of a stored sale's members, so that readSale reads both.
type outline struct {
	Amount   money.Amount      `json:"amount,omitzero"`
	Currency string            `json:"currency,omitempty"`
	Refs     map[string]string `json:"refs,omitempty"`
}

// outlineRefs are those by which a gateway is asked. Others might be personal data, and an outline is never forgotten.
var outlineRefs = []string{"order", "payment", "gateway"}

const (
	sqlOutline    = `SELECT outline FROM sales WHERE order_id = $1 AND sale = ''`
	sqlSetOutline = `UPDATE sales SET outline = $2 WHERE order_id = $1`
)

// OutlineSale notes what a message says of a sale of which only the end is known. paid is nil if it does not say. What an
// earlier message has said stays, since a plug-in may overwrite the payment's id.
func (tx *Tx) OutlineSale(orderID string, paid *money.Amount, currency string, refs map[string]string) error {
	var before string
	bare, err := tx.sql.Find(sqlOutline, []any{orderID}, &before)
	if err != nil {
		return err
	}
	if !bare {
		return nil
	}
	o := outline{Refs: map[string]string{}}
	_ = json.Unmarshal([]byte(before), &o) // one that is missing or unreadable is made anew
	if paid != nil && o.Amount.IsZero() {
		o.Amount, o.Currency = *paid, currency
	}
	for _, name := range outlineRefs {
		if o.Refs[name] == "" && refs[name] != "" {
			o.Refs[name] = refs[name]
		}
	}
	after, _ := json.Marshal(o) // texts and amounts always can be
	if string(after) == before {
		return nil
	}
	tx.touch(orderID)
	return tx.sql.Do(sqlSetOutline, orderID, string(after))
}

// OutlinedPayment is what the shop had got for a sale of which only the end is known. paid is zero if it has not said so.
func (tx *Tx) OutlinedPayment(orderID string) (paid money.Amount, currency, payment string, err error) {
	var text string
	_, err = tx.sql.Find(sqlOutline, []any{orderID}, &text)
	var o outline
	_ = json.Unmarshal([]byte(text), &o) // one that is missing or unreadable says nothing
	return o.Amount, o.Currency, o.Refs["payment"], err
}

// completeOutlines takes away the books of outlined sales of which no money has gone back: most of them were never paid.
// Where the shop has not said what was paid, that is taken to be the sum of the refunds.
func completeOutlines(all map[string]*OrderBook) {
	for id, b := range all {
		if !b.outlined {
			continue
		}
		if !slices.ContainsFunc(b.Rows.Movements, func(m book.Movement) bool { return m.Kind != book.Payment }) {
			delete(all, id)
			continue
		}
		order := &b.Rows.Order
		if !order.Amount.IsZero() {
			continue
		}
		for _, m := range b.Rows.Movements {
			order.Currency = cmp.Or(order.Currency, m.Currency)
		}
		for _, r := range book.State(b.Rows).Refunds {
			order.Amount = order.Amount.Add(r.Amount)
		}
	}
}
