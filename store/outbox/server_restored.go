package outbox

import (
	"context"

	"comanda/store/db/postgres"
)

// A server's tables know where they were made, so a dump that is loaded anywhere is recognised. A base backup or a disk's
// snapshot can't be told from the original, and needs Adopt.

func (tx *Tx) fromDump() (bool, error) { return tx.sql.Find(postgres.SQLRestored, nil, new(int64)) }

// noteDump is part of Open, so that a start knows of a dump even if its epoch can't be written.
func (d *DB) noteDump(ctx context.Context) error {
	return d.View(ctx, func(tx *Tx) error {
		loaded, err := tx.fromDump()
		d.overwritten.Store(loaded)
		return err
	})
}

// moveInOnServer is MoveIn for PostgreSQL. If the database was loaded from a dump it begins an epoch, and if that fails
// it keeps the relay off.
func (d *DB) moveInOnServer(ctx context.Context) (Arrival, error) {
	err := d.Update(ctx, func(tx *Tx) error {
		loaded, err := tx.fromDump() // again: of several starts, one begins the epoch
		if err != nil {
			return err
		}
		if loaded {
			if err := tx.adoptRestored("start"); err != nil {
				return err
			}
		}
		return TakeOver(tx)
	})
	a := Arrival{Copied: d.overwritten.Load()}
	if err == nil {
		return a, nil
	}
	if a.Copied {
		d.grounded.Store(&Grounding{Ground: GroundUnrecordedDump})
	}
	return a, err
}

func (tx *Tx) adoptRestored(who string) error {
	isDump, err := tx.fromDump()
	if err != nil {
		return err
	}
	if err := tx.sql.ExecAll([]string{tx.db.server().SQLAdvanceSequences(), postgres.SQLNoteRestored}); err != nil {
		return err
	}
	_, err = tx.beginEpoch(epochStart{cause: ByRestore, who: who, unnoticed: !isDump})
	return err
}
