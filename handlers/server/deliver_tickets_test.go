package server

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/source"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const stripeSecret = "whsec_0123456789abcdef0123456789abcdef"

const signalMap = `if .type != "payment_intent.succeeded" or .data.object.metadata.run == null then skip(.type) else .data.object
| ticket({ effect_type: "comanda.signal", idempotency_key: "paid:\(.id)", aggregate_id: .metadata.cart,
           payload: { run: .metadata.run, signal: "payment", data: { id, amount, currency } } }) end`

// signedByStripe opens a source with Stripe's signature.
func signedByStripe(t testing.TB, c source.Config) *inbox.Source {
	t.Helper()
	c.Signature, c.SecretFile = "stripe", filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(c.SecretFile, []byte(stripeSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := inbox.OpenSource(c, nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func ticketSource(t testing.TB, expression string) *inbox.Source {
	t.Helper()
	return signedByStripe(t, source.Config{Name: "stripe", Tickets: []string{"comanda.signal", "comanda.cancel", "mail"}, Map: expression})
}

func stripeRequest(path, body, secret string, at time.Time) *http.Request {
	mac := hmac.New(sha256.New, []byte(secret))
	fmt.Fprintf(mac, "%d.%s", at.Unix(), body)
	req := httptest.NewRequest(http.MethodPost, path, strings.NewReader(body))
	req.Header.Set("Stripe-Signature", fmt.Sprintf("t=%d,v1=%x", at.Unix(), mac.Sum(nil)))
	return req
}

func (r *rig) serve(req *http.Request) reply {
	w := httptest.NewRecorder()
	r.srv.ServeHTTP(w, req)
	return reply{r.t, w.Code, w.Header(), w.Body.String()}
}

func (r *rig) webhook(body string) reply {
	return r.serve(stripeRequest("/webhooks/stripe", body, stripeSecret, time.Now()))
}

// restartedWith is a further server on the same database.
func (r *rig) restartedWith(s *inbox.Source) *rig {
	other := &rig{t: r.t, db: r.db, srv: New(Options{DB: r.db, Sources: []*inbox.Source{s}})}
	r.t.Cleanup(func() { _ = other.srv.Close() })
	return other
}

func (r *rig) view(fn func(*outbox.Tx) error) {
	r.t.Helper()
	if err := r.db.View(r.t.Context(), fn); err != nil {
		r.t.Fatal(err)
	}
}

// lastDelivery checks the newest delivery's state and a part of its reason, and how many tickets there are.
func (r *rig) lastDelivery(state, reason string, tickets int64) shop.Delivery {
	r.t.Helper()
	var newest []shop.Delivery
	r.view(func(tx *outbox.Tx) (err error) {
		newest, err = shop.In(tx).Deliveries("", "", 0, 1)
		return err
	})
	d, n := newest[0], r.count(`SELECT count(*) FROM outbox`)
	if d.State != state || !strings.Contains(d.Reason, reason) || n != tickets {
		r.t.Errorf("the delivery is %s (%s) beside %d tickets, want %s (%s) beside %d", d.State, d.Reason, n, state, reason, tickets)
	}
	return d
}

func paymentEvent(event, payment string, amount int) string {
	return fmt.Sprintf(`{"id":%q,"type":"payment_intent.succeeded","data":{"object":{"id":%q,"amount":%d,"currency":"eur",`+
		`"metadata":{"run":"checkout:%[2]s","cart":"cart-%[2]s"}}}}`, event, payment, amount)
}

// No lane runs here, so whatever is in the database was committed before the response.
func TestWebhookAddsItsTickets(t *testing.T) {
	r := newClosedRig(t, func(o *Options) {
		o.Sources, o.LocalLogin.Required, o.SignatureWindow = []*inbox.Source{ticketSource(t, signalMap)}, true, 5*time.Minute
	})
	if err := r.srv.Inbox().Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	paid := paymentEvent("evt_1", "pi_1", 9007199254740993)
	r.serve(stripeRequest("/webhooks/stripe", paid, "whsec_another", time.Now())).wants(401)
	r.serve(stripeRequest("/webhooks/stripe", paid, stripeSecret, time.Now().Add(-time.Hour))).wants(401)
	r.serve(stripeRequest("/webhooks/stripe/orders", paid, stripeSecret, time.Now())).wants(404)

	r.webhook(paid).wants(200, "received")
	r.lastDelivery(shop.DeliveryDecided, "paid:pi_1", 1)
	const payload = `{"data":{"amount":9007199254740993,"currency":"eur","id":"pi_1"},"run":"checkout:pi_1","signal":"payment"}`
	const asked = `SELECT count(*) FROM outbox WHERE effect_type = 'comanda.signal' AND aggregate_id = 'cart-pi_1' AND payload = $1`
	if r.count(asked, payload) != 1 {
		t.Error("the ticket has other content")
	}
	r.webhook(paid).wants(200, "duplicate")
	r.webhook(paymentEvent("evt_2", "pi_1", 9007199254740993)).wants(200, "received")
	known := r.lastDelivery(shop.DeliveryKnown, "paid:pi_1", 1)
	if known.News != "" {
		t.Errorf("its tickets' keys pass for news of a refund: %s", known.News)
	}
	r.webhook(paymentEvent("evt_3", "pi_1", 5)).wants(200)
	aside := r.lastDelivery(shop.DeliveryAside, `has the key "paid:pi_1" and other content`, 1)
	if fmt.Sprint(aside.TicketKeys) != "[paid:pi_1]" {
		t.Errorf("it is linked to the tickets %q", aside.TicketKeys)
	}
	r.webhook(`{"type":"payment_intent.succeeded","data":{"object":{"id":"pi_of_another_application","metadata":{}}}}`).wants(200)
	r.lastDelivery(shop.DeliverySkipped, "payment_intent.succeeded", 1)

	r.view(func(tx *outbox.Tx) error {
		all, err := acts.Sources(tx, nil)
		if len(all) != 1 || !all[0].AddsTickets || fmt.Sprint(all[0].Counts) != "map[aside:1 decided:1 known:1 skipped:1]" {
			t.Errorf("the sources are %+v", all)
		}
		return err
	})
}

func TestWebhookWithABadTicketAddsNone(t *testing.T) {
	const mail = `def mail($key): {effect_type: "mail", idempotency_key: $key, aggregate_id: "7", payload: {}}; `
	base := newClosedRig(t)
	const two = `ticket(mail("taken")), ticket(mail("later") + {not_before: "2100-01-01T00:00:00Z"})`
	base.restartedWith(ticketSource(t, mail+two)).webhook(`{}`)
	base.lastDelivery(shop.DeliveryDecided, "taken, later", 2)
	if base.count(`SELECT count(*) FROM outbox WHERE not_before = 4102444800000`) != 1 {
		t.Error("not_before is lost")
	}
	for i, c := range []struct{ second, reason string }{
		{`ticket(mail("refund:7") + {effect_type: "issue_refund"})`, "may add only comanda.signal, comanda.cancel, mail"},
		{`ticket(mail("refund:7"))`, "another effect's"},
		{`ticket(mail("comanda.step:7"))`, "comanda's own"},
		{`ticket(mail("taken") + {payload: {to: "b"}})`, "other content"},
		{`ticket(mail("good"))`, "same idempotency_key"},
		{`ticket(mail("k") + {effect_type: "comanda.cancel", payload: {run: null}})`, "the run's idempotency key"},
		{`ticket(mail("k") + {aggregate_id: .missing})`, "aggregate_id is missing"},
		{`ticket(mail("k") + {payload: [1]})`, "one JSON object"},
		{`ticket(mail("k") + {payload: {amount: (1999 / 100)}})`, "jq calculated"},
		{`ticket(mail("k") + {not_before: "tomorrow"})`, "a time with its zone"},
		{`ticket(mail("k") + {key: "k"})`, `no member "key"`},
		{`ticket(mail("k\u0000"))`, "visible text"},
		{`ticket(mail(.stray))`, "not UTF-8"},
		{`mail("k")`, "it must give ticket"},
		{`skip("why")`, "a ticket and then skip"},
		{`error("no cart")`, "no cart"},
		{`(range(100) | ticket(mail("k\(.)")))`, "more than 100 tickets"},
	} {
		r := base.restartedWith(ticketSource(t, mail+`ticket(mail("good")), `+c.second))
		r.webhook(fmt.Sprintf("{\"n\":%d,\"stray\":\"\xe9x\"}", i)).wants(200, "received")
		r.lastDelivery(shop.DeliveryAside, c.reason, 2)
	}
	r := base.restartedWith(ticketSource(t, `empty`))
	r.webhook(`[]`).wants(200)
	r.lastDelivery(shop.DeliveryAside, "no result", 2)
	r.webhook("\x00no JSON").wants(200)
	r.lastDelivery(shop.DeliveryAside, "no JSON", 2)
}

func TestMendedMappingAddsTicketsOnlyForRetriedWebhooks(t *testing.T) {
	broken := newClosedRig(t).restartedWith(ticketSource(t, `error("not yet")`))
	closed, retried := paymentEvent("evt_1", "pi_1", 5), paymentEvent("evt_2", "pi_2", 5)
	for _, body := range []string{closed, retried} {
		broken.webhook(body).wants(200)
		act := acts.DeliveryAction{Close: body == closed, Who: "ana", Sources: []string{"stripe"}}
		act.IDs = []int64{broken.lastDelivery(shop.DeliveryAside, "not yet", 0).ID}
		if _, err := act.Carry(t.Context(), broken.db); err != nil {
			t.Fatal(err)
		}
	}
	s := ticketSource(t, signalMap)
	s.KeepBodies = source.Duration{Given: true, Duration: time.Millisecond}
	r := broken.restartedWith(s)
	r.webhook(closed).wants(200, "duplicate")
	r.settle()
	r.lastDelivery(shop.DeliveryDecided, "paid:pi_2", 1)

	r.exec(`UPDATE deliveries SET settled_at = 1`)
	said, err := r.srv.Inbox().Forget(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if said != "2 bodies dropped" {
		t.Error(said)
	}
}

func TestBadPartOfABatchIsSetAsideAlone(t *testing.T) {
	s := signedByStripe(t, source.Config{Name: "stripe", Tickets: []string{"comanda.signal"}, Each: ".[]", Map: signalMap})
	r := newClosedRig(t).restartedWith(s)
	parts := []string{`{"type":"other"}`, `7`,
		paymentEvent("evt_1", "pi_1", 5), paymentEvent("evt_2", "pi_1", 6), paymentEvent("evt_3", "pi_2", 5)}
	r.webhook("[" + strings.Join(parts, ",") + "]").wants(200)
	last := r.lastDelivery(shop.DeliveryDecided, "paid:pi_2", 2)
	if last.Batch == 0 || r.count(`SELECT count(*) FROM deliveries WHERE state = 'aside'`) != 2 {
		t.Error(r.outcome())
	}
	r.webhook("[" + paymentEvent("evt_4", "pi_3", 5) + "]").wants(200)
	r.lastDelivery(shop.DeliveryDecided, "paid:pi_3", 3)
}

func TestTwoServersAddAWebhooksTicketOnce(t *testing.T) {
	const payments = 20
	r := newClosedRig(t)
	var senders sync.WaitGroup
	for server := range 2 {
		other := r.restartedWith(ticketSource(t, signalMap))
		for i := range payments {
			payment := fmt.Sprint("pi_", i)
			for _, body := range []string{paymentEvent("both", payment, 5), paymentEvent(fmt.Sprint("own", server), payment, 5)} {
				senders.Go(func() {
					a := other.webhook(body)
					if a.status != 200 {
						t.Error(a.status, a.body)
					}
				})
			}
		}
	}
	senders.Wait()
	const inState = `SELECT count(*) FROM deliveries JOIN delivery_bodies ON delivery_id = id WHERE state = $1`
	got := fmt.Sprint(r.count(`SELECT count(*) FROM outbox`), r.count(inState, "decided"), r.count(inState, "known"))
	want := fmt.Sprint(payments, payments, 2*payments)
	if got != want {
		t.Errorf("tickets, decided and known deliveries: %s, want %s", got, want)
	}
}

// A delivery that waited for another try would be acknowledged, and yet beat no timeout.
func TestEndlessMappingIsSetAsideBeforeTheResponse(t *testing.T) {
	testrun.Slow(t, "runs into the limit of time three times")
	r := newClosedRig(t).restartedWith(ticketSource(t, `until(false; .)`))
	r.webhook(`{}`).wants(200)
	r.lastDelivery(shop.DeliveryAside, "did not end within 1 s", 0)
}

func TestSourceWithTicketsIsNoShop(t *testing.T) {
	r := newRigWithSources(t, ticketSource(t, signalMap))
	if r.count(`SELECT count(*) FROM sources`) != 0 {
		t.Error("it has a shop's row")
	}
	if err := r.restartedWith(signedByStripe(t, source.Config{Name: "stripe", Map: "."})).srv.Inbox().Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := r.srv.Inbox().Start(t.Context()); !errors.Is(err, inbox.ErrSettings) {
		t.Errorf("under the name of a shop's source it starts with %v", err)
	}
}

func TestEqualPartsOfTwoBatchesAreNoRepeats(t *testing.T) {
	const byCart = `ticket({effect_type: "comanda.signal", idempotency_key: "\($event.cart):\(.type)", aggregate_id: $event.cart,
		payload: {run: $event.cart, signal: .type}})`
	s := signedByStripe(t, source.Config{Name: "stripe", Tickets: []string{"comanda.signal"}, Each: ".events[]", Map: byCart})
	r := newClosedRig(t).restartedWith(s)
	for _, cart := range []string{"a", "b"} {
		r.webhook(`{"cart":"` + cart + `","events":[{"type":"paid"},{"type":"packed"}]}`).wants(200)
	}
	r.lastDelivery(shop.DeliveryDecided, "b:packed", 4)
}
