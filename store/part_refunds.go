package store

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// NewPart asks for a part of an order to be given back.
type NewPart struct {
	OrderID string
	ID      string // the caller's: a repeat counts once
	Amount  string
	Lines   []PartLine // may be empty
	Restock bool
	Wait    time.Duration // before anything leaves, so that it can be undone
	Who     string
	Reason  string
}

// PartRefusal says why a part is not given back, or not undone.
type PartRefusal struct {
	Code    string // a key for programs and translations
	SKU     string // the article that it is about, or ""
	Left    string // the amount or quantity that could still be given back, or ""
	Invalid bool   // the request is wrong whatever the order's state
	Why     string
}

func (r *PartRefusal) Error() string { return r.Why }

// PartResult is a part, with the account of its order.
type PartResult struct {
	Part      Part      `json:"refund"`
	Repeat    bool      `json:"repeat"` // it had been done before, and nothing has changed
	GivenBack GivenBack `json:"given_back"`
}

// PlanPart tells what GiveBack would do, with the order's account before it. It returns a *PartRefusal or ErrNotFound.
func (tx *Tx) PlanPart(n NewPart) (r PartResult, err error) {
	g, err := tx.GivenBackOf(n.OrderID)
	if err != nil {
		return r, err
	}
	o := g.order
	r.GivenBack, n.Restock = g, n.Restock && len(n.Lines) > 0
	if r.Part, r.Repeat = g.Part(n.ID); r.Repeat {
		if !n.sameAs(r.Part) {
			return r, &PartRefusal{Code: "id_taken", Why: fmt.Sprintf("the id %q is that of another refund of this order: a new refund needs an id of its own", n.ID)}
		}
		return r, nil
	}
	if err := n.checkMoney(o, g); err != nil {
		return r, err
	}
	r.Part = Part{ID: n.ID, Key: Key(LedgerPartRefund, o.OrderID, n.ID), Amount: amountLike(o.Amount, exactly(n.Amount)), Restock: n.Restock, Status: "pending"}
	if r.Part.Lines, err = n.lines(g); err != nil {
		return r, err
	}
	if can, err := tx.CanRestock(); err != nil {
		return r, err
	} else if n.Restock && !can {
		return r, &PartRefusal{Code: "no_warehouse", Why: "the warehouse has no address for putting stock back: start comanda with --release-url, or leave restock out and put it back by hand"}
	}
	if r.Part.ToAccount = amountLike(o.Amount, exactly("0")); o.Unpaid {
		r.Part.ToAccount = r.Part.Amount
	}
	return r, nil
}

func (n NewPart) sameAs(p Part) bool {
	same := exactly(n.Amount).Cmp(exactly(p.Amount)) == 0 && n.Restock == p.Restock && len(n.Lines) == len(p.Lines)
	for _, a := range p.Lines {
		same = same && slices.ContainsFunc(n.Lines, func(b PartLine) bool { return a.SKU == b.SKU && exactly(a.Quantity).Cmp(exactly(b.Quantity)) == 0 })
	}
	return same
}

func (n NewPart) checkMoney(o Order, g GivenBack) error {
	switch amount := exactly(n.Amount); {
	case amount.Sign() == 0 || amount.Cmp(exactly(amountLike(o.Amount, amount))) != 0:
		return &PartRefusal{Code: "amount", Invalid: true, Why: "the amount must be a plain number above 0, with no more decimals than " + o.Amount}
	case o.Decision != LedgerInventory || o.Compensating:
		return &PartRefusal{Code: "whole", Why: "this order was refused or taken back, and its own refund gives back all that is left"}
	case o.Unpaid && o.CustomerID == Forgotten:
		return &PartRefusal{Code: "forgotten", Why: "this order was sold on credit, and its customer was forgotten, so no account can take the amount: pay it by hand"}
	case amount.Cmp(exactly(g.Left)) > 0:
		return &PartRefusal{Code: "too_much", Left: g.Left, Why: fmt.Sprintf("only %s of %s %s is left to give back; a refund that is unfinished or rejected counts until it is undone or discarded", g.Left, g.Paid, g.Currency)}
	}
	return nil
}

