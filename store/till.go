package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// tillTries is how many busy timeouts an act waits for another process. The largest import of articles takes about one.
const tillTries = 6

// AtTill runs an act of the till, on its articles or on their stock, as Accept does. A *till.Refusal comes before any
// write, so it is returned without undoing the other functions of the commit. A repeat is answered on a full disk too, or
// a cashier would take the act for lost.
func (d *DB) AtTill(ctx context.Context, act func(*outbox.Tx) error) error {
	return d.atTill(ctx, d.Accept, act)
}

// SellAtTill is AtTill for a sale, which a server gets as an optimistic transaction.
func (d *DB) SellAtTill(ctx context.Context, sell func(*outbox.Tx) (journal.Outcome, error)) (out journal.Outcome, err error) {
	accept := func(ctx context.Context, fn func(*outbox.Tx) error) error {
		return d.AcceptOptimistic(ctx, []string{"the next sale"}, fn)
	}
	err = d.atTill(ctx, accept, func(tx *outbox.Tx) (err error) { out, err = sell(tx); return err })
	if err != nil || out.Repeat || !d.HasOptimisticTx() {
		return out, err
	}
	kind, id := out.Kind, out.ID // an optimistic transaction does not know its sequence numbers
	var found bool
	if err := d.ViewOptimistic(ctx, func(tx *outbox.Tx) (err error) {
		out.Entry, found, err = journal.In(tx).TillEntryByID(kind, id)
		return err
	}); err != nil {
		return out, fmt.Errorf("%w: the sale is booked, and could not be read back: %w", db.ErrUnknownOutcome, err)
	}
	if !found {
		return out, fmt.Errorf("%w: the sale was booked, and the database no longer has it", db.ErrUnknownOutcome)
	}
	return out, nil
}

func (d *DB) atTill(ctx context.Context, accept func(context.Context, func(*outbox.Tx) error) error, act func(*outbox.Tx) error) error {
	var refused, err error
	for range tillTries {
		err = accept(ctx, func(tx *outbox.Tx) error {
			if refused = act(tx); errors.As(refused, new(*till.Refusal)) {
				return nil
			}
			return refused
		})
		if !errors.Is(err, db.ErrBusy) || errors.Is(err, db.ErrAway) || errors.Is(err, db.ErrUnknownOutcome) {
			break
		}
	}
	if errors.Is(err, db.ErrFull) && !errors.Is(err, db.ErrUnknownOutcome) && d.ReadsAreDurable() && d.View(ctx, act) == nil { // only a repeat writes nothing
		return nil
	}
	return cmp.Or(err, refused)
}
