package db

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"sync"
	"time"

	"comanda/store/db/postgres"
)

// conn is one connection with its prepared statements. One goroutine uses it at a time, except that cutShort rolls
// back beside a reader.
type conn struct {
	sql     *sql.Conn
	handle  uintptr          // the sqlite3 pointer, on a file
	direct  *direct          // of a file's writer
	session *postgres.Conn   // on a server
	guesses postgres.Guesses // of its drafts

	cacheIsSized bool // of a file's reader; see readerCache

	mu       sync.Mutex
	prepared map[string]*sql.Stmt // by text; the texts are constants, so the map is bounded
}

// close gives the connection back to its pool. SQLite keeps a connection open, and its -wal with
// it, for as long as it has a statement.
func (c *conn) close() error {
	if c.direct != nil {
		c.direct.close()
	}
	var errs []error
	for _, s := range c.prepared {
		errs = append(errs, s.Close())
	}
	return errors.Join(append(errs, c.sql.Close())...)
}

func (c *conn) stmt(ctx context.Context, text string) (*sql.Stmt, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.prepared[text]; s != nil {
		return s, nil
	}
	s, err := c.sql.PrepareContext(ctx, text)
	if err != nil {
		return nil, err
	}
	c.prepared[text] = s
	return s, nil
}

// exec runs a statement such as BEGIN. It returns no row count, since SQLite would repeat that of the previous
// statement.
func (c *conn) exec(ctx context.Context, text string) error {
	if c.direct != nil {
		_, err := c.direct.exec(text, nil)
		return err
	}
	s, err := c.stmt(ctx, text)
	if err != nil {
		return err
	}
	_, err = s.ExecContext(ctx)
	return err
}

// Tx is one transaction. After a statement has failed, every further one returns the same error: SQLite may have
// rolled back, and later statements would then commit one by one.
type Tx struct {
	conn  *conn
	ctx   context.Context // the transaction's own, never a caller's: an interrupted statement undoes the others
	now   moment
	err   error
	next  int64 // the last sequence number taken
	read  bool  // next was read from the file
	used  bool  // next must be written back
	wrote bool  // a statement changed a row: the commit is a sync
	roomy bool  // Accept has checked for room and damage for this group

	previous   int64 // the sequence when this write began, for behindWAL
	invited    bool  // see InviteStandby
	patient    bool  // see afterWait
	statements int   // see Statements

	onCommit []func()
	counts   postgres.Counts // see Decided and Delivered
	draft    *drafting       // nil unless this is a run of a draft
	trips    trips
}

// Now is the transaction's one moment in Unix milliseconds.
func (tx *Tx) Now() int64 { return tx.now.wall }

// Statements counts those that the transaction has run so far.
func (tx *Tx) Statements() int { return tx.statements }

// OnCommit has the writer call fn once this transaction is on disk, before any of its members returns. fn must be quick.
func (tx *Tx) OnCommit(fn func()) { tx.onCommit = append(tx.onCommit, fn) }

// Wrote notes that a statement with RETURNING has changed a row, which only Exec notices by itself.
func (tx *Tx) Wrote() { tx.wrote = true }

// Decided counts an order that this commit acknowledges, in case a server loses the commit.
func (tx *Tx) Decided() { tx.counts.Orders++ }

// Delivered is Decided for a mapped source's delivery.
func (tx *Tx) Delivered() { tx.counts.Deliveries++ }

// Exec runs a statement and returns the number of rows that it changed.
func (tx *Tx) Exec(text string, args ...any) (int64, error) {
	return tx.exec(postgres.Count, text, args)
}

func (tx *Tx) exec(use postgres.Use, text string, args []any) (changed int64, err error) {
	if err := tx.begin(use, text, args); err != nil {
		return 0, err
	}
	if tx.conn.direct != nil {
		changed, err = tx.conn.direct.exec(text, args)
	} else {
		changed, err = tx.conn.change(tx.ctx, text, args)
	}
	if err != nil {
		return 0, tx.fail(err)
	}
	tx.wrote = tx.wrote || changed > 0
	return changed, nil
}

