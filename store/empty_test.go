package store

import (
	"testing"

	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func TestEmptyShop(t *testing.T) {
	for what, add := range map[string]func(*outbox.Tx) error{
		"nothing":  func(tx *outbox.Tx) error { return shop.In(tx).BeginSetUp("counter", "MXN", "test") },
		"a source": func(tx *outbox.Tx) error { return shop.In(tx).PutSource(shop.Source{Name: "shop"}) },
		"a ticket": func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "O", EffectType: "mail", Payload: "{}", Key: "mail:O"})
			return err
		},
		"a real target": func(tx *outbox.Tx) error {
			_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://pay.example"}}, "test")
			return err
		},
		"a customer": func(tx *outbox.Tx) error {
			_, err := execIn(tx, `INSERT INTO customers (customer_id, name, id_fold, name_fold, mode) VALUES ('C', '', 'c', '', 'book')`)
			return err
		},
	} {
		db := openNew(t)
		update(t, db, add)
		if empty := view(t, db, func(tx *outbox.Tx) (bool, error) { return views.In(tx).IsEmptyShop() }); empty != (what == "nothing") {
			t.Errorf("with %s, the shop is empty: %t", what, empty)
		}
	}
}
