package restore

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// ReadClosed is backup.Above.ReadClosed.
func ReadClosed(ctx context.Context, path string) (backup.KeepClosed, error) {
	closed, err := closedIn(ctx, path, false)
	return func(tx *outbox.Tx) (backup.GapRefunds, error) { return shop.KeepClosed(shop.In(tx), closed) }, err
}

// ReadClosedAndSent is backup.Above.ReadClosedAndSent.
func ReadClosedAndSent(ctx context.Context, path string) (backup.KeepClosed, error) {
	closed, err := closedIn(ctx, path, true)
	for i := range closed {
		closed[i].OfInterim = true
	}
	return func(tx *outbox.Tx) (backup.GapRefunds, error) { return shop.KeepClosed(shop.In(tx), closed) }, err
}

// replacedFile reads the file that a restore replaces. It may be damaged or of an older schema, so it is neither opened nor
// upgraded, and only the rows that are needed are read.
type replacedFile struct {
	ctx      context.Context
	conn     *sql.Conn
	withSent bool // refunds that it has sent count as closed too
	hasCodes bool // schema step 53 has filled them in; an older file has only sentences
}

func (f replacedFile) each(text string, args []any, row func(scan func(...any) error) error) error {
	return db.EachRow(f.ctx, f.conn, text, args, row)
}

const sqlReplacedHas = `SELECT 1 FROM sqlite_schema WHERE name = $1`

func (f replacedFile) has(table string) bool {
	return f.conn.QueryRowContext(f.ctx, sqlReplacedHas, table).Scan(new(int64)) == nil
}

// The step adds this column last, in the transaction that fills the others.
const sqlReplacedHasCodes = `SELECT 1 FROM pragma_table_info('operator_log') WHERE name = 'was_cause_args'`

// closedIn lists the refunds that a file has closed without sending them, or withSent in any way. After an error it
// returns those that it had read.
func closedIn(ctx context.Context, path string, withSent bool) (all []shop.ClosedRefund, err error) {
	err = db.InspectRemains(ctx, path, func(conn *sql.Conn) error {
		f := replacedFile{ctx: ctx, conn: conn, withSent: withSent}
		f.hasCodes = conn.QueryRowContext(ctx, sqlReplacedHasCodes).Scan(new(int64)) == nil
		// One damaged table does not keep the others from being read.
		var ticketsErr, partsErr, bookErr error
		all, ticketsErr = f.closedTickets()
		if f.has("part_refunds") {
			all, partsErr = f.addParts(all)
		}
		if f.has("remarks") {
			all, bookErr = f.addBook(all)
		}
		return cmp.Or(ticketsErr, partsErr, bookErr)
	})
	return all, err
}

// either chooses between a statement and its twin for a file without codes.
func (f replacedFile) either(withCodes, without string) string {
	if f.hasCodes {
		return withCodes
	}
	return without
}

const (
	fromClosedTickets = `, t.id, t.aggregate_id, t.idempotency_key, coalesce(t.payload, ''), t.status = 'done', coalesce(t.processed_at, 0) FROM outbox AS t
	WHERE ` + outbox.IsRefundType + ` AND (t.status = 'discarded' OR t.status = 'done' AND EXISTS (SELECT 1 FROM ledger WHERE effect_key = t.idempotency_key AND (how = 'by hand' OR $1 AND how <> 'local'))) ORDER BY t.id`
	sqlClosedTickets    = `SELECT t.cause = '` + string(outbox.CauseReplaced) + `' AND t.cause_args = ''` + fromClosedTickets
	sqlOldClosedTickets = `SELECT t.detail = 'it was not sent: its return is paid in another way, or under another key'` + fromClosedTickets
)

// closedTickets takes a ticket that is done as paid in full, with no way of payment.
func (f replacedFile) closedTickets() (all []shop.ClosedRefund, err error) {
	err = f.each(f.either(sqlClosedTickets, sqlOldClosedTickets), []any{f.withSent}, func(scan func(...any) error) error {
		var c shop.ClosedRefund
		var payload string
		var byHand, replaced bool
		var at int64
		if err := scan(&replaced, &c.TicketID, &c.OrderID, &c.Key, &payload, &byHand, &at); err != nil {
			return err
		}
		c.Amount, c.Currency = shop.RefundMoney(payload)
		said := book.Remark{Says: book.Closed, Return: c.Key, Word: shop.ClosedDiscarded}
		amount, err := money.Parse(c.Amount)
		readable := err == nil
		if byHand && readable {
			said = shop.PaidBy(c.Key, amount, book.Movement{OwnID: "restored " + c.Key, At: at})
		} else if replaced {
			said = shop.PaidBy(c.Key, money.Amount{}, book.Movement{})
		}
		c.Remarks = []book.Remark{said}
		all = append(all, c)
		return nil
	})
	return all, err
}

const sqlReplacedParts = `SELECT order_id, effect_key, refund_id, amount, to_account, line_items, restock, state = 'undone',
	coalesce((SELECT currency FROM orders WHERE order_id = p.order_id), '') FROM part_refunds AS p ORDER BY seq`

