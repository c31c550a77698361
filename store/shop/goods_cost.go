package shop

import (
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
)

// followCosts leaves each line with the cost of the pieces that are out of the stock, whoever has put the others back.
func (tx *Tx) followCosts(b *OrderBook, u *undoing) error {
	pieces, err := tx.readStock(b)
	if err != nil {
		return err
	}
	byHand, err := tx.wasPutBackByHand(b)
	if err != nil {
		return err
	}
	if byHand { // the stock has no record of it, so all that was left at the cancellation counts as back
		return nil
	}
	for i, a := range b.Articles {
		g := &u.goods[i]
		if g.ID == "" {
			continue
		}
		out, err := tx.piecesOut(b, a, pieces)
		if err != nil {
			return err
		}
		g.Lost = out.Less(g.Quantity)
		undated := g.limitSaved(g.Quantity.Less(out))
		u.save(i, undated, restockings(b, a.SKU))
	}
	return nil
}

// wasPutBackByHand reports whether the shop cancelled an order before comanda followed its stock.
func (tx *Tx) wasPutBackByHand(b *OrderBook) (bool, error) {
	if !b.Cancelled || b.Trashed {
		return false, nil
	}
	var since int64
	source, _, _ := strings.Cut(b.OrderID, "/")
	found, err := tx.sql.Find(sqlFollowedSince, []any{source, b.OrderID}, &since)
	return found && b.CancelledAt <= since, err
}

// piecesOut is how many pieces of an article the order has cost. That is what the stock follows, less those that never left.
func (tx *Tx) piecesOut(b *OrderBook, a book.Article, pieces *orderStock) (money.Amount, error) {
	if b.Rows.Order.Standing == book.TakenBack { // it gets all its goods back with its own refund
		return money.Amount{}, nil
	}
	stock := pieces.bySKU[a.SKU]
	out := stock.shouldBeOut()
	if !stock.none { // an earlier release left the stock of added pieces to a person
		out = out.Add(a.Quantity.Less(stock.Sold))
	}
	out = money.Max(out.Less(calledOff(b, a.SKU).Less(stock.found)), stock.damaged)

	stillSold := a.Left
	if b.Stopped && !b.Trashed {
		stillSold = money.Amount{}
	}
	if !out.Above(stillSold) {
		return out, nil
	}
	wentOut, err := tx.wentOut(b.OrderID, a.SKU)
	if err != nil {
		return out, err
	}
	if !wentOut { // what has never left can't be lost
		return stillSold, nil
	}
	return out, nil
}

// calledOff are the pieces that were cancelled in comanda without a release. They had not left, or a person puts them back.
func calledOff(b *OrderBook, sku string) (sum money.Amount) {
	for _, r := range b.Rows.Returns {
		if r.Cause != book.ForCancellation || r.Promise == book.Undone {
			continue
		}
		for _, l := range r.Lines {
			if l.SKU == sku {
				sum = sum.Add(l.Quantity.Less(l.PutBack))
			}
		}
	}
	return sum
}

// limitSaved lets the line's returns save no more than so many pieces. It returns how many of those no return has saved.
func (g *GoodsSold) limitSaved(pieces money.Amount) (rest money.Amount) {
	for i := range g.Back {
		g.Back[i].Saved = money.Min(g.Back[i].Saved, pieces)
		pieces = pieces.Sub(g.Back[i].Saved)
	}
	return pieces
}

// restocking is a time at which the stock got pieces back by following the shop.
type restocking struct {
	at     int64
	pieces money.Amount
}

// restockings lists those of an article, oldest first.
func restockings(b *OrderBook, sku string) (all []restocking) {
	for _, r := range b.Rows.Remarks {
		followsShop := r.Says == book.Moved && r.Word == string(book.ForChange)
		if !followsShop || len(r.Names) != 2 || r.Names[1] != sku {
			continue
		}
		more, _ := money.Parse(r.Names[0]) // an unreadable quantity is none
		if more.Sign() < 0 {
			all = append(all, restocking{at: r.At, pieces: more.Neg()})
		}
	}
	return all
}

// save gives a line the cost of pieces back that no return of ours has restocked. A shop's refund does not say whether it
// restocks, so they count when the stock moved. Movements before the line's first such refund were edits.
func (u *undoing) save(i int, pieces money.Amount, moves []restocking) {
	g := &u.goods[i]
	since := u.soldAt
	var unsaved money.Amount // came back, and still have their cost
	for _, back := range slices.Backward(g.Back) {
		if back.Quantity.Above(back.Saved) {
			since = back.At
			unsaved = unsaved.Add(back.Quantity.Sub(back.Saved))
		}
	}
	withoutMove := restocking{at: max(since, u.at), pieces: pieces}
	for _, move := range append(moves, withoutMove) {
		saved := money.Min(move.pieces, pieces)
		if move.at < since || saved.IsZero() {
			continue
		}
		// A piece on the shelf is not sold, even if no refund has named it.
		g.Back = append(g.Back, GoodsBack{At: move.at, Quantity: saved.Less(unsaved), Saved: saved})
		unsaved = unsaved.Less(saved)
		pieces = pieces.Sub(saved)
	}
}
