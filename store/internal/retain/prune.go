package retain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"comanda/store/internal/backup"
	"comanda/store/internal/outbox"
	"comanda/store/internal/shop"
	"comanda/store/internal/views"
)

// Seal returns the SHA-256 of a story's proof receipt, and why its verdict is not final, or "".
type Seal func(views.Story) (sha256 []byte, open string)

// Pruning is one run of Prune.
type Pruning struct {
	Retention
	Seal       Seal
	TrustClock bool          // ages are read off the wall clock, whatever its gaps
	DryRun     bool          // only count
	GiveWay    time.Duration // for how long in all the run slows down while orders come

	bodies, tickets Horizon
	courtesy        *courtesy
	onlyByKeep      bool // the file's pruning is off, and only the effects that have a keep are pruned
}

// PruneGivesWay is the usual Pruning.GiveWay.
const PruneGivesWay = time.Hour

// PruneReport is the result of a run.
type PruneReport struct {
	Orders        int   `json:"orders"`
	Bodies        int   `json:"bodies"`
	Attempts      int   `json:"attempts"`
	Tickets       int   `json:"tickets"`
	Open          int   `json:"open"`           // old orders that were left whole
	UncountedDays int64 `json:"uncounted_days"` // see Horizon
	BytesBefore   int64 `json:"bytes_before"`
	BytesAfter    int64 `json:"bytes_after"`
}

func (r PruneReport) String() string {
	return fmt.Sprintf("orders %d (bodies %d, attempts %d, tickets %d), left open %d; file %d KiB, now %d KiB",
		r.Orders, r.Bodies, r.Attempts, r.Tickets, r.Open, r.BytesBefore>>10, r.BytesAfter>>10)
}

