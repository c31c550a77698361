package outbox

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"comanda/store/db"
)

// IsRowHeld reports whether err is the ErrBusy of a row that another client's open transaction holds.
func IsRowHeld(err error) bool { return errors.Is(err, db.ErrHeld) }

// The other held tickets among the next of ticket $1's type, by outbox_pending. A file has no locks on rows.
const sqlHeldBeside = `SELECT id FROM (SELECT id FROM outbox WHERE status = 'pending' AND effect_type = (SELECT effect_type FROM outbox WHERE id = $1)
	AND due_at <= $2 ORDER BY due_at, id LIMIT $3) AS due
	WHERE id <> $1 AND (SELECT 1 FROM outbox WHERE id = due.id /*SQLite*/ /*PostgreSQL FOR NO KEY UPDATE SKIP LOCKED*/) IS NULL`

// skipHeld passes over a ticket that another client's open transaction holds, and charges it nothing. That transaction may
// hold many more. They are found at once, since meeting each would cost a wait under the write lock.
func (d *DB) skipHeld(ctx context.Context, met WriteFailure) error {
	var others []int64
	err := d.Update(ctx, func(tx *Tx) (err error) {
		others, err = db.Collect(tx.sql, sqlHeldBeside, []any{met.Ticket, tx.now, mostSkipped}, db.ScanID)
		return err
	})
	if err != nil {
		return err
	}
	patience := RetryPolicy{First: time.Second, Tries: math.MaxInt64}
	pause, hasRoom := d.skipped.add(met, patience)
	if !hasRoom {
		return fmt.Errorf("more than %d tickets can't be written: %w", mostSkipped, met.Cause)
	}
	pauses := []time.Duration{pause}
	for _, id := range d.skipped.without(others, time.Now()) {
		pause, hasRoom = d.skipped.add(WriteFailure{Ticket: id, Cause: met.Cause}, patience)
		if hasRoom && !slices.Contains(pauses, pause) {
			pauses = append(pauses, pause)
		}
	}
	for _, pause := range pauses {
		d.wakeAfter(pause)
	}
	d.opt.Log.Warn("another client's open transaction holds tickets, so they are skipped for now", "id", met.Ticket, "others", len(others))
	return nil
}
