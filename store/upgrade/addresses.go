package upgrade

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Earlier releases stored addresses with their paths. Today's form follows from theirs alone, so the scrub needs no settings,
// and rows that had the same address still have the same.
//
// The operator log names every address that a target has had. Those lines are rewritten last, so a start after a kill finds
// them and goes on. Until the file's old bytes are wiped too, a row in book_cursor says that the scrub is unfinished.

// scrubSchema is the first version of the schema whose program stores no secret path.
const scrubSchema = 105

// scrubPass is book_cursor.pass of that row, and none of fillPasses.
const scrubPass = "100"

const (
	// SQLScrubCursor has a row while the scrub is unfinished.
	SQLScrubCursor = `SELECT pass, last FROM book_cursor WHERE pass = ` + scrubPass
	sqlBeginScrub  = `INSERT INTO book_cursor (id, pass, last) VALUES (1, ` + scrubPass + `, '') ON CONFLICT (id) DO NOTHING`
	sqlEndScrub    = `DELETE FROM book_cursor WHERE pass = ` + scrubPass

	// By operator_log_acts.
	sqlAddressesEver = `SELECT name, url FROM targets UNION SELECT name, proven_url FROM targets
	UNION SELECT subject, detail FROM operator_log /*SQLite*/ INDEXED BY operator_log_acts /*PostgreSQL*/
	WHERE act <> 'ticket' AND act = '` + string(outbox.LogTargetReal) + `'`
)

// ScrubAddresses takes the secret paths out of the rows of earlier releases. Then it calls wipe, which removes their old bytes.
func ScrubAddresses(ctx context.Context, database *shop.DB, wipe func() error) error {
	if outbox.SchemaVersion(shop.OutboxOf(database)) < scrubSchema { // only a comparison of sums opens it so
		return nil
	}
	isWipeDue, err := scrubRows(ctx, database)
	if errors.Is(err, db.ErrDamaged) { // the file must open, so that it can be repaired
		return nil
	}
	if err != nil {
		return fmt.Errorf("remove the secrets from the stored addresses in %s: %w", database.Path(), err)
	}
	if !isWipeDue {
		return nil
	}
	err = wipe()
	if err == nil {
		err = update(ctx, database, func(tx *transaction) error { return tx.write(sqlEndScrub) })
	}
	if err != nil { // the rows are right, so comanda can work
		database.Options().Log.Warn("old bytes of secret addresses are still in the database file, and the next start tries again", "err", err)
	}
	return ctx.Err()
}

// scrubRows rewrites the rows in batches, and reports whether their old bytes are still to be wiped.
func scrubRows(ctx context.Context, db *shop.DB) (isWipeDue bool, err error) {
	var secrets secretAddresses
	err = view(ctx, db, func(tx *transaction) (err error) {
		secrets, err = tx.secretAddresses()
		if err != nil {
			return err
		}
		isWipeDue, err = tx.sql.Find(SQLScrubCursor, nil, new(int64), new(string))
		return err
	})
	if err != nil {
		return false, err
	}
	if len(secrets) == 0 {
		return isWipeDue, nil
	}
	if err := updateWhenFree(ctx, db, func(tx *transaction) error { return tx.write(sqlBeginScrub) }); err != nil {
		return false, err
	}
	for _, table := range secrets.largeTables() {
		db.Options().Report("removing secrets from the stored addresses: " + table.name)
		for after, more := int64(0), true; more; {
			var last int64
			err := updateWhenFree(ctx, db, func(tx *transaction) (err error) {
				last, err = tx.scrubSlice(table, after)
				return err
			})
			if err != nil {
				return false, fmt.Errorf("%s: %w", table.name, err)
			}
			after, more = last, last != 0
		}
	}
	return true, updateWhenFree(ctx, db, func(tx *transaction) error { return tx.scrubRest(secrets) })
}

// updateWhenFree is update, repeated while another process holds the write lock.
func updateWhenFree(ctx context.Context, database *shop.DB, fn func(*transaction) error) error {
	for {
		err := update(ctx, database, fn)
		if !errors.Is(err, db.ErrBusy) {
			return err
		}
	}
}

