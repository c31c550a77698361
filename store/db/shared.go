package db

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"modernc.org/sqlite"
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

// The errors of a function that does what its transaction does not allow.
var (
	errEndedByFunction = errors.New("its function has ended the transaction by itself")
	errRolledBack      = errors.New("SQLite has rolled its transaction back, as after OR ROLLBACK or a full disk")
	errDeferredKey     = errors.New("its function has broken a deferred foreign key")
)

const (
	callSavepoint = "comanda_call"
	sqlBeginCall  = `SAVEPOINT ` + callSavepoint
	sqlKeepCall   = `RELEASE ` + callSavepoint
	sqlUndoCall   = `ROLLBACK TO ` + callSavepoint
)

// Call runs an application's function behind a savepoint, with a transaction of a connection from Pool.Conn. After a failure, which
// is mostly the function's own error, none of its writes stay. When ctx ends, the function loses the transaction, whatever it is doing.
//
// A failure may end the whole transaction, and End then returns it.
func (p *Part) Call(ctx context.Context, conn PoolConn, fn func(*sql.Tx) error) (failure error) {
	if p.err != nil {
		return p.err
	}
	c, err := p.beginCall(ctx, conn.pool)
	if err != nil {
		p.abort(err)
		return err
	}
	failure = errEndedByFunction // if fn panics, or ends its goroutine
	stop := context.AfterFunc(ctx, func() { c.end(fmt.Errorf("its function has outlasted its timeout: %w", context.Cause(ctx))) })
	defer func() {
		stop()
		failure = c.end(failure)
		if p.err != nil {
			p.err = failure
		}
	}()
	tx, err := conn.BeginTx(context.WithValue(context.Background(), callKey{}, c), nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // it only takes the transaction from the function, and closes its rows
	failure = fn(tx)
	if c.wasEndedByFunction.Load() {
		return cmp.Or(failure, errEndedByFunction)
	}
	return failure
}

// call is one run of a function.
type call struct {
	part    *Part
	lending *lending
	done    <-chan struct{} // of the context that ends it
	seq     int64           // at its beginning

	wasEndedByFunction atomic.Bool
	isEnding           atomic.Bool
	ending             sync.Once
	failure            error // set by ending

	mu       sync.Mutex // held during each use of the writer's connection
	openRows []*callRows
}

type callKey struct{}

func (p *Part) beginCall(ctx context.Context, pool *Pool) (*call, error) {
	lending, err := p.db.lend(pool)
	if err != nil {
		return nil, err
	}
	c := &call{part: p, lending: lending, done: ctx.Done()}
	c.seq, err = p.shared.tx.CommittedSeq()
	if err != nil {
		return nil, err
	}
	_, err = p.db.writer.direct.exec(sqlBeginCall, nil)
	lending.isLent = err == nil
	return c, translate(err)
}

// end keeps or undoes the function's writes, once. It returns the failure that counts.
func (c *call) end(failure error) error {
	c.ending.Do(func() {
		c.isEnding.Store(true)
		for !c.mu.TryLock() {
			c.part.db.writer.interrupt()
			time.Sleep(time.Millisecond)
		}
		defer c.mu.Unlock()
		for len(c.openRows) > 0 {
			_ = c.openRows[0].close() // the savepoint's end meets any lasting error
		}
		c.lending.isLent = false
		c.failure = c.leaveSavepoint(failure)
	})
	return c.failure
}

func (c *call) leaveSavepoint(failure error) error {
	p, writer := c.part, c.part.db.writer.direct
	var err error
	switch {
	case !writer.inTransaction():
		err = errRolledBack
	case c.hasTimedOut(): // the function may still be running, so it will not end its part
		err = cmp.Or(failure, context.DeadlineExceeded)
	case failure == nil && writer.breaksDeferredKey():
		failure = errDeferredKey
	}
	if err == nil && failure != nil {
		_, err = writer.exec(sqlUndoCall, nil)
	}
	if err == nil {
		_, err = writer.exec(sqlKeepCall, nil)
	}
	var seq int64
	if err == nil {
		seq, err = p.shared.tx.CommittedSeq()
	}
	if err != nil {
		p.abort(translate(err))
		return cmp.Or(failure, p.err)
	}
	p.shared.addsWork = p.shared.addsWork || seq != c.seq
	return failure
}

func (c *call) hasTimedOut() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// use runs a function's access to the writer's connection. After SQLite has rolled back, each statement would commit by itself.
func (c *call) use(access func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isEnding.Load() {
		return sql.ErrTxDone
	}
	if !c.part.db.writer.direct.inTransaction() {
		return errRolledBack
	}
	return access()
}

// own spares a statement the driver's watch on a context, if that is the one which ends the call.
func (c *call) own(ctx context.Context) context.Context {
	if ctx.Done() == c.done {
		return context.Background()
	}
	return ctx
}

func (c *call) exec(ctx context.Context, text string, args []driver.NamedValue) (result driver.Result, err error) {
	err = c.use(func() error {
		s, err := c.lending.take(text)
		if err != nil {
			return err
		}
		defer c.lending.giveBack(text, s)
		result, err = s.ExecContext(c.own(ctx), args)
		return err
	})
	return result, err
}

func (c *call) query(ctx context.Context, text string, args []driver.NamedValue) (driver.Rows, error) {
	rows := &callRows{call: c, text: text}
	err := c.use(func() (err error) {
		rows.stmt, err = c.lending.take(text)
		if err != nil {
			return err
		}
		own, err := rows.stmt.QueryContext(c.own(ctx), args)
		if err != nil {
			c.lending.giveBack(text, rows.stmt)
			return err
		}
		rows.driverRows = own.(driverRows)
		c.openRows = append(c.openRows, rows)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return rows, nil
}

// driverRows are the driver's, as far as a function needs them.
type driverRows interface {
	driver.Rows
	ColumnTypeDatabaseTypeName(index int) string
	ColumnTypeScanType(index int) reflect.Type
}

// callRows are the rows of a function's query.
type callRows struct {
	driverRows
	call *call
	text string
	stmt driverStmt
}

// Next implements driver.Rows.
func (r *callRows) Next(values []driver.Value) error {
	return r.call.use(func() error { return r.driverRows.Next(values) })
}

// ColumnTypeScanType implements driver.RowsColumnTypeScanType.
func (r *callRows) ColumnTypeScanType(index int) reflect.Type {
	kind := reflect.TypeFor[any]()
	_ = r.call.use(func() error { // Next returns the same error
		kind = r.driverRows.ColumnTypeScanType(index)
		return nil
	})
	return kind
}

// Close implements driver.Rows.
func (r *callRows) Close() error {
	r.call.mu.Lock()
	defer r.call.mu.Unlock()
	return r.close()
}

func (r *callRows) close() error {
	i := slices.Index(r.call.openRows, r)
	if i < 0 {
		return nil
	}
	r.call.openRows = slices.Delete(r.call.openRows, i, i+1)
	defer r.call.lending.giveBack(r.text, r.stmt)
	return r.driverRows.Close()
}

// lending is the writer's connection as functions use it. Only the writer uses it.
type lending struct {
	conn   driver.Conn
	pool   *Pool
	isLent bool
	idle   map[string]driverStmt // by text. One that is in use is taken out, since a function may nest a query in itself
}

// mostIdle bounds the statements that are kept, since a function may build its texts.
const mostIdle = 256

// lend registers the authorizer once, since that makes SQLite compile all statements again.
func (db *DB) lend(pool *Pool) (*lending, error) {
	if db.sharing.lending != nil {
		return db.sharing.lending, nil
	}
	l := &lending{pool: pool, idle: map[string]driverStmt{}}
	err := db.writer.sql.Raw(func(conn any) error {
		l.conn = conn.(driver.Conn) // the writer keeps it until it closes
		return conn.(sqlite.AuthorizerRegisterer).RegisterAuthorizer(l.authorize)
	})
	if err != nil {
		return nil, fmt.Errorf("guard the shared transaction: %w", err)
	}
	db.sharing.lending = l
	return l, nil
}

func (l *lending) take(text string) (driverStmt, error) {
	if s := l.idle[text]; s != nil {
		delete(l.idle, text)
		return s, nil
	}
	s, err := l.conn.Prepare(text)
	if err != nil {
		return nil, err
	}
	return s.(driverStmt), nil
}

func (l *lending) giveBack(text string, s driverStmt) {
	if l.idle[text] != nil || len(l.idle) >= mostIdle {
		_ = s.Close() // it repeats the error of its last run
		return
	}
	l.idle[text] = s
}

func (l *lending) close() {
	for _, s := range l.idle {
		_ = s.Close() // as above
	}
}

// readingPragmas take an argument, and set nothing.
var readingPragmas = []string{"table_info", "table_xinfo", "table_list", "index_list", "index_info", "index_xinfo", "foreign_key_list",
	"foreign_key_check", "integrity_check", "quick_check"}

// authorize refuses what would end the transaction, or would stay on the connection after it.
func (l *lending) authorize(action sqlite.AuthorizerActionCode, first, second, database, trigger string) sqlite.AuthorizerReturnCode {
	if !l.isLent {
		return sqlite.AuthorizerOK
	}
	var refused string
	switch action {
	case sqlite.AuthTransaction:
		refused = first
	case sqlite.AuthSavepoint:
		if strings.EqualFold(second, callSavepoint) {
			refused = "the savepoint " + callSavepoint
		}
	case sqlite.AuthPragma:
		if second != "" && !slices.Contains(readingPragmas, strings.ToLower(first)) {
			refused = "setting a PRAGMA"
		}
	case sqlite.AuthAttach, sqlite.AuthDetach:
		refused = "ATTACH"
	case sqlite.AuthInsert: // each CREATE inserts into the schema's table
		if database == "temp" {
			refused = "a temporary object"
		}
	}
	if refused == "" {
		return l.pool.authorize(action, first, second, database, trigger)
	}
	l.pool.log.Error("a statement of a transactional function is not authorized, since the function shares comanda's connection: "+
		"leave it out, or keep your tables in a file of their own with Config.AppDB", "refused", refused)
	return sqlite.AuthorizerDeny
}
