// Package standin has the paths, words and rules of real gateways, one file each, for `comanda world --as`. They follow the
// vendors' documents and share nothing with comanda's presets, so that each is a check on the other.
//
// Every payment and article exists, and no payment has a balance: a second refund under another key is made. A gateway that
// refused it would hide a double (TestSecondRefundIsMade).
package standin

import (
	"net/http"
	"strings"
	"time"
)

// Gateway is one vendor's API.
type Gateway interface {
	Rules() Rules
	// Routes are keyed by the patterns of http.ServeMux.
	Routes() map[string]Route
	// Credential is the token of a request, from the place where the vendor wants it; "" if there is none.
	Credential(r *http.Request) string
	Refusal(why Cause) Answer
}

// Notifier is a Gateway that reports refunds by webhook.
type Notifier interface {
	// Webhook is the signed report of a refund's state; a nil body is none. before is the state reported last, or "".
	Webhook(e Effect, before State, to Endpoint, now time.Time) (http.Header, []byte, error)
}

// Dashboard is a Gateway at which a person can make a refund.
type Dashboard interface {
	// ByHand is the refund that a person's request makes. It has no key.
	ByHand(r HandRefund) Effect
}

// HandRefund is a refund that a person makes.
type HandRefund struct {
	Payment    string // at a shop, the order
	Amount     string // in major units, with the decimals of its currency
	Currency   string
	RecordOnly bool // at WooCommerce: the shop notes it, and asks no gateway
}

// Valid reports whether it has a payment and a positive amount.
func (r HandRefund) Valid() bool { return r.Payment != "" && positive(r.Amount) }

func (r HandRefund) minor() int64 { return whole(strings.Replace(r.Amount, ".", "", 1)) }

func (r HandRefund) with(fields Object) Effect {
	return Effect{Kind: "refund", Subject: r.Payment, Fields: fields}
}

// Endpoint is the receiver of webhooks.
type Endpoint struct{ URL, Secret string }

// All lists the gateways.
func All() []Gateway {
	return []Gateway{stripe{}, square{}, mercadoPago{}, payPal{}, adyen{}, shopify{}, wooCommerce{}}
}

// Rules are the habits of a gateway that the world carries out for it.
type Rules struct {
	Name          string
	KeyTTL        time.Duration
	IgnoresBody   bool // a known key gets its first effect, even with another body
	ReplaysNewest bool // a replay shows the effect's present state, not its first
	StartsPending bool // no refund is done in its first answer
	RefusesLater  bool // a refund that must fail is accepted too
	NeverPending  bool

	TokenRoute  string // the route that grants tokens, and needs none
	TokenTTL    time.Duration
	GrantedOnly bool // there are no lasting tokens
}

// Route answers one request.
type Route func(c *Call) Answer

// Call is a request, with the books in which it takes effect.
type Call struct {
	*http.Request
	Books
	Raw []byte // the body
	Now time.Time

	Currency string // of every payment
	PaidBy   string // a shop's name for the gateway of every order; "" is the shop's own
}

// Books are the world's file during one request.
type Books interface {
	// Make carries an effect out, unless its key is known or a fault strikes. The key may be "".
	Make(key string, e Effect) Made
	// Find lists effects, oldest first. The subject "" is any.
	Find(kind, subject string) []Effect
	// Grant makes a token that expires.
	Grant() (token string, seconds int)
}

// Effect is a refund, a movement of stock or a change of an order.
type Effect struct {
	Kind    string // refund, inventory, release or order
	Subject string // the payment, article or order
	Fields  Object // of the request, for later answers

	ID    int64
	State State
	At    time.Time
}

// State is how far an effect has come.
type State string

// The states of an effect.
const (
	Pending State = "pending"
	Done    State = "done"
	Failed  State = "failed"
)

// in is the state in a vendor's words.
func (s State) in(pending, done, failed string) string {
	return map[State]string{Pending: pending, Done: done, Failed: failed}[s]
}

// Made is the result of Make.
type Made struct {
	Effect
	Refused  Cause // 0 if it was not
	Replayed bool
}

// Cause is the reason for a refusal: an HTTP status, or one of the negative values below.
type Cause int

// The causes for which vendors have words, and often statuses, of their own.
const (
	KeyReused    Cause = -1 // with another body
	Refunded     Cause = -2 // nothing is left of the payment
	Unauthorized Cause = http.StatusUnauthorized
	Declined     Cause = http.StatusPaymentRequired
	NotFound     Cause = http.StatusNotFound
	InFlight     Cause = http.StatusConflict // a request with this key is still running
	Throttled    Cause = http.StatusTooManyRequests
	Broken       Cause = http.StatusInternalServerError
)

// Answer is a response with a JSON body.
type Answer struct {
	Status int
	Header map[string]string
	Body   any
}

func ok(body any) Answer      { return Answer{Status: http.StatusOK, Body: body} }
func created(body any) Answer { return Answer{Status: http.StatusCreated, Body: body} }

// fixed is a route with one answer.
func fixed(body any) Route { return func(*Call) Answer { return ok(body) } }

// refundByID answers with the refund that has the path's {id}.
func refundByID(c *Call, g Gateway, subject string, show func(Effect) Object) Answer {
	for _, e := range c.Find("refund", subject) {
		if refund := show(e); text(refund, "id") == c.PathValue("id") {
			return ok(refund)
		}
	}
	return g.Refusal(NotFound)
}

// movements lists the movements of stock in both directions.
func movements(c *Call, article string) []Effect {
	return append(c.Find("inventory", article), c.Find("release", article)...)
}

// movementKind is the kind of an effect that changes stock by delta.
func movementKind(delta int64) string {
	if delta > 0 {
		return "release"
	}
	return "inventory"
}
