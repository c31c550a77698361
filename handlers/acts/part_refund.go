package acts

import (
	"context"
	"errors"
	"fmt"

	"comanda/store"
)

// PartReport is the result of giving a part back, of its preview, or of its undo.
type PartReport struct {
	Text    string `json:"text"` // one sentence
	Preview bool   `json:"preview"`
	store.PartResult

	Waits []Wait `json:"-"`
}

// GiveBack gives a part of an order back, or previews that. Its error may be a Problem, a *store.PartRefusal or
// store.ErrNotFound.
func GiveBack(ctx context.Context, db *store.DB, n store.NewPart, preview bool) (r PartReport, err error) {
	if fault := checkOnceID("id", n.ID); fault != "" {
		return r, Problem(fault + ": give each refund an id of your own, so that a repeat counts once")
	}
	if err := CheckReason(n.Reason); err != nil {
		return r, err
	}
	within, do := db.Accept, (*store.Tx).GiveBack
	if r.Preview = preview; preview {
		within, do = db.View, (*store.Tx).PlanPart
	}
	err = within(ctx, func(tx *store.Tx) (err error) {
		if r.PartResult, err = do(tx, n); err == nil && r.Part.Status == "pending" && !r.Part.OnAccount() {
			r.Waits, err = Act{TicketAct: store.TicketAct{Do: store.ActRetry}}.waits(tx, []One{{Effect: store.TicketPartRefund}})
		}
		return err
	})
	r.Text = r.says()
	return r, err
}

// Doubtful reports whether a new part will wait for a person, since the shop may have given its money back.
func (r PartReport) Doubtful() bool {
	more := "0"
	if r.Preview {
		more = r.Part.Amount
	}
	return !r.Repeat && r.GivenBack.Doubtful(more)
}

func (r PartReport) says() string {
	p, g := r.Part, r.GivenBack
	s := fmt.Sprintf("%s %s back by the gateway", p.Amount, g.Currency)
	if p.OnAccount() {
		s = fmt.Sprintf("%s %s off an order that is not paid, so no money moves", p.Amount, g.Currency)
	}
	if p.Restock {
		s += ", and " + count(len(p.Lines), "article") + " back into stock"
	}
	switch {
	case r.Repeat:
		s = fmt.Sprintf("known already, and %s: %s; %s is left", p.Status, s, g.Left)
	case r.Preview:
		s = fmt.Sprintf("this would give %s; %s is left now", s, g.Left)
	default:
		s = fmt.Sprintf("noted: %s; %s is left", s, g.Left)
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

// UndoPart takes a part refund back of which nothing has left. Its error may be a *store.PartRefusal or store.ErrNotFound.
func UndoPart(ctx context.Context, db *store.DB, orderID, id, who string) (r PartReport, err error) {
	err = db.Update(ctx, func(tx *store.Tx) (err error) {
		r.PartResult, err = tx.UndoPart(orderID, id, who)
		return err
	})
	r.Text = fmt.Sprintf("undone: nothing is sent for %s %s; %s is left", r.Part.Amount, r.GivenBack.Currency, r.GivenBack.Left)
	return r, err
}

// PartRefusal returns the refusal in err, or nil.
func PartRefusal(err error) (r *store.PartRefusal) {
	errors.As(err, &r)
	return r
}
