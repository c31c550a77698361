package backup

import (
	"comanda/schema/book"
	"comanda/store/outbox"
)

// A sender that is not set up here shows only in its orders, so the newest of them are looked at.
const sqlHasSenders = `SELECT EXISTS (SELECT 1 FROM sources) OR EXISTS (SELECT 1 FROM tokens WHERE role = 'send')
	OR EXISTS (SELECT 1 FROM targets WHERE name = '` + outbox.LedgerRefund + `' AND mode = 'real')
	OR EXISTS (SELECT 1 FROM (SELECT event_id FROM orders ORDER BY rowid DESC LIMIT 1000) AS newest
		WHERE (SELECT source FROM events WHERE event_id = newest.event_id) <> '` + book.Till + `')`

// OnlyTill reports whether the shop is a counter and nothing else. No sender then repeats old orders after a restore.
func (tx *Tx) OnlyTill() (bool, error) {
	var usesTill, hasSenders bool
	if _, err := tx.sql.Find(SQLUsesTill, nil, &usesTill); err != nil {
		return false, err
	}
	if !usesTill {
		return false, nil
	}
	if _, err := tx.sql.Find(sqlHasSenders, nil, &hasSenders); err != nil {
		return false, err
	}
	return !hasSenders, nil
}
