package triage

import (
	"context"
	"time"

	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/store"
	"comanda/store/outbox"
)

// The states of an answer and of an event.
const (
	StatusAccepted       = "accepted"
	StatusDuplicate      = "duplicate"
	StatusAlreadyDecided = "already_decided"
	outcomeDecided       = "decided"
)

// Answer is the reply to an event that is on disk.
type Answer struct {
	Status   string   `json:"status"` // accepted, duplicate or already_decided
	EventID  string   `json:"event_id"`
	OrderID  string   `json:"order_id"`
	CreditOK bool     `json:"credit_ok"`
	Decision string   `json:"decision"`         // refund or inventory
	Tickets  []string `json:"tickets"`          // idempotency keys
	Differs  []string `json:"differs,omitzero"` // fields in which the event contradicts the standing decision; nil if it was the first
}

// Director is order-triage: it takes an event, deduplicates it, classifies its order, checks credit
// and writes its decision as tickets, in one transaction.
type Director struct {
	DB         *store.DB
	Credit     CreditSource       // nil asks the local book
	CreditWait time.Duration      // how long a credit check may take; 0 means 15 s
	Rules      *classify.Rules    // name an order's category and priority; nil are those that are built in
	Crash      func(point string) // nil does nothing
	Doors      Doors
}

// CrashAt passes a crash point, where a proof may kill the process.
func (d *Director) CrashAt(point string) {
	if d.Crash != nil {
		d.Crash(point)
	}
}

// Arrival holds the facts of an event beside its body.
type Arrival struct {
	Sender         order.Sender
	Source         string    // the sender's name; "" has no path of its own
	WebhookID      string    // as signature.ID gives it
	ClockUntrusted string    // why the wall clock is not to be trusted now, or ""
	PaidAtOnce     bool      // at this sender's shop: no credit is asked for
	TakeUnknown    bool      // customers without a limit have credit
	Hold           book.Hold // why the real refunds of its order wait for a person, or ""
	Unsigned       bool      // it came to /webhooks/orders without a signature or a token, which a set-up ends
}

// IDPrefix stands before the ids of a named source, so that two sources may use the same ids.
func IDPrefix(source string) string {
	if source == "" {
		return ""
	}
	return source + "/"
}

// Triage decides the raw body of one event, in the six steps of the lesson. When it returns an answer, the decision is on
// disk. Its errors are *order.Problem, EventReusedError, ErrNoCreditAnswer, ErrDecisionGone, ErrUnsigned and those of
// store.DB.Accept.
func (d *Director) Triage(ctx context.Context, from Arrival, body []byte) (Answer, error) {
	in, err := d.receive(from, body)
	if err != nil {
		return Answer{}, err
	}

	// 1. Deduplicate the event. This look only saves work: decideOnce looks again, and that look counts.
	first, err := d.deduplicate(ctx, in)
	if err != nil {
		return Answer{}, err
	}
	if first.provesDuplicate {
		return in.answerDuplicate(first.findings)
	}

	// 2. Classify the order.
	class := classOf(in.order, d.Rules)

	// 3. Check credit. A source outside is asked now, with no transaction open. The local book is read by readCredit, in
	// the transaction below.
	readCredit, err := d.checkCredit(ctx, in, first)
	if err != nil {
		return Answer{}, err
	}

	answer, err := d.decideOnce(ctx, in, first, func(tx *outbox.Tx) (Answer, error) {
		// 4. If there is credit, decide the inventory discount, and otherwise a refund.
		credit, err := readCredit(tx)
		if err != nil {
			return Answer{}, err
		}
		decision := Decide(in.order, credit.OK)

		// 5. Write the tickets to the outbox, atomically with the event and the decision.
		return in.writeTickets(tx, class, credit, decision)
	})
	if err != nil {
		return Answer{}, err
	}

	// 6. Respond. The tickets are committed, and a relay will carry them out.
	return answer, nil
}
