package queue_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
)

// mattnError has the fields of the Error of mattn/go-sqlite3, which needs cgo.
type mattnError struct{ Code, ExtendedCode int }

func (mattnError) Error() string { return "an error of SQLite" }

func TestTxEffectThatFailsAfterARollback(t *testing.T) {
	pgtest.FileOnly(t, "only SQLite goes on after a rollback")
	const rollBack, debit = `INSERT OR ROLLBACK INTO app_rows VALUES (1)`, `INSERT INTO app_rows VALUES (100)`
	fillDisk := []string{`PRAGMA max_page_count = 100`, `INSERT INTO app_files VALUES (zeroblob(1000000))`}
	for name, c := range map[string]struct {
		statements []string
		failure    error // nil for that of the last statement
		state      string
		calls      int
	}{
		"its own error":    {[]string{rollBack, debit}, errors.New("no stock"), "review", 1},
		"a constraint":     {[]string{rollBack, debit, debit}, nil, "review", 1},
		"busy, with mattn": {[]string{rollBack, debit}, mattnError{5, 5}, "review", 1},
		"a full disk":      {fillDisk, nil, "done", 2},
		"I/O, with mattn":  {[]string{rollBack}, mattnError{10, 778}, "done", 2},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWriter(t, func(ctx context.Context, tx *sql.Tx, call int) (err error) {
				if call > 1 {
					return nil
				}
				for _, statement := range c.statements {
					_, err = tx.ExecContext(ctx, statement)
				}
				if c.failure != nil {
					err = c.failure
				}
				return fmt.Errorf("debit: %w", err)
			})
			must(w.db.Exec(`CREATE TABLE app_files (content BLOB)`))
			q := w.startOnNewDatabase(t)
			must(w.Add(t.Context(), q, nil, queue.Ticket[int]{Key: "1"}))
			awaitState(t, q, "1", c.state)
			w.want(t, c.calls, 1)
		})
	}
}
