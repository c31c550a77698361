package console

import (
	"errors"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"testing"

	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestGivingBackAPart(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, id := range []string{"P-1", "P-2"} {
		s.update(func(tx *outbox.Tx) error {
			_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: id, OrderID: id, Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
				Order: &shop.Order{OrderID: id, EventID: id, CustomerID: "Lupe", Amount: "5409.00", Currency: "MXN", CreditOK: true, Decision: "inventory",
					LineItems: shop.JSON(`[{"sku":"A","quantity":3}]`)}})
			return err
		})
	}
	s.get("/orders/P-1").wants(200, "Delivered", "3 × A", "Possible twin", "/orders/P-2", "/orders/P-1/slip", "/refund?order=P-1")
	s.get("/refund?order=P-1").wants(200, "up to 3")
	s.get("/refund?order=P-1&step=check&amount=6,000").wants(422, "Only MXN 5,409.00", `value="6,000"`)
	const check = "/refund?order=P-1&id=a&step=check&amount=1,409&q0=1&restock=1"
	s.get(check).wants(200, "MXN 1,409.00 is simulated", "1 × A · No warehouse is connected", `name="confirmed" value="1409.00"`)
	form := url.Values{"order": {"P-1"}, "id": {"a"}, "confirmed": {"1409.00"}, "q0": {"1"}, "restock": {"1"}}
	s.do("POST", "/refund", form).wants(303)
	s.do("POST", "/refund", form).wants(303)
	s.get(check).wants(200, "confirmed before")
	s.get("/orders/P-1").wants(200, "MXN 4,000.00", "given back: 1", "/refund/undo")
	if a, err := s.db.Query(t.Context(), `SELECT id FROM outbox WHERE due_at > created_at`); err != nil || len(a.Rows) != 1 {
		t.Errorf("refunds that wait for an undo: %v, %v", a.Rows, err)
	}
	s.do("POST", "/refund/undo", form).wants(303)
	s.lang = "es-ES"
	s.get(s.get("/refund?order=P-1&step=all").header.Get("Location")).wants(200, `name="confirmed" value="5409.00"`, "3 × A")
	s.bury(s.decide("P-3"), "rejected: 422")
	s.get("/orders/P-3").wants(200, "requiere su atención", "do=retry")
	s.get("/refund?order=P-1&step=check&amount=-5").wants(422, "Escriba el importe")
}

// newCreditShop has the unpaid orders "loose" and "drawn" of 100.00. Only the second is on an account.
func newCreditShop(t *testing.T) *testShop {
	s := newShop(t)
	for _, id := range []string{"loose", "drawn"} {
		s.update(func(tx *outbox.Tx) error {
			_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: id, OrderID: id, Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
				Order: &shop.Order{OrderID: id, EventID: id, CustomerID: "Lupe", Amount: "100.00", Currency: "MXN", CreditOK: true, Decision: "inventory",
					LineItems: shop.JSON(`[]`), Unpaid: true}, Draws: id == "drawn"})
			return err
		})
	}
	return s
}

func TestPartOfAnOrderOnNoAccount(t *testing.T) {
	t.Parallel()
	s := newCreditShop(t)
	const check = "/refund?step=check&amount=10&order="
	s.get(check+"drawn").wants(200, "owes MXN 10.00 less")
	s.get(check+"loose").wants(200, "no balance changes", "/refund/paid")
	s.do("POST", "/refund", url.Values{"order": {"loose"}, "id": {"a"}, "confirmed": {"5"}}).wants(303)
	s.get("/orders/loose/slip").wants(200, "Taken off the amount of this order", "MXN 95.00")
	s.get("/orders/drawn/slip").wants(200, "Balance of your account")
	s.get("/day?span=month").wants(200, "Sold on account", "MXN 200.00")
	s.do("POST", "/refund/paid", url.Values{"order": {"drawn"}}).wants(409)
	for range 2 {
		s.do("POST", "/refund/paid", url.Values{"order": {"loose"}}).wants(303)
	}
	s.connect("refund")
	s.get(check+"loose").wants(200, "gets MXN 10.00 back")
}

func TestViewerIsOfferedNoActOnAnOrder(t *testing.T) {
	testrun.Slow(t, "hashes a password")
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "P-1", OrderID: "P-1", Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "P-1", EventID: "P-1", CustomerID: "Lupe", Amount: "50.00", Currency: "MXN", CreditOK: true, Decision: "inventory",
				LineItems: shop.JSON(`[{"sku":"A","quantity":3}]`)}})
		return errors.Join(err, shop.In(tx).KeepRefused(shop.Refused{Problem: "bad-json"}))
	})
	s.bury(s.decide("P-2"), "rejected: 422")
	s.hold("shop/1", "same payment", "")
	s.do("POST", "/refund", url.Values{"order": {"P-1"}, "id": {"a"}, "confirmed": {"10.00"}}).wants(303)
	s.get("/orders/P-1").wants(200, "/refund?order=P-1", "/refund/undo")
	s.get("/orders/P-2").wants(200, "do=retry")

	s.account("eve", login.RoleView)
	eve := keyed(s.login("eve"))
	button := regexp.MustCompile(`<a class="button[^>]* href="(/[^"#]*)`)
	for _, path := range []string{"/orders/P-1", "/orders/P-2", "/orders?id=shop/1", "/orders", "/waiting", "/attention"} {
		p := s.do("GET", path, nil, eve).wants(200)
		p.never("/refund/undo")
		for _, link := range button.FindAllStringSubmatch(p.body, -1) {
			if s.do("GET", html.UnescapeString(link[1]), nil, eve).status == http.StatusForbidden {
				t.Errorf("%s offers %s", path, link[1])
			}
		}
	}
}
