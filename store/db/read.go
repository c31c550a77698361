package db

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"time"
)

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

// OwnReader opens a read-only connection beside the pool, for a long examination. done closes it.
func (db *DB) OwnReader(ctx context.Context) (c *sql.Conn, done func() error, err error) {
	return db.seam.ownReader(ctx)
}

// aside opens a connection for one piece of work that may take long, beside the writer and the readers.
func (db *DB) aside(ctx context.Context, dsn string) (*sql.Conn, func() error, error) {
	if err := db.CheckPath(); err != nil { // the path may name another file
		return nil, nil, err
	}
	pool, err := openShared(dsn + db.opt.otherVFS())
	if err != nil {
		return nil, nil, err
	}
	return onlyConn(ctx, pool)
}

// onlyConn returns the one connection of a pool, and the function that closes both.
func onlyConn(ctx context.Context, pool *sql.DB) (*sql.Conn, func() error, error) {
	pool.SetMaxOpenConns(1)
	c, err := pool.Conn(ctx)
	if err != nil {
		return nil, nil, errors.Join(translate(err), pool.Close())
	}
	return c, func() error { return errors.Join(c.Close(), pool.Close()) }, nil
}

// readFor is how long one read may last. SQLite can't restart its -wal while an older snapshot is read, so an endless
// read would let it grow without bound.
const readFor = 5 * time.Second

// readAtStartFor takes the place of readFor during a start. A page or a job whose read has timed out is tried again, but a
// start would fail for good, and a machine is often busiest while it boots. The limit still ends the wait for a silent server.
const readAtStartFor = time.Minute

type startingKey struct{}

// Starting returns a context whose reads may last for readAtStartFor.
func Starting(ctx context.Context) context.Context {
	return context.WithValue(ctx, startingKey{}, true)
}

// readLimit is how long a read under ctx may last.
func (db *DB) readLimit(ctx context.Context) time.Duration {
	if ctx.Value(startingKey{}) != nil {
		return max(db.opt.ReadFor, readAtStartFor)
	}
	return db.opt.ReadFor
}

// ErrTooLong says that a read ran into its time limit, which is shorter while the -wal is long. The returned error's
// text is a sentence for the user.
var ErrTooLong = errors.New("the question took too long")

// tooLong is an ErrTooLong whose text is a whole sentence.
type tooLong struct {
	limit  time.Duration
	reason string
}

func (t tooLong) Error() string {
	return fmt.Sprintf("the question took longer than %g s%s: ask for less at once", t.limit.Seconds(), t.reason)
}
func (t tooLong) Is(target error) bool { return target == ErrTooLong }

// read is one transaction on a connection of the pool. It ends with ctx, whatever its caller is doing (TestReadsEnd).
type read struct {
	conn    *conn
	ctx     context.Context // no statement begins after it
	cancel  context.CancelCauseFunc
	release context.CancelFunc
	unhook  func() bool
	cut     chan struct{} // closed when the transaction was ended before its reader was done
	began   time.Time
	endless bool
	isView  bool
}

// beginRead takes a connection and begins a transaction. ctx bounds the wait for the connection. The transaction ends
// with within or after limit; 0 is no limit, for checks of the whole file.
func (db *DB) beginRead(ctx, within context.Context, limit time.Duration, isView bool) (*read, error) {
	r := &read{isView: isView, cut: make(chan struct{}), endless: limit == 0, release: func() {}}
	select {
	case <-db.readers.free:
		r.conn = db.readers.take()
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-db.closing:
		return nil, ErrClosed
	}
	r.began = time.Now()
	reason := ""
	if limit > walHurry && db.WALReaches(walLong) { // perhaps another process waits for this one's reads
		limit, reason = walHurry, walReason
	}
	r.ctx, r.cancel = context.WithCancelCause(within)
	if limit > 0 {
		r.ctx, r.release = context.WithTimeoutCause(r.ctx, limit, tooLong{limit, reason})
	}
	if err := db.seam.beginRead(r); err != nil {
		r.cancel(nil)
		r.release()
		db.readers.put(r.conn)
		return nil, fmt.Errorf("begin to read: %w", err)
	}
	r.unhook = context.AfterFunc(r.ctx, func() {
		defer close(r.cut)
		db.seam.cutShort(r.conn)
	})
	db.reads.add(r)
	return r, nil
}

// endRead returns the connection to the pool. It replaces an error caused by the end of r.ctx with the reason for that
// end.
func (db *DB) endRead(r *read, err error) error {
	db.reads.remove(r)
	db.suspect(err)
	cut := !r.unhook()
	if cut {
		<-r.cut // the interrupt must not hit the next read
	}
	if err != nil && (cut || errors.Is(err, r.ctx.Err())) { // the context may end before cutShort starts
		err = context.Cause(r.ctx)
	}
	r.cancel(nil)
	r.release()
	giveBack := func() {
		if !cut {
			db.seam.rollback(r.conn)
		}
		db.readers.put(r.conn)
	}
	if db.OnServer() { // the caller does not wait for that round trip
		go giveBack()
	} else {
		giveBack()
	}
	return err
}

// reads is the set of running reads.
type reads struct {
	mu  sync.Mutex
	now map[*read]struct{}
}

func (s *reads) add(r *read) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.now == nil {
		s.now = map[*read]struct{}{}
	}
	s.now[r] = struct{}{}
}

func (s *reads) remove(r *read) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.now, r)
}

// endless reports whether a running read has no limit.
func (s *reads) endless() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.now {
		if r.endless {
			return true
		}
	}
	return false
}

// hurry cuts short the limited reads that have lasted longer than limit.
func (s *reads) hurry(limit time.Duration, reason string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.now {
		if !r.endless && time.Since(r.began) > limit {
			r.cancel(tooLong{limit, reason})
		}
	}
}

// readerPool holds the idle read connections.
//
// A file's pool hands out the one that came back last. So a quiet shop keeps its statements prepared and its pages cached
// on one connection, and not on each in turn. A server's connections take turns, so that none lies unused for long.
type readerPool struct {
	free    chan struct{} // has one element for each idle connection; receive one before take
	inTurns bool

	mu   sync.Mutex
	idle []*conn
}

// take returns an idle connection to a caller that has received from free.
func (p *readerPool) take() *conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.inTurns {
		c := p.idle[0]
		p.idle = p.idle[1:]
		return c
	}
	last := len(p.idle) - 1
	c := p.idle[last]
	p.idle = p.idle[:last]
	return c
}

func (p *readerPool) put(c *conn) {
	p.mu.Lock()
	p.idle = append(p.idle, c)
	p.mu.Unlock()
	p.free <- struct{}{}
}
