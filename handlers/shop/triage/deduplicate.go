package triage

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"comanda/handlers/shop/order"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// findings are the stored rows of an event and its order.
type findings struct {
	isEvent   bool // the event's id was accepted before
	event     shop.Event
	isDecided bool // the order has a decision, by this event or by another
	order     shop.Order
}

// lookUp finds the event by its id, and then the standing decision on its order.
func (in incoming) lookUp(tx *outbox.Tx) (f findings, err error) {
	known, err := in.mayBeKnown(tx)
	if err != nil {
		return f, err
	}
	if !known {
		return f, nil
	}
	if f.event, f.isEvent, err = shop.In(tx).Event(in.order.EventID); err != nil {
		return f, err
	}
	f.order, f.isDecided, err = shop.In(tx).Order(in.order.OrderID)
	return f, err
}

// mayBeKnown is false for a new event of a new order. It returns ErrUnsigned for an unsigned event in a shop that is set
// up. The deciding transaction asks that, because the set-up may commit, in any process, while the event is on its way.
func (in incoming) mayBeKnown(tx *outbox.Tx) (bool, error) {
	if !in.from.Unsigned {
		return shop.In(tx).Known(in.order.EventID, in.order.OrderID)
	}
	found, err := shop.In(tx).KnownOrSetUp(in.order.EventID, in.order.OrderID)
	if err != nil {
		return false, err
	}
	if !found {
		return false, nil
	}
	setUp, err := shop.In(tx).SetUp()
	if err != nil {
		return false, err
	}
	if setUp.Way != "" {
		return false, ErrUnsigned
	}
	return true, nil
}

// firstLook is what the director knows of an event before the deciding transaction.
type firstLook struct {
	findings
	skipped         bool // nothing was read
	provesDuplicate bool // the event may be answered from the findings, without a commit
}

// deduplicate looks the event up in a read of its own, where that can save something: a question to a credit source
// outside, or a duplicate's wait for a file that takes no writes. A new order that the book decides costs one transaction.
//
// A read proves a duplicate only on a file. A server shows a row before its standby has it, so there even a duplicate is
// answered after a commit.
func (d *Director) deduplicate(ctx context.Context, in incoming) (firstLook, error) {
	readIsProof := d.DB.ReadsAreDurable()
	savesQuestion := d.Credit != nil
	worthReading := savesQuestion || (readIsProof && !d.DB.Writable())
	if !worthReading {
		return firstLook{skipped: true}, nil
	}
	f, err := d.readStanding(ctx, in)
	if err != nil {
		return firstLook{}, fmt.Errorf("look up the event: %w", err)
	}
	return firstLook{findings: f, provesDuplicate: f.isEvent && readIsProof}, nil
}

// readStanding is lookUp in a read transaction of its own.
func (d *Director) readStanding(ctx context.Context, in incoming) (f findings, err error) {
	if err := d.DB.Damage(); err != nil { // a duplicate is a promise too, and its tickets may be gone
		return f, err
	}
	err = d.DB.ViewOptimistic(ctx, func(tx *outbox.Tx) (err error) {
		f, err = in.lookUp(tx)
		return err
	})
	return f, err
}

// decideOnce runs decide in the deciding transaction, unless the event or its order turns out to be known there. If the
// transaction fails (a full disk, a held file) and the first look was skipped, it makes that look now: an event that was
// accepted before is still answered as a duplicate.
func (d *Director) decideOnce(ctx context.Context, in incoming, first firstLook, decide func(*outbox.Tx) (Answer, error)) (Answer, error) {
	answer, wasDuplicate, failure := d.commit(ctx, in, decide)
	if failure == nil {
		return answer, nil
	}
	if !first.skipped || !d.DB.ReadsAreDurable() {
		return Answer{}, failure
	}
	refused := errors.As(failure, new(EventReusedError)) || errors.Is(failure, ErrNoCreditAnswer)
	// After a commit with an unknown outcome, a read may show this very event although the disk does not have it.
	mayReadOwnRows := errors.Is(failure, db.ErrUnknownOutcome) && !wasDuplicate
	if refused || mayReadOwnRows {
		return Answer{}, failure
	}
	f, err := d.readStanding(ctx, in)
	if err != nil {
		return Answer{}, failure
	}
	if !f.isEvent {
		return Answer{}, failure
	}
	return in.answerDuplicate(f)
}

// commit is the deciding transaction. It may run more than once, and only its last run counts. wasDuplicate says that this
// run found the event, and holds beside an error too.
func (d *Director) commit(ctx context.Context, in incoming, decide func(*outbox.Tx) (Answer, error)) (answer Answer, wasDuplicate bool, err error) {
	var refusal error // of a duplicate or an unsigned event; as the transaction's error it would make the whole group run again
	crashed := false  // the crash point counts orders, not runs
	err = d.DB.AcceptOptimistic(ctx, []string{in.order.EventID, in.order.OrderID}, func(tx *outbox.Tx) error {
		answer, refusal, wasDuplicate = Answer{}, nil, false
		f, err := in.lookUp(tx)
		if errors.Is(err, ErrUnsigned) {
			refusal = err
			return nil
		}
		if err != nil {
			return err
		}
		if f.isEvent {
			wasDuplicate = true
			answer, refusal = in.answerDuplicate(f)
			return nil
		}
		if f.isDecided || in.order.Unpaid || in.claim.any() { // other orders may change its balance, or take its payment
			tx.Alone()
		}
		if f.isDecided {
			answer, err = in.recordLate(tx, f.order)
			return err
		}
		if answer, err = decide(tx); err != nil {
			return err
		}
		if !crashed {
			tx.WhenSure(func() {
				d.CrashAt("triage.before_commit")
				crashed = true
			})
		}
		return nil
	})
	if err != nil {
		return Answer{}, wasDuplicate, fmt.Errorf("decide: %w", err)
	}
	if refusal != nil {
		return Answer{}, wasDuplicate, refusal
	}
	if answer.Status == StatusAccepted {
		d.CrashAt("triage.after_commit")
	}
	return answer, wasDuplicate, nil
}

// answerDuplicate answers an event whose id was accepted before: the same answer for the same order, and a
// refusal for another one.
func (in incoming) answerDuplicate(f findings) (Answer, error) {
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

// sameOrder reports whether a stored event has this order. Equal digests say yes. Different ones say no, except in two
// cases, in which the stored body tells: another client has put the row in without a digest, or the order has a deposit,
// which older releases left out of the digest.
func (in incoming) sameOrder(e shop.Event) bool {
	if bytes.Equal(e.Digest, in.digest) {
		return true
	}
	hasDigest := len(e.Digest) > 0
	if hasDigest && in.order.Deposit.IsZero() {
		return false
	}
	first, err := order.DecodeFrom(e.Body, order.Sender{Prefix: IDPrefix(e.Source)})
	if err != nil { // without a body and a digest, only the order's id is left to compare
		return !hasDigest && e.OrderID == in.order.OrderID
	}
	digest := first.Digest()
	return bytes.Equal(digest[:], in.digest)
}

// answer tells a standing decision.
func (in incoming) answer(status string, standing shop.Order) Answer {
	return Answer{
		Status:   status,
		EventID:  in.order.EventID,
		OrderID:  standing.OrderID,
		CreditOK: standing.CreditOK,
		Decision: standing.Decision,
		Tickets:  Decide(Standing(standing), standing.CreditOK).Keys(),
	}
}
