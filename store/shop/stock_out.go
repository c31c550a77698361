package shop

import (
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
)

// How many pieces should be out of the stock for an order follows from its newest version, whatever led to that. They are
// the pieces that were sold, less those that our returns put back, less those that the shop has put back by itself.
//
// The last are known only as the fall of the shop's own count. That also falls for a return of ours that went through the
// shop's order, so such returns are taken off it first. Five mugs were sold, and our refund has restocked one. If the shop
// counts three as out, it has put back one more by itself, and three should be out.

// articleStock is one article of an order, with the pieces that its returns put back.
type articleStock struct {
	book.ArticleAtShop
	sku  string
	none bool // the shop has put back all of the order

	putBack  money.Amount // by all returns
	inCount  money.Amount // so much of the fall of the shop's count may be theirs
	seen     money.Amount // of putBack: by the returns that came before the shop's last change, or that it has recorded
	beside   money.Amount // of putBack: a release has raised the shop's stock, and the shop's order knows nothing of it
	seenSide money.Amount // of seen, likewise

	damaged   money.Amount // came back unfit for sale before the shop cancelled the order, which puts back all the others
	found     money.Amount // came back while the cancellation had them in stock already, and the order was reopened since
	leftToEnd money.Amount // of putBack: the same, but comanda heard of that cancellation only after their return

	unsent   []outbox.Ticket // the releases that surely have done nothing so far
	underWay bool            // a return's pieces have yet to reach the stock
	untold   bool            // no letter tells any more how a release has reached the shop
}

// byShop are the pieces that the shop has put back by itself.
func (a *articleStock) byShop() money.Amount {
	switch {
	case a.none:
		return a.Sold
	case a.Uncounted:
		return a.Refunded
	}
	return a.Sold.Less(a.Mirrored).Less(a.Out).Less(a.inCount)
}

// notBack are the pieces that neither a return nor the shop has put back.
func (a *articleStock) notBack() money.Amount {
	return a.Sold.Less(a.putBack).Less(a.found).Less(a.byShop())
}

// shouldBeOut are the pieces that the customer has or is to get, and the damaged ones that came back.
func (a *articleStock) shouldBeOut() money.Amount { return money.Max(a.notBack(), a.damaged) }

// beyondTickets is how many more pieces should be out than the decided line and the returns leave out. It is below 0 for fewer.
func (a *articleStock) beyondTickets() money.Amount {
	return a.shouldBeOut().Sub(a.Decided.Sub(a.putBack))
}

// beyondShelf is how many pieces too many the shop has in its own stock, before any correction. It is below 0 for too few.
// Returns after the shop's last change are left out, since its count can't show them yet.
func (a *articleStock) beyondShelf() money.Amount {
	should := money.Max(a.Sold.Less(a.seen).Less(a.found).Less(a.byShop()), a.damaged)
	return should.Sub(a.Out.Sub(a.seenSide))
}

// backTwice is beyondShelf where that is above 0. Of five mugs, a release has put one back beside the order. The shop's
// cancellation then puts back all five, which is one too many.
func (a *articleStock) backTwice() money.Amount {
	if a.Uncounted {
		return money.Amount{}
	}
	return money.Max(a.beyondShelf(), money.Amount{})
}

// outTwice is how many pieces a reopening has taken out of the shop's stock although they stay on the shelf. The shop tells
// of those that it had restocked by a refund. It does not of those that came back while the order stood cancelled.
func (a *articleStock) outTwice() money.Amount {
	lacking := money.Max(a.beyondShelf().Neg(), money.Amount{})
	return a.Retaken.Add(money.Min(lacking, a.found.Add(a.leftToEnd)))
}

// orderStock is the stock of an order's articles.
type orderStock struct {
	shop     book.ShopsStock
	at       stockPlaces
	since    int64 // the time up to which people have followed the shop's changes of this order; 0 if they never had to
	articles []*articleStock
	bySKU    map[string]*articleStock
}

// By the primary keys.
const sqlFollowedSince = `SELECT s.followed_since FROM shop_stocks AS s CROSS JOIN orders AS o WHERE s.source = $1 AND o.order_id = $2 AND o.decided_at <= s.followed_since`

