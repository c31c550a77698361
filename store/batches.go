package store

import (
	"context"
	"errors"
	"math"
	"time"

	"comanda/store/wake"
)

// The bounds of one transaction of a long job. Orders wait for it.
const (
	batchTime  = 3 * time.Millisecond
	batchSteps = 200
)

// courtesy sets the rests of a long job. The zero value takes no notice of orders.
type courtesy struct {
	patience time.Duration // how long the job will still give way to orders; a busy shop must not hold it up for ever
	newest   int64         // the rowid of the last order at the previous rest
}

// An order that meets a batch waits however short that is, so a job gives way by making its batches rare.
const restForOrders = 2 * time.Second

// A read holds no lock, but takes a core.
const restAfterRead = 5 * time.Millisecond

const sqlNewestOrder = `SELECT coalesce(max(rowid), 0) FROM orders`

// rest pauses for d, or for restForOrders if any process has taken an order since the previous rest began.
func (db *DB) rest(ctx context.Context, p *courtesy, d time.Duration) error {
	if p.patience > 0 {
		newest, err := db.number(ctx, sqlNewestOrder)
		if err != nil {
			return err
		}
		if p.newest != 0 && p.newest != newest {
			d, p.patience = restForOrders, p.patience-restForOrders
		}
		p.newest = newest
	}
	return wake.Sleep(ctx, d)
}

// inBatches calls step with 0, 1, 2 and on until it reports no more, in short transactions. It rests at least as long as each
// took. A step may run more than once.
func (db *DB) inBatches(ctx context.Context, p *courtesy, step func(tx *Tx, i int) (more bool, err error)) error {
	for done := 0; ; {
		if err := errors.Join(ctx.Err(), db.Damage()); err != nil {
			return err
		}
		var began time.Time
		var next int
		var more bool
		err := db.Update(ctx, func(tx *Tx) (err error) {
			began = time.Now()
			for next = done; ; {
				more, err = step(tx, next)
				if next++; err != nil || !more || next-done == batchSteps || time.Since(began) > batchTime {
					return err
				}
			}
		})
		if err != nil || !more {
			return err
		}
		done = next
		if err := db.rest(ctx, p, min(time.Since(began), time.Second)); err != nil {
			return err
		}
	}
}

// bySlice reads a table in slices of rowids, each in a read of its own, and hands take the texts that a query finds in
// it, even none. The query has the slice's bounds as $1 and $2, and then args.
func (db *DB) bySlice(ctx context.Context, slice, query string, args []any, take func([]string) error) error {
	const rows = 200
	for from := int64(math.MinInt64); ; {
		var last *int64
		var found []string
		err := db.View(ctx, func(tx *Tx) (err error) {
			if _, err = tx.find(slice, []any{from, rows}, &last); err == nil && last != nil {
				found, err = collect(tx, query, append([]any{from, *last}, args...), func(scan func(...any) error, s *string) error { return scan(s) })
			}
			return errors.Join(err, ctx.Err())
		})
		if err == nil && last != nil {
			err = take(found)
		}
		if err != nil || last == nil {
			return err
		}
		from = *last
	}
}
