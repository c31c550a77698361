package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
)

// planCancel cancels an order, or some of its lines for an amount or their prices. A line that has not gone out is discarded; one that has
// is put back, where the warehouse takes stock back.
func (tx *Tx) planCancel(b *OrderBook, a MoneyAction, _ book.Question) (p plannedAct, err error) {
	p.amount, err = tx.cancelledAmount(b, a)
	if err != nil {
		return p, err
	}
	if err := b.mayPromise(p.amount); err != nil {
		return p, err
	}
	if b.OwedAll() {
		return p, &PartRefusal{Code: "nothing", Why: "this order is cancelled already"}
	}
	canRestock, err := tx.CanRestockOrder(b.OrderID)
	if err != nil {
		return p, err
	}
	r := book.Return{Key: outbox.Key(outbox.LedgerPartRefund, b.OrderID, a.ID), ID: a.ID, Cause: book.ForCancellation, Amount: p.amount, ToAccount: money.Min(p.amount, b.OnCredit()), Promise: book.Stands}
	r.Lines, err = tx.planLines(b, b.cancelledLines(a.Lines), canRestock)
	if err != nil {
		return p, err
	}
	whole := len(a.Lines) == 0
	unsent, err := tx.unsentLines(b, r.Lines, whole)
	if err != nil {
		return p, err
	}
	for i, l := range r.Lines {
		key := outbox.Key(outbox.LedgerInventory, b.OrderID, l.SKU)
		if slices.ContainsFunc(unsent, func(t outbox.Ticket) bool { return outbox.UsualKey(t.Key) == key }) {
			r.Lines[i].PutBack = money.Amount{} // it has never left the stock
		}
		if !r.Lines[i].PutBack.IsZero() {
			r.Restock = true
		}
	}
	p.do = func() error { return tx.cancel(b, a, r, unsent) }
	return p, nil
}

// cancelledAmount is the money that a cancellation gives back. A refusal comes with the amount to show beside it.
func (tx *Tx) cancelledAmount(b *OrderBook, a MoneyAction) (money.Amount, error) {
	if len(a.Lines) == 0 {
		if a.Amount != "" && !sameNumber(a.Amount, b.Left.String()) {
			return b.Left, &PartRefusal{Code: "amount", Invalid: true, Why: "cancelling a whole order gives back all that is left, " + b.Left.String() + ": leave the amount out, or name the articles"}
		}
		if !b.ToCollect.IsZero() { // the customer still has the money
			return money.Amount{}.Like(b.Amount), nil
		}
		return b.Left, nil
	}
	if a.Amount != "" {
		return b.typedAmount(a.Amount)
	}
	proposed, err := tx.propose(b, b.cancelledLines(a.Lines), false, b.Left)
	if err != nil {
		return b.Left, err
	}
	return proposed.Amount(), nil
}

// cancelledLines are the named lines, or all of them. One without a quantity has all that is left of it.
func (b *OrderBook) cancelledLines(named []PartLine) (all []PartLine) {
	all = slices.Clone(named)
	for _, a := range b.Articles {
		if i := slices.IndexFunc(all, func(l PartLine) bool { return l.SKU == a.SKU && l.Quantity == "" }); i >= 0 {
			all[i].Quantity = quantityOf(a.Left)
		} else if len(named) == 0 && !a.Left.IsZero() {
			all = append(all, PartLine{SKU: a.SKU, Quantity: quantityOf(a.Left)})
		}
	}
	return all
}

// unsentLines are the tickets of the lines of which nothing is wanted any more, and that surely have not gone out.
func (tx *Tx) unsentLines(b *OrderBook, cancelled []book.Line, whole bool) (all []outbox.Ticket, err error) {
	for _, a := range b.Articles {
		allOfIt := slices.ContainsFunc(cancelled, func(l book.Line) bool { return l.SKU == a.SKU && l.Quantity.Equal(a.Left) })
		if !whole && !allOfIt {
			continue
		}
		key, err := tx.lineKey(b.OrderID, a.SKU)
		if err != nil {
			return nil, err
		}
		t, found, err := outbox.TicketByKey(tx.outboxTx, key)
		if err != nil {
			return nil, err
		}
		left, err := tx.mayHaveLeft(key)
		if err != nil {
			return nil, err
		}
		if found && !left {
			all = append(all, t)
		}
	}
	return all, nil
}

func (tx *Tx) cancel(b *OrderBook, a MoneyAction, r book.Return, unsent []outbox.Ticket) error {
	if len(a.Lines) == 0 {
		if err := tx.Remark(b.OrderID, book.Remark{Says: book.Withdrawn}); err != nil {
			return err
		}
	}
	for _, t := range unsent {
		if t.Status == outbox.StatusDiscarded {
			continue
		}
		if err := tx.discard(t, whyCancelled); err != nil {
			return err
		}
	}
	return tx.promise(b, &r, a.Wait)
}
