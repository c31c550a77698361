package db

import (
	"context"
	"errors"
	"slices"

	"comanda/store/db/postgres"
)

// ViewOptimistic is View in fewer round trips to a server: fn is run with guessed results, as by UpdateOptimistic, until all its
// reads were made. Calls that come together share those round trips and their snapshot, if no context can end them.
func (db *DB) ViewOptimistic(ctx context.Context, fn func(*Tx) error) error {
	if !db.HasOptimisticTx() {
		return db.View(ctx, fn)
	}
	d := &drafting{member: &member{fn: fn}}
	if ctx.Done() == nil {
		db.views.Do(d, func(all []*drafting) { db.viewDrafts(ctx, all) })
	} else {
		db.viewDrafts(ctx, []*drafting{d})
	}
	if errors.Is(d.err, errNoDraft) {
		return db.View(ctx, fn)
	}
	return d.err
}

// viewDrafts leaves each draft with its outcome, or with errNoDraft.
func (db *DB) viewDrafts(ctx context.Context, all []*drafting) {
	err := db.View(ctx, func(tx *Tx) error {
		tx.conn.guesses.Wary = true
		for _, d := range all {
			d.OptimisticTx = postgres.NewOptimisticTx(&tx.conn.guesses)
		}
		for open := slices.Clone(all); ; {
			open = slices.DeleteFunc(open, func(d *drafting) bool {
				if d.mustRun() {
					d.run(tx.conn, db)
				}
				if d.runs > mostRuns || d.Writes() {
					d.err = errNoDraft
				}
				return d.Sure() || d.runs > mostRuns || d.Writes()
			})
			if len(open) == 0 {
				return nil
			}
			err := tx.conn.session.Rehearse(draftsOf(open), func(all []postgres.Statement) ([]postgres.Result, error) {
				results := tx.send(all) // with BEGIN, the first time
				return results, tx.err
			})
			if err != nil { // only a view of its own tells whose error it is
				return errNoDraft
			}
		}
	})
	for _, d := range all {
		if err != nil {
			d.err = err
		}
	}
}
