package inbox

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
)

// Without paid_at an order's creation counts. Without either a webhook's arrival does, and a pull decides nothing.
func TestOrdersWithoutATimeOfPayment(t *testing.T) {
	r, s, l := pullingShop(t, func(c *source.Config) { c.Map = `.created as $at | ` + c.Map + ` | del(.paid_at) | .created_at = $at` })
	r.deliver(`{"id":1}`, `{"id":2,"created":"2020-01-01T00:00:00Z"}`)
	l.items = []string{`{"id":3}`}
	r.pull(s)
	r.wants("decided shop/1; held shop/2 before go-live; held shop/3 no time | ")
}

// A held order waits for its person whatever the settings say later. A delivery that is still unread follows the new ones.
func TestHeldOrdersOutlastTheSettings(t *testing.T) {
	for cause, before := range map[string]func(*source.Config){
		CauseTrial:           func(c *source.Config) { c.Trial = true },
		CauseUnknownCustomer: func(c *source.Config) { c.Credit, c.Unknown = nil, UnknownReview },
	} {
		r := newRig(t, shopSource(t, before))
		r.deliver(`{"id":1}`)
		r.keep(`{"id":2}`)
		r.inbox = r.another(shopSource(t))
		if err := r.inbox.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.deliver(`{"id":1,"note":"edited"}`)
		r.wants("held shop/1 " + cause + "; decided shop/2; held shop/1 " + cause + " | ")
	}
}

// A delivery waits while the credit source is silent. If that does not know the customer, the setting unknown decides.
func TestRemoteCreditOfDeliveries(t *testing.T) {
	for _, c := range []struct{ answer, unknown, want string }{
		{`{"known":false}`, UnknownReview, "held shop/1 unknown customer | "},
		{`{"known":false,"credit_ok":false}`, UnknownAccept, "decided shop/1 | inventory:shop/1:A"},
		{`{"known":false,"credit_ok":true}`, UnknownRefund, "decided shop/1 | refund:shop/1"},
		{`{"credit_ok":false}`, UnknownAccept, "decided shop/1 | refund:shop/1"},
	} {
		var up atomic.Bool
		lender := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if !up.Swap(true) {
				w.WriteHeader(http.StatusBadGateway)
			}
			_, _ = io.WriteString(w, c.answer)
		}))
		t.Cleanup(lender.Close)
		r := newRig(t, shopSource(t, func(s *source.Config) { s.Credit, s.Unknown = nil, c.unknown }))
		r.inbox.director.Credit = triage.NewRemoteCredit(triage.RemoteCreditConfig{URL: lender.URL, Timeout: time.Minute}, lender.Client().Transport)
		r.deliver(`{"id":1,"customer":7,` + line + `}`)
		r.wants("waiting shop/1 no answer about credit: the credit source answered 502 | ")
		r.exec(`UPDATE deliveries SET due_at = 0`)
		r.settle()
		r.wants(c.want)
	}
}

// An order that was paid during a second trial is not decided by itself after it.
func TestSecondTrial(t *testing.T) {
	r := newRig(t, shopSource(t))
	r.exec(`UPDATE sources SET live_at = live_at - 86400000`)
	trial := r.another(shopSource(t, func(c *source.Config) { c.Trial = true }))
	if err := errors.Join(trial.Start(t.Context()), r.inbox.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
	r.deliver(`{"id":1,"paid_at":"` + time.Now().Add(-time.Minute).Format(time.RFC3339) + `"}`)
	r.wants("held shop/1 before go-live | ")
}
