package receipt

import (
	"cmp"
	"encoding/json"
	"slices"

	"comanda/store"
)

// The states of a refund, as a customer is told them.
const (
	RefundConfirmed = "confirmed" // by the gateway
	RefundNoted     = "noted"     // by the shop
	RefundCredited  = "credited"  // it lowered a debt
	RefundDeducted  = "deducted"  // from an unpaid order that is on no account
	RefundSimulated = "simulated"
	RefundWaiting   = "waiting"
	RefundUnclear   = "unclear"
	RefundFailed    = "failed"
	RefundDropped   = "dropped" // discarded
)

// Refund is one refund of an order, for its customer.
type Refund struct {
	Kind      string // "whole", "part" or "account"
	Amount    string // in the order's currency
	State     string
	At        int64  // when it was made, or else asked for; 0 if unknown
	Reference string // the gateway's id of it, or ""
	Lines     []store.PartLine
}

// Made reports whether the customer has been given the amount.
func (r Refund) Made() bool {
	return r.State == RefundConfirmed || r.State == RefundNoted || r.State == RefundCredited || r.State == RefundDeducted
}

// Open reports whether the refund may yet be confirmed.
func (r Refund) Open() bool { return r.State == RefundWaiting || r.State == RefundUnclear }

// Refunds lists comanda's refunds of a decided order: the parts that count, then the refund of the rest.
func Refunds(s store.Story, back store.GivenBack) (all []Refund) {
	f := read(s)
	for _, p := range back.Parts {
		r := Refund{Kind: "account", State: RefundCredited, At: p.CreatedAt}
		if !p.OnAccount() {
			r = f.refund("part", p.Key)
		} else if !back.Drawn {
			r.State = RefundDeducted
		}
		if r.Amount, r.Lines = p.Amount, p.Lines; p.Counts() {
			all = append(all, r)
		}
	}
	key := store.Key(store.LedgerRefund, s.Order.OrderID)
	if f.tickets[key].Key == "" && f.ledger[key].EffectKey == "" {
		return all
	}
	pruned, _ := f.prunedSuccess(key)
	var sent struct{ Amount json.Number }
	_ = json.Unmarshal([]byte(cmp.Or(f.tickets[key].Payload, pruned.Refund)), &sent) // pruning may have taken it
	r := f.refund("whole", key)
	r.Amount = cmp.Or(sent.Amount.String(), back.Whole)
	return append(all, r)
}

// refund tells how a key stands. Only a row of the ledger makes it confirmed.
func (f facts) refund(kind, key string) Refund {
	t, row := f.tickets[key], f.ledger[key]
	r := Refund{Kind: kind, State: RefundUnclear, At: cmp.Or(row.CreatedAt, t.CreatedAt)}
	inDoubt := slices.ContainsFunc(f.Attempts, func(a store.Attempt) bool { return a.TicketID == t.ID && unclear(a) && a.ClosedSeq == 0 })
	switch {
	case row.How == "remote":
		r.State = RefundConfirmed
	case row.How == "local":
		r.State = RefundSimulated
	case row.How != "":
		r.State = RefundNoted
	case t.Status == "pending" || t.Status == "processing":
		r.State = RefundWaiting
	case t.Status == "dead" && !inDoubt:
		r.State = RefundFailed
	case t.Status == "discarded":
		r.State = RefundDropped
	}
	pruned, _ := f.prunedSuccess(key)
	r.Reference = pruned.Receipt
	for _, a := range f.Attempts {
		live := f.stands(a) || is(a, store.Accepted) && a.Seq > f.failedAt[t.ID] && t.AtTarget()
		if a.TicketID == t.ID && a.Receipt != "" && live {
			r.Reference = a.Receipt
		}
	}
	return r
}
