package shop

import (
	"encoding/json"
	"slices"
	"strconv"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// An edit, a cancellation, a reopening or a refund that restocks changes how many pieces should be out for an order
// (stock_out.go). The stock follows by the difference between that and what has moved so far, so no order of such acts moves
// a piece twice. Where the shop keeps the stock it has made that movement itself, and only what it has put back or taken
// twice is corrected. TestStockFollowsAnyOrderOfActs in handlers/app holds this.

// follower moves the stock of one order.
type follower struct {
	tx    *Tx
	b     *OrderBook
	stock *orderStock
	moves []book.StockMove
	waits bool // for the end of a ticket
}

const (
	sqlStockWaits   = `INSERT INTO stock_waits (order_id) VALUES ($1) ON CONFLICT DO NOTHING`
	sqlStockWaitsNo = `DELETE FROM stock_waits WHERE order_id = $1`
)

// followStock adds the movements that an order's stock lacks, and brings b up to date with them.
func (tx *Tx) followStock(b *OrderBook) error {
	shopHasSpoken := slices.ContainsFunc(b.Rows.Remarks, func(r book.Remark) bool { return r.Says == book.Out || r.Says == book.Edited })
	if !shopHasSpoken {
		return nil
	}
	if b.Rows.Order.Standing != book.Accepted { // it gets all its goods back with its own refund
		return tx.sql.Do(sqlStockWaitsNo, b.OrderID)
	}
	pieces, err := tx.readStock(b)
	if err != nil {
		return err
	}
	f := &follower{tx: tx, b: b, stock: pieces, moves: b.StockMoves()}
	for _, a := range pieces.articles {
		if err := f.followChange(a); err != nil {
			return err
		}
		if err := f.keepFromTwice(a); err != nil {
			return err
		}
		if err := f.putRetakenBack(a); err != nil {
			return err
		}
	}
	if err := f.noteWaiting(); err != nil {
		return err
	}
	if len(f.moves) == len(b.StockMoves()) {
		return nil
	}
	fresh, err := ReadBook(tx, b.OrderID) // the gate must know the new tickets for what they are
	if err != nil {
		return err
	}
	*b = *fresh
	return nil
}

// noteWaiting has the order followed again when one of its tickets is done, or no longer.
func (f *follower) noteWaiting() error {
	if f.waits {
		return f.tx.sql.Do(sqlStockWaits, f.b.OrderID)
	}
	return f.tx.sql.Do(sqlStockWaitsNo, f.b.OrderID)
}

// moved adds up an article's movements of some reasons.
func (f *follower) moved(sku string, reasons ...book.Following) (sum money.Amount) {
	for _, m := range f.moves {
		if m.SKU == sku && slices.Contains(reasons, m.For) {
			sum = sum.Add(m.More)
		}
	}
	return sum
}

// followChange has as many pieces out as should be. It waits for the decided line, which may yet be rejected.
func (f *follower) followChange(a *articleStock) error {
	more := a.beyondTickets().Sub(f.moved(a.sku, book.ForChange, book.ForUnsent))
	if more.IsZero() {
		return nil
	}
	wentOut, err := f.tx.wentOut(f.b.OrderID, a.sku)
	if err != nil {
		return err
	}
	if !wentOut && !a.Decided.IsZero() {
		return f.awaitLine(a)
	}
	m := book.StockMove{For: book.ForChange, SKU: a.sku, More: more}
	moves, err := f.movesHere()
	if err != nil {
		return err
	}
	if !moves {
		return f.note(m)
	}
	return f.move(m)
}

// wentOut reports whether an article's decided line is behind it. Any movement that follows the shop says so too: the line
// may have been discarded, or the article added later.
func (tx *Tx) wentOut(orderID, sku string) (bool, error) {
	key, err := tx.lineKey(orderID, sku)
	if err != nil {
		return false, err
	}
	done, err := tx.inLedger(key)
	if err != nil {
		return false, err
	}
	if done {
		return true, nil
	}
	moves, err := db.Collect(tx.sql, sqlMovedNames, []any{orderID}, db.ScanText)
	return slices.ContainsFunc(moves, func(names string) bool {
		var quantityAndSKU [2]string
		_ = json.Unmarshal([]byte(names), &quantityAndSKU) // an unreadable remark names no article
		return quantityAndSKU[1] == sku
	}), err
}

// awaitLine leaves an article until its line is done. A line of which no piece is wanted any more is discarded, if there is no
// money to decide about. Otherwise the gate stops it, and the person who decides may send it after all.
func (f *follower) awaitLine(a *articleStock) error {
	line, found, err := outbox.ShopTicket(f.tx.outboxTx, outbox.TicketInventorySync, outbox.Key(outbox.LedgerInventory, f.b.OrderID, a.sku))
	if err != nil {
		return err
	}
	if !found || line.Status == outbox.StatusDiscarded {
		return nil
	}
	if err := outbox.PresumeSentOf(f.tx.outboxTx, f.b.OrderID); err != nil { // before the line is taken for unsent
		return err
	}
	left, err := f.tx.mayHaveLeft(line.Key)
	if err != nil {
		return err
	}
	restockedInFull := !f.b.Cancelled && !a.Uncounted
	noMoneyLeft := f.b.NeverPaid() || (f.b.Cancelled && f.b.Left.IsZero())
	needsNoPerson := a.Sold.IsZero() || noMoneyLeft || restockedInFull
	unwanted := a.shouldBeOut().IsZero() && a.putBack.IsZero() // a return's release waits for its line
	if left || !unwanted || !needsNoPerson {
		f.waits = true
		return nil
	}
	if err := f.tx.discard(line, whyCancelled); err != nil {
		return err
	}
	return f.note(book.StockMove{For: book.ForUnsent, SKU: a.sku, More: a.Decided.Neg()})
}

const sqlHasArticles = `SELECT 1 FROM articles LIMIT 1`

// keepsOwnStock reports whether the levels of this database's articles are the stock.
func (tx *Tx) keepsOwnStock() (bool, error) {
	levelsCount, err := stock.In(tx.outboxTx).KeepsStock()
	if err != nil {
		return false, err
	}
	if !levelsCount {
		return false, nil
	}
	return tx.sql.Find(sqlHasArticles, nil, new(int64))
}

// movesHere reports whether a change at the shop needs a ticket. It does not if the shop keeps the stock, or if nobody does.
func (f *follower) movesHere() (bool, error) {
	if f.stock.at.lines || f.wasFollowedByHand() {
		return false, nil
	}
	warehouse, err := f.tx.Target(outbox.LedgerInventory)
	if err != nil {
		return false, err
	}
	if warehouse.Real() {
		return true, nil
	}
	return f.tx.keepsOwnStock()
}

// wasFollowedByHand reports whether the shop's last change is from before comanda followed any. The manual had a person correct
// the stock then, so an old order that is read again must not move it.
func (f *follower) wasFollowedByHand() bool {
	s := f.stock
	changedBefore := s.shop.At != 0 && s.shop.At <= s.since
	cancelledBefore := f.b.Cancelled && f.b.CancelledAt <= s.since
	return s.since != 0 && (changedBefore || cancelledBefore)
}

// keepFromTwice sees to the stock of the order's own shop. A release that the shop has made needless is done without a
// request. Pieces that are back twice all the same are taken out again.
func (f *follower) keepFromTwice(a *articleStock) error {
	if !f.stock.at.shopGetsBack() || a.Uncounted {
		return nil
	}
	corrected := f.moved(a.sku, book.ForTwice)
	outAtShop := a.Out.Sub(a.beside).Add(corrected)
	if len(a.unsent) > 0 && !outAtShop.Above(a.shouldBeOut()) {
		return f.leaveReleases(a.unsent)
	}
	if a.underWay {
		f.waits = true
		return nil
	}
	if a.untold { // nothing is taken out on a guess, and nothing that was is put back
		return nil
	}
	more := a.backTwice().Sub(corrected)
	if more.IsZero() || !f.stock.at.lines {
		return nil
	}
	return f.move(book.StockMove{For: book.ForTwice, SKU: a.sku, More: more})
}

// putRetakenBack sees to the stock of a shop that takes restocked pieces again. Of three mugs one was refunded and restocked,
// and the reopened order takes three. That mug goes back beside the order. It is taken out again once the shop puts it back
// too, by an edit or a further cancellation.
func (f *follower) putRetakenBack(a *articleStock) error {
	shopKeepsStock := f.stock.at.lines && f.stock.at.shopGetsBack()
	if !shopKeepsStock || a.Uncounted {
		return nil
	}
	more := a.outTwice().Neg().Sub(f.moved(a.sku, book.ForRetaken))
	if more.IsZero() {
		return nil
	}
	m := book.StockMove{For: book.ForRetaken, SKU: a.sku, More: more}
	if f.wasFollowedByHand() {
		return f.note(m)
	}
	return f.move(m)
}

// leaveReleases marks releases done whose pieces the shop has put back, and has the order followed again.
func (f *follower) leaveReleases(releases []outbox.Ticket) error {
	if err := outbox.PresumeSentOf(f.tx.outboxTx, f.b.OrderID); err != nil { // before any is taken for unsent
		return err
	}
	for _, t := range releases {
		left, err := f.tx.mayHaveLeft(t.Key)
		if err != nil {
			return err
		}
		if left || t.Status == outbox.StatusDead { // a person has that one
			f.waits = true
			continue
		}
		if _, err := f.tx.Remember(t.ID, outbox.LedgerRelease, ByShop); err != nil {
			return err
		}
		f.tx.touch(f.b.OrderID)
	}
	return nil
}

// note adds a movement to the book.
func (f *follower) note(m book.StockMove) error {
	f.moves = append(f.moves, m)
	return f.tx.Remark(f.b.OrderID, m.Remark())
}

// move adds a movement with its ticket. Its key has one part more than that of a return's release, so the two never meet.
func (f *follower) move(m book.StockMove) error {
	refs, err := f.refsOfLine(m.SKU)
	if err != nil {
		return err
	}
	t := outbox.NewTicket{AggregateID: f.b.OrderID, EffectType: outbox.TicketInventorySync}
	ledger, quantity := outbox.LedgerInventory, m.More
	comesBack := m.More.Sign() < 0
	if comesBack {
		t.EffectType, ledger, quantity = outbox.TicketInventoryRelease, outbox.LedgerRelease, m.More.Neg()
	}
	m.Key, err = outbox.ShopKey(f.tx.outboxTx, t.EffectType, outbox.Key(ledger, f.b.OrderID, m.SKU, "shop", strconv.Itoa(len(f.moves)+1)))
	if err != nil {
		return err
	}
	payload, _ := json.Marshal(goodsLine{PartLine{SKU: m.SKU, Quantity: quantityOf(quantity.Short())}, refs}) // texts always can be
	t.Key, t.Payload = m.Key, string(payload)
	if err := f.note(m); err != nil {
		return err
	}
	if !comesBack {
		_, _, err := outbox.InsertShopTicket(f.tx.outboxTx, t)
		return err
	}
	// If releases go to the order's shop, that has these pieces back already, and only comanda's own level lacks them.
	return f.tx.addRelease(t, wayBack{byRefund: m.For == book.ForChange && f.stock.at.releases})
}

// refsOfLine are the vendor's ids of an article. Of one that was edited away, only the ticket that took it still has them.
func (f *follower) refsOfLine(sku string) (map[string]string, error) {
	sale, err := f.tx.saleRefs(f.b.OrderID)
	if err != nil {
		return nil, err
	}
	refs := sale.ofLine(sku)
	if refs != nil {
		return refs, nil
	}
	key := outbox.Key(outbox.LedgerInventory, f.b.OrderID, sku)
	for _, m := range f.moves {
		if m.SKU == sku && m.Key != "" && m.More.Sign() > 0 { // an edit may have added the article
			key = m.Key
		}
	}
	line, _, err := outbox.ShopTicket(f.tx.outboxTx, outbox.TicketInventorySync, key)
	return ownRefs(line), err
}

// By remarks_order.
const sqlShopHasSpoken = `SELECT 1 FROM remarks WHERE order_id = $1 AND says IN ('` + string(book.Out) + `', '` + string(book.Edited) + `')`

// touchStockOf is told of a ticket on which a person has acted. A change may have waited for it, or may have to again.
func (tx *Tx) touchStockOf(t outbox.Ticket) error {
	if t.EffectType != outbox.TicketInventorySync && t.EffectType != outbox.TicketInventoryRelease {
		return nil
	}
	spoken, err := tx.sql.Find(sqlShopHasSpoken, []any{t.AggregateID}, new(int64))
	if spoken {
		tx.touch(t.AggregateID)
	}
	return err
}

// By the primary keys.
const sqlStockWaitsFor = `SELECT DISTINCT aggregate_id || '' FROM outbox WHERE id IN (SELECT value FROM json_each($1))
	AND EXISTS (SELECT 1 FROM stock_waits AS w WHERE w.order_id = outbox.aggregate_id)`

// touchWaitingStock is told of tickets that have become done.
func (tx *Tx) touchWaitingStock(ids []int64) error {
	orders, err := db.Collect(tx.sql, sqlStockWaitsFor, []any{db.IDList(ids)}, db.ScanText)
	tx.touch(orders...)
	return err
}

// followsShop reports whether a ticket is that of a movement which follows the order's shop.
func (tx *Tx) followsShop(t outbox.Ticket) (bool, error) {
	return tx.sql.Find(sqlFollowsShop, []any{t.AggregateID, t.Key}, new(int64))
}

// By remarks_order.
const (
	sqlHasFollowed = `SELECT 1 FROM remarks WHERE order_id = $1 AND says = '` + string(book.Moved) + `'`
	sqlFollowsShop = sqlHasFollowed + ` AND effect_key = $2`
	sqlMovedNames  = `SELECT names FROM remarks WHERE order_id = $1 AND says = '` + string(book.Moved) + `'`
)
