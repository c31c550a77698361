package acts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// PartReport is the result of giving a part back, of its preview, or of its undo.
type PartReport struct {
	Text    string `json:"text"` // one sentence
	Preview bool   `json:"preview"`
	shop.PartResult

	Waits     []Wait    `json:"-"`
	Way       book.Way  `json:"-"` // how a person has paid it; "" if comanda does
	Connected Connected `json:"-"`
	Restocks  bool      `json:"-"` // see Restocks
}

// GiveBack gives a part of an order back, or previews that. Its error may be a Problem, a *shop.PartRefusal or
// outbox.ErrNotFound.
func GiveBack(ctx context.Context, db *store.DB, n shop.NewPart, preview bool) (r PartReport, err error) {
	if fault := checkOnceID("id", n.ID); fault != "" {
		return r, Problem(fault + ": give each refund an id of your own, so that a repeat counts once")
	}
	if err := cmp.Or(checkWay(n.Way), CheckReason(n.Reason), CheckReason(n.Reference)); err != nil {
		return r, err
	}
	if n.Way == "" && n.Reference != "" {
		return r, Problem("a reference belongs to money that was paid back another way: say which way")
	}
	r.Way = n.Way
	within, do := db.Accept, (*shop.Tx).GiveBack
	r.Preview = preview
	if preview {
		within, do = db.View, (*shop.Tx).PlanPart
	}
	err = within(ctx, func(tx *outbox.Tx) (err error) {
		if r.PartResult, err = do(shop.In(tx), n); err != nil {
			return err
		}
		if r.Restocks, err = Restocks(tx, r.GivenBack.Statement.OrderID, r.Part.Lines); err != nil {
			return err
		}
		if r.Connected, err = ReadConnected(tx); err != nil {
			return err
		}
		if r.Part.Status == outbox.StatusPending && r.Sent() {
			r.Waits, err = refundWaits(tx)
		}
		return err
	})
	r.Text = r.says()
	return r, err
}

// Sent reports whether comanda pays out some of the part: no person has, and not all of it comes off a debt.
func (r PartReport) Sent() bool { return r.Way == "" && r.Part.ToAccount != r.Part.Amount }

// Doubtful reports whether a new part will wait for a person, since the shop may have given its money back.
func (r PartReport) Doubtful() bool {
	more := "0"
	if r.Preview {
		more = r.Part.Amount
	}
	return !r.Repeat && r.Way == "" && r.GivenBack.Doubtful(more)
}

func (r PartReport) says() string {
	p, g := r.Part, r.GivenBack
	s := p.Amount + " " + g.Currency + r.how()
	if p.Restock && r.Restocks && !r.Repeat {
		s += ", and " + count(len(p.Lines), "article") + " to go back into stock"
	}
	switch {
	case r.Repeat:
		s = fmt.Sprintf("known already, and %s: %s; %s is left", p.Status, s, g.Left)
	case r.Preview:
		s = fmt.Sprintf("this would give %s; %s is left now", s, g.Left)
	default:
		s = fmt.Sprintf("noted: %s; %s is left", s, g.Left)
	}
	if r.Proposal != nil && !r.Proposal.Shipping.IsZero() {
		s += "; " + r.Proposal.Shipping.String() + " of it is shipping"
	} else if r.Proposal != nil && !r.Proposal.ShippingLeft.IsZero() {
		s += "; these are the last articles, and " + r.Proposal.ShippingLeft.String() + " of shipping is not included: ask for the shipping to give it back too"
	}
	if p.Restock && !r.Restocks {
		s += "; no warehouse is connected, so the return to stock is only noted: put the articles back by hand"
	}
	if p.OnAccount() && !g.Drawn {
		s += "; the order is on no account, so no balance changes: if it was paid since, note that first, on its refund page or by sending it again as paid"
	}
	if r.Doubtful() {
		s += "; the shop has cancelled or refunded this order, and may have returned this money: a real gateway gets the refund only once you have checked and retried it"
	}
	for _, w := range r.Waits {
		s += "; " + w.String()
	}
	return s
}

// how says which way the part's money takes.
func (r PartReport) how() string {
	simulated := r.Connected.SimulatesRefunds()
	if g := r.GivenBack.Statement; r.Repeat && r.Part.Status == outbox.StatusDone {
		simulated = slices.ContainsFunc(g.Returns, func(p book.Promised) bool { return p.Key == r.Part.Key && p.Simulated })
	}
	s := " back by the gateway"
	switch {
	case r.Part.ToAccount == r.Part.Amount:
		return " off an order that is not paid, so no money moves"
	case r.Way != "":
		s = " back " + wayTexts[r.Way] + ", and nothing is sent"
	case simulated:
		s = " back as a simulation, in which no money moves"
	case r.Connected.HoldsRefunds && r.Part.Status != outbox.StatusDone:
		s = " back once you pay it yourself or connect a gateway"
	}
	if r.Part.OnAccount() {
		return " back: " + r.Part.ToAccount + " comes off the customer's debt, and " + r.Part.Money() + " goes" + s
	}
	return s
}

var wayTexts = map[book.Way]string{book.ByCash: "in cash", book.ByTransfer: "by transfer", book.ByGateway: "by your own refund at the gateway"}

// UndoPart takes a part refund back of which nothing has left. Its error may be a *shop.PartRefusal or outbox.ErrNotFound.
func UndoPart(ctx context.Context, db *store.DB, orderID, id, who string) (r PartReport, err error) {
	err = db.Update(ctx, func(tx *outbox.Tx) (err error) {
		r.PartResult, err = shop.In(tx).UndoPart(orderID, id, who)
		return err
	})
	r.Text = fmt.Sprintf("undone: nothing is sent for %s %s; %s is left", r.Part.Amount, r.GivenBack.Currency, r.GivenBack.Left)
	return r, err
}

// PartRefusal returns the refusal in err, or nil.
func PartRefusal(err error) (r *shop.PartRefusal) {
	errors.As(err, &r)
	return r
}
