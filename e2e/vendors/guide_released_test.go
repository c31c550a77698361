package vendors

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
)

// The released guide relies on its webhook, and its key may not read PaymentIntents. A copy of it never ends paid, unrefunded
// and unreported, and its ordinary refunds need no operator.
func TestCopyOfTheReleasedPaymentGuide(t *testing.T) {
	s := newGuidedServer(t)
	s.stripe.refusesPaymentIntent = true
	services := serveUntilCleanup(t, http.HandlerFunc(serveStockAndParcels))
	settings := e2etest.ReadText(t, "../released/testdata/4f3bb9bc/payment-guide.toml")
	configure := func(changes ...string) {
		s.configure(settings, append(changes, "http://127.0.0.1:8025", services)...)
		s.restart()
	}
	checkOut := func(cart string) (session string) {
		const ticket = `{"effect_type":"checkout","idempotency_key":%q,"aggregate_id":%[1]q,
			"payload":{"cart":%[1]q,"amount":8000,"currency":"USD"}}`
		e2etest.Must(s.client.Do(t.Context(), "POST", s.url+"/api/tickets", fmt.Sprintf(ticket, cart)))(t)
		return s.sessionOf(cart)
	}
	ends := func(cart, state, money string) {
		t.Helper()
		s.awaitValue(`SELECT id FROM runs_v WHERE idempotency_key = ? AND state = ?`, cart, state)
		s.awaitFinished()
		got, _ := s.stripe.books(cart)
		if got != money {
			t.Errorf("%s is %s at Stripe, want %s", cart, got, money)
		}
	}
	cancel := func(cart string) {
		s.command("runs", "cancel", s.awaitValue(`SELECT id FROM runs_v WHERE idempotency_key = ?`, cart))
	}

	// This change comes before that of pending-for. So the undo keeps its hour, and a slow refund can't call an operator.
	configure(`"stripe-checkout-expire",`, `"stripe-checkout-expire",`)
	_, event := s.stripe.act(checkOut("paid"), "pay")
	s.deliver(event)
	ends("paid", "completed", "paid")

	_, event = s.stripe.act(checkOut("unshippable"), "pay")
	s.deliver(event)
	ends("unshippable", "rolled_back", "unpaid")

	checkOut("abandoned")
	cancel("abandoned")
	ends("abandoned", "cancelled", "unpaid")

	_, event = s.stripe.act(checkOut("late"), "pay")
	cancel("late")
	s.awaitValue(`SELECT id FROM outbox WHERE aggregate_id = 'late' AND effect_type = 'stripe.close'`)
	s.deliver(event)
	ends("late", "cancelled", "unpaid")

	// The webhook is lost. The pause keeps the session open until the buyer has paid, however slow the machine is.
	configure(`"30m"`, `"1s"`)
	check(t, s.client.Call(t.Context(), "POST", s.url+"/api/targets/stripe.close/pause", "{}", new(any)))
	s.stripe.act(checkOut("lost"), "pay")
	check(t, s.client.Call(t.Context(), "POST", s.url+"/api/targets/stripe.close/resume", "{}", new(any)))
	shown := s.command("tickets", "show", s.awaitValue(`SELECT id FROM outbox WHERE aggregate_id = 'lost' AND status = 'review'`))
	_, payment := s.stripe.books("lost")
	if payment == "" || !strings.Contains(shown, payment) {
		t.Errorf("the operator is not told the payment %q:\n%s", payment, shown)
	}
}

func serveStockAndParcels(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // a short body only makes the parcel shippable, which the test sees
	w.Header().Set("Content-Type", "application/json")
	if r.URL.Path == "/ship" && strings.Contains(string(body), "unshippable") {
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprint(w, `{"error":"no carrier"}`)
		return
	}
	fmt.Fprint(w, `{"id":"1"}`)
}
