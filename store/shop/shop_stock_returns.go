package shop

import (
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/store/outbox"
)

// A shop that took an order's stock gets it back with the refund, if that target restocks. The return's releases wait for
// the refund's end: they are the shop's if its frozen letter restocked, and else go out. Another warehouse that has taken
// the goods too has a count of its own, and gets its release at once. TestStockGoesBackOnce in handlers/app holds this.

// RefundRestocks reports whether the refund of an order is all that its returned goods need.
func (tx *Tx) RefundRestocks(orderID string) (bool, error) {
	at, err := tx.placesOf(orderID)
	return at.refunds && !at.otherLines && !at.otherRelease, err
}

// AwaitsRefund reports whether the stock of one of the order's returns waits for the end of its refund.
func AwaitsRefund(tx *Tx, b *OrderBook) (bool, error) {
	if !slices.ContainsFunc(b.Rows.Returns, func(r book.Return) bool { return b.awaiting[r.Key] }) {
		return false, nil
	}
	return tx.RefundRestocks(b.OrderID)
}

const sqlLedgerHow = `SELECT how FROM ledger WHERE effect_key = $1`

func (tx *Tx) ledgerHow(key string) (how string, err error) {
	_, err = tx.sql.Find(sqlLedgerHow, []any{key}, &how)
	return how, err
}

// takenTwice reports whether a warehouse beside the shop has taken goods of a return, or is about to.
func (tx *Tx) takenTwice(orderID string, r book.Return, at stockPlaces) (bool, error) {
	for _, l := range r.Lines {
		key, err := tx.lineKey(orderID, l.SKU)
		if err != nil {
			return false, err
		}
		how, err := tx.ledgerHow(key)
		if err != nil {
			return false, err
		}
		hasTaken := how == "remote" || how == "by hand"
		willTake := how == "" && at.otherLines
		if hasTaken || willTake {
			return true, nil
		}
	}
	return false, nil
}

// refundSent is what a refund's ticket has told its target so far.
type refundSent struct {
	letter   outbox.Request // the frozen one
	recorded bool           // the target has given it an id, under any key
	presumed bool           // the original of a restored file may have sent it, or released its goods
}

// By the primary key and attempts_ticket_id.
const sqlRefundSent = `SELECT coalesce(wire_head, '{}'), EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND +receipt <> ''),
	EXISTS (SELECT 1 FROM attempts WHERE ticket_id = $1 AND ` + outbox.IsPresumed + `) FROM outbox WHERE id = $1`

func (tx *Tx) refundSent(ticket int64) (s refundSent, err error) {
	var head []byte
	_, err = tx.sql.Find(sqlRefundSent, []any{ticket}, &head, &s.recorded, &s.presumed)
	_ = json.Unmarshal(head, &s.letter) // a return on account has no ticket
	return s, err
}

// wayBack is how a return's goods get back into stock. The zero value is by releases that go out.
type wayBack struct {
	waits    bool          // for the end of the refund
	byRefund bool          // they are back
	ask      outbox.Reason // why a person must look before a release goes out
	unfreeze int64         // the ticket whose letter would restock again if it were retried
}

