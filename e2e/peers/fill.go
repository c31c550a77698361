package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"comanda/store/db"
	"comanda/store/lab/pglab"
)

// fill gives a fresh database the plan's done tickets. The program delivers the first, and SQL copies that one with its
// attempt and its ledger row. So the copies have whatever this build writes.
func fill(ctx context.Context, b bench) error {
	first := delivery{errand: hook{}, workers: 1}
	if _, err := first.run(ctx, b, func(courier, *receiver) (float64, error) { return 0, nil }); err != nil {
		return err
	}
	if b.done == 1 {
		return nil
	}
	if db.IsURL(b.direct) {
		return fillServer(ctx, b.direct, b.done-1)
	}
	return fillFile(ctx, b.direct, b.done-1)
}

// seqsEach is how many sequence numbers are set aside for each copy.
const seqsEach = 10

// copied are the tables of a delivery, with the columns in which copy number n differs from the original.
var copied = []struct {
	table   string
	differs map[string]string
}{
	{"outbox", map[string]string{"id": "id + n", "aggregate_id": "'OLD-' || tag", "idempotency_key": "'hook:OLD-' || tag", "wire_key": "wire_key || tag"}},
	{"attempts", map[string]string{"id": "id + n", "ticket_id": "ticket_id + n"}},
	{"ledger", map[string]string{"effect_key": "'hook:OLD-' || tag", "order_id": "'OLD-' || tag"}},
}

// copyTicket adds n copies of the one ticket there is, and counts them. It expects that no trigger fires.
func copyTicket(ctx context.Context, tx *sql.Tx, n int) error {
	for _, c := range copied {
		columns, err := columnsOf(ctx, tx, c.table)
		if err != nil {
			return err
		}
		var values []string
		for _, column := range columns {
			value, differs := c.differs[column]
			switch {
			case differs:
			case strings.HasSuffix(column, "seq"):
				value = fmt.Sprintf("CASE %[1]s WHEN 0 THEN 0 ELSE %[1]s + n * %d END", column, seqsEach)
			default:
				value = column
			}
			values = append(values, value)
		}
		_, err = tx.ExecContext(ctx, fmt.Sprintf(`WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < %d),
			original AS MATERIALIZED (SELECT * FROM %s)
			INSERT INTO %[2]s (%s) SELECT %s FROM (SELECT n, 1000000000 + n AS tag FROM numbers) AS copies CROSS JOIN original`,
			n, c.table, strings.Join(columns, ", "), strings.Join(values, ", ")))
		if err != nil {
			return fmt.Errorf("copy the row of %s: %w", c.table, err)
		}
	}
	_, err := tx.ExecContext(ctx, `UPDATE ticket_counts SET n = n + $1 WHERE status = 'done'`, n)
	return err
}

func columnsOf(ctx context.Context, tx *sql.Tx, table string) ([]string, error) {
	rows, err := tx.QueryContext(ctx, `SELECT * FROM `+table+` LIMIT 0`)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	return rows.Columns()
}

// fillServer leaves the tables as autovacuum would in time, so that its work falls on no trial.
func fillServer(ctx context.Context, address string, n int) error {
	db, err := openAsApplication(address + "&session_replication_role=replica") // no triggers
	if err != nil {
		return err
	}
	defer db.Close()
	err = inTx(ctx, db, func(tx *sql.Tx) error {
		if err := copyTicket(ctx, tx, n); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, fmt.Sprintf(`SELECT setval('outbox_id_seq', (SELECT max(id) FROM outbox)), setval('attempts_id_seq', (SELECT max(id) FROM attempts));
			INSERT INTO commits (id, seq) SELECT id + 1, seq + %d FROM commits ORDER BY id DESC LIMIT 1`, n*seqsEach))
		return err
	})
	if err != nil {
		return err
	}
	if _, err := pglab.Ask(ctx, address, `VACUUM ANALYZE outbox, attempts, ledger`); err != nil {
		return err
	}
	_, err = pglab.Ask(ctx, address, `CHECKPOINT`)
	return err
}

// SQLite can't turn triggers off, so they are dropped, and made again in their order.
const triggersOfCopied = `SELECT group_concat('DROP TRIGGER ' || name, ';'), group_concat(sql, ';' ORDER BY rowid)
	FROM sqlite_schema WHERE type = 'trigger' AND tbl_name IN ('outbox', 'attempts', 'ledger')`

// fillFile writes past the -wal, which would hold every page a second time. The original has passed the constraints.
func fillFile(ctx context.Context, path string, n int) error {
	db, err := sql.Open("sqlite", "file:"+url.PathEscape(path)+"?_pragma=journal_mode(MEMORY)&_pragma=cache_size(-64000)&_pragma=ignore_check_constraints(1)")
	if err != nil {
		return err
	}
	db.SetMaxOpenConns(1)
	err = inTx(ctx, db, func(tx *sql.Tx) error {
		var drop, create string
		if err := tx.QueryRowContext(ctx, triggersOfCopied).Scan(&drop, &create); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, drop); err != nil {
			return err
		}
		if err := copyTicket(ctx, tx, n); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, fmt.Sprintf(`%s; UPDATE sequence SET value = value + %d`, create, n*seqsEach))
		return err
	})
	if err == nil {
		_, err = db.ExecContext(ctx, `PRAGMA journal_mode = WAL`)
	}
	return errors.Join(err, db.Close())
}

// largeSite returns the program's database with the done tickets. Filling takes far longer than a trial, so all rounds
// share it.
func (l *lab) largeSite(ctx context.Context, at distance, exe string) (site, error) {
	key := string(at) + exe
	if s, filled := l.large[key]; filled {
		return s, nil
	}
	fmt.Fprintf(os.Stderr, "filling %s with %d done tickets\n", at.database(), l.done)
	s, err := l.newSite(ctx, at)
	if err != nil {
		return site{}, err
	}
	l.large[key] = s
	return s, fill(ctx, bench{plan: l.plan, site: s, exe: exe, aside: map[string]float64{}})
}
