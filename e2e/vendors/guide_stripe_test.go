package vendors

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// stripeAccount is a stand-in for Stripe's hosted checkout. stripe-mock validates each request. It keeps no state, so the
// sessions, their payments and the idempotency keys are kept here.
type stripeAccount struct {
	t                    *testing.T
	mock                 string
	refusesPaymentIntent bool         // as for a key that may not read PaymentIntents
	nextFault            func() fault // also for the application's callback

	mu        sync.Mutex
	responses map[string]storedResponse // by idempotency key
	sessions  []*session                // oldest first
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

type storedResponse struct {
	status int
	body   object
}

// session also holds its payment, that payment's charge and its refunds. Their ids end in the session's number.
type session struct {
	number  int
	created int64
	form    url.Values
	status  string // open, complete or expired
	payment string // the status of its PaymentIntent, if it has one

	refunds     []object // newest first
	isRefunded  bool
	refundFault string // "rejected", or "bounces" for a refund that succeeds and then fails
}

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
	form, _ := url.ParseQuery(cmp.Or(string(body), r.URL.RawQuery)) // stripe-mock has parsed it
	response := a.respond(w.Header(), r, form, f)
	if f == hangUpAfter {
		panic(http.ErrAbortHandler)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(response.status)
	_ = json.NewEncoder(w).Encode(response.body) // the sender may have been killed
}

func (a *stripeAccount) respond(header http.Header, r *http.Request, form url.Values, f fault) storedResponse {
	a.mu.Lock()
	defer a.mu.Unlock()
	if f == unavailable {
		return stripeError(503, "api_error", "Try again later.")
	}
	key := r.Header.Get("Idempotency-Key")
	hasKey := key != "" && r.Method == http.MethodPost
	response, isStored := a.responses[key]
	switch {
	case hasKey && isStored:
		header.Set("Idempotent-Replayed", "true")
	case f == errorBefore:
		response = stripeError(500, "api_error", "Something went wrong.")
	case f == errorAfter:
		a.work(r, form)
		response = stripeError(500, "api_error", "Something went wrong.")
	default:
		response = a.work(r, form)
	}
	if hasKey {
		a.responses[key] = response
	}
	if hasKey && response.status == 500 {
		header.Set("Stripe-Should-Retry", "false")
	}
	return response
}

func (a *stripeAccount) work(r *http.Request, form url.Values) storedResponse {
	expandsPayment := strings.Contains(form.Get("expand[]")+form.Get("expand[0]"), "payment_intent")
	if a.refusesPaymentIntent && (expandsPayment || strings.HasPrefix(r.URL.Path, "/v1/payment_intents")) {
		return stripeError(403, "invalid_request_error", "This key may not read PaymentIntents.")
	}
	route, id := r.Method+" "+r.URL.Path, form.Get("payment_intent")
	parts := strings.Split(r.URL.Path, "/")
	if len(parts) > 4 {
		id = parts[4]
		route = strings.Replace(route, id, "ID", 1)
	}
	s := a.sessionOf(id)
	switch route {
	case "POST /v1/checkout/sessions":
		s = &session{number: len(a.sessions) + 1, created: time.Now().Unix(), form: form, status: "open"}
		a.sessions = append(a.sessions, s)
		return storedResponse{200, s.show(false)}
	case "GET /v1/checkout/sessions":
		return a.listSessions(form)
	case "GET /v1/checkout/sessions/ID":
		return storedResponse{200, s.show(expandsPayment)}
	case "POST /v1/checkout/sessions/ID/expire":
		if s.status != "open" {
			return stripeError(400, "invalid_request_error", "This session is not open.")
		}
		s.status = "expired"
		return storedResponse{200, s.show(expandsPayment)}
	case "GET /v1/charges":
		return stripeList([]object{s.charge()}, false)
	case "POST /v1/refunds":
		return s.refund(form)
	case "GET /v1/refunds":
		return stripeList(slices.Clone(s.refunds), false)
	}
	a.t.Errorf("the stand-in for Stripe lacks %s", route)
	return stripeError(404, "invalid_request_error", "There is no such route.")
}

// sessionOf takes the id of a session or of its payment. It returns nil for any other text.
func (a *stripeAccount) sessionOf(id string) *session {
	for _, s := range a.sessions {
		if id == s.id("cs") || id == s.id("pi") {
			return s
		}
	}
	return nil
}

// listSessions has short pages, so that a lookup must follow them.
func (a *stripeAccount) listSessions(query url.Values) storedResponse {
	const pageSize = 40
	older := a.sessions
	last := a.sessionOf(query.Get("starting_after"))
	if last != nil {
		older = older[:last.number-1]
	}
	var page []object
	for _, s := range slices.Backward(older[max(0, len(older)-pageSize):]) {
		page = append(page, s.show(false))
	}
	return stripeList(page, len(older) > pageSize)
}

func stripeList(data []object, hasMore bool) storedResponse {
	return storedResponse{200, object{"object": "list", "data": append([]object{}, data...), "has_more": hasMore}}
}

func stripeError(status int, kind, message string) storedResponse {
	return storedResponse{status, object{"error": object{"type": kind, "message": message}}}
}

func (s *session) id(prefix string) string { return fmt.Sprint(prefix, "_", s.number) }

func (s *session) run() string {
	return cmp.Or(s.form.Get("client_reference_id"), s.form.Get("payment_intent_data[metadata][run]"))
}

func (s *session) amount() int {
	amount, _ := strconv.Atoi(s.form.Get("line_items[0][price_data][unit_amount]")) // stripe-mock has checked it
	return amount
}

// members returns the object that a form has under a name.
func members(form url.Values, name string) object {
	found := object{}
	for key := range form {
		member, isInside := strings.CutPrefix(key, name+"[")
		if isInside {
			found[strings.TrimSuffix(member, "]")] = form.Get(key)
		}
	}
	return found
}

func (s *session) show(expandsPayment bool) object {
	shown := object{"object": "checkout.session", "id": s.id("cs"), "created": s.created, "status": s.status, "url": nil,
		"payment_status": "unpaid", "payment_intent": nil, "amount_total": s.amount(), "client_reference_id": s.run(),
		"metadata": members(s.form, "metadata")}
	if s.status == "open" {
		shown["url"] = "https://pay.example/" + s.id("cs")
	}
	if s.payment == "succeeded" {
		shown["payment_status"] = "paid" // also after a refund
	}
	if s.payment != "" {
		shown["payment_intent"] = s.id("pi")
	}
	if s.payment != "" && expandsPayment {
		shown["payment_intent"] = s.intent()
	}
	return shown
}

func (s *session) intent() object {
	return object{"object": "payment_intent", "id": s.id("pi"), "status": s.payment, "amount": s.amount(), "latest_charge": s.charge(),
		"currency": s.form.Get("line_items[0][price_data][currency]"), "metadata": members(s.form, "payment_intent_data[metadata]")}
}

func (s *session) charge() object {
	status := map[string]string{"succeeded": "succeeded", "processing": "pending", "requires_payment_method": "failed"}[s.payment]
	refunded := 0
	if s.isRefunded {
		refunded = s.amount()
	}
	return object{"object": "charge", "id": s.id("ch"), "payment_intent": s.id("pi"), "status": status, "amount": s.amount(),
		"captured": true, "amount_captured": s.amount(), "amount_refunded": refunded, "refunded": s.isRefunded, "disputed": false}
}

func (s *session) refund(form url.Values) storedResponse {
	if s.refundFault == "rejected" || s.isRefunded {
		return stripeError(400, "invalid_request_error", "This charge can't be refunded.")
	}
	withStatus := func(status string) object {
		return object{"object": "refund", "id": s.id("re"), "status": status, "metadata": members(form, "metadata")}
	}
	s.isRefunded = s.refundFault != "bounces"
	if s.isRefunded {
		s.refunds = slices.Insert(s.refunds, 0, withStatus("succeeded"))
	} else {
		s.refunds = slices.Insert(s.refunds, 0, withStatus("failed"))
	}
	return storedResponse{200, withStatus("succeeded")}
}

// edit changes a session as a buyer, a bank or Stripe's dashboard does.
func (a *stripeAccount) edit(id string, change func(*session)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(a.sessionOf(id))
}

// pay completes a session with a payment in this status. It returns the event of the session and that of the payment, or nil
// twice if the session is closed.
func (a *stripeAccount) pay(id, status string) (completed, succeeded object) {
	a.edit(id, func(s *session) {
		if s.status != "open" {
			return
		}
		s.status, s.payment = "complete", status
		completed = object{"id": s.id("evt"), "type": "checkout.session.completed", "data": object{"object": s.show(false)}}
		succeeded = object{"id": s.id("evt_paid"), "type": "payment_intent.succeeded", "data": object{"object": s.intent()}}
	})
	return completed, succeeded
}

// books says what has become of a run's money: "paid" with the payment's id, "undecided" while money can still come, or "unpaid".
func (a *stripeAccount) books(run string) (state, payment string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	state = "unpaid"
	for _, s := range a.sessions {
		switch {
		case s.run() != run:
		case s.payment == "succeeded" && !s.isRefunded:
			return "paid", s.id("pi")
		case s.status == "open" || s.payment == "processing":
			state = "undecided"
		}
	}
	return state, ""
}
