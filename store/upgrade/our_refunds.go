package upgrade

import (
	"cmp"
	"math"
	"slices"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// carry adds the rows of an order, except for its parts, which the schema step has taken over, and for the vendors' news and
// cancellations, which may name no order.
func (o *oldOrder) carry(c *carried) {
	for _, r := range o.refunds {
		o.carryRefund(c, r)
	}
	o.carryTotals(c, o.carrySums(c))
	if paid, is := o.act(oldPaid); is {
		c.remark(o.ID, book.Remark{Says: book.PaidUp, Seq: paid.Seq, At: paid.At})
	}
	if o.Unpaid && o.Standing == book.TakenBack && !o.lineOpen {
		o.carryDebtTakenBack(c)
	}
}

// carryDebtTakenBack adds the return of an unpaid order that was taken back. It has no ticket, since all of it came off the debt.
func (o *oldOrder) carryDebtTakenBack(c *carried) {
	_, inParts := o.inParts()
	rest := o.stillAsked().Less(inParts)
	if rest.IsZero() {
		return
	}
	act, _ := o.act(oldTakenBack)
	c.promise(o.ID, book.Return{Key: outbox.Key(outbox.LedgerRefund, o.ID), Cause: book.ForTakingBack, Amount: rest, ToAccount: rest,
		Promise: book.Stands, At: cmp.Or(act.At, o.decidedAt), Seq: max(act.Seq, o.seq)})
}

// completed gives a refund the facts of its order, and what pruning has taken from it. A simulated one has left no payload.
func (o *oldOrder) completed(r oldRefund) oldRefund {
	r.OrderID, r.Currency, r.Payment = o.ID, o.Currency, o.payment
	r.TakenBack = o.Standing == book.TakenBack
	r.Decision = outbox.LedgerInventory
	if o.Standing == book.Refused {
		r.Decision = outbox.LedgerRefund
	}
	part, isPart := o.part(r.Key)
	if r.Payload == "" {
		if isPart {
			r.Payload = shop.RefundPayload(part.Amount.String(), o.Currency)
		} else if r.Key == outbox.Key(outbox.LedgerRefund, o.ID) {
			inParts, _ := o.inParts()
			r.Payload = shop.RefundPayload(o.Amount.Less(inParts).String(), o.Currency)
		}
	}
	if r.ID == 0 { // its ticket is pruned, so it takes the place of the act that made it
		r.Seq = max(part.Seq, o.seq)
		if !isPart {
			act, _ := o.act(oldTakenBack)
			r.Seq = max(r.Seq, act.Seq)
		}
	}
	return r
}

// carryRefund adds a refund's return, what became of each key that it was sent under, and its row in the ledger.
func (o *oldOrder) carryRefund(c *carried, r oldRefund) {
	r = o.completed(r)
	if r.Payload == "" || o.Standing == book.Undecided {
		return
	}
	if _, isPart := o.part(r.Key); !isPart {
		if promised, is := r.AsReturn(); is {
			c.promise(o.ID, promised)
		}
	}
	from := int64(-1)
	for _, k := range r.retired {
		r.under(k.WireKey, from, k.Seq).carryUnledgered(c)
		from = k.Seq
	}
	now := r.under(r.WireKey, from, math.MaxInt64)
	now.present = true
	if r.How == "" || r.How == "by hand" {
		now.carryUnledgered(c)
	}
	if r.How == "" {
		return
	}
	m := now.Movement(book.Done)
	m.Seq, m.KnownAt = r.LedgerSeq, r.DoneAt
	if r.How == "by hand" && r.ID == 0 { // another program's row
		m.OwnID = r.Key
	}
	if now.vouchedFor() {
		m.Key = r.WireKey
	}
	c.move(m)
}

// oldKey is a refund with only the attempts under one of its keys.
type oldKey struct {
	oldRefund
	present bool // the key is not retired
}

// under keeps the attempts between two sequence numbers, which were made under one key.
func (r oldRefund) under(wireKey string, after, before int64) oldKey {
	r.WireKey = wireKey
	if before != math.MaxInt64 {
		r.Receipt = ""
	}
	r.attempts = slices.DeleteFunc(slices.Clone(r.attempts), func(a outbox.Attempt) bool { return a.Seq <= after || a.Seq >= before })
	for _, a := range r.attempts {
		r.Receipt = cmp.Or(a.Receipt, r.Receipt)
		if a.Kind == "send" {
			r.SentSeq = cmp.Or(r.SentSeq, a.Seq)
		}
		if a.ClaimToken == outbox.PresumedToken { // another copy of the file may have sent it at any time
			r.SentSeq = 1
		}
	}
	r.SentSeq = cmp.Or(r.SentSeq, r.Seq)
	return oldKey{oldRefund: r}
}

// firstWith returns the first attempt with one of some outcomes.
func (k oldKey) firstWith(outcomes ...string) (outbox.Attempt, bool) {
	i := slices.IndexFunc(k.attempts, func(a outbox.Attempt) bool { return a.Outcome != nil && slices.Contains(outcomes, *a.Outcome) })
	if i < 0 {
		return outbox.Attempt{}, false
	}
	return k.attempts[i], true
}

// vouchedFor reports whether a person has said that the send under this key made the refund.
func (k oldKey) vouchedFor() bool {
	_, failed := k.firstWith("failed", shop.FailedLater)
	return k.present && k.How == "by hand" && k.lastAct == oldHappened && !failed
}

// carryUnledgered adds what a gateway has said of a key that is not in the ledger: its refund is pending, has failed, or was
// found not to have happened.
func (k oldKey) carryUnledgered(c *carried) {
	t := k.RefundTicket
	t.How, t.DoneAt = "", 0
	add := func(state book.Progress, seq, at int64) {
		m := t.Movement(state)
		m.Seq, m.KnownAt = seq, at
		c.move(m)
	}
	addAttempt := func(state book.Progress, a outbox.Attempt) (seq int64) {
		seq = cmp.Or(a.EndedSeq, a.Seq)
		add(state, seq, *cmp.Or(a.EndedAt, &a.BegunAt))
		return seq
	}
	failure, failed := k.firstWith("failed", shop.FailedLater)
	success, succeeded := k.firstWith("done", "found", outbox.Confirmed)
	taken, accepted := k.firstWith("pending")
	stillPending := k.present && k.acceptedAt != nil && !failed
	switch {
	case succeeded && failed:
		addAttempt(book.Done, success)
	case accepted:
		seq := addAttempt(book.Pending, taken)
		neverHappened := !failed && !stillPending && !k.vouchedFor()
		if neverHappened && seq != 0 { // a remark names a movement by its sequence number
			c.remark(k.OrderID, book.Remark{Says: book.Struck, Refund: seq, Seq: max(taken.ClosedSeq, seq), At: taken.BegunAt})
		}
	case stillPending: // a webhook has said so
		add(book.Pending, k.SentSeq, *k.acceptedAt)
	}
	if failed {
		addAttempt(book.Failed, failure)
	}
}
