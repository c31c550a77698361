package prune

import (
	"context"
	"errors"
	"time"

	"comanda/store/outbox"
	"comanda/store/wake"
)

// The bounds of one transaction of a long job. Orders wait for it.
const (
	batchTime  = 3 * time.Millisecond
	batchSteps = 200
)

// Courtesy sets the rests of a long job. The zero value takes no notice of orders.
type Courtesy struct {
	Patience time.Duration // how long the job will still give way to orders; a busy shop must not hold it up for ever
	newest   int64         // the rowid of the last order at the previous rest
}

// An order that meets a batch waits however short that is, so a job gives way by making its batches rare.
const restForOrders = 2 * time.Second

// A read holds no lock, but takes a core.
const restAfterRead = 5 * time.Millisecond

// RestAfterRead follows a read that has found nothing to prune. It uses no patience up.
func (d *DB) RestAfterRead(ctx context.Context, p Job) error {
	return wake.Sleep(ctx, min(p.GiveWay, restAfterRead))
}

// Rest pauses for pause, or for restForOrders if any process has taken an order since the previous rest began.
func (d *DB) Rest(ctx context.Context, p *Courtesy, pause time.Duration) error {
	if p.Patience > 0 {
		newest, err := outbox.ReadNumber(ctx, d.outboxDB, d.shop.NewestOrder)
		if err != nil {
			return err
		}
		if p.newest != 0 && p.newest != newest {
			pause, p.Patience = restForOrders, p.Patience-restForOrders
		}
		p.newest = newest
	}
	return wake.Sleep(ctx, pause)
}

// InBatches calls step with 0, 1, 2 and on until it reports no more, in short transactions. It rests at least as long as each
// took. A step may run more than once.
func (d *DB) InBatches(ctx context.Context, p *Courtesy, step func(tx *Tx, i int) (more bool, err error)) error {
	for done := 0; ; {
		if err := errors.Join(ctx.Err(), d.Damage()); err != nil {
			return err
		}
		var began time.Time
		var next int
		var more bool
		err := d.Update(ctx, func(tx *Tx) (err error) {
			began = time.Now()
			for next = done; ; {
				more, err = step(tx, next)
				next++
				if err != nil || !more || next-done == batchSteps || time.Since(began) > batchTime {
					return err
				}
			}
		})
		if err != nil || !more {
			return err
		}
		done = next
		if err := d.Rest(ctx, p, min(time.Since(began), time.Second)); err != nil {
			return err
		}
	}
}

// OutboxOf is for the steps of a higher layer.
func OutboxOf(tx *Tx) *outbox.Tx { return tx.outboxTx }
