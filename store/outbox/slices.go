package outbox

import (
	"context"
	"errors"
	"math"

	"comanda/store/db"
)

// BySlice reads a table in slices of rowids, each in a read of its own, and hands take the texts that a query finds in
// it, even none. The query has the slice's bounds as $1 and $2, and then args.
func BySlice(ctx context.Context, database *DB, slice, query string, args []any, take func([]string) error) error {
	const rows = 200
	from := int64(math.MinInt64)
	for {
		var found []string
		last, err := database.inSlice(ctx, slice, from, rows, func(tx *Tx, last int64) (err error) {
			found, err = db.Collect(tx.sql, query, append([]any{from, last}, args...), db.ScanText)
			return err
		})
		if err != nil {
			return err
		}
		if last == nil {
			return nil
		}
		if err := take(found); err != nil {
			return err
		}
		from = *last
	}
}

// inSlice finds the last id of the slice of so many rows after from, and calls read on the same snapshot. At the table's end
// it returns nil and does not call read. It also returns ctx's error, since View heeds ctx only while it waits for a connection.
func (d *DB) inSlice(ctx context.Context, slice string, from int64, rows int, read func(tx *Tx, last int64) error) (last *int64, err error) {
	err = d.View(ctx, func(tx *Tx) error {
		if _, err := tx.sql.Find(slice, []any{from, rows}, &last); err != nil {
			return errors.Join(err, ctx.Err())
		}
		if last == nil {
			return ctx.Err()
		}
		err := read(tx, *last)
		return errors.Join(err, ctx.Err())
	})
	return last, err
}

// ReadNumber reads one integer without a time limit, since a backlog may be long.
func ReadNumber(ctx context.Context, db *DB, text string) (int64, error) {
	a, err := db.QueryWhole(ctx, text)
	if err != nil {
		return 0, err
	}
	n, _ := a.Rows[0][0].(int64)
	return n, nil
}

// SliceRows is how many rows one read covers. An endless read would keep the -wal from being reused.
const SliceRows = 5000

// SQLTicketSlice finds the end of the slice of $2 tickets after the id $1.
const SQLTicketSlice = `SELECT max(n) FROM (SELECT id AS n FROM outbox WHERE id > $1 ORDER BY id LIMIT $2) AS slice`
