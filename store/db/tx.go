package db

import (
	"cmp"
	"context"
	"errors"

	"comanda/store/db/postgres"
)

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

	previous       int64 // the sequence when this write began, for behindWAL
	invited        bool  // see InviteStandby
	waitsForTables bool  // see afterWait
	statements     int   // see Statements

	onCommit   []func()
	counts     postgres.Counts   // see Decided and Delivered
	optimistic *optimisticMember // nil unless this is a run of an optimistic transaction
	plain      *plainWork        // nil outside UpdatePlain
	trips      trips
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
	if tx.plain != nil { // the statement is sent with the commit
		return 0, nil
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

// begin precedes each statement. On a server it may already have the statement's result.
func (tx *Tx) begin(use postgres.Use, text string, args []any) error {
	tx.statements++
	if tx.optimistic != nil && tx.err == nil {
		tx.err = tx.optimistic.answer(tx.conn, use, text, args)
	}
	if tx.plain != nil && tx.err == nil {
		tx.err = tx.plain.add(use, text, args)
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

// Seq hands out the next number of the one sequence over all tables.
func (tx *Tx) Seq() (int64, error) { return tx.Seqs(1) }

// Memo keeps the latest result of a read until its transaction changes any row. SQLite counts those changes, triggers
// included, so no writer needs to know of it. On a server it keeps nothing, since an optimistic transaction must record
// every read. The zero value is ready, and serves one transaction.
type Memo[Key comparable, Result any] struct {
	isSet   bool
	changes int64
	key     Key
	result  Result
}

// Get returns the result of read, which must depend on key and the database alone.
func (m *Memo[Key, Result]) Get(tx *Tx, key Key, read func() (Result, error)) (Result, error) {
	if tx.conn.handle == 0 || tx.err != nil {
		return read()
	}
	changes := tx.conn.totalChanges()
	if m.isSet && m.key == key && m.changes == changes {
		return m.result, nil
	}
	result, err := read()
	*m = Memo[Key, Result]{isSet: err == nil, changes: changes, key: key, result: result}
	return result, err
}
