package retain

import (
	"context"
	"fmt"
	"slices"
	"time"

	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/shop"
	"comanda/store/views"
)

// Seal returns the SHA-256 of a story's proof receipt, and why its verdict is not final, or "".
type Seal func(views.Story) (sha256 []byte, open string)

// Pruning is one run of Prune.
type Pruning struct {
	prune.Retention
	Seal       Seal          // without it the orders stay, and only an application's tickets and runs are pruned
	TrustClock bool          // ages are read off the wall clock, whatever its gaps
	DryRun     bool          // only count
	GiveWay    time.Duration // for how long in all the run slows down while orders come
}

// The orders of a slice that may have rows to lose. $3 and $4 are the first young sequence numbers for bodies and tickets.
const sqlPrunable = `SELECT order_id FROM orders AS o WHERE o.rowid > $1 AND o.rowid <= $2 AND o.seq < $3
	AND (EXISTS (SELECT 1 FROM events WHERE event_id = o.event_id AND length(body) > 0)
	OR EXISTS (SELECT 1 FROM events WHERE order_id = o.order_id AND ` + shop.OtherEvent + ` AND length(body) > 0)
	OR EXISTS (SELECT 1 FROM outbox AS t WHERE t.aggregate_id = o.order_id AND (t.wire_body IS NOT NULL
		OR t.status = 'done' AND o.seq < $4 OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = t.id))))`

// Of 1,000 rows at most.
const sqlPruneRefused = `UPDATE refused_bodies SET body = ` + noBytes + `, detail = '' WHERE length(body) > 0 AND seq < $1 AND received_at <= $2
	AND id NOT IN (` + shop.SQLOpenRefusals + `)`

// Prune removes the old bodies, attempts and done tickets of orders with nothing open, and an application's old finished
// tickets, and shrinks the file. Each order or ticket is pruned in one transaction, so a run may end anywhere.
// It returns ErrDamaged for a file that is.
func (d *DB) Prune(ctx context.Context, p Pruning) (prune.PruneReport, error) {
	return d.prune.Run(ctx, prune.Job{Retention: p.Retention, TrustClock: p.TrustClock, DryRun: p.DryRun, GiveWay: p.GiveWay, First: d.shopPart(p.Seal)})
}

// PruneNightly is the task of the nightly care. It returns a line for the log. seal is as in Pruning.
func (d *DB) PruneNightly(ctx context.Context, seal Seal) (string, error) {
	var hasShop bool
	err := d.View(ctx, func(tx *Tx) (err error) {
		hasShop, err = shop.Exists(tx.shop)
		return err
	})
	if err != nil {
		return "", err
	}
	if hasShop && seal == nil { // an order must be sealed before its tickets go
		return "left to the shop's own process", nil
	}
	return d.prune.Nightly(ctx, d.shopPart(seal))
}

// Horizon is [prune.DB.Horizon].
func (d *DB) Horizon(ctx context.Context, keep time.Duration) (prune.Horizon, error) {
	return d.prune.Horizon(ctx, keep)
}

// shopJob is the shop's part of a prune.Job.
type shopJob struct {
	prune.Job
	seal Seal
}

func (d *DB) shopPart(seal Seal) prune.Part {
	if seal == nil {
		return nil
	}
	return func(ctx context.Context, job prune.Job, r *prune.PruneReport) error {
		return d.pruneShop(ctx, shopJob{job, seal}, r)
	}
}

// pruneShop prunes the orders and the refused requests.
func (d *DB) pruneShop(ctx context.Context, p shopJob, r *prune.PruneReport) error {
	err := outbox.BySlice(ctx, d.outboxDB, backup.SQLOrderSlice, sqlPrunable, []any{prune.YoungSeq(p.Bodies), prune.YoungSeq(p.Tickets)}, func(orders []string) error {
		if len(orders) == 0 { // the years that are pruned already must not use the patience up
			return d.prune.RestAfterRead(ctx, p.Job)
		}
		if err := d.prune.Rest(ctx, p.Courtesy, 0); err != nil {
			return err
		}
		return d.pruneOrders(ctx, p, orders, r)
	})
	if err != nil {
		return err
	}
	if p.DryRun {
		return nil
	}
	return d.Update(ctx, func(tx *Tx) error {
		_, err := tx.sql.Exec(sqlPruneRefused, prune.YoungSeq(p.Bodies), p.Bodies.Before())
		return err
	})
}

// The chart shows differences of the number of done tickets, which a deleted one must not change.
const sqlShiftActivity = `UPDATE activity SET effects = effects - $1 WHERE $1 <> 0`

// prunedTogether is how many orders share their round trips on a server.
const prunedTogether = 8

func (d *DB) pruneOrders(ctx context.Context, p shopJob, orders []string, r *prune.PruneReport) error {
	each := make([]prune.PruneReport, len(orders))
	atOnce := 1
	if d.OnServer() {
		atOnce = prunedTogether
	}
	err := d.inBatches(ctx, p.Courtesy, func(tx *Tx, step int) (more bool, err error) {
		first := step * atOnce
		return first+atOnce < len(orders), tx.sql.ForAll(min(atOnce, len(orders)-first), func(i int) (err error) {
			if each[first+i], err = tx.pruneIfOld(p, orders[first+i]); err != nil {
				return fmt.Errorf("prune order %s: %w", orders[first+i], err)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	before := r.Tickets
	for _, one := range each {
		prune.Add(r, one)
	}
	if p.DryRun || r.Tickets == before {
		return nil
	}
	return d.Update(ctx, func(tx *Tx) error {
		_, err := tx.sql.Exec(sqlShiftActivity, r.Tickets-before)
		return err
	})
}

func (tx *Tx) pruneIfOld(p shopJob, orderID string) (prune.PruneReport, error) {
	s, err := tx.views.Story(orderID)
	if err != nil {
		return prune.PruneReport{}, err
	}
	if !olderThan(s, p.Bodies) {
		return prune.PruneReport{}, nil
	}
	sum, open := sealStory(s, p.seal)
	if open != "" {
		return prune.PruneReport{Open: 1}, nil
	}
	cut, err := tx.planCut(s, p.Bodies, olderThan(s, p.Tickets))
	if err != nil || p.DryRun || cut.Orders == 0 {
		return cut.PruneReport, err
	}
	return cut.PruneReport, ApplyCut(tx, orderID, sum, cut)
}

// olderThan reports whether an order's last change is old. A repeat of its event is no change.
func olderThan(s views.Story, h prune.Horizon) bool {
	return !slices.ContainsFunc(s.Timeline, func(m views.Moment) bool {
		return m.Kind != "copies" && m.Kind != "refused" && m.Kind != "pruned" && !prune.IsOld(h, m.Seq, m.At)
	})
}

// sealStory adds to a Seal the open matters that a receipt does not show.
func sealStory(s views.Story, seal Seal) (sha256 []byte, open string) {
	if s.Sale != nil && s.Sale.Notice != "" {
		return nil, "needs attention: " + s.Sale.Notice
	}
	if s.Money != nil && len(s.Money.Questions) > 0 {
		return nil, "needs attention: " + s.Money.Questions[0].Text
	}
	for _, run := range s.Runs { // it may have no open ticket
		if !run.State.Ended() {
			return nil, fmt.Sprintf("its run %d has not ended", run.ID)
		}
	}
	for _, d := range s.Told {
		if d.State == shop.DeliveryWaiting || d.State == shop.DeliveryAside {
			return nil, fmt.Sprintf("its message %d is not settled", d.ID)
		}
	}
	return seal(s)
}
