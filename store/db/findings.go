package db

import (
	"context"
	"database/sql"
	"strings"
)

// Findings are the lines of SQLite's quick_check or integrity_check, by kind. Rows that break a constraint and unused
// pages are left out, since they harm no other row.
type Findings struct {
	Pages   []string // broken pages
	Gaps    []string // pages that have lost entries, of a table or of an index
	Indexes []string // indexes that disagree with their table
}

// Unreadable is the finding when SQLite can't even go on.
const Unreadable = "pages of it can't be read as what they should be"

// Add sorts in one row of a check's answer.
func (f *Findings) Add(row string) {
	lines, ofPages := strings.CutPrefix(row, "*** in database main ***\n")
	for line := range strings.SplitSeq(lines, "\n") {
		switch {
		case strings.Contains(line, " index "):
			f.Indexes = append(f.Indexes, line)
		case strings.Contains(line, "Fragmentation of"):
			f.Gaps = append(f.Gaps, line)
		case ofPages && !strings.Contains(line, "never used"), strings.Contains(line, "PRIMARY KEY order"):
			f.Pages = append(f.Pages, line)
		}
	}
}

// Check runs one of the two pragmas and adds its findings.
func (f *Findings) Check(ctx context.Context, c Querier, pragma string) error {
	rows, err := Texts(ctx, c, pragma)
	for _, row := range rows {
		f.Add(row)
	}
	if IsDamage(err) {
		f.Pages, err = append(f.Pages, Unreadable), nil
	}
	return err
}

// None reports whether nothing was found.
func (f *Findings) None() bool { return len(f.Pages)+len(f.Gaps)+len(f.Indexes) == 0 }

// Querier is a connection or a pool.
type Querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// Texts returns the one column of a query's rows.
func Texts(ctx context.Context, c Querier, query string, args ...any) (all []string, err error) {
	rows, err := c.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var one string
		if err := rows.Scan(&one); err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, rows.Err()
}

// Quote makes an SQL identifier of a name.
func Quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
