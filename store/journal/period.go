package journal

import (
	"slices"

	"comanda/schema/till"
	"comanda/store/db"
)

// By till_journal_kind_at.
const sqlEntriesAfter = selectEntries + ` WHERE kind = $1 AND at >= $2 AND at < $3 AND (at > $2 OR +seq > $4) ORDER BY at, seq LIMIT $5`

// TillEntriesAfter lists the entries of after's kind that follow it in time, up to but without a time in Unix
// milliseconds. For the first page, after needs only Kind and At.
func (tx *Tx) TillEntriesAfter(after till.Entry, until int64, limit int) ([]till.Entry, error) {
	return db.Collect(tx.sql, sqlEntriesAfter, []any{string(after.Kind), after.At, until, after.Seq, limit}, scanEntry)
}

// By the primary key.
const (
	sqlEntriesSince = selectEntries + ` WHERE seq > $1 ORDER BY seq LIMIT $2`
	sqlEntriesWith  = selectEntries + ` WHERE seq IN (SELECT value FROM json_each($1)) ORDER BY +at DESC, +seq DESC`
)

// EntriesSince lists the entries of all kinds after a sequence number, in the order in which they were booked
// and without their corrections.
func EntriesSince(tx *Tx, seq int64, limit int) ([]till.Entry, error) {
	return db.Collect(tx.sql, sqlEntriesSince, []any{seq, limit}, scanEntry)
}

// EntriesWith lists the entries with some sequence numbers, newest first.
func EntriesWith(tx *Tx, seqs []int64) ([]till.Entry, error) {
	return tx.restated(sqlEntriesWith, db.IDList(seqs))
}

// By till_journal_drawer. A free line's JSON begins with its name, since it has no sku.
const sqlDrawerExceptions = selectEntries + ` WHERE drawer = $1 AND (kind || '' NOT IN ('sale', 'closing') OR instr(line_items, '"discount":') > 0
	OR instr(line_items, '"list_price":') > 0 OR instr(line_items, '{"name":') > 0 OR instr(payments, '"transfer"') > 0
	OR instr(payments, '"account"') > 0) ORDER BY seq`

// DrawerExceptions lists the entries of a drawer that have exceptions, oldest first and without its closing.
func (tx *Tx) DrawerExceptions(drawer int64) ([]till.Entry, error) {
	entries, err := tx.restated(sqlDrawerExceptions, drawer)
	return slices.DeleteFunc(entries, func(e till.Entry) bool { return len(e.Exceptions()) == 0 }), err
}
