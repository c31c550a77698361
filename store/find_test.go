package store

import (
	"testing"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// A search term is found by its exact name, an order before a ticket's number.
func TestFind(t *testing.T) {
	database := openNew(t)
	update(t, database, func(tx *outbox.Tx) error { return accept(tx, "7") })
	other := raw(t, database.Path())
	byOrder := `INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key) VALUES (12, '77', 'x', '{}', 'x:77')`
	mustExec(t, other, byOrder)
	mustExec(t, other, `INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES ('refund:HAND', 'HAND', 'refund', 'done')`)
	event := view(t, database, func(tx *outbox.Tx) ([]shop.Event, error) {
		return db.Collect(outbox.SQL(tx), `SELECT `+shop.EventColumns+` FROM events`, nil, shop.ScanEvent)
	})[0]
	for q, want := range map[string]views.Hit{
		event.OrderID: {Kind: "order", ID: event.OrderID}, event.EventID: {Kind: "event", ID: event.EventID}, "77": {Kind: "order", ID: "77"}, " 77 ": {Kind: "order", ID: "77"},
		"12": {Kind: "ticket", ID: "12"}, "#12": {Kind: "ticket", ID: "12"}, "x:77": {Kind: "ticket", ID: "12"}, "HAND": {Kind: "order", ID: "HAND"}, "refund:HAND": {Kind: "order", ID: "HAND"},
		"": {}, "#": {}, "13": {}, "#77": {}, "nothing": {}, "-1": {}, "99999999999999999999": {},
	} {
		if event.EventID == event.OrderID && q == event.EventID {
			continue
		}
		var found bool
		got := view(t, database, func(tx *outbox.Tx) (h views.Hit, err error) {
			h, found, err = views.In(tx).Find(q)
			return h, err
		})
		if found != (want != views.Hit{}) || (found && got != want) {
			t.Errorf("%q: got %v %t, want %v", q, got, found, want)
		}
	}
}
