package server

import (
	"encoding/json"
	"errors"
	"testing"

	"comanda/handlers/shop/order"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Tx.BookSale was released, and a program's own decider still books a sale through it.
func TestBookSaleWithADecider(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	var cart till.Cart
	if err := json.Unmarshal([]byte(`{"id":"cart-1",`+cartOf("cash 200", "A 1")+`}`), &cart); err != nil {
		t.Fatal(err)
	}
	recorded := 0
	sell := func(refusal error) (journal.Outcome, error) {
		return c.srv.opt.DB.SellAtTill(t.Context(), func(tx *outbox.Tx) (journal.Outcome, error) {
			record := func(sale till.Entry) error {
				recorded++
				o := &order.Order{EventID: sale.OrderID, OrderID: sale.OrderID, CustomerID: till.WalkIn, Amount: sale.Total, Currency: string(sale.Currency)}
				digest := o.Digest()
				event := shop.Event{EventID: o.EventID, OrderID: o.OrderID, Body: []byte("{}"), Digest: digest[:], Outcome: "decided", Source: book.Till}
				_, err := shop.In(tx).Record(shop.Decision{Event: event, Order: triage.Row(o, triage.Decide(o, true), triage.SourceNobody, nil)})
				return err
			}
			return journal.In(tx).BookSale(cart, func(till.Entry) (func(till.Entry) error, error) { return record, refusal })
		})
	}

	refusal := till.Refuse(till.NoCredit, "", "", "no credit")
	if _, err := sell(refusal); !errors.Is(err, refusal) || recorded > 0 {
		t.Fatalf("a refused sale gave %v, and was recorded %d times", err, recorded)
	}
	first, err := sell(nil)
	if err != nil {
		t.Fatal(err)
	}
	reads(t, []any{first.Total, first.Number.N, first.Repeat, recorded > 0}, "[120.00 1 false true]")
	again, err := sell(nil)
	if err != nil {
		t.Fatal(err)
	}
	// The rows are counted, and not the calls: a draft on PostgreSQL first runs with guessed reads.
	events, err := c.srv.opt.DB.Query(t.Context(), `SELECT count(*) FROM events`)
	if err != nil {
		t.Fatal(err)
	}
	reads(t, []any{again.Number == first.Number, again.Repeat, events.Rows}, "[true true [[1]]]")
}
