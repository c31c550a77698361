package triage

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"comanda/handlers/classify"
	"comanda/handlers/order"
	"comanda/handlers/strictjson"
	"comanda/schema/book"
	"comanda/store"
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
}

// IDPrefix stands before the ids of a named source, so that two sources may use the same ids.
func IDPrefix(source string) string {
	if source == "" {
		return ""
	}
	return source + "/"
}

// incoming is an event on its way to a decision.
type incoming struct {
	order  *order.Order
	body   []byte
	digest []byte
	from   Arrival
	rules  *classify.Rules
	claim  claim
}

// Triage decides the raw body of one event. When it returns an answer, the decision is on disk. Its errors are
// *order.Problem, EventReusedError, ErrNoCreditAnswer, ErrDecisionGone and those of store.DB.Accept.
func (d *Director) Triage(ctx context.Context, from Arrival, body []byte) (Answer, error) {
	o, err := order.DecodeFrom(body, from.Sender)
	if err != nil {
		return Answer{}, err
	}
	digest := o.Digest()
	in := incoming{order: o, body: body, digest: digest[:], from: from, rules: d.Rules, claim: d.Doors.claimOf(o)}

	if d.Credit == nil && (!d.DB.ReadsAreDurable() || d.DB.Writable()) {
		return d.decideByBook(ctx, in)
	}
	seen, err := d.readStanding(ctx, in)
	if err != nil {
		return Answer{}, fmt.Errorf("look up the event: %w", err)
	}
	if seen.isEvent && d.DB.ReadsAreDurable() {
		return in.again(seen)
	}
	var verdict Verdict
	if !seen.isDecided {
		if verdict, err = d.creditOf(ctx, in); err != nil {
			return Answer{}, err
		}
	}
	answer, _, err := d.commitDecision(ctx, in, verdict)
	return answer, err
}

// decideByBook skips the first look-ups, which only spare a remote credit source a question. If the transaction fails (a
// full disk, a held file), an event that was accepted before is still answered as a duplicate, if a read proves it.
func (d *Director) decideByBook(ctx context.Context, in incoming) (Answer, error) {
	verdict, err := d.creditOf(ctx, in)
	if err != nil {
		return Answer{}, err
	}
	answer, known, err := d.commitDecision(ctx, in, verdict)
	refused := errors.As(err, new(EventReusedError)) || errors.Is(err, ErrNoCreditAnswer)
	if err == nil || refused || !d.DB.ReadsAreDurable() || (errors.Is(err, store.ErrUnknownOutcome) && !known) {
		return answer, err
	}
	if seen, readErr := d.readStanding(ctx, in); readErr == nil && seen.isEvent {
		return in.again(seen)
	}
	return Answer{}, err
}

// findings are the stored rows of an event and its order.
type findings struct {
	isEvent   bool
	event     store.Event
	isDecided bool
	order     store.Order
}

// readStanding makes the look-ups in a read transaction of their own.
func (d *Director) readStanding(ctx context.Context, in incoming) (seen findings, err error) {
	if err := d.DB.Damage(); err != nil { // a duplicate is a promise too, and its tickets may be gone
		return seen, err
	}
	err = d.DB.ViewDraft(ctx, func(tx *store.Tx) (err error) {
		seen, err = in.lookUp(tx)
		return err
	})
	return seen, err
}

// lookUp makes the first two look-ups: the event id, then the order's standing decision.
func (in incoming) lookUp(tx *store.Tx) (f findings, err error) {
	if known, err := tx.Known(in.order.EventID, in.order.OrderID); err != nil || !known {
		return f, err
	}
	if f.event, f.isEvent, err = tx.Event(in.order.EventID); err != nil {
		return f, err
	}
	f.order, f.isDecided, err = tx.Order(in.order.OrderID)
	return f, err
}

// again answers an event whose id was accepted before: the same answer for the same order, and a
// refusal for another one.
func (in incoming) again(f findings) (Answer, error) {
	if !in.sameOrder(f.event) {
		return Answer{}, EventReusedError{in.order.EventID}
	}
	if !f.isDecided {
		return Answer{}, fmt.Errorf("event %q is kept and the decision on its order is not", in.order.EventID)
	}
	a := in.answer(StatusDuplicate, f.order)
	if f.event.Outcome == StatusAlreadyDecided {
		a.Differs = []string{}
		if err := json.Unmarshal(f.event.Differs, &a.Differs); err != nil {
			return Answer{}, fmt.Errorf("read what event %q says otherwise: %w", in.order.EventID, err)
		}
	}
	return a, nil
}

