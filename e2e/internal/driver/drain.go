package driver

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"comanda/relay"
)

// mostPasses ends a Drain or an Advance whose work keeps making more work. A pass sends one ticket. The count begins again
// at each slot of a periodic entry.
const mostPasses = 20_000

// Drain carries out tickets and plans runs until nothing is due or in flight. It does not move the clock.
func (d *Driver) Drain(ctx context.Context) error {
	_, err := d.drain(ctx, mostPasses)
	return err
}

// drain returns how many of the allowed passes are left.
func (d *Driver) drain(ctx context.Context, passes int) (left int, err error) {
	if d.Pass != nil {
		return passes, d.awaitRest(ctx)
	}
	for left = passes - 1; left >= 0; left-- {
		if err := d.DateNewTickets(); err != nil {
			return 0, err
		}
		tally, err := d.Runner.RunOnce(ctx)
		switch {
		case d.Recover != nil && d.Recover():
			continue
		case ctx.Err() != nil:
			return 0, context.Cause(ctx)
		case errors.Is(err, relay.ErrPaused):
			return left, nil
		case err != nil:
			return 0, fmt.Errorf("drain: %w", err)
		case tally == (relay.Tally{}):
			return left, nil
		}
		var hasWork bool // which spares the last pass, that would find nothing
		if err := d.scan(&hasWork, sqlHasWork); err != nil {
			return 0, fmt.Errorf("look for open work: %w", err)
		}
		if !hasWork {
			return left, nil
		}
	}
	return 0, fmt.Errorf("there is still work after %d passes of the relay: look for a ticket that keeps adding another, "+
		"or advance the clock in smaller steps", mostPasses)
}

const sqlHasWork = `SELECT EXISTS (SELECT 1 FROM outbox WHERE status = 'pending')
	OR EXISTS (SELECT 1 FROM outbox WHERE status = 'processing')
	OR EXISTS (SELECT 1 FROM runs WHERE due = 1) OR EXISTS (SELECT 1 FROM rechecks)`

// prepared compiles a statement once, since a long Advance runs it many thousand times.
func (d *Driver) prepared(query string) (*sql.Stmt, error) {
	if d.statements[query] == nil {
		statement, err := d.Client.Prepare(query)
		if err != nil {
			return nil, err
		}
		d.statements[query] = statement
	}
	return d.statements[query], nil
}

// scan runs a query for one value.
func (d *Driver) scan(into any, query string, args ...any) error {
	statement, err := d.prepared(query)
	if err != nil {
		return err
	}
	return statement.QueryRow(args...).Scan(into)
}

const (
	sqlDateTickets = `UPDATE outbox SET created_at = $1, due_at = CASE WHEN due_at = 0 AND not_before > $1 THEN not_before ELSE due_at END
		WHERE id > $2 AND created_at <> $1`
	sqlLastTicket = `SELECT coalesce(max(id), 0) FROM outbox`
)

// DateNewTickets gives the fake time to the tickets that the application has inserted. SQLite has dated them by the real
// clock, so a NotBefore between the two clocks would not be waited for.
func (d *Driver) DateNewTickets() error {
	var last int64
	if err := d.scan(&last, sqlLastTicket); err != nil {
		return fmt.Errorf("read the new tickets: %w", err)
	}
	before := d.lastDated
	d.lastDated = last
	if last <= before {
		return nil
	}
	statement, err := d.prepared(sqlDateTickets)
	if err != nil {
		return fmt.Errorf("date the new tickets: %w", err)
	}
	if _, err := statement.Exec(d.Now().UnixMilli(), before); err != nil {
		return fmt.Errorf("date the new tickets: %w", err)
	}
	return nil
}
