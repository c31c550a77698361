package db

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"modernc.org/libc"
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

// temp_store can't be changed inside the read's transaction, which has no snapshot yet.
const sqlSortOnDisk = sqlRollback + `; PRAGMA temp_store = FILE; ` + sqlBeginRead

// Peek is Query for a text that an operator typed. It can't write: the connection is read-only and may attach no file,
// which also stops VACUUM INTO (TestPeekOnlyReads). Writes, several statements and statements without a result return
// ErrRefused or SQLite's own error.
//
// Rows go to the writer as they come, and large sorts use temporary files. So an answer may be of any size, and has
// the time limits of watchPeek.
//
// Settings of the connection change, so Peek is for a command's own DB, not for a server's.
func (db *DB) Peek(ctx context.Context, text string, to RowWriter) error {
	if !db.OnServer() && !oneStatement(text) { // a server refuses several by itself
		return Refuse("more than one statement was given: ask them one at a time")
	}
	r, err := db.beginRead(ctx, ctx, 0, false)
	if err != nil {
		return err
	}
	p := &peek{to: to}
	go db.watchPeek(r, p)
	if db.OnServer() {
		err = r.conn.session.CheckQuery(r.ctx, text)
	} else {
		_, err = r.conn.sql.ExecContext(context.Background(), sqlSortOnDisk)
	}
	if err != nil {
		return translate(db.endRead(r, err))
	}
	return db.queryIn(r, text, nil, p)
}

// peek passes rows on and notes their progress.
type peek struct {
	to      RowWriter
	writing atomic.Bool // the query waits for the RowWriter
	moved   atomic.Bool // a row came since the last check
}

func (p *peek) Head(columns []string) error {
	if len(columns) == 0 {
		return Refuse("only queries that read are allowed here")
	}
	return p.to.Head(columns)
}

func (p *peek) Row(values []any) error {
	p.moved.Store(true)
	p.writing.Store(true)
	defer p.writing.Store(false)
	return p.to.Row(values)
}

const (
	peekChecks = 10 // in the time of one read
	peekReads  = 12 // a query that keeps giving rows may work as long as so many reads
)

// watchPeek ends a query that gives no row for the time of a read, or never ends. The wait for a slow RowWriter, such as a
// pager, does not count, unless the -wal has grown long behind the query's snapshot.
func (db *DB) watchPeek(r *read, p *peek) {
	limit := db.opt.ReadFor
	grace := limit
	if db.WALReaches(walLong) {
		grace = min(limit, walHurry)
	}
	ticker := time.NewTicker(limit / peekChecks)
	defer ticker.Stop()
	for worked, silent := 0, 0; ; {
		select {
		case <-r.ctx.Done():
			return
		case <-ticker.C:
		}
		if !p.writing.Load() {
			worked, silent = worked+1, silent+1
		}
		if p.moved.Swap(false) {
			silent = 0
		}
		switch {
		case silent >= peekChecks:
			r.cancel(tooLong{limit, ""})
		case worked >= peekReads*peekChecks:
			r.cancel(tooLong{peekReads * limit, ""})
		case time.Since(r.began) > grace && db.WALReaches(walLong):
			r.cancel(tooLong{grace, walReason})
		}
	}
}

// oneStatement reports whether only white space, comments and semicolons follow the first statement. The driver would
// run them all and show the rows of one.
func oneStatement(text string) bool {
	ended := false
	for i, c := range text {
		if c == ';' && complete(text[:i+1]) {
			if ended && !complete(text[:i]) {
				return false
			}
			ended = true
		}
	}
	return !ended || complete(text)
}

// complete reports whether the last token of text is a semicolon that ends a statement
// (https://sqlite.org/c3ref/complete.html).
func complete(text string) bool {
	tls := libc.NewTLS()
	defer tls.Close()
	text += "\n\x00" // the newline ends a -- comment
	size := len(text)
	p := tls.Alloc(size)
	defer tls.Free(size)
	copy(libc.GoBytes(p, size), text)
	return sqlitelib.Xsqlite3_complete(tls, p) != 0
}