// sameOrder compares by digest. The body tells for a row without one, which another client put in, and for an order with a
// deposit, which older releases left out of the digest.
func (in incoming) sameOrder(e store.Event) bool {
	if same := bytes.Equal(e.Digest, in.digest); same || (len(e.Digest) > 0 && in.order.Deposit.IsZero()) {
		return same
	}
	first, err := order.DecodeFrom(e.Body, order.Sender{Prefix: IDPrefix(e.Source)})
	if err != nil {
		return len(e.Digest) == 0 && e.OrderID == in.order.OrderID
	}
	digest := first.Digest()
	return bytes.Equal(digest[:], in.digest)
}

// answer tells a standing decision.
func (in incoming) answer(status string, standing store.Order) Answer {
	return Answer{
		Status:   status,
		EventID:  in.order.EventID,
		OrderID:  standing.OrderID,
		CreditOK: standing.CreditOK,
		Decision: standing.Decision,
		Tickets:  Decide(Standing(standing), standing.CreditOK).Keys(),
	}
}

// commitDecision is the deciding transaction. The look-ups are made again in it, and only these count.
// A refusal is a result, not an error: an error would make the whole group run again. known says whether the event
// was found there.
func (d *Director) commitDecision(ctx context.Context, in incoming, verdict Verdict) (answer Answer, known bool, err error) {
	var refusal error
	crashed := false // the transaction may run more than once, the crash point counts orders
	err = d.DB.AcceptDraft(ctx, []string{in.order.EventID, in.order.OrderID}, func(tx *store.Tx) error {
		answer, refusal, known = Answer{}, nil, false
		f, err := in.lookUp(tx)
		if !f.isEvent && (f.isDecided || in.order.Unpaid || in.claim.any()) { // other orders may change its balance, or take its payment
			tx.Alone()
		}
		switch {
		case err != nil:
			return err
		case f.isEvent:
			answer, refusal = in.again(f)
			known = true
			return nil
		case f.isDecided:
			answer, err = in.recordLate(tx, f.order)
			return err
		}
		if answer, err = in.record(tx, verdict); err == nil && !crashed {
			tx.WhenSure(func() { d.CrashAt("triage.before_commit"); crashed = true })
		}
		return err
	})
	if err != nil {
		return Answer{}, known, fmt.Errorf("decide: %w", err)
	}
	if refusal == nil && answer.Status == StatusAccepted {
		d.CrashAt("triage.after_commit")
	}
	return answer, known, refusal
}

// record decides the order and writes the event, the decision and the tickets.
func (in incoming) record(tx *store.Tx, verdict Verdict) (Answer, error) {
	if verdict == nil {
		return Answer{}, ErrDecisionGone
	}
	credit, err := verdict(tx)
	if err != nil {
		return Answer{}, err
	}
	remarks, err := in.remarks(tx)
	if err != nil {
		return Answer{}, err
	}
	d := Decide(in.order, credit.OK)
	err = credit.record(tx, store.Decision{Event: in.event(outcomeDecided, nil), Order: Row(in.order, d, credit.Source, in.rules), Tickets: d.Tickets,
		Payment: in.claim.payment, Remarks: remarks})
	if err == nil && in.claim.vendorOrder != "" {
		err = tx.NameVendorOrder(in.order.OrderID, in.claim.vendorOrder)
	}
	if err != nil {
		return Answer{}, err
	}
	return Answer{Status: StatusAccepted, EventID: in.order.EventID, OrderID: in.order.OrderID, CreditOK: credit.OK, Decision: d.Name, Tickets: d.Keys()}, nil
}

// recordLate keeps an event that came for an order which has its decision.
func (in incoming) recordLate(tx *store.Tx, standing store.Order) (Answer, error) {
	a := in.answer(StatusAlreadyDecided, standing)
	var err error
	if a.Differs, err = followLate(tx, standing, *in.order); err != nil {
		return a, err
	}
	if paidNow := standing.Unpaid && !in.order.Unpaid && len(a.Differs) == 0; paidNow && in.from.Hold != "" { // it can be refunded from now on
		if err := tx.Remark(standing.OrderID, holdFor(in.from.Hold)); err != nil {
			return a, err
		}
	}
	_, err = tx.Record(store.Decision{Event: in.event(StatusAlreadyDecided, a.Differs)})
	return a, err
}

// event is the row of this event; the store puts in the time.
func (in incoming) event(outcome string, differs []string) store.Event {
	e := store.Event{EventID: in.order.EventID, OrderID: in.order.OrderID, Body: in.body, Digest: in.digest, Outcome: outcome,
		Source: in.from.Source, WebhookID: in.from.WebhookID, ClockUntrusted: in.from.ClockUntrusted}
	if differs != nil {
		e.Differs = []byte(strictjson.Text(differs))
	}
	return e
}
