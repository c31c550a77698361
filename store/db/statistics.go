package db

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
)

// ANALYZE holds the write lock and reads every page of every index, whatever analysis_limit says. So only tables of up to
// smallTable rows are analysed. A larger one needs no statistics: without them SQLite assumes a million rows, and chooses
// the plans that TestQueryPlans pins. A table under tinyTable rows gets none either: they would have it scanned, and a
// reader keeps them for as long as it is open, however the table grows.
const (
	tinyTable    = 1000
	smallTable   = 5000
	analysisRows = 400 // of an index, that are compared
)

const sqlTables = `SELECT name FROM sqlite_schema WHERE type = 'table'`

// Optimize refreshes the query planner's statistics, one table between two commits. Its cost does not grow with the
// file. ErrBusy is as for Checkpoint.
func (db *DB) Optimize(ctx context.Context) error {
	tables, err := db.Query(ctx, sqlTables+AndOwnTable("name"))
	if err != nil {
		return fmt.Errorf("list the tables: %w", err)
	}
	for _, row := range tables.Rows {
		if err := db.optimizeTable(ctx, fmt.Sprint(row[0])); err != nil {
			return fmt.Errorf("bring the statistics of %s up to date: %w", row[0], err)
		}
	}
	return nil
}

// The statements about one table; 'outbox' stands for its name.
const (
	sqlIsSmall = `SELECT 1 WHERE (SELECT count(*) FROM (SELECT 1 FROM 'outbox' LIMIT $2 + 1)) BETWEEN $1 AND $2`
	sqlAnalyze = `ANALYZE 'outbox'`
	// Statistics from the days when a table was small would have it scanned. ANALYZE sqlite_schema first makes the two
	// tables, and then reloads them.
	sqlForgetStatistics = `ANALYZE sqlite_schema; DELETE FROM sqlite_stat1 WHERE tbl = 'outbox';
		DELETE FROM sqlite_stat4 WHERE tbl = 'outbox'; ANALYZE sqlite_schema`
)

func (db *DB) optimizeTable(ctx context.Context, table string) error {
	named := strings.NewReplacer(`'outbox'`, `'`+strings.ReplaceAll(table, `'`, `''`)+`'`).Replace
	small, err := db.Query(ctx, named(sqlIsSmall), tinyTable, smallTable)
	if err != nil {
		return err
	}
	text := sqlAnalyze
	if len(small.Rows) == 0 {
		text = sqlForgetStatistics
	}
	return db.onWriterConn(ctx, upkeepAtWriter, func(ctx context.Context, c *sql.Conn) error {
		db.writerWaits(walTry) // another process's commit is no reason to begin anew
		defer db.writerWaits(0)
		_, err := c.ExecContext(ctx, fmt.Sprintf(`PRAGMA analysis_limit = %d; %s`, analysisRows, named(text)))
		return interrupted(err)
	})
}
