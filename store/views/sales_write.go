package views

import (
	"context"
	"maps"
	"slices"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// salesSetSize is the most entries, and the most orders, that one transaction sums.
const salesSetSize = 256

// The count of entries ends at $1. A correction of a cost counts as that many, since readers can't always finish its sweep.
// One that lies past the journal's end has no entry, and the cursor would never pass it.
const sqlSalesBacklog = `SELECT (SELECT count(*) FROM (SELECT 1 FROM till_journal WHERE seq > ` + lastSummed + ` ORDER BY seq LIMIT $1) AS entries)
	+ (SELECT count(*) FROM (SELECT 1 FROM sales_due ORDER BY number LIMIT $1) AS due)
	+ CASE WHEN EXISTS (SELECT 1 FROM cost_corrections WHERE seq > ` + lastSummed + ` AND seq <= (SELECT max(j.seq) FROM till_journal AS j))
	THEN CAST($1 AS BIGINT) ELSE 0 END, ` + newestOrder

// sumSales works off some of the backlog of the sums while it has at least so many rows. A set is read and reckoned outside the
// write lock, so sales wait only for its few rows to be written.
func (d *DB) sumSales(ctx context.Context, least int64, rest func(newest int64)) (more bool, err error) {
	const setsInTurn = 32 // then new orders are indexed, which must not wait for the sales of years
	least = max(1, least)
	for range setsInTurn {
		var backlog, newestOrder int64
		var step salesStep
		err := d.View(ctx, func(tx *Tx) error {
			if _, err := tx.sql.Find(sqlSalesBacklog, []any{least}, &backlog, &newestOrder); err != nil {
				return err
			}
			if backlog < least {
				return nil
			}
			return step.read(tx)
		})
		if err != nil {
			return false, err
		}
		if backlog < least {
			return false, nil
		}
		var written bool
		err = d.Accept(ctx, func(tx *outbox.Tx) (err error) {
			written, err = step.write(In(tx))
			return err
		})
		if err != nil {
			return false, err
		}
		if !written && least >= IndexSet { // another process is at this work
			return false, nil
		}
		if rest != nil {
			rest(newestOrder)
		}
		if err := ctx.Err(); err != nil {
			return false, err
		}
	}
	return true, nil
}

// salesStep is the next transaction of the sums.
type salesStep struct {
	salesSet
	cursor, writes int64 // as it has read them
	due            []dueOrder
	parts          []sumPart
}

func (s *salesStep) read(tx *Tx) error {
	s.salesSet = newSalesSet()
	err := tx.Together(tx.find(sqlSalesCursor, nil, &s.cursor, &s.writes, &s.swept.entry, &s.swept.order),
		db.CollectInto(&s.due, tx.sql, sqlSalesDue, []any{salesSetSize}, scanDue))
	if err != nil {
		return err
	}
	var numbers []int64
	for _, d := range s.due {
		numbers = append(numbers, d.number)
	}
	err = tx.Together(func() error { return s.addEntries(tx, s.cursor, salesSetSize) }, func() error { return s.addOrders(tx, numbers) })
	if err != nil {
		return err
	}
	spans := placedSums{}
	for place, some := range s.changes {
		for _, span := range spansAround(place.Topic, place.Quarter) {
			spans.at(span).addAll(some)
		}
	}
	s.parts, err = db.Map(tx.sql, spans.places(), func(place sumPlace) (sumPart, error) { return tx.nextPart(place, spans[place]) })
	return err
}

// sumPart is a row of sales_sums. It takes the place of the span's parts from its own number on.
type sumPart struct {
	sumPlace
	part, size int64
	text       string
	replaces   bool
}

const (
	ofPlace      = ` FROM sales_sums WHERE topic = $1 AND span = $2 AND quarter = $3`
	sqlPartSizes = `SELECT part, size` + ofPlace + ` ORDER BY part DESC`
	sqlPartsFrom = `SELECT sums` + ofPlace + ` AND part >= $4`
	sqlDropParts = `DELETE` + ofPlace + ` AND part >= $4`
)

// nextPart joins changes with the newest parts of their span, as long as those are not much larger. So a span has few
// parts, and a large one is seldom written again.
func (tx *Tx) nextPart(place sumPlace, changes sums) (sumPart, error) {
	next := sumPart{sumPlace: place}
	had, err := db.Collect(tx.sql, sqlPartSizes, []any{place.Topic, place.Span, place.Quarter}, func(scan func(...any) error, p *sumPart) error {
		return scan(&p.part, &p.size)
	})
	if err != nil {
		return next, err
	}
	if len(had) > 0 {
		next.part = had[0].part + 1
	}
	const small = 64
	size := int64(len(changes))
	for _, p := range had {
		if p.size > max(2*size, small) {
			break
		}
		size += p.size
		next.part, next.replaces = p.part, true
	}
	if next.replaces {
		if err := tx.readTexts(changes.add, sqlPartsFrom, place.Topic, place.Span, place.Quarter, next.part); err != nil {
			return next, err
		}
	}
	changes.dropZeros()
	next.size, next.text = int64(len(changes)), changes.text()
	return next, nil
}

// readTexts calls add with each line of the sums that a query finds.
func (tx *Tx) readTexts(add func(key string, f SalesFigures), query string, args ...any) error {
	return tx.sql.Each(query, args, func(scan func(...any) error) error {
		var text string
		if err := scan(&text); err != nil {
			return err
		}
		return readText(text, add)
	})
}

const (
	sqlMoveSalesCursor = `INSERT INTO sales_cursor (id, last_entry, writes, swept_entry, swept_order) VALUES (1, $1, CAST($2 AS BIGINT) + 1, $3, $4)
	ON CONFLICT (id) DO UPDATE SET last_entry = excluded.last_entry, writes = excluded.writes, swept_entry = excluded.swept_entry,
	swept_order = excluded.swept_order WHERE sales_cursor.writes = $2`
	sqlAddPart      = `INSERT INTO sales_sums (topic, span, quarter, part, size, sums) VALUES ($1, $2, $3, $4, $5, $6)`
	sqlAddException = `INSERT INTO till_exceptions (who, kind, at, seq)
	SELECT value ->> 0, value ->> 1, CAST(value ->> 2 AS BIGINT), CAST(value ->> 3 AS BIGINT)` + db.InRows + ` ON CONFLICT DO NOTHING`
	sqlDropOrderSums = `DELETE FROM sales_of_orders WHERE number = $1`
	sqlPutOrderSums  = `INSERT INTO sales_of_orders (number, sums) VALUES ($1, $2) ON CONFLICT (number) DO UPDATE SET sums = excluded.sums`
	sqlEndDue        = `DELETE FROM sales_due WHERE number = $1 AND marks = $2`
)

// write writes nothing if the sums have changed since the step was read.
func (s *salesStep) write(tx *Tx) (written bool, err error) {
	cursor := s.cursor
	if len(s.entries) > 0 {
		cursor = s.entries[len(s.entries)-1].Seq
	}
	moved, err := tx.sql.Exec(sqlMoveSalesCursor, cursor, s.writes, s.swept.entry, s.swept.order)
	if err != nil {
		return false, err
	}
	if moved == 0 {
		return false, nil
	}
	if !tx.sql.SharesTrips() { // the sequence links a -wal to its file
		if _, err := tx.sql.Seq(); err != nil {
			return false, err
		}
	}
	var replaced, added, gone, put, ended [][]any
	for _, p := range s.parts {
		if p.replaces {
			replaced = append(replaced, []any{p.Topic, p.Span, p.Quarter, p.part})
		}
		if p.size > 0 {
			added = append(added, []any{p.Topic, p.Span, p.Quarter, p.part, p.size, p.text})
		}
	}
	for _, number := range slices.Sorted(maps.Keys(s.orders)) {
		if s.orders[number] == "" {
			gone = append(gone, []any{number})
		} else {
			put = append(put, []any{number, s.orders[number]})
		}
	}
	for _, d := range s.due {
		ended = append(ended, []any{d.number, d.marks})
	}
	each := func(text string, args [][]any) func() error {
		return func() error { return tx.sql.ExecEach(text, args) }
	}
	err = tx.Together(each(sqlDropParts, replaced), each(sqlDropOrderSums, gone), each(sqlPutOrderSums, put), each(sqlEndDue, ended),
		func() error {
			return tx.sql.ExecRows(sqlAddException, exceptionRows(slices.Concat(s.entries, s.restated)))
		})
	if err != nil {
		return false, err
	}
	return true, tx.sql.ExecEach(sqlAddPart, added)
}

// exceptionRows are only added. One whose exception a correction has ended still finds its entry, which then shows none.
func exceptionRows(entries []till.Entry) (rows [][]string) {
	for _, e := range entries {
		for _, x := range e.Exceptions() {
			for _, share := range e.Shares(x) {
				rows = append(rows, []string{oneField(share.Who), string(x.Kind), shop.Digits(e.At), shop.Digits(e.Seq)})
			}
		}
	}
	return rows
}

// sqlDropSales empty the sums. The order index marks every web order as due again.
var sqlDropSales = []string{`DELETE FROM sales_sums`, `DELETE FROM sales_due`, `DELETE FROM sales_of_orders`, `DELETE FROM till_exceptions`,
	`INSERT INTO sales_cursor (id, last_entry, writes) VALUES (1, 0, 1) ON CONFLICT (id) DO UPDATE SET last_entry = 0, writes = sales_cursor.writes + 1,
	swept_entry = 0, swept_order = 0`}
