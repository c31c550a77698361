package console

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"comanda/store"
)

func TestRestoreNoticeListsRefundsAndCatchesUp(t *testing.T) {
	s := newShop(t)
	h, err := s.db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	start := func() {
		if _, err := s.db.MoveIn(t.Context(), h, "old", false); err != nil {
			t.Fatal(err)
		}
	}
	start()
	s.update(func(tx *store.Tx) error { return tx.Adopt("", "ana") })
	waits := func(order string) {
		id := s.decide(order)
		s.claim(id, func(tx *store.Tx, token string) (bool, error) { return tx.Park(token, id, store.AwaitsCatchUp) })
	}
	waits("<i>ORD-1")
	first := s.get("/attention").wants(http.StatusOK, "A backup was restored", "<i>ORD-1", "Refunds that wait: 1")
	if strings.Contains(first.body, "<i>ORD-1") {
		t.Error("an order's id has become markup")
	}
	first.press("/restore/caught-up").wants(http.StatusConflict, "has not been started")
	start()
	s.submit("/restore/caught-up", url.Values{"seen": {"many"}}).wants(http.StatusBadRequest)

	waits("ORD-2")
	both := first.press("/restore/caught-up").wants(http.StatusOK, "more refunds have joined", "Refunds that wait: 2", "4,308.00")
	if n := strings.Count(both.body, `class="card cause"`); n != 1 {
		t.Errorf("the refunds stand in %d lists", n)
	}
	if after := both.press("/restore/caught-up").wants(http.StatusOK, "has caught up"); strings.Contains(after.body, "ORD-2") {
		t.Error("a refund still waits")
	}
}
