package upgrade

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A schema step makes the tables of the book. Their rows for older orders are made here, since that takes arithmetic and
// JSON. The step leaves a cursor, each batch moves it in the batch's own transaction, and the last one removes it. So a kill
// repeats one batch at most, several processes share the work, and Open returns no database that has a cursor.

// Versions of the schema.
const (
	BookSchema       = 33 // from it on there is a book
	OldReadingSchema = 47 // of the release that read the book as package oldbook does
	ReadingSchema    = 52 // its step has the sums of that release kept
	OldProfitSchema  = 71 // of the release whose reports read neither the day's totals nor the stock
)

// fillPass is one walk over the older rows. step carries the next few after a cursor, and returns "" at the end.
type fillPass struct {
	of   string
	step func(tx *transaction, after string) (next string, err error)
}

// fillPasses are in an order that a cursor on disk relies on. Deliveries find their order by the names of its payment, and
// questions follow from all rows.
func fillPasses() []fillPass {
	return []fillPass{{"orders", (*transaction).carryOrders}, {"sales that wait", (*transaction).carryHeldSales}, {"vendors' news", (*transaction).carryDeliveries},
		{"open questions", (*transaction).carryQuestions}, {"refunds that can still fail", (*transaction).carryRechecks},
		{"the sums of orders", (*transaction).carryReadings}, {"questions that have lapsed", (*transaction).askAnew},
		{"warnings of double payments", (*transaction).reviseWarnings}}
}

const (
	// SQLBookCursor has a row while the upgrade to the book is unfinished.
	SQLBookCursor     = `SELECT pass, last FROM book_cursor WHERE pass <> ` + scrubPass
	sqlMoveBookCursor = `UPDATE book_cursor SET pass = $1, last = $2`
	sqlDropBookCursor = `DELETE FROM book_cursor`
)

// FillBook ends an upgrade to the book, if one is unfinished.
func FillBook(ctx context.Context, database *shop.DB) error {
	if outbox.SchemaVersion(shop.OutboxOf(database)) < ReadingSchema { // only a comparison of sums opens it so
		return nil
	}
	failed := func(err error) error { return fmt.Errorf("fill the book of money in %s: %w", database.Path(), err) }
	var unfinished bool
	err := view(ctx, database, func(tx *transaction) (err error) {
		unfinished, err = tx.sql.Find(SQLBookCursor, nil, new(int64), new(string))
		return err
	})
	if err != nil {
		return failed(err)
	}
	if !unfinished {
		return nil
	}
	if database.Options().MustExist {
		return db.Refuse("the upgrade of %s is not finished: run `comanda upgrade` or start `comanda serve`, which goes on with it", database.Path())
	}
	if err := fillInBatches(ctx, database); err != nil {
		return failed(err)
	}
	return nil
}

// fillInBatches commits batches until the cursor is gone, and reports how far each has come.
func fillInBatches(ctx context.Context, database *shop.DB) error {
	for {
		var at string
		err := update(ctx, database, func(tx *transaction) (err error) {
			at, err = tx.fillBatch()
			return err
		})
		if errors.Is(err, db.ErrBusy) {
			at = "waiting for another process"
			err = nil
		}
		err = errors.Join(err, ctx.Err())
		if at != "" {
			database.Options().Report("filling the book of money: " + at)
		}
		if err != nil {
			return err
		}
		if at == "" {
			return nil
		}
	}
}

// fillBatchTime is how long a batch goes on taking further steps.
const fillBatchTime = 200 * time.Millisecond

// fillBatch says how far it has come, or returns "" if the book is filled.
func (tx *transaction) fillBatch() (at string, err error) {
	var pass int
	var last string
	unfinished, err := tx.sql.Find(SQLBookCursor, nil, &pass, &last)
	if err != nil {
		return "", err
	}
	if !unfinished { // another process has run the last batch
		return "", nil
	}
	if _, err := tx.sql.Seq(); err != nil { // the sequence links a -wal to its file
		return "", err
	}
	passes := fillPasses()
	began := time.Now()
	for pass < len(passes) {
		last, err = passes[pass].step(tx, last)
		if err != nil {
			return "", fmt.Errorf("%s: %w", passes[pass].of, err)
		}
		if last == "" {
			pass++
		}
		if pass < len(passes) && time.Since(began) > fillBatchTime {
			_, err = tx.sql.Exec(sqlMoveBookCursor, pass, last)
			return fmt.Sprintf("%s, after %q", passes[pass].of, last), err
		}
	}
	_, err = tx.sql.Exec(sqlDropBookCursor)
	return "", err
}

// fillSlice is how many orders or deliveries one step looks at.
const fillSlice = 500

// Orders are walked by their ids, since a dump numbers them anew.
const sqlEndOfSlice = `SELECT coalesce(max(order_id), '') FROM (SELECT order_id FROM orders WHERE order_id > $1 ORDER BY order_id LIMIT $2) AS slice`

// orderSlice is the orders with an id above one, and up to another. upTo is "" after the last order.
type orderSlice struct{ after, upTo string }

func (s orderSlice) args() []any { return []any{s.after, s.upTo} }

func (tx *transaction) sliceAfter(after string) (s orderSlice, err error) {
	s.after = after
	_, err = tx.sql.Find(sqlEndOfSlice, []any{after, fillSlice}, &s.upTo)
	return s, err
}

func (tx *transaction) carryOrders(after string) (string, error) {
	s, err := tx.sliceAfter(after)
	if err != nil {
		return "", err
	}
	if s.upTo == "" {
		return "", nil
	}
	if err := tx.carryPayments(s); err != nil {
		return "", err
	}
	ids, err := db.Collect(tx.sql, sqlNotPlain, s.args(), db.ScanText)
	if err != nil {
		return "", err
	}
	if err := tx.carryEach(ids); err != nil {
		return "", err
	}
	return s.upTo, tx.warnOfUnbooked(s)
}

// By sales_held.
const sqlHeldAfter = `SELECT order_id FROM sales WHERE state = 'held' AND +order_id > $1 AND instr(sale, '"given_back"') > 0
	AND NOT EXISTS (SELECT 1 FROM orders WHERE order_id = sales.order_id) ORDER BY +order_id LIMIT $2`

func (tx *transaction) carryHeldSales(after string) (string, error) {
	ids, err := db.Collect(tx.sql, sqlHeldAfter, []any{after, fillSlice}, db.ScanText)
	if err != nil {
		return "", err
	}
	if len(ids) == 0 {
		return "", nil
	}
	return ids[len(ids)-1], tx.carryEach(ids)
}

func (tx *transaction) carryEach(orderIDs []string) error {
	var rows carried
	for _, id := range orderIDs {
		o, err := tx.readOldOrder(id)
		if err != nil {
			return fmt.Errorf("order %q: %w", id, err)
		}
		if o != nil {
			o.carry(&rows)
		}
	}
	return tx.writeCarried(rows)
}

// warnOfUnbooked names each such order once, since its slice is carried once.
func (tx *transaction) warnOfUnbooked(s orderSlice) error {
	all, err := tx.unbookedDebts(s)
	if err != nil {
		return err
	}
	tx.sql.OnCommit(func() {
		for _, d := range all {
			tx.db.Options().Log.Warn("an order was delivered unpaid, and is on no account: if it is still owed, note a charge", "order", d.OrderID, "amount", d.Amount, "currency", d.Currency)
		}
	})
	return nil
}
