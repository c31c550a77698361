package shop

import (
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/store/internal/outbox"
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
		how, err := tx.ledgerHow(outbox.Key(outbox.LedgerInventory, orderID, l.SKU))
		if twice := how == "remote" || how == "by hand" || (how == "" && at.otherLines); err != nil || twice {
			return twice, err
		}
	}
	return false, nil
}

// refundSent is what a refund's ticket has told its target so far.
type refundSent struct {
	letter   outbox.Letter // the frozen one
	recorded bool          // the target has given it an id, under any key
	presumed bool          // the original of a restored file may have sent it, or released its goods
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
	waits    bool   // for the end of the refund
	byRefund bool   // they are back
	ask      string // why a person must look before a release goes out
	unfreeze int64  // the ticket whose letter would restock again if it were retried
}

const lookFirst = ": look at the shop's stock, then settle this ticket as done, or retry it"

func (tx *Tx) wayBackOf(orderID string, r book.Return) (w wayBack, err error) {
	at, err := tx.placesOf(orderID)
	if err != nil {
		return w, err
	}
	if twice, err := tx.takenTwice(orderID, r, at); err != nil || twice {
		return w, err
	}
	t, _, err := outbox.TicketByKey(tx.outboxTx, r.Key)
	if err != nil {
		return w, err
	}
	sent, err := tx.refundSent(t.ID)
	mayRestock := sent.letter.Restocks || (at.refunds && !at.otherRelease)
	if err != nil || (!mayRestock && !at.releases) {
		return w, err
	}
	var s ticketFacts
	if t.ID != 0 {
		if s, err = tx.ticketFacts(t.ID); err != nil {
			return w, err
		}
	}
	how, err := tx.ledgerHow(r.Key)
	switch {
	case err != nil:
		return w, err
	case sent.letter.Restocks && how == "remote":
		return wayBack{byRefund: true}, nil
	case mayRestock && (t.Status == outbox.StatusPending || t.Status == outbox.StatusProcessing || (t.Status == outbox.StatusReview && !s.failed()) || (t.Status == outbox.StatusDead && s.unknown)):
		return wayBack{waits: true}, nil
	case sent.letter.Restocks && !s.unknown:
		w.unfreeze = t.ID
	}
	b, err := ReadBook(tx, orderID)
	switch {
	case err != nil:
	case b.GateGoods(book.LineBack, "", "", 0) != "":
		w.ask = "the shop has cancelled this order, and may have put its stock back" + lookFirst
	case mayRestock && (sent.presumed || (sent.letter.Restocks && (sent.recorded || s.unknown)) || b.paidAtShop(r.Key)):
		w.ask = "a refund at the shop may have put these articles back" + lookFirst
	}
	return w, err
}

// paidAtShop reports whether a return was paid in a way that may have been the shop's own button.
func (b *OrderBook) paidAtShop(key string) bool {
	return slices.ContainsFunc(b.Refunds, func(r book.Refund) bool {
		vouched := slices.ContainsFunc(r.Movements, func(m book.Movement) bool { return m.Teller == book.Person })
		return r.Counts && slices.Contains(r.Pays, key) && !r.Way.ByHand() && (r.Origin != book.Ours || vouched)
	})
}

// sendBack takes a new release on its way.
func (tx *Tx) sendBack(key string, w wayBack) error {
	t, _, err := outbox.TicketByKey(tx.outboxTx, key)
	if err == nil && w.unfreeze != 0 {
		err = outbox.RetireKey(tx.outboxTx, w.unfreeze)
	}
	if err != nil {
		return err
	}
	if w.byRefund {
		_, err = tx.Remember(t.ID, outbox.LedgerRelease, ByShop)
		return err
	}
	can, err := tx.CanRestock()
	if w.ask == "" && !can {
		w.ask = "no refund has put these articles back, and the settings have no [release]: put them back by hand, then settle this ticket as done"
	}
	if err != nil || w.ask == "" {
		return err
	}
	seq, err := tx.sql.Seq()
	if err == nil {
		_, err = tx.sql.Exec(sqlParkRefund, t.ID, nothingSent+w.ask, seq)
	}
	return err
}

// goods is $goods in a target's formulas.
type goods struct {
	Lines    []goodsLine `json:"line_items"`
	All      bool        `json:"all"`      // the order is given back whole, or all that is left of it
	Restock  bool        `json:"restock"`  // this request is to put the lines back into the stock of the order's own shop
	Released bool        `json:"released"` // a release has told that shop of the lines
	Recorded bool        `json:"recorded"` // the target has a record of an earlier try
}

type goodsLine struct {
	PartLine
	Refs map[string]string `json:"refs,omitempty"`
}

// Goods is Outgoing.Goods for a refund or a release, and "" for other tickets.
func (tx *Tx) Goods(t outbox.Ticket) (string, error) {
	refund := outbox.IsRefund(t.EffectType)
	if !refund && t.EffectType != outbox.TicketInventoryRelease {
		return "", nil
	}
	at, err := tx.placesOf(t.AggregateID)
	g := goods{Lines: []goodsLine{}}
	if err == nil && refund {
		err = tx.goodsOfRefund(&g, t, at)
	}
	g.Restock = g.Restock || (!refund && at.releases)
	if err != nil && !NoBook(err) {
		return "", err
	}
	text, err := json.Marshal(g)
	return string(text), err
}

func (tx *Tx) goodsOfRefund(g *goods, t outbox.Ticket, at stockPlaces) error {
	b, err := ReadBook(tx, t.AggregateID)
	if err != nil {
		return err
	}
	r, _ := b.Return(t.Key)
	again := r.Cause == book.ForReal
	if again {
		r, _ = b.Return(r.Completes)
	}
	sale, err := tx.saleRefs(b.OrderID)
	if err != nil {
		return err
	}
	lines := r.Lines
	if g.All = r.Cause == book.ForRefusal || r.Cause == book.ForTakingBack; g.All {
		lines = b.linesLeft()
	}
	for _, l := range lines {
		g.Lines = append(g.Lines, goodsLine{PartLine{SKU: l.SKU, Quantity: quantityOf(l.Quantity)}, sale.ofLine(l.SKU)})
	}
	sent, err := tx.refundSent(t.ID)
	g.Recorded = sent.recorded
	if err != nil {
		return err
	}
	twice, err := tx.takenTwice(b.OrderID, r.Return, at)
	if err != nil {
		return err
	}
	released, err := tx.hasRelease(b.OrderID, r.Return)
	g.Released = released && at.releases
	switch {
	case !at.refunds || len(lines) == 0:
	case g.All:
		g.Restock = !at.releases || r.Cause == book.ForRefusal
	case r.Cause == book.ForPart && slices.ContainsFunc(lines, func(l book.Line) bool { return !l.PutBack.Equal(l.Quantity) }):
	case twice:
		g.Restock = !at.releases
	default:
		g.Restock = !at.otherRelease && !released && !sent.presumed && !again
	}
	return err
}

func (b *OrderBook) linesLeft() (all []book.Line) {
	for _, a := range b.Articles {
		if !a.Left.IsZero() {
			all = append(all, book.Line{SKU: a.SKU, Quantity: a.Left})
		}
	}
	return all
}

func (tx *Tx) hasRelease(orderID string, r book.Return) (bool, error) {
	for _, l := range r.Lines {
		if _, found, err := outbox.TicketByKey(tx.outboxTx, outbox.Key(outbox.LedgerRelease, orderID, l.SKU, r.ID)); err != nil || found {
			return found, err
		}
	}
	return false, nil
}
