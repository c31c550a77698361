package vendors

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/world/fakestripe"
)

// stripeAccount is the fake Stripe behind stripe-mock, which validates each request, and behind the faults of a test.
type stripeAccount struct {
	*fakestripe.Account
	t                    *testing.T
	mock                 string
	refusesPaymentIntent bool         // as for a key that may not read PaymentIntents
	nextFault            func() fault // also for the application's callback

	refusesRefundOf sync.Map   // by the ids of payments
	acting          sync.Mutex // so that an act takes only its own events
}

const payPages = "https://pay.example"

func newStripeAccount(t *testing.T) *stripeAccount {
	a := &stripeAccount{t: t, mock: startStripeMock(t), nextFault: func() fault { return noFault }}
	a.Account = fakestripe.New(fakestripe.Options{Base: payPages, KeepsEvents: true, Intercept: a.intercept})
	return a
}

// fault is what goes wrong with one request.
type fault int

const (
	noFault     fault = iota
	unavailable       // a 503, and nothing is done or stored
	errorBefore       // a 500 that is stored under the key, and nothing is done
	errorAfter        // the same, after the work
	hangUpAfter       // the work is done and stored, and the connection is closed
)

type faultKey struct{}

func (a *stripeAccount) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the sender was killed
	}
	q := request{Method: r.Method, Path: r.URL.RequestURI(), Body: string(body), Header: r.Header}
	status, says := q.sendTo(a.t, a.mock)
	if status != http.StatusOK {
		a.t.Errorf("stripe-mock refuses %s %s %s: %d %s", q.Method, q.Path, q.Body, status, says)
	}
	f := a.nextFault()
	r = r.WithContext(context.WithValue(r.Context(), faultKey{}, f))
	r.Body = io.NopCloser(bytes.NewReader(body))
	switch f {
	case unavailable:
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, `{"error":{"type":"api_error","message":"Try again later."}}`) // the sender may have been killed
	case hangUpAfter:
		a.Account.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	default:
		a.Account.ServeHTTP(w, r)
	}
}

func (a *stripeAccount) intercept(c fakestripe.Call, work func() fakestripe.Response) fakestripe.Response {
	expandsPayment := strings.Contains(c.Form.Get("expand[]")+c.Form.Get("expand[0]"), "payment_intent")
	_, isRefused := a.refusesRefundOf.Load(c.PostForm.Get("payment_intent"))
	f := c.Context().Value(faultKey{})
	switch {
	case f == errorAfter:
		work()
		fallthrough
	case f == errorBefore:
		return fakestripe.Error(500, "api_error", "", "Something went wrong.")
	case a.refusesPaymentIntent && (expandsPayment || strings.HasPrefix(c.URL.Path, "/v1/payment_intents")):
		return fakestripe.Error(403, "invalid_request_error", "", "This key may not read PaymentIntents.")
	case isRefused:
		return fakestripe.Error(400, "invalid_request_error", "", "This charge can't be refunded.")
	case c.Form.Has("limit"):
		c.Form.Set("limit", "40") // so that a lookup must follow the pages
	}
	response := work()
	if response.Status == http.StatusNotFound {
		a.t.Errorf("the fake Stripe responds to %s %s with %v", c.Method, c.URL, response.Body)
	}
	return response
}

func (a *stripeAccount) edit(id string, change func(*fakestripe.Session)) {
	a.Inspect(func(all []*fakestripe.Session) {
		for _, s := range all {
			if s.ID == id {
				change(s)
			}
		}
	})
}

// failRefunds has a session's refunds be "rejected", or succeed and then fail with "bounces".
func (a *stripeAccount) failRefunds(id, how string) {
	a.edit(id, func(s *fakestripe.Session) {
		s.Payment.BouncesRefunds = how == "bounces"
		if how == "rejected" {
			a.refusesRefundOf.Store(s.Payment.ID, true)
		}
	})
}

// act is a buyer's, a bank's or an operator's. It returns the events of the session's completion and of its payment's success, or nil
// for one that it has not caused.
func (a *stripeAccount) act(id, name string) (completed, succeeded object) {
	a.acting.Lock()
	defer a.acting.Unlock()
	_, _ = a.Act(id, name) // the session may be closed
	for _, event := range a.TakeEvents() {
		switch event["type"] {
		case "checkout.session.completed":
			completed = event
		case "payment_intent.succeeded":
			succeeded = event
		}
	}
	return completed, succeeded
}

// books says what has become of a run's money: "paid" with the payment's id, "undecided" while money can still come, or "unpaid".
func (a *stripeAccount) books(run string) (state, payment string) {
	state = "unpaid"
	a.Inspect(func(all []*fakestripe.Session) {
		for _, s := range all {
			p := cmp.Or(s.Payment, &fakestripe.Payment{})
			switch {
			case cmp.Or(s.Reference(), s.Form.Get("payment_intent_data[metadata][run]")) != run:
			case p.Received > p.Refunded:
				state, payment = "paid", p.ID
				return
			case s.Status == "open" || p.Status == "processing":
				state = "undecided"
			}
		}
	})
	return state, payment
}
