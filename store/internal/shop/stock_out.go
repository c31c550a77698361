package shop

import (
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/internal/outbox"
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

// shouldBeOut are the pieces that the customer has or is to get, and the damaged ones that came back.
func (a *articleStock) shouldBeOut() money.Amount { return a.Sold.Less(a.putBack).Less(a.byShop()) }

// beyondTickets is how many more pieces should be out than the decided line and the returns leave out. It is below 0 for fewer.
func (a *articleStock) beyondTickets() money.Amount {
	return a.shouldBeOut().Sub(a.Decided.Sub(a.putBack))
}

// backTwice is how many pieces too many the shop has in its own stock. Of five mugs, a release has put one back beside the
// order. The shop's cancellation then puts back all five, which is one too many. Returns after the shop's last change are left
// out, since its count can't show them yet.
func (a *articleStock) backTwice() money.Amount {
	if a.Uncounted {
		return money.Amount{}
	}
	should := a.Sold.Less(a.seen).Less(a.byShop())
	return should.Less(a.Out.Sub(a.seenSide))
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
		sentKnowingly := b.SentAfterAll(outbox.Key(outbox.LedgerInventory, b.OrderID, a.SKU)) > s.shop.Changed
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
	}
	return s, nil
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
	byRefund                    // or by a cancellation, or by a person, who may have gone through the shop's order
	byOrdersRelease             // its release has gone through the shop's order
	besideOrder                 // its release has changed the shop's stock, and not the order
	unknownRoad                 // one of the last two: its letter is pruned, or is from before letters told that
	elsewhere                   // into another stock than the shop's, or nowhere
)

// mayBeInCount reports whether the shop's count may have fallen by the pieces on a road.
func (r road) mayBeInCount() bool { return r != notSent && r != besideOrder && r != elsewhere }

// roadOf finds the road of a release's key, and its ticket.
func (tx *Tx) roadOf(s *orderStock, key string) (road, outbox.Ticket, error) {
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
		return byRefund, t, nil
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
		return byRefund, t, nil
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
