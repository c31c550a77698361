package appdb

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"comanda/store/appdb/apptable"
	"comanda/store/enqueue"
	"comanda/store/outbox"
	"comanda/store/outbox/guest"
)

// AddWithin is enqueue.Outbox.Add for a transaction on Options.Pool. It does nothing unless isOfPool.
func (r *Reader) AddWithin(ctx context.Context, tx any, t enqueue.Ticket) (isOfPool, added bool, err error) {
	if r.opt.Pool == nil {
		return false, false, nil
	}
	table, err := guest.FindAppTable(ctx, tx)
	if err != nil {
		return false, false, err
	}
	if cmp.Or(table.File, apptable.InMemory) != r.opt.Path {
		return false, false, nil
	}
	if err := t.Check(); err != nil {
		return true, false, err
	}
	if !t.NotBefore.IsZero() && !table.HasColumn("not_before") {
		return true, false, fmt.Errorf("%w: NotBefore needs a column not_before INTEGER in comanda_outbox", enqueue.ErrInvalid)
	}
	added, err = r.add(ctx, table, t)
	if err != nil {
		return true, false, fmt.Errorf("add the ticket %q: %w", t.Key, err)
	}
	return true, added, nil
}

var errDetached = errors.New("nothing reads Config.AppDB since `comanda app-db detach`: start the program again")

// add asks comanda's keys first, since the application may have deleted their rows.
func (r *Reader) add(ctx context.Context, table guest.AppTable, t enqueue.Ticket) (added bool, err error) {
	asked := contentOf(newTicket(t))
	var known knownKeys
	err = r.db.View(ctx, func(tx *outbox.Tx) error {
		s, err := readSource(tx)
		if err != nil {
			return err
		}
		if !s.is(r.opt.Path) {
			return errDetached
		}
		known, err = readKnown(tx, t.Key)
		return err
	})
	if err != nil {
		return false, err
	}
	if len(known) == 0 {
		has, added, err := table.Insert(asked)
		if err != nil {
			return false, err
		}
		if added {
			return true, nil
		}
		known[t.Key] = &has
	}
	_, err = known.compare(asked, r.db.Now().UnixMilli())
	return false, err
}