func (tx *transaction) secretAddresses() (secretAddresses, error) {
	all, err := db.Collect(tx.sql, sqlAddressesEver, nil, scanNamed)
	return slices.DeleteFunc(all, func(a named) bool { return !outbox.HasSecretPath(a.target, a.value) }), err
}

// scrubSliceRows is how many rows one transaction looks at.
const scrubSliceRows = 2000

// scrubSlice rewrites the next rows of a table, and returns the last id, or 0 at the table's end.
func (tx *transaction) scrubSlice(t largeTable, after int64) (last int64, err error) {
	var changes []change
	err = tx.sql.Each(t.query(), []any{after, scrubSliceRows}, func(scan func(...any) error) error {
		var target string
		values := make([]string, len(t.columns))
		into := []any{&last, &target}
		for i := range values {
			into = append(into, &values[i])
		}
		if err := scan(into...); err != nil {
			return err
		}
		for i, c := range t.columns {
			if scrubbed := c.scrub(target, values[i]); scrubbed != values[i] {
				changes = append(changes, change{t.set(c), []any{scrubbed, last}})
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return last, tx.rewrite(t.name, changes)
}

// By operator_log_subject.
const sqlScrubLogLine = `UPDATE operator_log SET detail = $1 WHERE detail = $2 AND subject = $3`

// scrubRest rewrites the small columns, and the addresses that secretAddresses reads.
func (tx *transaction) scrubRest(secrets secretAddresses) error {
	for _, c := range secrets.smallColumns() {
		rows, err := db.Collect(tx.sql, c.query(), nil, scanNamed)
		if err != nil {
			return err
		}
		var changes []change
		for _, row := range rows {
			if scrubbed := c.scrub(row.target, row.value); scrubbed != row.value {
				changes = append(changes, change{c.set(), []any{scrubbed, row.value, row.target}})
			}
		}
		if err := tx.rewrite(c.table, changes); err != nil {
			return fmt.Errorf("%s: %w", c.table, err)
		}
	}
	var lines []change
	for _, a := range secrets {
		lines = append(lines, change{sqlScrubLogLine, []any{outbox.Address(a.target, a.value), a.value, a.target}})
	}
	return tx.rewrite("operator_log", lines)
}

// change is an UPDATE with its arguments.
type change struct {
	statement string
	args      []any
}

// triggersInTheWay would refuse a scrub's changes, or take them for news of a step.
var triggersInTheWay = map[string][]string{
	"outbox":       {"outbox_wire_is_frozen", "outbox_step_changed", "outbox_window_moves"},
	"operator_log": {"operator_log_no_update"},
}

// rewrite makes changes to a table without its triggersInTheWay. They are back before the commit, so no other client sees
// them missing.
func (tx *transaction) rewrite(table string, changes []change) error {
	if len(changes) == 0 {
		return nil
	}
	var restores []change
	for _, trigger := range triggersInTheWay[table] {
		restore, err := tx.suspendTrigger(table, trigger)
		if err != nil {
			return fmt.Errorf("suspend the trigger %s: %w", trigger, err)
		}
		if restore != "" {
			restores = append(restores, change{statement: restore})
		}
	}
	for _, c := range slices.Concat(changes, restores) {
		if err := tx.sql.Do(c.statement, c.args...); err != nil {
			return err
		}
	}
	_, err := tx.sql.Seq() // the sequence links a -wal to its file
	return err
}

const sqlTriggerText = `SELECT sql FROM sqlite_schema WHERE name = $1`

// suspendTrigger switches a trigger off, and returns the statement that switches it on.
func (tx *transaction) suspendTrigger(table, name string) (restore string, err error) {
	if shop.OutboxOf(tx.db).OnServer() {
		alter := "ALTER TABLE " + table
		return alter + " ENABLE TRIGGER " + name, tx.sql.Do(alter + " DISABLE TRIGGER " + name)
	}
	exists, err := tx.sql.Find(sqlTriggerText, []any{name}, &restore)
	if err != nil {
		return "", err
	}
	if !exists { // the doctor reports that
		return "", nil
	}
	return restore, tx.sql.Do("DROP TRIGGER " + name)
}

func (tx *transaction) write(statement string) error {
	if _, err := tx.sql.Seq(); err != nil { // the sequence links a -wal to its file
		return err
	}
	return tx.sql.Do(statement)
}
