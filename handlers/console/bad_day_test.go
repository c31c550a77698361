package console

import (
	"net/url"
	"testing"

	"comanda/store"
)

func TestCounterCountsRefusedOrders(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	refuse := func(order, body string) {
		s.update(func(tx *store.Tx) error {
			return tx.KeepRefused(store.Refused{Problem: "invalid-order", OrderID: order, Body: []byte(body), Digest: []byte(body)})
		})
	}
	refuse("ORD-1", "a")
	refuse("ORD-2", "b")
	refuse("ORD-2", "c")
	refuse("ORD-2", "c")
	if n := s.count(`SELECT count(*) FROM refused_bodies`); n != 3 {
		t.Errorf("%d bodies are kept of 3 different ones", n)
	}
	s.get("/").wants(200, `id="headline">2 orders were refused`, `"/attention"><b>2</b>`)
	s.decide("ORD-1")
	s.get("/attention").wants(200, "1 order was refused", "ORD-2", `name="id" value="4"`)
	s.do("POST", "/refused/dismiss", url.Values{"id": {"x"}}).wants(400)
	s.do("POST", "/refused/dismiss", url.Values{"id": {"4"}}).wants(303)
	s.get("/").wants(200, "All is well")
	s.get("/relay").wants(200, "refusal dismissed")
	refuse("ORD-2", "c")
	s.do("POST", "/refused/dismiss", url.Values{"id": {"4"}}).wants(303) // an old form
	s.get("/").wants(200, "1 order was refused")
}