// wayBackOf chooses between a return's refund and its releases, so that only one of them puts the goods back.
func (tx *Tx) wayBackOf(orderID string, r book.Return) (wayBack, error) {
	var byReleases wayBack
	at, err := tx.placesOf(orderID)
	if err != nil {
		return wayBack{}, err
	}
	twice, err := tx.takenTwice(orderID, r, at)
	if err != nil {
		return wayBack{}, err
	}
	if twice { // the other warehouse has a count of its own, which no refund changes
		return byReleases, nil
	}
	refund, err := tx.refundOf(r)
	if err != nil {
		return wayBack{}, err
	}
	sent, err := tx.refundSent(refund.ID)
	if err != nil {
		return wayBack{}, err
	}
	// A frozen letter goes out as it is, whatever the targets are by now.
	mayRestock := sent.letter.Restocks || (at.refunds && !at.otherRelease)
	if !mayRestock && !at.releases { // neither way leads to the shop, so nothing can come twice
		return byReleases, nil
	}

	var facts outbox.ActionFacts
	if refund.ID != 0 {
		facts, err = tx.ticketFacts(refund.ID)
		if err != nil {
			return wayBack{}, err
		}
	}
	how, err := tx.ledgerHow(refund.Key)
	if err != nil {
		return wayBack{}, err
	}
	if sent.letter.Restocks && how == "remote" {
		return wayBack{byRefund: true}, nil
	}
	if mayRestock && mayYetBeMade(refund, facts) {
		return wayBack{waits: true}, nil
	}

	// The releases go out. A person looks first if the shop may have put the goods back all the same.
	w := byReleases
	if sent.letter.Restocks && !facts.Unknown { // a key in doubt must stay, or the refund might be made twice
		w.unfreeze = refund.ID
	}
	ownStock, err := tx.keepsOwnStock()
	if err != nil {
		return wayBack{}, err
	}
	if ownStock && !at.releases { // the release moves comanda's own level, which no act at the shop has moved for this return
		return w, nil
	}
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return wayBack{}, err
	}
	letterMayHaveArrived := sent.letter.Restocks && (sent.recorded || facts.Unknown)
	personRecorded := (refund.EffectType == outbox.Record && how == "by hand") || b.recordedByHand(r.Key)
	mayBeRefundedAtShop := sent.presumed || letterMayHaveArrived || personRecorded || b.paidAtShop(r.Key)
	switch {
	case b.GateGoods(book.LineBack, "", "", 0) != "":
		w.ask = whyRestockedByCancel
	case mayRestock && mayBeRefundedAtShop:
		w.ask = whyRestockedByRefund
	}
	return w, nil
}

// mayYetBeMade reports whether a refund is still on its way, or may turn out to have been made.
func mayYetBeMade(refund outbox.Ticket, facts outbox.ActionFacts) bool {
	switch refund.Status {
	case outbox.StatusPending, outbox.StatusProcessing:
		return true
	case outbox.StatusReview:
		return !facts.Failed()
	case outbox.StatusDead:
		return facts.Unknown
	}
	return false
}

// paidAtShop reports whether a return was paid in a way that may have been the shop's own button.
func (b *OrderBook) paidAtShop(key string) bool {
	return slices.ContainsFunc(b.Refunds, func(r book.Refund) bool {
		vouched := slices.ContainsFunc(r.Movements, func(m book.Movement) bool { return m.Teller == book.Person })
		paysIt := r.Counts && slices.Contains(r.Pays, key)
		mayBeAnothers := r.Origin != book.Ours || vouched // a person who vouches for ours may have seen the button's
		return paysIt && !r.Way.ByHand() && mayBeAnothers
	})
}

// sendBack takes a new release on its way.
func (tx *Tx) sendBack(key string, w wayBack) error {
	if w.unfreeze != 0 {
		if err := outbox.RetireKey(tx.outboxTx, w.unfreeze); err != nil {
			return err
		}
	}
	can, err := tx.CanRestock()
	if err != nil {
		return err
	}
	if w.ask.Cause.Code == "" && !can {
		w.ask = whyNoRelease
	}
	if !w.byRefund && w.ask.Cause.Code == "" { // so an ordinary release goes as an optimistic transaction, which can't read its id
		return nil
	}
	t, _, err := outbox.TicketByKey(tx.outboxTx, key)
	if err != nil {
		return err
	}
	if w.byRefund {
		_, err = tx.Remember(t.ID, outbox.LedgerRelease, ByShop)
		return err
	}
	_, err = outbox.ParkUnbegun(tx.outboxTx, t.ID, asParked(w.ask))
	return err
}

// goods is $goods in a target's formulas.
type goods struct {
	Lines    []goodsLine `json:"line_items"`
	All      bool        `json:"all"`      // the order is given back whole, or all that is left of it
	Restock  bool        `json:"restock"`  // this request is to put the lines back into the stock of the order's own shop
	Released bool        `json:"released"` // a release has told that shop of the lines
	Recorded bool        `json:"recorded"` // the target has a record of an earlier try

	Known []string `json:"known,omitempty"` // of a record: the shop's ids and our names of the order's other refunds
}

type goodsLine struct {
	PartLine
	Refs map[string]string `json:"refs,omitempty"`
}