// readStock reads what has become of the stock of an order's articles. An order that its shop has left alone costs no statement.
func (tx *Tx) readStock(b *OrderBook) (s *orderStock, err error) {
	s = &orderStock{shop: b.ShopsStock(), bySKU: make(map[string]*articleStock, len(b.Articles))}
	for _, a := range b.Articles {
		one := &articleStock{ArticleAtShop: s.shop.Articles[a.SKU], sku: a.SKU, none: s.shop.None, putBack: a.PutBack}
		// A person who sends a line of which the shop has put back all knows better. If it has put back a part, sending the line
		// is the only way to take the rest, so that part still follows.
		key := outbox.Key(outbox.LedgerInventory, b.OrderID, a.SKU)
		sentKnowingly := max(b.SentAfterAll(key), b.SentAfterAll(key+outbox.FallbackSuffix)) > s.shop.Changed
		if sentKnowingly && !one.Sold.Above(one.byShop()) {
			one.none, one.Uncounted, one.Out = false, false, one.Sold
		}
		s.articles = append(s.articles, one)
		s.bySKU[a.SKU] = one
	}
	if s.shop.Changed == 0 {
		return s, nil
	}
	if s.at, err = tx.placesOf(b.OrderID); err != nil {
		return nil, err
	}
	source, _, _ := strings.Cut(b.OrderID, "/")
	if _, err := tx.sql.Find(sqlFollowedSince, []any{source, b.OrderID}, &s.since); err != nil {
		return nil, err
	}
	for _, r := range b.Rows.Returns {
		if r.Promise == book.Undone {
			continue
		}
		if err := tx.addReturn(s, b, r); err != nil {
			return nil, err
		}
		if err := tx.addLeftOut(s, b, r); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// addLeftOut counts the pieces of a return that it has not put back, where a cancellation or a reopening must know why.
func (tx *Tx) addLeftOut(s *orderStock, b *OrderBook, r book.Return) error {
	wereToGoBack := r.Restock || r.Cause == book.ForCancellation
	areFound := wereToGoBack && r.Seq < s.shop.Reopened
	correctedByHand := b.CancelledAt <= s.since // see wasFollowedByHand
	areDamaged := !wereToGoBack && r.Cause == book.ForPart && b.CancelledSince(r.Seq) && !correctedByHand
	if !areFound && !areDamaged {
		return nil
	}
	couldChoose, err := tx.CanRestockOrder(b.OrderID)
	if err != nil {
		return err
	}
	if !couldChoose { // staff then cancel the order to get its goods back into stock
		return nil
	}
	for _, l := range r.Lines {
		a := s.bySKU[l.SKU]
		if a == nil {
			continue
		}
		leftOut := l.Quantity.Less(l.PutBack)
		if areFound {
			a.found = a.found.Add(leftOut)
		} else {
			a.damaged = a.damaged.Add(leftOut)
		}
	}
	return nil
}

// addReturn counts the pieces that one return puts back.
func (tx *Tx) addReturn(s *orderStock, b *OrderBook, r book.Return) error {
	recorded := b.RecordedByStaff(r.Key)
	refundRestocks, err := tx.refundMayHaveRestocked(r, s.at)
	if err != nil {
		return err
	}
	beforeChange := r.Seq < s.shop.Changed
	for _, l := range r.Lines {
		a := s.bySKU[l.SKU]
		if a == nil || l.PutBack.IsZero() {
			continue
		}
		road, release, err := tx.roadOf(s, outbox.Key(outbox.LedgerRelease, b.OrderID, l.SKU, r.ID))
		if err != nil {
			return err
		}
		byStaff := money.Min(recorded[l.SKU], l.PutBack)
		var ours money.Amount
		if beforeChange && (refundRestocks || road.mayBeInCount()) {
			ours = l.PutBack
		}
		if road == byOrdersRelease { // staff who record that return as well put its pieces back a second time
			a.inCount = a.inCount.Add(ours).Add(byStaff)
		} else {
			a.inCount = a.inCount.Add(money.Max(ours, byStaff))
		}
		seen := beforeChange || !byStaff.IsZero()
		if seen {
			a.seen = a.seen.Add(l.PutBack)
		}
		switch road {
		case leftToShop:
			if !refundRestocks && r.Seq < s.shop.Reopened {
				a.leftToEnd = a.leftToEnd.Add(l.PutBack)
			}
		case besideOrder:
			a.beside = a.beside.Add(l.PutBack)
			if seen {
				a.seenSide = a.seenSide.Add(l.PutBack)
			}
		case notSent:
			a.unsent = append(a.unsent, release)
			a.underWay = true
		case notChosen, beingSent:
			a.underWay = true
		case unknownRoad:
			a.untold = true
		}
	}
	return nil
}

// refundMayHaveRestocked reports whether a return's refund may have lowered the shop's count. It also does so if a release
// takes the goods to another warehouse.
func (tx *Tx) refundMayHaveRestocked(r book.Return, at stockPlaces) (bool, error) {
	refund, err := tx.refundOf(r)
	if err != nil {
		return false, err
	}
	sent, err := tx.refundSent(refund.ID)
	if err != nil {
		return false, err
	}
	how, err := tx.ledgerHow(refund.Key)
	if how == "remote" && sent.isPruned() {
		return at.refunds, err
	}
	givenUp := refund.Status == outbox.StatusDead || refund.Status == outbox.StatusDiscarded
	return sent.letter.Restocks && !givenUp, err
}

// isPruned reports whether a ticket that was sent has lost its letter.
func (s refundSent) isPruned() bool { return s.letter.Method == "" }

// road is how the pieces of one line of a return get back into stock.
type road int

const (
	notChosen       road = iota // it waits for its refund, which may restock, or for its line
	notSent                     // its release surely has done nothing so far
	beingSent                   // its release may have arrived
	leftToShop                  // by its refund, or by a change at the shop that its count shows for itself
	byPerson                    // who may have gone through the shop's order
	byOrdersRelease             // its release has gone through the shop's order
	besideOrder                 // its release has changed the shop's stock, and not the order
	unknownRoad                 // one of the last two: its letter is pruned, or is from before letters told that
	elsewhere                   // into another stock than the shop's, or nowhere
)

// mayBeInCount reports whether the shop's count may have fallen by the pieces on a road.
func (r road) mayBeInCount() bool {
	return !slices.Contains([]road{notSent, leftToShop, besideOrder, elsewhere}, r)
}

// roadOf finds the road of a release's key, and its ticket.
func (tx *Tx) roadOf(s *orderStock, usual string) (road, outbox.Ticket, error) {
	key, err := outbox.ShopKey(tx.outboxTx, outbox.TicketInventoryRelease, usual)
	if err != nil {
		return 0, outbox.Ticket{}, err
	}
	t, found, err := outbox.TicketByKey(tx.outboxTx, key)
	if err != nil {
		return 0, t, err
	}
	how, err := tx.ledgerHow(key)
	if err != nil {
		return 0, t, err
	}
	switch {
	case how == ByShop:
		return leftToShop, t, nil
	case how == "" && !found:
		return notChosen, t, nil
	case !s.at.shopGetsBack(), how == "local", how == outbox.Unkept, how == "" && t.Status == outbox.StatusDiscarded:
		return elsewhere, t, nil
	case how == "":
		left, err := tx.mayHaveLeft(key)
		if left {
			return beingSent, t, err
		}
		return notSent, t, err
	case how != "remote":
		return byPerson, t, nil
	}
	sent, err := tx.refundSent(t.ID)
	switch {
	case sent.letter.Restocks:
		return byOrdersRelease, t, err
	case sent.isPruned(), t.CreatedAt <= s.since:
		return unknownRoad, t, err
	}
	return besideOrder, t, err
}

// shopGetsBack reports whether returned goods go into the stock of the order's own shop, by a release or by hand.
func (at stockPlaces) shopGetsBack() bool { return at.releases || (at.lines && !at.otherRelease) }