func (c *conn) change(ctx context.Context, text string, args []any) (int64, error) {
	s, err := c.stmt(ctx, text)
	if err != nil {
		return 0, err
	}
	result, err := s.ExecContext(ctx, args...)
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}

// Find reads one row into dest and reports whether there was one.
func (tx *Tx) Find(text string, args []any, dest ...any) (found bool, err error) {
	err = tx.Each(text, args, func(scan func(...any) error) error {
		found = true
		return cmp.Or(scan(dest...), ErrEnough)
	})
	return found && err == nil, err
}

// ErrEnough, from the function that Each calls, skips the remaining rows. It is no failure.
var ErrEnough = errors.New("enough rows")

// Each calls row for every row of the answer; row scans it.
func (tx *Tx) Each(text string, args []any, row func(scan func(...any) error) error) (err error) {
	if err := tx.begin(postgres.Rows, text, args); err != nil {
		return err
	}
	if tx.conn.direct != nil {
		err = tx.conn.direct.each(text, args, row)
	} else {
		err = tx.conn.each(tx.ctx, text, args, row)
	}
	if err != nil && !errors.Is(err, ErrEnough) {
		return tx.fail(err)
	}
	return nil
}

func (c *conn) each(ctx context.Context, text string, args []any, row func(scan func(...any) error) error) error {
	s, err := c.stmt(ctx, text)
	if err != nil {
		return err
	}
	rows, err := s.QueryContext(ctx, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := row(rows.Scan); err != nil {
			return err
		}
	}
	return rows.Err()
}

// begin precedes each statement. On a server it may already have the statement's result.
func (tx *Tx) begin(use postgres.Use, text string, args []any) error {
	tx.statements++
	if tx.draft != nil && tx.err == nil {
		tx.err = tx.draft.answer(tx.conn, use, text, args)
	}
	tx.sendAhead(text, args)
	return tx.err
}

func (tx *Tx) fail(err error) error {
	if tx.err == nil {
		tx.err = translate(err)
	}
	return tx.err
}

const sqlSequence = `SELECT value FROM sequence WHERE id = 1`

// Seqs takes the next n sequence numbers and returns the first. The counter row is read once and written once a
// transaction.
func (tx *Tx) Seqs(n int64) (int64, error) {
	if !tx.read {
		if _, err := tx.Find(sqlSequence, nil, &tx.next); err != nil {
			return 0, err
		}
		tx.read = true
	}
	first := tx.next + 1
	tx.next += n
	tx.used = true
	return first, nil
}

// CommittedSeq is the last sequence number taken before this transaction.
func (tx *Tx) CommittedSeq() (seq int64, err error) {
	_, err = tx.Find(sqlSequence, nil, &seq)
	return seq, err
}

func (tx *Tx) writeSeq() error {
	if !tx.used {
		return tx.err
	}
	if tx.previous > 0 {
		_, err := tx.Exec(`UPDATE sequence SET value = $1, previous = $2 WHERE id = 1`, tx.next, tx.previous)
		return err
	}
	_, err := tx.Exec(`UPDATE sequence SET value = $1 WHERE id = 1`, tx.next)
	return err
}

// View runs fn on one snapshot of the file. ctx bounds the wait for a connection. The transaction ends after
// Options.ReadFor, so longer work reads in pages, one View each. It returns fn's error, ctx's error, ErrTooLong,
// ErrClosed, ErrMoved or ErrOtherSchema. After an error the results of fn must not be used.
func (db *DB) View(ctx context.Context, fn func(*Tx) error) error {
	return db.view(ctx, db.readLimit(ctx), fn)
}

func (db *DB) view(ctx context.Context, limit time.Duration, fn func(*Tx) error) (err error) {
	r, beginErr := db.beginRead(ctx, context.Background(), limit, true)
	if beginErr != nil {
		return beginErr
	}
	defer func() { err = db.endRead(r, err) }()
	tx := &Tx{conn: r.conn, ctx: r.ctx, now: db.readClocks()}
	if err := db.seam.checkRead(tx); err != nil {
		return err
	}
	if err := tx.viewed(fn(tx)); err != nil {
		return err
	}
	return db.CheckPath()
}
