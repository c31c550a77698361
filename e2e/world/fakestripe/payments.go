package fakestripe

import (
	"cmp"
	"net/http"
	"strings"
	"time"
)

// Payment is a PaymentIntent with its newest charge.
type Payment struct {
	ID       string
	Status   string
	Received int64
	Refunded int64 // by the refunds that have not failed

	// BouncesRefunds has each refund fail right after it was reported as a success.
	BouncesRefunds bool

	amount      int64
	currency    string
	metadata    Object
	created     time.Time
	isManual    bool // it is captured by a request of its own
	isOfSession bool
	method      string
	chargeID    string // "" until somebody has tried to pay
	hasFailed   bool   // that charge
	isDisputed  bool

	debitEndsAt time.Time
	debitFails  bool
}

// The states of a Payment.
const (
	unpaid     = "requires_payment_method"
	held       = "requires_capture"
	processing = "processing"
	succeeded  = "succeeded"
	canceled   = "canceled"
)

// hasID also takes the id of its charge.
func (p *Payment) hasID(id string) bool { return id != "" && (p.ID == id || p.chargeID == id) }

func (a *Account) addPayment(p Payment) *Payment {
	p.ID, p.Status, p.created = a.newID("pi"), unpaid, a.opt.Now()
	a.payments = append(a.payments, &p)
	return &p
}

// chargeCard leaves a declined payment open for another card.
func (a *Account) chargeCard(p *Payment, isDeclined bool) {
	p.method, p.chargeID, p.hasFailed = "card", a.newID("ch"), isDeclined
	switch {
	case isDeclined:
	case p.isManual:
		p.Status = held
	default:
		p.Status, p.Received = succeeded, p.amount
	}
}

func (a *Account) createPayment(c Call) Response {
	amount, ofAmount := c.number("amount", 1, 0)
	currency, ofCurrency := c.currency("currency")
	if wrong := cmp.Or(ofAmount, ofCurrency, checkLeast(amount, currency)); wrong != nil {
		return *wrong
	}
	card, confirms := c.Form.Get("payment_method"), c.Form.Get("confirm") == "true"
	if confirms && card == "" {
		return invalid("parameter_missing", "A PaymentIntent can't be confirmed without a payment_method.")
	}
	p := a.addPayment(Payment{amount: amount, currency: currency, metadata: members(c.Form, "metadata"), isManual: c.Form.Get("capture_method") == "manual"})
	if confirms {
		a.chargeCard(p, strings.Contains(card, "Declined")) // as in Stripe's pm_card_visa_chargeDeclined
	}
	if p.hasFailed {
		return p.withError(Error(http.StatusPaymentRequired, "card_error", "card_declined", declined))
	}
	return ok(p.show(c.expands("latest_charge")))
}

// leastAmounts follow docs.stripe.com/currencies. Other currencies have no limit here.
var leastAmounts = map[string]int64{"usd": 50, "eur": 50, "cad": 50, "aud": 50, "brl": 50, "chf": 50, "jpy": 50, "gbp": 30, "mxn": 1000}

func checkLeast(amount int64, currency string) *Response {
	if least := leastAmounts[currency]; amount > 0 && amount < least {
		return new(invalid("amount_too_small", "The amount must be at least %s, and is %s.", price(least, currency), price(amount, currency)))
	}
	return nil
}

const declined = "Your card was declined."

func (p *Payment) withError(r Response) Response {
	r.Body["error"].(Object)["payment_intent"] = p.show(false)
	return r
}

func (p *Payment) refuse(act string) Response {
	return p.withError(invalid("payment_intent_unexpected_state", "This PaymentIntent can't be %s, since its status is %s.", act, p.Status))
}

func (a *Account) withPayment(work func(Call, *Payment) Response) func(Call) Response {
	return func(c Call) Response {
		p := find(a.payments, c.PathValue("id"))
		if p == nil {
			return missing("payment_intent", c.PathValue("id"))
		}
		return work(c, p)
	}
}

func (a *Account) capture(c Call, p *Payment) Response {
	amount, wrong := c.number("amount_to_capture", 1, p.amount)
	switch {
	case wrong != nil:
		return *wrong
	case p.Status != held:
		return p.refuse("captured")
	case amount > p.amount:
		return invalid("amount_too_large", "Only %d can be captured.", p.amount)
	}
	p.Status, p.Received = succeeded, amount
	metadata := members(c.Form, "metadata") // a new map, since a stored response has the old one
	for name, value := range p.metadata {
		metadata[name] = cmp.Or(metadata[name], value)
	}
	p.metadata = metadata
	a.emit("payment_intent.succeeded", p.show(false))
	return ok(p.show(c.expands("latest_charge")))
}

func cancel(c Call, p *Payment) Response {
	if p.Status != held && (p.Status != unpaid || p.isOfSession) { // a session is expired instead
		return p.refuse("canceled")
	}
	p.Status = canceled
	return ok(p.show(c.expands("latest_charge")))
}

func (a *Account) listPayments(c Call) Response {
	return list(c, a.payments, func(p *Payment) Object { return p.show(false) })
}

func (a *Account) listCharges(c Call) Response {
	of := c.Form.Get("payment_intent")
	return list(c, a.payments, func(p *Payment) Object {
		if p.chargeID == "" || (of != "" && of != p.ID) {
			return nil
		}
		return p.showCharge()
	})
}

func (p *Payment) show(expandsCharge bool) Object {
	shown := Object{"object": "payment_intent", "id": p.ID, "status": p.Status, "created": p.created.Unix(), "livemode": false,
		"amount": p.amount, "amount_received": p.Received, "currency": p.currency, "metadata": p.metadata,
		"latest_charge": orNull(p.chargeID), "last_payment_error": nil}
	if p.chargeID != "" && expandsCharge {
		shown["latest_charge"] = p.showCharge()
	}
	if p.hasFailed && p.Status == unpaid {
		shown["last_payment_error"] = Object{"type": "card_error", "code": "card_declined", "message": declined}
	}
	return shown
}

func (p *Payment) showCharge() Object {
	status := succeeded
	if p.hasFailed {
		status = "failed"
	} else if p.Status == processing {
		status = "pending"
	}
	return Object{"object": "charge", "id": p.chargeID, "payment_intent": p.ID, "status": status, "amount": p.amount, "currency": p.currency,
		"captured": !p.isManual || p.Received > 0, "amount_captured": p.Received, "amount_refunded": p.Refunded,
		"refunded": p.Received > 0 && p.Refunded == p.Received, "disputed": p.isDisputed, "payment_method_details": Object{"type": p.method}}
}
