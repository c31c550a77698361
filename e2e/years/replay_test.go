package years

import (
	"strings"
	"testing"

	"comanda/handlers/shop/inbox/shoptest"
	"comanda/handlers/shop/replay"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestReplayFindsEveryOtherDecision(t *testing.T) {
	s := newOldShop(t)
	rules, connected := []shop.Rule{{On: "refund.decided", Ticket: "mail"}}, onCredit("review")
	s.update(func(tx *outbox.Tx) error { _, err := shop.In(tx).SetRules(rules, "test"); return err })
	s.limit("shop/c", "6.00")
	s.order("goods", "rich")
	s.order("refund", "poor")
	s.deliver(connected, `[{"id":"1","customer":"c"},{"id":"2","customer":"new"}]`)
	_, err := triage.Choice{Orders: []string{"shop/2"}, Do: "refund", Who: "test"}.Carry(t.Context(), s.db)
	s.must(err)
	s.carry()
	finds := func(today replay.Today, shop source.Config, want ...string) {
		t.Helper()
		var got []string
		today.Sources = []source.Config{shop}
		s.must(today.Since(t.Context(), s.db, 0, func(r replay.Result) error {
			for _, d := range r.Differences {
				got = append(got, r.OrderID+": "+d)
			}
			return nil
		}))
		if strings.Join(got, "\n") != strings.Join(want, "\n") {
			t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
	same, dearer := replay.Today{Rules: rules}, connected
	dearer.Map = strings.Replace(connected.Map, "5.00", "7.00", 1)
	finds(same, connected)
	finds(replay.Today{}, connected, "refund: it would not get the ticket mail:decided:refund:refund", "shop/2: it would not get the ticket mail:decided:refund:shop/2")
	finds(same, shoptest.Config(), "shop/2: it was refunded; today its goods would be reserved: no credit is asked for")
	finds(same, dearer, "shop/1: its goods were reserved; today it would be refunded: 7.00 USD is above shop/c's limit of 6.00",
		`shop/1: its amount would be "7.00 USD" instead of "5.00 USD"`, `shop/2: its amount would be "7.00 USD" instead of "5.00 USD"`)
	s.pass(401)
	s.prune()
	finds(same, connected)
	s.limit("poor", "21.50")
	finds(same, connected, "refund: it was refunded; today its goods would be reserved: 21.50 USD is within poor's limit of 21.50")
	finds(replay.Today{Rules: rules, RemoteCredit: true}, connected)
}

// An order keeps its whole amount when a part of it had gone back before the decision. Older releases stored the rest.
func TestReplayOfAnOrderThatWasPartlyGivenBack(t *testing.T) {
	s, shop := newOldShop(t), shoptest.Config()
	s.deliver(shop, `{"id":"1","given_back":"2.00"}`)
	_, err := triage.Choice{Orders: []string{"shop/1"}, Do: "refund", Who: "test"}.Carry(t.Context(), s.db)
	s.must(err)
	for _, stored := range []string{"5.00", "3.00"} {
		storetest.Exec(t, s.db.Path(), `UPDATE orders SET amount = '`+stored+`'`)
		today, heard := replay.Today{Sources: []source.Config{shop}}, 0
		s.must(today.Since(t.Context(), s.db, 0, func(r replay.Result) error {
			heard++
			if len(r.Differences) > 0 {
				t.Errorf("stored as %s: %q", stored, r.Differences)
			}
			return nil
		}))
		if heard != 1 {
			t.Errorf("%d orders were replayed", heard)
		}
	}
}
