package recheck

import (
	"context"
	"maps"
	"time"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// ask is one question of a check: for the list of a refund's payment, or else for the refund itself.
type ask struct {
	gateway *restingGateway
	refund  shop.StandingRefund
}

// sharesList reports whether one list answers both questions.
func (a ask) sharesList(other ask) bool {
	return a.gateway.List != nil && a.gateway == other.gateway && maps.Equal(a.refund.Outgoing.Refs(), other.refund.Outgoing.Refs())
}

// answer is what a question has brought.
type answer struct {
	rows       []book.Report
	incomplete bool   // it is not the whole answer
	problem    string // why not
	away       bool   // the problem is not this payment's alone
	retryAfter time.Duration
	denied     bool // the token may not read refunds
	listed     bool // the gateway's list was read whole

	found outbox.LookupResult // by a lookup
}

func (a ask) request(ctx context.Context) answer {
	if a.gateway.List != nil {
		return a.readList(ctx)
	}
	return a.lookUp(ctx)
}

func (a ask) readList(ctx context.Context) answer {
	list := a.gateway.List(ctx, a.refund.Outgoing)
	if list.Outage != nil {
		return answer{rows: list.Rows, incomplete: true, problem: "no list came: " + list.Outage.Detail, away: true, retryAfter: list.Outage.RetryAfter}
	}
	if list.Refused == shop.ReadNoList { // a clear answer, which another try would not change
		return answer{rows: list.Rows}
	}
	denied := list.Refused == shop.ReadDenied
	understood := list.Understood()
	wasAsked := list.Status != 0 // a dialect may have no request for this payment
	return answer{rows: list.Rows, incomplete: !understood, problem: list.Unusable, away: denied, denied: denied, listed: understood && wasAsked}
}

// book stores what an answer has brought. A token that may not read refunds is a standing problem, as before a send: a
// shop that refunds only at the dashboard would otherwise never learn that its checks fail.
func (a ask) book(tx *outbox.Tx, got answer) error {
	target := a.gateway.Name
	var err error
	switch {
	case got.denied:
		err = shop.In(tx).SetListTrouble(target, shop.ReadDenied, a.gateway.Redact(got.problem))
	case got.listed:
		err = shop.In(tx).SetListTrouble(target, "", "")
	}
	if err != nil {
		return err
	}
	return shop.In(tx).BookListing(a.refund.Outgoing, target, got.rows)
}

// lookUp asks for a refund of ours. A gateway that no longer knows its key has forgotten it, which is no failure.
func (a ask) lookUp(ctx context.Context) answer {
	o := a.refund.Outgoing
	found := a.gateway.Lookup(ctx, o)
	another := found.Receipt != "" && o.Receipt != "" && found.Receipt != o.Receipt
	switch {
	case found.Lookup == outbox.CouldNotAsk:
		return answer{incomplete: true, problem: "the lookup failed: " + found.Detail, away: true, retryAfter: found.RetryAfter}
	case found.Lookup == outbox.Unclear:
		return answer{incomplete: true, problem: "the lookup does not say: " + found.Detail}
	case another:
		return answer{incomplete: true, problem: "the lookup finds " + found.Receipt + ", which is another refund"}
	case found.Lookup != outbox.FoundFailed:
		return answer{found: found.Lookup}
	}
	failure := book.Movement{Kind: book.Refunded, Teller: book.Gateway, State: book.Failed, Amount: a.refund.Amount, Key: o.Key, GatewayID: o.Receipt,
		Says: "failed: " + found.Detail}
	return answer{rows: []book.Report{{Movements: []book.Movement{failure}}}}
}

// warn logs a check's first miss.
func (a ask) warn(ctx context.Context, misses int64, got answer) {
	if misses > 1 || ctx.Err() != nil {
		return
	}
	a.gateway.Log.Warn("the gateway did not say whether this order's refunds still stand, and is asked again later",
		"order_id", a.refund.Outgoing.AggregateID, "why", a.gateway.Redact(got.problem))
}
