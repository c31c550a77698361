package e2e

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"

	"comanda/store"
)

// outside is another SQL client of a database, like a shell with the lesson's statements. It bypasses store on purpose (TestStar
// allows it): comanda promises to carry out rows that other clients insert, and only such a client can make the lesson's
// mistakes.
type outside struct{ db *sql.DB }

// openOutside opens or creates a file, or connects to a URL. It has one connection, which waits up to 10 s for a file's write lock.
func openOutside(path string) (_ *outside, err error) {
	var db *sql.DB
	if store.IsURL(path) {
		db, err = store.Client(path)
	} else {
		q := url.Values{"_pragma": {"busy_timeout(10000)"}}
		db, err = sql.Open("sqlite", "file://"+(&url.URL{Path: path}).EscapedPath()+"?"+q.Encode())
	}
	if err != nil {
		return nil, fmt.Errorf("open %s as another client: %w", store.Redact(path), err)
	}
	db.SetMaxOpenConns(1)
	return &outside{db}, nil
}

func (o *outside) close() error { return o.db.Close() }

// exec runs one statement and returns how many rows it changed.
func (o *outside) exec(ctx context.Context, text string, args ...any) (int64, error) {
	res, err := o.db.ExecContext(ctx, text, args...)
	if err != nil {
		return 0, err
	}
	return res.RowsAffected()
}

// query runs one query.
func (o *outside) query(ctx context.Context, text string, args ...any) (all [][]any, err error) {
	rows, err := o.db.QueryContext(ctx, text, args...)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	for rows.Next() {
		row := make([]any, len(columns))
		into := make([]any, len(columns))
		for i := range row {
			into[i] = &row[i]
		}
		if err := rows.Scan(into...); err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, rows.Err()
}

// answer runs one query and returns its rows as text.
func (o *outside) answer(ctx context.Context, query string) (string, error) {
	rows, err := o.query(ctx, query)
	return rowsText(rows), err
}

// execOutside runs one statement on the proof's file as another client, and checks how many rows it changed.
func (p *proof) execOutside(ctx context.Context, statement string, want int64) error {
	o, err := openOutside(p.file)
	if err != nil {
		return err
	}
	n, err := o.exec(ctx, statement)
	got := p.rowsChanged(n)
	if err != nil {
		got = "error: " + err.Error()
	}
	p.add(Step{label: p.text("measure.by-hand"), SQL: statement, Answer: got, Want: p.rowsChanged(want), OK: got == p.rowsChanged(want)})
	return o.close()
}