func (r *PruneReport) add(o PruneReport) {
	r.Orders, r.Bodies, r.Attempts, r.Tickets, r.Open = r.Orders+o.Orders, r.Bodies+o.Bodies, r.Attempts+o.Attempts, r.Tickets+o.Tickets, r.Open+o.Open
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
func (db *DB) Prune(ctx context.Context, p Pruning) (r PruneReport, err error) {
	if p.bodies, err = db.horizonOf(ctx, inDays(p.BodiesDays), p.TrustClock); err != nil {
		return r, err
	}
	if p.tickets, err = db.horizonOf(ctx, inDays(p.TicketsDays), p.TrustClock); err != nil {
		return r, err
	}
	p.courtesy = &courtesy{patience: p.GiveWay}
	r.UncountedDays = max(0, p.bodies.jumped, p.tickets.jumped) / dayMS
	if r.BytesBefore, err = db.bytes(ctx); err != nil {
		return r, err
	}
	r.BytesAfter = r.BytesBefore
	if !p.onlyByKeep {
		if err := db.pruneShop(ctx, p, &r); err != nil {
			return r, err
		}
	}
	// These come second, so that the seal of an order covers the tickets that go in the same run.
	if err := db.pruneOwnEffects(ctx, p, &r); err != nil {
		return r, err
	}
	if !p.onlyByKeep {
		if err := db.pruneRuns(ctx, p, &r); err != nil {
			return r, fmt.Errorf("prune the runs: %w", err)
		}
	}
	if p.DryRun {
		return r, nil
	}
	err = db.shrink(ctx, p.courtesy)
	if err == nil || errors.Is(err, errLitestreamReads) { // Litestream's own checkpoint shrinks the file
		r.BytesAfter, err = db.bytes(ctx)
	}
	return r, err
}

// pruneShop prunes the orders and the refused requests.
func (db *DB) pruneShop(ctx context.Context, p Pruning, r *PruneReport) error {
	err := outbox.BySlice(ctx, db.outboxDB, backup.SQLOrderSlice, sqlPrunable, []any{p.bodies.youngSeq, p.tickets.youngSeq}, func(orders []string) error {
		if len(orders) == 0 { // the years that are pruned already must not use the patience up
			return db.rest(ctx, &courtesy{}, min(p.GiveWay, restAfterRead))
		}
		if err := db.rest(ctx, p.courtesy, 0); err != nil {
			return err
		}
		return db.pruneOrders(ctx, p, orders, r)
	})
	if err != nil {
		return err
	}
	if p.DryRun {
		return nil
	}
	return db.Update(ctx, func(tx *Tx) error {
		_, err := tx.sql.Exec(sqlPruneRefused, p.bodies.youngSeq, p.bodies.Before())
		return err
	})
}

const sqlAnyKeep = `SELECT 1 FROM effect_retention WHERE keep_ms > 0 LIMIT 1`

// PruneNightly is the task of the nightly care. It returns a line for the log. An effect's keep is a wish of its own,
// so it counts also while the file's pruning is off.
func (db *DB) PruneNightly(ctx context.Context, seal Seal) (string, error) {
	p := Pruning{Seal: seal, GiveWay: PruneGivesWay}
	var anyKeep bool
	err := db.Update(ctx, func(tx *Tx) (err error) {
		if p.Retention, err = tx.Retention(); err != nil {
			return err
		}
		if anyKeep, err = tx.sql.Find(sqlAnyKeep, nil, new(int)); err != nil {
			return err
		}
		return tx.NoteNight()
	})
	if err != nil {
		return "", err
	}
	if !p.Nightly && !anyKeep {
		return "off: `comanda prune --nightly on` begins it", nil
	}
	p.onlyByKeep = !p.Nightly
	r, err := db.Prune(ctx, p)
	return r.String(), err
}

func inDays(days int) time.Duration { return time.Duration(days) * 24 * time.Hour }

func (db *DB) horizonOf(ctx context.Context, keep time.Duration, trustClock bool) (Horizon, error) {
	if trustClock || keep <= time.Millisecond { // no clock can be wrong about keeping nothing
		return byClockAlone(db.Options().Now().UnixMilli(), keep.Milliseconds()), nil
	}
	return db.Horizon(ctx, keep)
}

// The chart shows differences of the number of done tickets, which a deleted one must not change.
const sqlShiftActivity = `UPDATE activity SET effects = effects - $1 WHERE $1 <> 0`

// prunedTogether is how many orders share their round trips on a server.
const prunedTogether = 8

func (db *DB) pruneOrders(ctx context.Context, p Pruning, orders []string, r *PruneReport) error {
	each := make([]PruneReport, len(orders))
	atOnce := 1
	if db.OnServer() {
		atOnce = prunedTogether
	}
	err := db.inBatches(ctx, p.courtesy, func(tx *Tx, step int) (more bool, err error) {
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
		r.add(one)
	}
	if p.DryRun || r.Tickets == before {
		return nil
	}
	return db.Update(ctx, func(tx *Tx) error {
		_, err := tx.sql.Exec(sqlShiftActivity, r.Tickets-before)
		return err
	})
}

func (tx *Tx) pruneIfOld(p Pruning, orderID string) (PruneReport, error) {
	s, err := tx.views.Story(orderID)
	if err != nil || !olderThan(s, p.bodies) {
		return PruneReport{}, err
	}
	sum, open := sealStory(s, p.Seal)
	if open != "" {
		return PruneReport{Open: 1}, nil
	}
	cut, err := tx.planCut(s, p.bodies, olderThan(s, p.tickets))
	if err != nil || p.DryRun || cut.Orders == 0 {
		return cut.PruneReport, err
	}
	return cut.PruneReport, ApplyCut(tx, orderID, sum, cut)
}

// olderThan reports whether an order's last change is old. A repeat of its event is no change.
func olderThan(s views.Story, h Horizon) bool {
	return !slices.ContainsFunc(s.Timeline, func(m views.Moment) bool {
		return m.Kind != "copies" && m.Kind != "refused" && m.Kind != "pruned" && !h.old(m.Seq, m.At)
	})
}

// sealStory adds to a Seal the open matters that a receipt does not show.
func sealStory(s views.Story, seal Seal) (sha256 []byte, open string) {
	if s.Sale != nil && s.Sale.Notice != "" {
		return nil, "needs a person: " + s.Sale.Notice
	}
	if s.Money != nil && len(s.Money.Questions) > 0 {
		return nil, "needs a person: " + s.Money.Questions[0].Text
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
