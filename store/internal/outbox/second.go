package outbox

import (
	"slices"

	"comanda/store/internal/engine"
)

// SecondTexts are PostgreSQL's texts where this package's do not serve it.
var SecondTexts = engine.SecondTexts{
	`UPDATE OR IGNORE outbox`, `UPDATE outbox`, // no client can switch the checks off there
	`effect_type <> '' AND effect_type = $2`, `length(effect_type) > 0 AND effect_type = $2`, // the condition of outbox_effect_type

	// A claim begins at its type's row in queue_floors.
	SQLPendingTypes, `SELECT kind FROM queue_heads WHERE head IS NOT NULL
	OR EXISTS (SELECT 1 FROM outbox WHERE status = 'pending' AND effect_type = kind AND due_at > 0) ORDER BY kind`,
	sqlNew, `SELECT id FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at = 0
	AND id >= coalesce((SELECT floor FROM queue_floors WHERE effect_type = $1), -9223372036854775808) ORDER BY id LIMIT $2`,
}

// No trigger lowers a floor for a row that is put back with its old id and seq, or with triggers off.
const (
	sqlDropWrongFloors = `SELECT drop_wrong_floors()`
	floorsTrustedMS    = 10_000
)

// checkFloors looks below a server's floors at a process's first claim, and then from time to time.
func (tx *Tx) checkFloors() (err error) {
	if last := tx.db.floorsChecked.Load(); tx.db.OnServer() && max(tx.now-last, last-tx.now) >= floorsTrustedMS {
		tx.sql.OnCommit(func() { tx.db.floorsChecked.Store(tx.now) })
		_, err = tx.sql.Exec(sqlDropWrongFloors)
	}
	return err
}

const sqlRaiseFloors = `SELECT raise_floors()`

// raiseFloors lets a server's claims skip finished tickets. It does so about once in 500 claimed ones.
func (tx *Tx) raiseFloors(claimed []int64) (err error) {
	if tx.db.OnServer() && slices.ContainsFunc(claimed, func(id int64) bool { return id%500 == 0 }) {
		_, err = tx.sql.Exec(sqlRaiseFloors)
	}
	return err
}
