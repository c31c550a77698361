package store

import "testing"

func TestEmptyShop(t *testing.T) {
	for what, add := range map[string]func(*Tx) error{
		"nothing":  func(tx *Tx) error { return tx.BeginSetUp("counter", "MXN", "test") },
		"a source": func(tx *Tx) error { return tx.PutSource(Source{Name: "shop"}) },
		"a ticket": func(tx *Tx) error {
			_, err := tx.InsertTickets(NewTicket{OrderID: "O", EffectType: "mail", Payload: "{}", Key: "mail:O"})
			return err
		},
		"a real target": func(tx *Tx) error {
			_, err := tx.MakeReal([]TargetAddress{{Name: LedgerRefund, URL: "https://pay.example"}}, "test")
			return err
		},
		"a customer": func(tx *Tx) error {
			_, err := tx.exec(`INSERT INTO customers (customer_id, name, id_fold, name_fold, mode) VALUES ('C', '', 'c', '', 'book')`)
			return err
		},
	} {
		db := openNew(t)
		update(t, db, add)
		if empty := view(t, db, (*Tx).IsEmptyShop); empty != (what == "nothing") {
			t.Errorf("with %s, the shop is empty: %t", what, empty)
		}
	}
}
