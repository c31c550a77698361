package store

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

func peek(ctx context.Context, db *DB, text string) (a db.Answer, err error) {
	err = db.Peek(ctx, text, &a)
	return a, err
}

func TestPeekOnlyReads(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's pragmas and ATTACH")
	database := patient(t)
	dir := filepath.Dir(database.Path())
	other := filepath.Join(t.TempDir(), "other.db")
	byHand(t, other, `CREATE TABLE t (a)`)
	bySQLite := regexp.MustCompile(`^(VACUUM|ATTACH|PRAGMA journal_mode)`) // refused in its own words
	for _, text := range []string{
		insertTicket, `DELETE FROM outbox`, `UPDATE relay_state SET paused = 1`, `WITH x AS (SELECT 1) DELETE FROM outbox`,
		`CREATE TABLE t (a)`, `CREATE TEMP TABLE t (a)`, `DROP TABLE outbox`, `REINDEX`, `ANALYZE`, `VACUUM`,
		`VACUUM INTO '` + filepath.Join(dir, "vacuumed.db") + `'`,
		`ATTACH '` + filepath.Join(dir, "attached.db") + `' AS x`, `ATTACH '` + other + `' AS x`,
		`PRAGMA user_version = 9`, `PRAGMA query_only = OFF`, `PRAGMA wal_checkpoint`, `PRAGMA wal_checkpoint(TRUNCATE)`,
		`PRAGMA journal_mode = DELETE`, `PRAGMA optimize`, `PRAGMA incremental_vacuum`, `PRAGMA writable_schema(1)`,
		`COMMIT`, `SAVEPOINT s`, `SELECT 1; SELECT 2`, `SELECT 1; SELECT 2;`, `COMMIT; ATTACH '` + filepath.Join(dir, "attached.db") + `' AS x`,
		`/* ; */ SELECT ';'; -- that was one
		DELETE FROM outbox`,
	} {
		a, err := peek(t.Context(), database, text)
		if bySQLite.MatchString(text) && err != nil {
			continue
		}
		if !errors.Is(err, db.ErrRefused) {
			t.Errorf("%s: %v, %v", text, a, err)
		}
	}
	files, err := os.ReadDir(dir)
	if err != nil || len(files) != 3 {
		t.Errorf("beside the file, its -wal and -shm there are %v: %v", files, err)
	}
	if err := database.Update(t.Context(), func(tx *outbox.Tx) error { return tx.Log("test", "still writes", "", "") }); err != nil {
		t.Errorf("after it all: %v", err)
	}
}

func TestPeekRefusesWrites(t *testing.T) {
	database := openNew(t)
	for _, text := range []string{insertTicket, `UPDATE relay_state SET paused = 1`, `CREATE TEMP TABLE t (a TEXT)`, `DROP TABLE outbox`,
		`COMMIT`, `SAVEPOINT s`, `SELECT 1; SELECT 2`, `COMMIT; ` + insertTicket} {
		if a, err := peek(t.Context(), database, text); !errors.Is(err, db.ErrRefused) {
			t.Errorf("%s: %v, %v", text, a, err)
		}
	}
	wantNumber(t, database, 0, `SELECT count(*) FROM outbox`)
}

func TestPeekReads(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	db := patient(t)
	byHand(t, db.Path(), insertTicket)
	for text, rows := range map[string]int{
		`SELECT * FROM outbox_v`: 1, `SELECT ';' AS "a;b", '--', 'it''s' ; -- the end`: 1, `SELECT 1 /* ; */ ; /* and */ `: 1,
		`WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n WHERE x < 5) SELECT x FROM n`: 5,
		`SELECT * FROM json_each('[1,2,3]')`: 3,
		`PRAGMA journal_mode`:                1, `PRAGMA integrity_check`: 1, `PRAGMA foreign_key_check(outbox)`: 0, `VALUES (1), (2)`: 2,
		`SELECT name FROM pragma_table_info('relay_state')`: 3, `SELECT name FROM sqlite_schema WHERE name = 'outbox'`: 1,
	} {
		if db.OnServer() && regexp.MustCompile(`(?i)pragma|sqlite`).MatchString(text) {
			continue
		}
		a, err := peek(t.Context(), db, text)
		if err != nil || len(a.Rows) != rows {
			t.Errorf("%s: %d rows instead of %d: %v", text, len(a.Rows), rows, err)
		}
	}
	if a, err := peek(t.Context(), db, pgtest.Either(`EXPLAIN QUERY PLAN`, `EXPLAIN`)+` SELECT * FROM outbox`); err != nil || len(a.Rows) == 0 {
		t.Errorf("a query plan: %v", err)
	}
}

func TestPeekIsInterrupted(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	database := patient(t)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	began := time.Now()
	_, err := peek(ctx, database, `WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n) SELECT max(x) FROM n`)
	if err == nil || errors.Is(err, db.ErrTooLong) {
		t.Errorf("a query without an end came back after %s: %v", time.Since(began), err)
	}
	if a, err := peek(t.Context(), database, `SELECT 1`); err != nil || len(a.Rows) != 1 {
		t.Errorf("the next query: %v", err)
	}
}
