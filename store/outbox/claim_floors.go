package outbox

import "slices"

// On a server, a ticket type's floor is the id from which a claim searches for new tickets, so that it need not read past
// finished ones.
// No trigger lowers a floor for a row that is put back with its old id and seq, or with triggers off.
const (
	sqlDropWrongFloors = `SELECT /*SQLite*/ NULL /*PostgreSQL drop_wrong_floors()*/`
	floorsTrustedMS    = 10_000
)

func (d *DB) floorsInDoubt(now int64) bool {
	last := d.floorsChecked.Load()
	return d.OnServer() && max(now-last, last-now) >= floorsTrustedMS
}

// checkFloors looks below a server's floors at a process's first claim, and then from time to time.
func (tx *Tx) checkFloors() error {
	if !tx.db.floorsInDoubt(tx.now) {
		return nil
	}
	tx.sql.OnCommit(func() { tx.db.floorsChecked.Store(tx.now) })
	_, err := tx.sql.Exec(sqlDropWrongFloors)
	return err
}

const sqlRaiseFloors = `SELECT /*SQLite*/ NULL /*PostgreSQL raise_floors()*/`

// raiseFloors lets a server's claims skip finished tickets. It does so about once in 500 claimed ones.
func (tx *Tx) raiseFloors(claimed []int64) error {
	if !tx.db.OnServer() || !floorsMayLag(claimed) {
		return nil
	}
	_, err := tx.sql.Exec(sqlRaiseFloors)
	return err
}

func floorsMayLag(claimed []int64) bool {
	return slices.ContainsFunc(claimed, func(id int64) bool { return id%500 == 0 })
}
