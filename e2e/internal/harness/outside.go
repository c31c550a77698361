package harness

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"comanda/store/db"
)

// Outside is another SQL client of a database, like a shell with the lesson's statements. It bypasses store on purpose (TestStar
// allows it): comanda promises to carry out rows that other clients insert, and only such a client can make the lesson's
// mistakes.
type Outside struct{ db *sql.DB }

// OpenOutside opens or creates a file, or connects to a URL. It has one connection, which waits up to 10 s for a file's write lock.
func OpenOutside(path string) (_ *Outside, err error) {
	var database *sql.DB
	if db.IsURL(path) {
		database, err = db.Client(path)
	} else {
		q := url.Values{"_pragma": {"busy_timeout(10000)"}}
		// With every separator escaped, SQLite takes no part of the path, such as a drive letter, for a host.
		database, err = sql.Open("sqlite", "file:"+url.PathEscape(path)+"?"+q.Encode())
	}
	if err != nil {
		return nil, fmt.Errorf("open %s as another client: %w", db.Redact(path), err)
	}
	database.SetMaxOpenConns(1)
	return &Outside{database}, nil
}

// Close closes the connection.
func (o *Outside) Close() error { return o.db.Close() }

// Exec runs one statement and returns how many rows it changed.
func (o *Outside) Exec(ctx context.Context, text string, args ...any) (int64, error) {
	res, err := o.db.ExecContext(ctx, text, args...)
	if err != nil {
		return 0, err
	}
	return res.RowsAffected()
}

// Query runs one query.
func (o *Outside) Query(ctx context.Context, text string, args ...any) (all [][]any, err error) {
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

// Answer runs one query and returns its rows as text.
func (o *Outside) Answer(ctx context.Context, query string) (string, error) {
	rows, err := o.Query(ctx, query)
	return RowsText(rows), err
}

// RowsText joins columns with " | " and rows with newlines.
func RowsText(rows [][]any) string {
	if len(rows) == 0 {
		return NoRow
	}
	lines := make([]string, len(rows))
	for i, row := range rows {
		cells := make([]string, len(row))
		for j, v := range row {
			cells[j] = fmt.Sprint(v)
			if b, ok := v.([]byte); ok {
				cells[j] = string(b)
			}
		}
		lines[i] = strings.Join(cells, " | ")
	}
	return strings.Join(lines, "\n")
}

// NoRow is the text of an empty result.
const NoRow = "no row"
