package store

import (
	"regexp"
	"slices"
	"strings"
)

// Nearly every statement serves both databases as it stands. secondTexts has the exceptions: a statement, or a part of
// several, and then PostgreSQL's text of it. TestEveryStatementPrepares holds both.
var secondTexts = []string{
	`CAST(body AS TEXT)`, `as_text(body)`, // the cast would give hex digits
	`CAST(answer AS TEXT)`, `as_text(answer)`,
	`body = X''`, `body = ''`,
	`UPDATE OR IGNORE outbox`, `UPDATE outbox`, // no client can switch the checks off there
	`effect_type <> '' AND effect_type = $2`, `length(effect_type) > 0 AND effect_type = $2`, // the condition of outbox_effect_type
	unlessPending, ``, // beyond work_mem, NOT IN would scan its list for each row
	formerID, `coalesce(` + formerID + `, nextval('outbox_id_seq'))`,

	// A claim begins at its type's row in queue_floors.
	sqlPendingTypes, `SELECT kind FROM queue_heads WHERE head IS NOT NULL
	OR EXISTS (SELECT 1 FROM outbox WHERE status = 'pending' AND effect_type = kind AND due_at > 0) ORDER BY kind`,
	sqlNew, `SELECT id FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at = 0
	AND id >= coalesce((SELECT floor FROM queue_floors WHERE effect_type = $1), -9223372036854775808) ORDER BY id LIMIT $2`,

	sqlKnowsAccounts, `SELECT to_regclass('accounts') IS NOT NULL AND to_regclass('schema_steps') IS NOT NULL`,
	sqlSize, `SELECT coalesce(sum(pg_total_relation_size(oid)), 0) FROM pg_class
	WHERE relkind = 'r' AND relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'outbox'::regclass)`,
	// Tickets are counted, since each repeated key uses an id up. The other two skip ids only at a rollback or a crash.
	sqlEver, `SELECT tickets_gone + (SELECT coalesce(sum(n), 0) FROM ticket_counts) + (SELECT sum(count) FROM (` + sqlCountsOpen + `) AS open),
	coalesce(pg_sequence_last_value('external_effects_log_id_seq'), 0), coalesce(pg_sequence_last_value('attempts_id_seq'), 0) FROM server_state`,
}

var (
	toSecondTexts = strings.NewReplacer(secondTexts...)
	indexHint     = regexp.MustCompile(` (INDEXED BY \w+|NOT INDEXED)`)
	hexText       = regexp.MustCompile(`CAST\(X('[0-9A-F]+') AS TEXT\)`) // an id in a receipt's queries; the cast would give binary digits
)

// forPostgres returns PostgreSQL's text of a statement.
func forPostgres(text string) string {
	text = hexText.ReplaceAllString(text, `convert_from(decode($1, 'hex'), 'UTF8')`)
	return indexHint.ReplaceAllString(toSecondTexts.Replace(text), "")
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
		_, err = tx.exec(sqlDropWrongFloors)
	}
	return err
}

const sqlRaiseFloors = `SELECT raise_floors()`

// raiseFloors lets a server's claims skip finished tickets. It does so about once in 500 claimed ones.
func (tx *Tx) raiseFloors(claimed []int64) (err error) {
	if tx.db.OnServer() && slices.ContainsFunc(claimed, func(id int64) bool { return id%500 == 0 }) {
		_, err = tx.exec(sqlRaiseFloors)
	}
	return err
}
