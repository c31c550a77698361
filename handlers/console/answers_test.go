package console

import (
	"errors"
	"net/url"
	"strings"
	"testing"
	"time"

	"comanda/handlers/console/internal/tickets"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// pendingRefund is a shop whose ticket 1 the gateway has accepted under the key k-1.
func pendingRefund(t *testing.T) *testShop {
	const gate = "https://pay.example/x"
	s := newShop(t)
	s.claim(s.decide("ORD-1"), func(tx *outbox.Tx, token string) (bool, error) {
		if _, err := tx.MakeReal([]outbox.TargetAddress{{Name: "refund", URL: gate}}, "test"); err != nil {
			return false, err
		}
		a, err := tx.BeginAttempt(outbox.Begin{Ticket: 1, Token: token, Kind: "send", Target: "refund", Address: gate, Request: outbox.Request{Key: "k-1"}})
		if err = errors.Join(err, tx.EndAttempt(outbox.Ended{ID: a.ID, Outcome: "pending"}), tx.Accepted(1)); err != nil {
			return false, err
		}
		return tx.Requeue(token, 1, outbox.Requeue{})
	})
	return s
}

func actForm(do string) url.Values {
	return url.Values{"id": {"1"}, "do": {do}, "reason": {"asked the bank"}, "happened": {"yes"}}
}

// confirmed previews an act on ticket 1 and carries it out.
func (s *testShop) confirmed(form url.Values) response {
	_, seen, _ := strings.Cut(s.submit("/rail/confirm", form).body, `name="seen" value="`)
	seen, _, _ = strings.Cut(seen, `"`)
	form.Set("seen", seen)
	return s.submit("/rail/act", form)
}

func (p response) never(text string) {
	p.Helper()
	if strings.Contains(p.body, text) {
		p.Errorf("the page says %q", text)
	}
}

func TestPendingAtTheTargetIsToldApart(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	s := pendingRefund(t)
	s.get("/").wants(200, "1 request was accepted")
	for _, path := range []string{"/rail", "/orders/ORD-1", "/tickets/1"} {
		s.get(path).wants(200, "pending at the service")
	}
	s.submit("/rail/confirm", actForm("retry")).wants(200, "is not sent now").never("This sends")
	s.claim(1, func(tx *outbox.Tx, token string) (bool, error) {
		return tx.ParkFor(token, 1, outbox.Plainly("too long"))
	})
	s.get("/attention").wants(200, "has not said how it ended")
	s.submit("/rail/confirm", actForm("retry")).wants(200, "is not sent now").never("This sends")
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(1, operator.TicketAction{Do: outbox.ActResolve})
		return err
	})
	s.submit("/rail/confirm", actForm("retry")).wants(200, "with the same idempotency key", "stored answer again")
	s.lang = "es"
	s.get("/tickets/1").wants(200, "aceptado, sin terminar")
}

func TestDoneRefundFails(t *testing.T) {
	t.Parallel()
	s := pendingRefund(t)
	s.confirmed(actForm("resolve")).wants(200, "Noted as done")
	s.get("/tickets/1").wants(200, `value="fail"`).never(`value="retry"`)
	s.confirmed(actForm("fail")).wants(200, "the money is still owed")
	s.get("/attention").wants(200, "The gateway tried, and it failed", `value="retry"`).never("whether it happened")
	retry := actForm("retry")
	s.submit("/rail/confirm", retry).wants(200, "with a new idempotency key", `value="send again"`).never("may have happened")
	retry.Set("confirm", tickets.SendAgain)
	s.confirmed(retry).wants(200, "tried again")
	s.get("/tickets/1").wants(200, "Earlier idempotency key", "k-1").never(`value="fail"`)
	s.lang = "es"
	s.get("/orders/ORD-1").wants(200, "clave k-1 retirada", "falló después", "falla en el servicio anotada")
}

func TestHoldIsShownAndEnded(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	hold := func(d time.Duration) {
		s.update(func(tx *outbox.Tx) error { return tx.HoldTarget("refund", d.Milliseconds()) })
	}
	hold(10 * time.Minute)
	s.get("/?try").wants(200, `id="headline">Ready`, "asked to wait until 2")
	hold(time.Hour)
	s.get("/?try").wants(200, `id="headline">The gateway asked us to wait until `)
	s.get("/relay").wants(200, "Try now")
	s.do("POST", "/targets/refund", url.Values{"do": {"resume"}}).wants(303)
	s.get("/?try").never("to wait")
}

func TestShopNameIsShown(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).NameShop("centro", "test") })
	s.get("/?try").wants(200, "<code>centro</code>")
	s.get("/relay").wants(200, "centro · Write it down")
}
