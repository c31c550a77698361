package console

import (
	"net/url"
	"strings"
	"testing"

	"comanda/handlers/acts"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestCounterCountsRefusedOrders(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	refuse := func(order, body string) {
		s.update(func(tx *outbox.Tx) error {
			return shop.In(tx).KeepRefused(shop.Refused{Problem: "invalid-order", OrderID: order, Body: []byte(body), Digest: []byte(body)})
		})
	}
	refuse("ORD-1", "a")
	refuse("ORD-2", "b")
	refuse("ORD-2", "c")
	refuse("ORD-2", "c")
	if n := s.count(`SELECT count(*) FROM refused_bodies`); n != 3 {
		t.Errorf("%d bodies are kept of 3 different ones", n)
	}
	s.get("/").wants(200, "Needs your attention: 2 orders were refused", "<title>(2) ")
	s.decide("ORD-1")
	s.get("/attention").wants(200, "1 order was refused", "ORD-2", "id=4&kind=refused")
	s.do("POST", "/attention/settle", url.Values{"id": {"x"}}).wants(400)
	s.do("POST", "/attention/settle", url.Values{"kind": {"refused"}, "reason": {"r"}, "id": {"4"}}).wants(303)
	s.get("/").wants(200, "All is well")
	s.get("/relay").wants(200, "refusal dismissed")
	refuse("ORD-2", "c")
	s.do("POST", "/attention/settle", url.Values{"kind": {"refused"}, "reason": {"r"}, "id": {"4"}}).wants(303) // an old form
	s.get("/").wants(200, "1 order was refused")
}

func TestOrdersShowWhatHappened(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "rejected")
	s.decide("ORD-2")
	s.get("/orders").wants(200, "What happened", "order-needs_you", "order-waits_gateway")
	s.get("/orders?q=ORD-1").wants(200, "order-needs_you")
}

func TestRetrySaysThatItWillWait(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "rejected")
	form := url.Values{"id": {"1"}, "do": {"retry"}, "reason": {"mended"}}
	s.update(func(tx *outbox.Tx) error { return tx.PauseTarget("inventory", "test", "") })
	if strings.Contains(s.submit("/rail/confirm", form).body, "will wait") {
		t.Error("a refund is said to wait for another target")
	}
	s.update(func(tx *outbox.Tx) error { return tx.PauseTarget("refund", "test", "") })
	const waits = "The gateway is paused: this will wait"
	s.submit("/rail/confirm", form).wants(200, waits)
	act := acts.Action{TicketAction: operator.TicketAction{Do: outbox.ActRetry}, IDs: []int64{1}, LedgerTypes: s.console.site.LedgerTypes}
	if r, err := act.Preview(t.Context(), s.db); err != nil || !strings.Contains(r.Text, "refund is paused: its tickets will wait") {
		t.Errorf("the command line and the API say %q, %v", r.Text, err)
	}
	s.update(func(tx *outbox.Tx) error { return tx.Pause(true, "test") })
	form["seen"] = s.shown(form)
	s.submit("/rail/act", form).wants(200, "tried again", waits, "Everything is paused")
}

func TestPauseAsksFirstAndIsSaidFirst(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "rejected")
	s.get("/relay").wants(200, `value="ask">Pause all relays`)
	s.do("POST", "/relay", url.Values{"do": {"ask"}}).wants(200, "Pause all relays?", `value="pause"`)
	s.get("/").wants(200, `id="headline">Needs your attention`)
	s.do("POST", "/relay", url.Values{"do": {"pause"}}).wants(303)
	s.get("/").wants(200, `id="headline">Everything is paused: 1 customer`)
	s.get("/attention").wants(200, "Everything is paused")
}