// lines checks the articles, and adds how much of each is still to be put back.
func (n NewPart) lines(g GivenBack) ([]PartLine, error) {
	all, named := []PartLine{}, map[string]bool{}
	for _, l := range n.Lines {
		quantity := exactly(l.Quantity)
		i := slices.IndexFunc(g.Articles, func(a LeftLine) bool { return a.SKU == l.SKU })
		switch {
		case i < 0 || named[l.SKU]:
			return nil, &PartRefusal{Code: "article", SKU: l.SKU, Invalid: true, Why: fmt.Sprintf("%.100q is no article of this order, or is named twice", l.SKU)}
		case quantity.Sign() == 0 || quantity.Cmp(exactly(quantityOf(quantity))) != 0:
			return nil, &PartRefusal{Code: "quantity", SKU: l.SKU, Invalid: true, Why: fmt.Sprintf("the quantity of %q must be a plain number above 0, with five decimals at most", l.SKU)}
		case quantity.Cmp(exactly(g.Articles[i].Left)) > 0:
			left := string(g.Articles[i].Left)
			return nil, &PartRefusal{Code: "too_many", SKU: l.SKU, Left: left, Why: fmt.Sprintf("only %s of %q are left to give back", left, l.SKU)}
		}
		l = PartLine{SKU: l.SKU, Quantity: quantityOf(quantity)}
		if out := remainder(exactly(g.Articles[i].Quantity), putBack(g.Parts, l.SKU)); n.Restock && out.Sign() > 0 {
			l.PutBack = quantityOf(remainder(quantity, remainder(quantity, out)))
		}
		all, named[l.SKU] = append(all, l), true
	}
	return all, nil
}

const (
	sqlInsertPart = `INSERT INTO part_refunds (order_id, refund_id, effect_key, amount, to_account, line_items, restock, at_shop, created_at, seq)
	VALUES ($1, $2, $3, $4, $5, $6, CASE WHEN $7 THEN 1 ELSE 0 END, $8, $9, $10)`
	// By outbox_order_id: the tickets that this transaction has added.
	sqlDelayPart = `UPDATE outbox SET due_at = $3 WHERE aggregate_id = $1 AND seq > $2`
)

// GiveBack records a part refund with its tickets and its share of the customer's account. It fails as PlanPart does.
func (tx *Tx) GiveBack(n NewPart) (PartResult, error) {
	r, err := tx.PlanPart(n)
	if err != nil || r.Repeat {
		return r, err
	}
	p, g := r.Part, r.GivenBack
	if err := tx.Log(n.Who, "order part given back", n.OrderID, p.Amount+" "+g.Currency+" as "+p.ID+because(n.Reason)); err != nil {
		return r, err
	}
	if p.Seq, err = tx.seq(); err != nil {
		return r, err
	}
	lines, _ := json.Marshal(p.Lines) // its numbers were written by quantityOf
	if _, err := tx.exec(sqlInsertPart, n.OrderID, p.ID, p.Key, p.Amount, p.ToAccount, string(lines), p.Restock, g.AtShop, tx.now, p.Seq); err != nil {
		return r, err
	}
	if err := tx.orderChanged(n.OrderID); err != nil {
		return r, err
	}
	if err := tx.payPart(g.order, p); err != nil {
		return r, err
	}
	if err := tx.restock(n.OrderID, p); err != nil {
		return r, err
	}
	if n.Wait > 0 {
		due, err := tx.endOfWait(n.Wait.Milliseconds())
		if err == nil {
			_, err = tx.exec(sqlDelayPart, n.OrderID, p.Seq, due)
		}
		if err != nil {
			return r, err
		}
	}
	return tx.partResult(n.OrderID, p.ID)
}

func (tx *Tx) partResult(orderID, id string) (r PartResult, err error) {
	r.GivenBack, err = tx.GivenBackOf(orderID)
	var found bool
	if r.Part, found = r.GivenBack.Part(id); err == nil && !found {
		err = ErrNotFound
	}
	return r, err
}

// payPart has the gateway pay a part. An order that is not paid gets no money: its customer owes less.
func (tx *Tx) payPart(o Order, p Part) error {
	if o.Unpaid {
		return tx.followDebt(o)
	}
	sale, err := tx.saleFacts(o.OrderID)
	if err != nil {
		return err
	}
	payload, _ := json.Marshal(struct {
		Amount   json.Number       `json:"amount"`
		Currency string            `json:"currency"`
		Refs     map[string]string `json:"refs,omitempty"`
	}{json.Number(p.Amount), o.Currency, sale.Refs})
	added, err := tx.InsertTickets(NewTicket{OrderID: o.OrderID, EffectType: TicketPartRefund, Payload: string(payload), Key: p.Key})
	if err == nil && added == 0 {
		return &PartRefusal{Code: "id_taken", Why: fmt.Sprintf("another ticket has the key %q: take another id", p.Key)}
	}
	return err
}
