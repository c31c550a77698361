package shop

import (
	"encoding/json"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// A compensation takes an order back of which one line was rejected: lines that did not go out are discarded, each that
// did gets a release, and when no line is open the deposit is refunded. Every step happens in the transaction of its
// cause, so no kill comes between them.

const sqlStartCompensating = `UPDATE orders SET compensating = 1 WHERE order_id = $1 AND decision = 'inventory' AND compensating = 0`

// A line with an unknown outcome stays on the rail until that is cleared up. So does one that is in the ledger: it went
// out, and is released when its worker finds that.
const sqlDiscardLines = `UPDATE outbox SET status = 'discarded', processed_at = $2, detail = 'another line of its order was rejected', ended_seq = $3
	WHERE aggregate_id = $1 AND effect_type = '` + outbox.TicketInventorySync + `' AND status = 'pending'
	AND NOT EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND ` + outbox.IsUnknown + `)
	AND NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key)`

// Lines that went out already.
const sqlDoneLines = `SELECT ` + outbox.TicketColumns + ` FROM outbox WHERE aggregate_id = $1 AND effect_type = '` + outbox.TicketInventorySync + `' AND status = 'done' ORDER BY id`

// BuryLine is Bury for a line of an order that is to be taken back for its sake. An order that this file
// does not know, that was refunded or that was sold at the till is left as it is.
func (tx *Tx) BuryLine(token string, id int64, detail string) (bool, error) {
	t, err := tx.Ticket(id)
	if err != nil {
		return false, err
	}
	ok, err := tx.Bury(token, id, detail)
	if err != nil || !ok || t.EffectType != outbox.TicketInventorySync {
		return ok, err
	}
	if sold, err := tx.soldAtTill(t.AggregateID); err != nil || sold {
		return true, err
	}
	n, err := tx.sql.Exec(sqlStartCompensating, t.AggregateID)
	if err != nil || n == 0 {
		return true, err
	}
	if err := outbox.MindGapOf(tx.outboxTx, t.AggregateID); err != nil {
		return true, err
	}
	if err := tx.Log("relay", "order compensating", t.AggregateID, t.Key+" was rejected: "+detail); err != nil {
		return true, err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return true, err
	}
	if _, err := tx.sql.Exec(sqlDiscardLines, t.AggregateID, tx.Now(), seq); err != nil {
		return true, err
	}
	done, err := engine.Collect(tx.sql, sqlDoneLines, []any{t.AggregateID}, outbox.ScanTicket)
	if err != nil {
		return true, err
	}
	for _, line := range done {
		if err := tx.release(line); err != nil {
			return true, err
		}
	}
	return true, tx.lineEnded(t.AggregateID)
}

const sqlCompensating = `SELECT 1 FROM orders WHERE order_id = $1 AND compensating = 1`

// Compensating reports whether an order is being, or was, taken back.
func (tx *Tx) Compensating(orderID string) (bool, error) {
	return tx.sql.Find(sqlCompensating, []any{orderID}, new(int64))
}

// release puts the opposite of a line that went out on the rail.
func (tx *Tx) release(line outbox.Ticket) error {
	payload, err := tx.stockStillOut(line)
	if err != nil || payload == "" {
		return err
	}
	_, err = tx.InsertTickets(outbox.NewTicket{
		OrderID: line.AggregateID, EffectType: outbox.TicketInventoryRelease, Payload: payload, Key: ReleaseKey(line.Key),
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
const sqlFollowsLines = `SELECT EXISTS (SELECT 1 FROM orders WHERE compensating = 1) OR EXISTS (SELECT 1 FROM returns WHERE awaits_stock = 1),
	EXISTS (SELECT 1 FROM articles)`

// linesDone moves the stock of the done tickets. It releases those that are lines of a compensating order, or that a part
// refund puts back.
func (tx *Tx) linesDone(ids []int64) error {
	var releases, articles bool
	_, err := tx.sql.Find(sqlFollowsLines, nil, &releases, &articles)
	if err == nil && articles {
		err = tx.moveStock(ids)
	}
	if err != nil || !releases {
		return err
	}
	if err := tx.restockAwaiting(ids); err != nil {
		return err
	}
	lines, err := engine.Collect(tx.sql, sqlCompensatingLines, []any{engine.IDList(ids)}, outbox.ScanTicket)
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
	if err != nil || !compensating {
		return err
	}
	open, err := tx.sql.Find(sqlOpenLine, []any{orderID}, new(int64))
	if err != nil || open {
		return err
	}
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return err
	}
	r := book.Return{Key: outbox.Key(outbox.LedgerRefund, orderID), Cause: book.ForTakingBack, Amount: b.Left, ToAccount: money.Min(b.Left, b.OnCredit()), Promise: book.Stands, At: tx.Now()}
	if _, made := b.Return(r.Key); made {
		return nil
	}
	if !r.Money().IsZero() {
		_, err = tx.InsertTickets(outbox.NewTicket{OrderID: orderID, EffectType: outbox.TicketIssueRefund, Payload: RefundPayload(r.Money().String(), b.Currency), Key: r.Key})
	}
	if err == nil {
		r.Seq, err = tx.sql.Seq()
	}
	tx.touch(orderID)
	if err != nil {
		return err
	}
	return tx.insertReturns(OfOrder[book.Return]{orderID, r})
}

// RefundPayload is the payload of a refund; amount is exact decimal text with the currency's decimals.
func RefundPayload(amount, currency string) string {
	code, _ := json.Marshal(currency) // a string always can be
	return `{"amount":` + amount + `,"currency":` + string(code) + `}`
}