// Goods is Outgoing.Goods for a refund, a record or a release, and "" for other tickets.
func (tx *Tx) Goods(t outbox.Ticket) (string, error) {
	refund := outbox.IsRefund(t.EffectType)
	if !refund && t.EffectType != outbox.Record && t.EffectType != outbox.TicketInventoryRelease {
		return "", nil
	}
	at, err := tx.placesOf(t.AggregateID)
	if err != nil {
		return "", err
	}
	g := goods{Lines: []goodsLine{}}
	switch {
	case refund:
		err = tx.goodsOfRefund(&g, t, at)
	case t.EffectType == outbox.Record:
		err = tx.goodsOfRecord(&g, t, at)
	default:
		follows, err := tx.followsShop(t)
		if err != nil {
			return "", err
		}
		g.Restock = at.releases && !follows // such a release undoes a movement of which the shop's order knows nothing
	}
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(g)
	return string(text), err
}

// goodsOfRefund fills in the goods of a refund's return. A refund of an order without a book has none.
func (tx *Tx) goodsOfRefund(g *goods, t outbox.Ticket, at stockPlaces) error {
	b, err := ReadBook(tx, t.AggregateID)
	if NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	r, _ := b.Return(t.Key)
	afterSimulation := r.Cause == book.ForReal
	if afterSimulation { // its goods are those of the return whose refund was only simulated
		r, _ = b.Return(r.Completes)
	}
	sale, err := tx.saleRefs(b.OrderID)
	if err != nil {
		return err
	}
	g.All = r.Cause == book.ForRefusal || r.Cause == book.ForTakingBack
	lines := r.Lines
	if g.All {
		lines = b.linesLeft()
	}
	for _, l := range lines {
		g.Lines = append(g.Lines, goodsLine{PartLine{SKU: l.SKU, Quantity: quantityOf(l.Quantity)}, sale.ofLine(l.SKU)})
	}
	sent, err := tx.refundSent(t.ID)
	if err != nil {
		return err
	}
	twice, err := tx.takenTwice(b.OrderID, r.Return, at)
	if err != nil {
		return err
	}
	released, err := tx.hasRelease(b.OrderID, r.Return)
	if err != nil {
		return err
	}
	g.Recorded = sent.recorded
	g.Released = released && at.releases
	if !at.refunds || len(lines) == 0 {
		return nil
	}

	someStayOut := slices.ContainsFunc(lines, func(l book.Line) bool { return !l.PutBack.Equal(l.Quantity) })
	ownStock, err := tx.keepsOwnStock()
	if err != nil {
		return err
	}
	releasedOnlyHere := ownStock && !at.releases
	// The goods may be back already: by a release, by the original of a restored file, or with the simulated refund.
	mayBeBack := (released && !releasedOnlyHere) || sent.presumed || afterSimulation
	switch {
	case r.Cause == book.ForRefusal: // a refused order has no lines that a release would take back
		g.Restock = true
	case r.Cause == book.ForTakingBack: // its lines get releases, which may reach the shop
		g.Restock = !at.releases
	case b.ShopsStock().None: // the shop has none of them out, so its refund would put back nothing
		g.Restock = false
	case r.Cause == book.ForPart && someStayOut: // a refund puts back all of its lines, or none
		g.Restock = false
	case twice: // its releases went out at once, and may have reached the shop
		g.Restock = !at.releases
	case at.otherRelease: // returned goods go to the other warehouse
		g.Restock = false
	default:
		g.Restock = !mayBeBack
	}
	return nil
}

func (b *OrderBook) linesLeft() (all []book.Line) {
	for _, a := range b.Articles {
		if !a.Left.IsZero() {
			all = append(all, book.Line{SKU: a.SKU, Quantity: a.Left})
		}
	}
	return all
}

// hasRelease reports whether a ticket exists that puts a line of this return back into the stock.
func (tx *Tx) hasRelease(orderID string, r book.Return) (bool, error) {
	for _, l := range r.Lines {
		_, found, err := outbox.ShopTicket(tx.outboxTx, outbox.TicketInventoryRelease, outbox.Key(outbox.LedgerRelease, orderID, l.SKU, r.ID))
		if err != nil {
			return false, err
		}
		if found {
			return true, nil
		}
	}
	return false, nil
}
