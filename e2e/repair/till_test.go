//go:build integration

package repair

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"

	"comanda/handlers/shop/triage"
	"comanda/schema"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A sale whose book has lost rows would pass for a web order, or owe its return again.
func TestRepairBooksTheTillsSalesAgain(t *testing.T) {
	testrun.Slow(t, "repairs two files")
	for _, table := range []string{"movements", "returns"} {
		s := newShop(t, state{})
		s.serve(func(d *triage.Director) { s.sellAndTakeBack(d) })
		before := s.books()

		var page int64
		s.check(s.box.DB().QueryRow(`SELECT rootpage FROM sqlite_schema WHERE name = $1`, table).Scan(&page))
		file, err := os.ReadFile(s.file)
		s.check(err)
		clear(file[(page-1)*schema.PageSize:][:schema.PageSize])
		s.check(os.WriteFile(s.file, file, 0o600))
		s.command("repair", "--yes")

		if after := s.books(); after != before {
			t.Errorf("after a blank page of %s the book has\n%s\nand it had\n%s", table, after, before)
		}
	}
}

// sellAndTakeBack sells three loaves, one of them on account. Two come back, so that one is paid out.
func (s *testShop) sellAndTakeBack(d *triage.Director) {
	s.check(d.DB.Update(s.Context(), func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: "luz", Currency: "MXN", Limit: "100.00"}, "ana")
	}))
	var cart till.Cart
	s.check(json.Unmarshal([]byte(`{"id":"1","currency":"MXN","customer_id":"luz","line_items":[{"name":"Bread","price":"10","quantity":"3"}],
		"payments":[{"way":"cash","amount":"20"},{"way":"account","amount":"10"}]}`), &cart))
	cart.Who = "ana"
	sale, err := d.Sell(s.Context(), cart, "")
	s.check(err)

	var back till.Back
	s.check(json.Unmarshal(fmt.Appendf(nil, `{"id":"2","currency":"MXN","sale":%q,"line_items":[{"line":1,"quantity":"2"}]}`, sale.Number.String()), &back))
	back.Who = "ana"
	s.check(d.DB.AtTill(s.Context(), func(tx *outbox.Tx) error {
		_, err := journal.In(tx).BookReturn(back, false)
		return err
	}))
}

func (s *testShop) books() (rows string) {
	s.check(s.box.DB().QueryRow(`SELECT coalesce(group_concat(line, char(10) ORDER BY line), '') FROM (
		SELECT json_array(order_id, kind, teller, source, way, state, amount, own_id, pays) AS line FROM movements
		UNION ALL SELECT json_array(order_id, effect_key, return_id, amount, to_account, restock, state) FROM returns)`).Scan(&rows))
	return rows
}
