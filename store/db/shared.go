package db

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"
)

// An application's functions that write comanda's file run on the writer's connection, one after the other, and share a commit. They
// share it with no other writes, since those could not be repeated without them. Each runs in its caller's goroutine: the first
// takes the turn and begins the transaction, each hands it to the next that waits, and the last commits.

// shareFor is how long a shared transaction admits further parts.
const shareFor = 4 * time.Millisecond

// ErrRepeat says that another part has ended a shared transaction. Nothing of this part was written, and it is not to blame.
var ErrRepeat = errors.New("another function has ended the shared transaction")

// sharing is the state of a DB's shared transactions.
type sharing struct {
	lead    chan struct{}  // full while one is open or waits for the turn. So other writes get the turn between two
	handOn  chan *sharedTx // has no room: a send succeeds only if a part waits
	lending *lending       // nil before the first call; only the writer uses it
	commits int64          // that have written; likewise
}

// sharedTx belongs to the part that has it.
type sharedTx struct {
	tx       *Tx // has begun it, and commits it
	began    time.Time
	changes  int64 // of the connection at its beginning
	parts    int
	addsWork bool // a function has changed comanda's own tables

	ended chan struct{}
	err   error // for the parts that have ended, once ended is closed
}

// Part is one caller's share of a transaction. It holds the write lock until End. One goroutine uses it.
type Part struct {
	db     *DB
	shared *sharedTx
	err    error // it has ended the transaction
}

// BeginPart waits for a share of a transaction, until ctx ends. It needs a file. Its errors are those of Update.
func (db *DB) BeginPart(ctx context.Context) (*Part, error) {
	var shared *sharedTx
	select {
	case shared = <-db.sharing.handOn:
	case db.sharing.lead <- struct{}{}:
		tx, err := db.beginShared(ctx)
		if err != nil {
			<-db.sharing.lead
			return nil, err
		}
		shared = &sharedTx{tx: tx, began: time.Now(), changes: db.writer.totalChanges(), ended: make(chan struct{})}
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-db.closing:
		return nil, ErrClosed
	}
	shared.parts++
	return &Part{db: db, shared: shared}, nil
}

// beginShared has the turn if it succeeds.
func (db *DB) beginShared(ctx context.Context) (*Tx, error) {
	for {
		if err := db.takeTurn(ctx); err != nil {
			return nil, err
		}
		if !db.wal.held {
			break
		}
		db.endTurn()
		time.Sleep(walTry)
	}
	tx, err := db.beginGroup(false)
	if err != nil {
		db.activity.enter(Idle)
		db.endTurn()
	}
	return tx, err
}

// IsOverdue reports whether the transaction has had its time, so that the part should begin no further function.
func (p *Part) IsOverdue() bool { return time.Since(p.shared.began) > shareFor }

// Update runs comanda's own statements. They count only if End succeeds. After an error the whole transaction is rolled back.
func (p *Part) Update(fn func(*Tx) error) error {
	if p.err != nil {
		return p.err
	}
	// A function's triggers take sequence numbers too, so each Update reads the sequence anew.
	whole := p.shared.tx
	tx := &Tx{conn: whole.conn, ctx: whole.ctx, now: p.db.readClocks(), previous: whole.previous, onCommit: whole.onCommit}
	err := runMember(tx, &member{fn: fn})
	if err == nil {
		err = tx.writeSeq()
	}
	if err != nil {
		p.db.suspect(err)
		p.db.health.member(err)
		p.abort(err)
		return err
	}
	whole.onCommit = tx.onCommit
	return nil
}

// HasEnded reports whether this part has ended the transaction.
func (p *Part) HasEnded() bool { return p.err != nil }

var errAborted = errors.New("the transaction was given up")

// Abort ends the transaction without a commit.
func (p *Part) Abort() {
	if p.err == nil {
		p.abort(errAborted)
	}
}

// abort rolls the transaction back, and has the other parts repeated.
func (p *Part) abort(cause error) {
	p.err = cause
	p.db.seam.rollback(p.db.writer)
	p.db.makeRoom(cause)
	p.db.endShared(p.shared, ErrRepeat)
}

// End returns after the commit, with an error as of Update, or ErrRepeat. If this part has ended the transaction, it returns the cause.
func (p *Part) End() error {
	if p.err != nil {
		return p.err
	}
	if p.handOn() {
		<-p.shared.ended
	} else {
		p.db.endShared(p.shared, p.db.commitShared(p.shared))
	}
	return p.shared.err
}

func (p *Part) handOn() bool {
	if p.IsOverdue() || p.shared.parts >= p.db.opt.GroupMax {
		return false
	}
	for range 2 { // callers that can run may be about to wait
		select {
		case p.db.sharing.handOn <- p.shared:
			return true
		default:
			runtime.Gosched()
		}
	}
	return false
}

func (db *DB) commitShared(shared *sharedTx) error {
	tx := shared.tx
	tx.wrote = db.writer.totalChanges() != shared.changes
	seq, err := tx.CommittedSeq()
	if err != nil {
		db.seam.rollback(tx.conn)
		return fmt.Errorf("read the sequence: %w", err)
	}
	tx.next, tx.used = seq, seq != tx.previous
	db.sharing.commits++ // a function may have changed only the schema
	err = db.commitGroupTx(tx, shared.parts)
	db.sawCommit()
	db.jobs.Changed()
	if shared.addsWork { // no poll finds a commit of the writer's own connection
		db.tellOfOthers()
	}
	return err
}

func (db *DB) endShared(shared *sharedTx, err error) {
	shared.err = err
	db.activity.enter(Idle)
	db.endTurn()
	<-db.sharing.lead
	close(shared.ended)
}