// addParts gives the closed parts their returns, and adds the undone ones that had no ticket.
func (f replacedFile) addParts(all []shop.ClosedRefund) ([]shop.ClosedRefund, error) {
	byKey := map[string]int{}
	for i, c := range all {
		byKey[c.Key] = i
	}
	err := f.each(sqlReplacedParts, nil, func(scan func(...any) error) error {
		var c shop.ClosedRefund
		var toAccount, lines string
		var undone bool
		r := book.Return{Cause: book.ForPart, Promise: book.Stands}
		if err := scan(&c.OrderID, &c.Key, &r.ID, &c.Amount, &toAccount, &lines, &r.Restock, &undone, &c.Currency); err != nil {
			return err
		}
		c.Remarks = []book.Remark{{Says: book.Closed, Return: c.Key, Word: shop.ClosedUndone}}
		i, closed := byKey[c.Key]
		switch {
		case undone && closed:
			all[i] = c
		case undone:
			all = append(all, c)
		case closed:
			r.Key = c.Key
			all[i].Part = readablePart(r, c.Amount, toAccount, lines)
		}
		return nil
	})
	return all, err
}

// readablePart completes a part's return from its stored texts. It returns nil if one can't be read: the refund stays
// closed all the same.
func readablePart(r book.Return, amount, toAccount, lines string) *book.Return {
	var err error
	if r.Amount, err = money.Parse(amount); err != nil {
		return nil
	}
	if r.ToAccount, err = money.Parse(toAccount); err != nil {
		return nil
	}
	if err := json.Unmarshal([]byte(lines), &r.Lines); err != nil {
		return nil
	}
	return &r
}

const (
	stillToClose = `order_id, effect_key, word, names, amount, at FROM remarks AS r WHERE says = 'closed'
	AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = r.effect_key AND (status = 'done' OR status = 'discarded' OR EXISTS
		(SELECT 1 FROM operator_log WHERE subject = 'ticket ' || CAST(outbox.id AS TEXT) AND `
	sqlStillToClose    = `SELECT ` + stillToClose + `act = '` + string(outbox.LogClosedAgain) + `'))) ORDER BY seq`
	sqlOldStillToClose = `SELECT ` + stillToClose + `action = 'ticket closed as before the restore'))) ORDER BY seq`
)

// addBook names the refunds that paid each return, and adds what an earlier restore had still to close.
func (f replacedFile) addBook(all []shop.ClosedRefund) ([]shop.ClosedRefund, error) {
	for i, c := range all {
		if c.Remarks[0].Word != shop.ClosedPaid {
			continue
		}
		payers, err := f.payers(c)
		if err != nil {
			return all, err
		}
		if len(payers) > 0 {
			all[i].Remarks = payers
		}
	}
	err := f.each(f.either(sqlStillToClose, sqlOldStillToClose), nil, func(scan func(...any) error) error {
		var orderID string
		var r book.Remark
		if err := shop.ScanClosed(func(into ...any) error { return scan(append([]any{&orderID}, into...)...) }, &r); err != nil {
			return err
		}
		if len(all) == 0 || all[len(all)-1].Key != r.Return {
			all = append(all, shop.ClosedRefund{GapRefund: backup.GapRefund{OrderID: orderID, Key: r.Return}})
		}
		all[len(all)-1].Remarks = append(all[len(all)-1].Remarks, r)
		return nil
	})
	return all, err
}

const (
	// The replaced file may be of an older release.
	sqlReplacedMovements = `SELECT ` + shop.OlderMovementColumns + ` FROM movements WHERE order_id = $1 ORDER BY seq`
	sqlReplacedRemarks   = `SELECT seq, says, effect_key, refund, other FROM remarks WHERE order_id = $1 AND refund <> 0 ORDER BY seq`
)

// payers are the refunds, made elsewhere or noted by a person, that pay a return.
func (f replacedFile) payers(c shop.ClosedRefund) (all []book.Remark, err error) {
	facts := book.Facts{Order: book.Order{ID: c.OrderID, Currency: c.Currency}}
	args := []any{c.OrderID}
	err = f.each(sqlReplacedMovements, args, func(scan func(...any) error) error {
		var m book.Movement
		err := shop.ScanMovement(scan, &m)
		facts.Movements = append(facts.Movements, m)
		return err
	})
	if err != nil {
		return nil, err
	}
	err = f.each(sqlReplacedRemarks, args, func(scan func(...any) error) error {
		var r book.Remark
		err := scan(&r.Seq, (*string)(&r.Says), &r.Return, &r.Refund, &r.With)
		facts.Remarks = append(facts.Remarks, r)
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, r := range book.State(facts).Refunds {
		if !r.Counts || !slices.Contains(r.Pays, c.Key) {
			continue
		}
		note := book.Movement{GatewayID: r.Reference, OwnID: "restored " + shop.Digits(r.ID), At: r.At}
		if i := slices.IndexFunc(r.Movements, func(m book.Movement) bool { return m.Teller == book.Person }); i >= 0 {
			m := r.Movements[i]
			note.Way, note.GatewayID, note.OwnID, note.Key = m.Way, m.GatewayID, m.OwnID, m.Key
		}
		all = append(all, shop.PaidBy(c.Key, r.Amount, note))
	}
	return all, nil
}
