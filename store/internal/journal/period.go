package journal

import (
	"comanda/schema/till"
	"comanda/store/internal/engine"
)

// By till_journal_kind_at.
const sqlEntriesAfter = selectEntries + ` WHERE kind = $1 AND at >= $2 AND at < $3 AND (at > $2 OR +seq > $4) ORDER BY at, seq LIMIT $5`

// TillEntriesAfter lists the entries of after's kind that follow it in time, up to but without a time in Unix
// milliseconds. For the first page, after needs only Kind and At.
func (tx *Tx) TillEntriesAfter(after till.Entry, until int64, limit int) ([]till.Entry, error) {
	return engine.Collect(tx.sql, sqlEntriesAfter, []any{string(after.Kind), after.At, until, after.Seq, limit}, scanEntry)
}
