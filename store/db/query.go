package db

import (
	"context"
	"fmt"
	"time"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/store/db/postgres"
)

// Answer is the result of a query: column names and rows of nil, int64, float64, string or []byte.
type Answer struct {
	Columns []string
	Rows    [][]any
	More    int // rows that QueryWhole has counted and not kept
}

// RowWriter takes an answer as it is read: the names of the columns, then each row. An error ends the query.
type RowWriter interface {
	Head(columns []string) error
	Row(values []any) error
}

// Head begins the answer.
func (a *Answer) Head(columns []string) error {
	a.Columns, a.Rows = columns, [][]any{}
	return nil
}

// Row keeps a row.
func (a *Answer) Row(values []any) error {
	a.Rows = append(a.Rows, values)
	return nil
}

// wholeBytes is about how much of its answer QueryWhole keeps. In a broken file every row may be a finding.
const wholeBytes = 1 << 20

// firstRows is an Answer that only counts the rows beyond wholeBytes.
type firstRows struct {
	Answer
	bytes int
}

func (f *firstRows) Row(values []any) error {
	if f.bytes >= wholeBytes {
		f.More++
		return nil
	}
	const perValue = 64
	f.bytes += perValue*len(values) + len(fmt.Sprint(values...))
	return f.Answer.Row(values)
}

// Query runs one read-only query. ctx interrupts it, and so does the end of the 5 s
// that a read may last (ErrTooLong). A statement that would write is refused by the connection itself.
func (db *DB) Query(ctx context.Context, text string, args ...any) (Answer, error) {
	var a Answer
	err := db.query(ctx, db.readLimit(ctx), text, args, &a)
	return a, err
}

// QueryWhole is Query without a time limit, for examinations that read the whole file. The -wal grows meanwhile.
// It keeps the first megabyte of the answer.
func (db *DB) QueryWhole(ctx context.Context, text string) (Answer, error) {
	var f firstRows
	err := db.query(ctx, 0, text, nil, &f)
	return f.Answer, err
}

// query is Query with a limit of its own; 0 is none.
func (db *DB) query(ctx context.Context, limit time.Duration, text string, args []any, to RowWriter) error {
	r, err := db.beginRead(ctx, ctx, limit, false)
	if err != nil {
		return err
	}
	return db.queryIn(r, text, args, to)
}

// queryIn runs text in a read, and ends the read.
func (db *DB) queryIn(r *read, text string, args []any, to RowWriter) error {
	err := db.seam.query(r.ctx, r.conn, text, args, to)
	if code(err) == sqlitelib.SQLITE_READONLY || code(err) == sqlitelib.SQLITE_LOCKED || postgres.FaultOf(err) == postgres.ReadOnly {
		err = Refuse("only queries that read are allowed here (%v)", err)
	}
	return translate(db.endRead(r, err))
}
