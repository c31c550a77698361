package retain

import (
	"context"
	"slices"

	"comanda/store/outbox"
)

// A Go program creates comanda_tx_results beside its own tables, which may be in comanda's file. On PostgreSQL they are the
// application's alone, and comanda's role may have no right to them.

const (
	sqlHasTxResults  = `SELECT 1 WHERE /*SQLite*/ EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'comanda_tx_results') /*PostgreSQL FALSE*/`
	sqlTxResultSlice = `SELECT max(n) FROM (SELECT rowid AS n FROM comanda_tx_results WHERE rowid > $1 ORDER BY rowid LIMIT $2) AS slice`
	// The keys whose results name customer $3.
	sqlTxResultsOf = `SELECT idempotency_key FROM (SELECT idempotency_key, result AS doc, CAST($3 AS TEXT) AS wanted
		FROM comanda_tx_results WHERE rowid > $1 AND rowid <= $2 AND result IS NOT NULL) AS results WHERE ` + namesWanted
	sqlTxResultsWithHint = `SELECT idempotency_key FROM comanda_tx_results WHERE rowid > $1 AND rowid <= $2 AND instr(lower(result), $3) > 0`
	sqlTicketOfTxResult  = `SELECT id FROM outbox WHERE idempotency_key = $1`

	// A success stays a success, and a rejection a rejection. Without its row or its outcome, the effect could happen again.
	sqlForgetTxResult = `UPDATE comanda_tx_results SET result = CASE WHEN result IS NOT NULL THEN 'null' END,
		rejection = CASE WHEN rejection IS NOT NULL THEN '` + erasedRejection + `' END WHERE idempotency_key = $1`
	erasedRejection = "its reason was erased"
)

func (tx *Tx) hasTxResults() (bool, error) {
	return tx.sql.Find(sqlHasTxResults, nil, new(int))
}

// traceTxResults finds the results that name the customer although their tickets do not, or have been pruned.
func (d *DB) traceTxResults(ctx context.Context, t *traces) error {
	for _, spelling := range t.spellings {
		err := d.searchTxResults(ctx, sqlTxResultsOf, spelling, t.addTxResults)
		if err != nil {
			return err
		}
	}
	return nil
}

// traceTxResultsByEmail is traceTxResults for an e-mail address.
func (d *DB) traceTxResultsByEmail(ctx context.Context, e email, t *traces) error {
	return d.searchTxResults(ctx, sqlTxResultsWithHint, e.hint, func(tx *Tx, keys []string) error {
		var found []string
		for _, key := range keys {
			var result string
			_, err := tx.sql.Find(sqlTxResult, []any{key}, &result)
			if err != nil {
				return err
			}
			if e.isIn(result) {
				found = append(found, key)
			}
		}
		return t.addTxResults(tx, found)
	})
}

// searchTxResults passes on the keys that a query finds in each slice of the table, if there is such a table.
func (d *DB) searchTxResults(ctx context.Context, query, wanted string, take func(tx *Tx, keys []string) error) error {
	var hasTable bool
	err := d.View(ctx, func(tx *Tx) (err error) {
		hasTable, err = tx.hasTxResults()
		return err
	})
	if err != nil {
		return err
	}
	if !hasTable {
		return nil
	}
	return outbox.BySlice(ctx, d.outboxDB, sqlTxResultSlice, query, []any{wanted}, func(keys []string) error {
		return d.View(ctx, func(tx *Tx) error { return take(tx, keys) })
	})
}

func (t *traces) addTxResults(tx *Tx, keys []string) error {
	for _, key := range keys {
		var ticket string
		hasTicket, err := tx.sql.Find(sqlTicketOfTxResult, []any{key}, &ticket)
		if err != nil {
			return err
		}
		if hasTicket {
			t.tickets = append(t.tickets, ticket)
		} else if !slices.Contains(t.prunedKeys, key) {
			t.prunedKeys = append(t.prunedKeys, key)
		}
	}
	return nil
}

func (tx *Tx) forgetTxResults(keys ...string) error {
	hasTable, err := tx.hasTxResults()
	if err != nil {
		return err
	}
	if !hasTable {
		return nil
	}
	return tx.Together(forEach(tx, keys, sqlForgetTxResult))
}
