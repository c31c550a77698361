package shop

import (
	"encoding/json"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A compensation takes an order back of which one line was rejected: lines that did not go out are discarded, each that
// did gets a release, and when no line is open the deposit is refunded. Every step happens in the transaction of its
// cause, so no kill comes between them.

const sqlStartCompensating = `UPDATE orders SET compensating = 1 WHERE order_id = $1 AND decision = 'inventory' AND compensating = 0`

// Lines that went out already.
const sqlDoneLines = `SELECT ` + outbox.TicketColumns + ` FROM outbox WHERE aggregate_id = $1 AND effect_type = '` + outbox.TicketInventorySync + `' AND status = 'done' ORDER BY id`

// MarkLineDeadFor is MarkDeadFor for a line of an order that is to be taken back for its sake. An order that this file
// does not know, that was refunded, that was sold at the till or whose stock has followed its shop is left as it is.
func (tx *Tx) MarkLineDeadFor(token string, id int64, why outbox.Reason) (bool, error) {
	t, err := tx.Ticket(id)
	if err != nil {
		return false, err
	}
	ours, err := tx.MarkDeadFor(token, id, why)
	if err != nil {
		return ours, err
	}
	if !ours || t.EffectType != outbox.TicketInventorySync {
		return ours, nil
	}
	return true, tx.takeBack(t, why)
}

// takeBack begins the compensation of a rejected line's order.
func (tx *Tx) takeBack(rejected outbox.Ticket, why outbox.Reason) error {
	orderID := rejected.AggregateID
	sold, err := tx.soldAtTill(orderID)
	if err != nil {
		return err
	}
	if sold {
		return nil
	}
	followed, err := tx.sql.Find(sqlHasFollowed, []any{orderID}, new(int64))
	if err != nil {
		return err
	}
	if followed { // other pieces are out than were decided, and releasing its lines would put some back twice
		return nil
	}
	begun, err := tx.sql.Exec(sqlStartCompensating, orderID)
	if err != nil {
		return err
	}
	if begun == 0 {
		return nil
	}
	if err := outbox.PresumeSentOf(tx.outboxTx, orderID); err != nil {
		return err
	}
	line := outbox.OperatorAction{Who: "relay", Code: outbox.LogOnOrder, Action: "order compensating", Subject: orderID,
		Detail: rejected.Key + " was rejected: " + why.Detail, Args: outbox.Says("line_rejected", "ticket", Digits(rejected.ID)), WasReason: why}
	if err := tx.LogAct(line); err != nil {
		return err
	}
	if err := outbox.DiscardLines(tx.outboxTx, orderID); err != nil {
		return err
	}
	done, err := db.Collect(tx.sql, sqlDoneLines, []any{orderID}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	for _, line := range done {
		if err := tx.release(line); err != nil {
			return err
		}
	}
	return tx.lineEnded(orderID)
}

const sqlCompensating = `SELECT 1 FROM orders WHERE order_id = $1 AND compensating = 1`

// Compensating reports whether an order is being, or was, taken back.
func (tx *Tx) Compensating(orderID string) (bool, error) {
	return tx.sql.Find(sqlCompensating, []any{orderID}, new(int64))
}

// release puts the opposite of a line that went out on the rail.
func (tx *Tx) release(line outbox.Ticket) error {
	payload, err := tx.stockStillOut(line)
	if err != nil {
		return err
	}
	if payload == "" {
		return nil
	}
	_, _, err = outbox.InsertShopTicket(tx.outboxTx, outbox.NewTicket{
		AggregateID: line.AggregateID, EffectType: outbox.TicketInventoryRelease, Payload: payload, Key: ReleaseKey(line.Key),
	})
	return err
}

// ReleaseKey makes "release:ORD-1:SKU-9" of "inventory:ORD-1:SKU-9"; a line that was put in by hand may be
// called otherwise.
func ReleaseKey(key string) string {
	if rest, ok := strings.CutPrefix(key, outbox.LedgerInventory+":"); ok {
		return outbox.LedgerRelease + ":" + rest
	}
	return outbox.LedgerRelease + ":" + key
}

// For every settlement: the lines of compensating orders among the tickets, by orders_compensating.
const sqlCompensatingLines = `SELECT ` + outbox.TicketColumns + ` FROM outbox WHERE id IN (SELECT value FROM json_each($1))
	AND effect_type = '` + outbox.TicketInventorySync + `' AND status = 'done'
	AND aggregate_id IN (SELECT order_id FROM orders WHERE compensating = 1) ORDER BY id`

// sqlFollowsLines is all that done tickets cost a shop without articles, and with no order to take back.
const sqlFollowsLines = `SELECT EXISTS (SELECT 1 FROM orders WHERE compensating = 1) OR EXISTS (SELECT 1 FROM returns WHERE awaits_stock = 1)
	OR EXISTS (SELECT 1 FROM stock_waits),
	EXISTS (SELECT 1 FROM articles)`

// linesDone moves the stock of the done tickets. It releases those that are lines of a compensating order, or that a part
// refund puts back.
func (tx *Tx) linesDone(ids []int64) error {
	var releases, articles bool
	if _, err := tx.sql.Find(sqlFollowsLines, nil, &releases, &articles); err != nil {
		return err
	}
	if articles {
		if err := tx.moveStock(ids); err != nil {
			return err
		}
	}
	if !releases {
		return nil
	}
	if err := tx.restockAwaiting(ids); err != nil {
		return err
	}
	if err := tx.touchWaitingStock(ids); err != nil {
		return err
	}
	lines, err := db.Collect(tx.sql, sqlCompensatingLines, []any{db.IDList(ids)}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	for _, line := range lines {
		if err := tx.release(line); err != nil {
			return err
		}
		if err := tx.lineEnded(line.AggregateID); err != nil {
			return err
		}
	}
	return nil
}

const sqlOpenLine = `SELECT 1 FROM outbox WHERE aggregate_id = $1 AND effect_type = '` + outbox.TicketInventorySync + `'
	AND status IN ('pending', 'processing', 'review') LIMIT 1`

// lineEnded is told when a line of an order came to its end: in a compensating order the last one has the
// rest of the deposit refunded, or the share of an unpaid order returned.
func (tx *Tx) lineEnded(orderID string) error {
	compensating, err := tx.Compensating(orderID)
	if err != nil {
		return err
	}
	if !compensating {
		return nil
	}
	open, err := tx.sql.Find(sqlOpenLine, []any{orderID}, new(int64))
	if err != nil {
		return err
	}
	if open {
		return nil
	}
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return err
	}
	r := book.Return{Key: outbox.Key(outbox.LedgerRefund, orderID), Cause: book.ForTakingBack, Amount: b.Left, ToAccount: money.Min(b.Left, b.OnCredit()), Promise: book.Stands, At: tx.Now()}
	made := slices.ContainsFunc(b.Returns, func(other book.Promised) bool { return outbox.UsualKey(other.Key) == r.Key })
	if made {
		return nil
	}
	if !r.Money().IsZero() {
		r.Key, _, err = outbox.InsertShopTicket(tx.outboxTx, outbox.NewTicket{AggregateID: orderID, EffectType: outbox.TicketIssueRefund, Payload: RefundPayload(r.Money().String(), b.Currency), Key: r.Key})
		if err != nil {
			return err
		}
	}
	r.Seq, err = tx.sql.Seq()
	if err != nil {
		return err
	}
	tx.touch(orderID)
	return tx.insertReturns(OfOrder[book.Return]{orderID, r})
}

// RefundPayload is the payload of a refund; amount is exact decimal text with the currency's decimals.
func RefundPayload(amount, currency string) string {
	code, _ := json.Marshal(currency) // a string always can be
	return `{"amount":` + amount + `,"currency":` + string(code) + `}`
}
