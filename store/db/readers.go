package db

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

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
	limit time.Duration
	why   string
}

func (t tooLong) Error() string {
	return fmt.Sprintf("the question took longer than %g s%s: ask for less at once", t.limit.Seconds(), t.why)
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
	why := ""
	if limit > walHurry && db.WALReaches(walLong) { // perhaps another process waits for this one's reads
		limit, why = walHurry, walWhy
	}
	r.ctx, r.cancel = context.WithCancelCause(within)
	if limit > 0 {
		r.ctx, r.release = context.WithTimeoutCause(r.ctx, limit, tooLong{limit, why})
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
func (s *reads) hurry(limit time.Duration, why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.now {
		if !r.endless && time.Since(r.began) > limit {
			r.cancel(tooLong{limit, why})
		}
	}
}
