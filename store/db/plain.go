package db

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/store/db/postgres"
)

// On a server, plain work commits beside that of other processes, in one round trip: see store/DESIGN.md. It is a transaction that
// reads nothing. Each statement checks its own conditions, and fails by the schema's function overtaken if one does not hold.

// ErrNotPlain says that nothing was written, and that the work needs a transaction of another kind.
var ErrNotPlain = errors.New("this is no plain work")

// NextSeq is the expression by which a statement of plain work takes a sequence number.
const NextSeq = `nextval('comanda_numbers')`

// plainSessions is how many plain commits of a process may be under way.
const plainSessions = 3

// plainWork is one call of UpdatePlain.
type plainWork struct {
	permit     *postgres.Permit
	statements []postgres.Statement
	bytes      int
	reads      []plainRead
	counts     []postgres.CountChange
	done       chan error
}

// plainRead is a statement of Later.
type plainRead struct {
	place int // among the statements
	row   func(scan func(...any) error) error
}

// plainQueue has the work that waits for a session. All of it then shares one commit.
type plainQueue struct {
	free chan struct{} // as many as there are idle sessions

	mu      sync.Mutex
	idle    []plainConn // the one that was used last comes first, so that a quiet process opens no other
	waiting []*plainWork

	committed, refused atomic.Int64
}

type plainConn struct {
	*conn
	session *postgres.PlainSession
}

func (db *DB) addPlainSessions() {
	db.plain.free = make(chan struct{}, plainSessions)
	for range plainSessions {
		session := db.server.PlainSession()
		db.plain.put(plainConn{db.adopt(session.Conn), session})
	}
}

// MayBePlain reports whether UpdatePlain is worth a try.
func MayBePlain(db *DB) bool {
	return db.OnServer() && !db.opt.MustExist && db.server.Permit() != nil
}

// UpdatePlain commits the statements that fn gives to Do and Later. fn runs once, before any of them. It returns nil, ErrNotPlain
// or ErrUnknownOutcome. wasSent says that the server has been asked.
func UpdatePlain(db *DB, fn func(*Tx) error) (wasSent bool, err error) {
	work := &plainWork{permit: db.server.Permit(), done: make(chan error, 1)}
	if work.permit == nil {
		return false, ErrNotPlain
	}
	tx := &Tx{conn: db.writer, ctx: context.Background(), now: db.readClocks(), plain: work}
	if err := runMember(tx, &member{fn: fn}); err != nil {
		return false, fmt.Errorf("%w: %v", ErrNotPlain, err)
	}
	err = db.commitPlain(work)
	switch {
	case err == nil:
		db.plain.committed.Add(1)
		db.announce(tx)
	case errors.Is(err, ErrNotPlain):
		db.plain.refused.Add(1)
		db.opt.Log.Debug("plain work was refused", "error", err)
	}
	return true, err
}

// add keeps a statement for the commit.
func (w *plainWork) add(use postgres.Use, text string, args []any) error {
	if use != postgres.Blind {
		return fmt.Errorf("plain work can't wait for the result of %.40q", text)
	}
	w.statements = append(w.statements, postgres.Statement{Text: text, Args: slices.Clone(args)})
	for _, arg := range args {
		if value, isText := arg.(string); isText {
			w.bytes += len(value)
		}
	}
	return nil
}

// PlainTimeline is that on which plain work will commit, or "" in any other transaction.
func (tx *Tx) PlainTimeline() postgres.Timeline {
	if tx.plain == nil {
		return ""
	}
	return tx.plain.permit.Timeline
}

// ChangeCount has plain work add n to the count of a type's tickets in the state "done", or of a workflow's runs in any other.
func (tx *Tx) ChangeCount(name, state string, n int64) {
	w := tx.plain
	i := slices.IndexFunc(w.counts, func(c postgres.CountChange) bool { return c.Name == name && c.State == state })
	if i < 0 {
		i, w.counts = len(w.counts), append(w.counts, postgres.CountChange{Name: name, State: state})
	}
	w.counts[i].N += n
}

// commitPlain returns once some caller has committed the work. Each caller that gets a session takes all that waits.
func (db *DB) commitPlain(work *plainWork) error {
	q := &db.plain
	q.mu.Lock()
	q.waiting = append(q.waiting, work)
	q.mu.Unlock()
	for {
		select {
		case err := <-work.done:
			return err
		case <-db.closing:
			if q.withdraw(work) {
				return ErrNotPlain
			}
			return <-work.done
		case <-q.free:
		}
		c, group := q.take(work)
		isTaken := len(group) == 0 || slices.Contains(group, work)
		for len(group) > 0 {
			group = db.commitPlainGroup(c, group)
		}
		q.put(c)
		if isTaken {
			return <-work.done
		}
	}
}

// take returns an idle session with the first work that waits, or with none if own has been taken already.
func (q *plainQueue) take(own *plainWork) (c plainConn, group []*plainWork) {
	q.mu.Lock()
	defer q.mu.Unlock()
	c, q.idle = q.idle[0], q.idle[1:]
	if !slices.Contains(q.waiting, own) {
		return c, nil
	}
	for bytes := 0; len(q.waiting) > 0 && bytes < mostBytes; q.waiting = q.waiting[1:] {
		next := q.waiting[0]
		if len(group) > 0 && next.permit != group[0].permit {
			break
		}
		group, bytes = append(group, next), bytes+next.bytes
	}
	return c, group
}

func (q *plainQueue) put(c plainConn) {
	q.mu.Lock()
	q.idle = slices.Insert(q.idle, 0, c)
	q.mu.Unlock()
	q.free <- struct{}{}
}

func (q *plainQueue) withdraw(work *plainWork) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	i := slices.Index(q.waiting, work)
	if i >= 0 {
		q.waiting = slices.Delete(q.waiting, i, i+1)
	}
	return i >= 0
}

// commitPlainGroup answers the members of a group. If the server refuses one, it returns the others, which are to go again.
func (db *DB) commitPlainGroup(c plainConn, group []*plainWork) (again []*plainWork) {
	var statements []postgres.Statement
	var counts []postgres.CountChange
	var owners, readPlaces []int
	for i, work := range group {
		for _, read := range work.reads {
			readPlaces = append(readPlaces, len(statements)+read.place)
		}
		statements, counts = append(statements, work.statements...), append(counts, work.counts...)
		owners = append(owners, slices.Repeat([]int{i}, len(work.statements))...)
	}
	began := time.Now()
	outcome, err := c.session.Commit(context.Background(), group[0].permit, statements, counts)
	var results []postgres.Result
	switch {
	case outcome.Refused:
		i := owners[len(outcome.Results)]
		group[i].done <- fmt.Errorf("%w: %v, in %.60q", ErrNotPlain, err, statements[len(outcome.Results)].Text)
		return slices.Delete(group, i, i+1)
	case outcome.Token != 0:
		results, err = db.findPlain(outcome.Token, pick(statements, readPlaces), err)
		outcome.Wrote = err == nil
	case err != nil:
		err = fmt.Errorf("%w: %v", ErrNotPlain, err)
	default:
		results = pick(outcome.Results, readPlaces)
	}
	if outcome.Wrote || errors.Is(err, ErrUnknownOutcome) {
		db.notePlainCommit(len(group), time.Since(began), err)
	}
	for _, work := range group {
		if err != nil {
			work.done <- err
			continue
		}
		work.done <- work.deliver(c.conn, results)
		results = results[len(work.reads):]
	}
	return nil
}

func pick[T any](all []T, places []int) (some []T) {
	for _, i := range places {
		some = append(some, all[i])
	}
	return some
}

// findPlain follows a commit whose response was lost. If that has taken effect, it repeats its reads.
func (db *DB) findPlain(token int64, reads []postgres.Statement, cause error) (results []postgres.Result, err error) {
	var isCommitted bool
	notAsked := db.asWriter(context.Background(), func() {
		isCommitted, results, err = db.server.Writer.FindPlain(context.Background(), token, reads)
	})
	switch {
	case notAsked != nil || err != nil:
		return nil, fmt.Errorf("%w: %v; %v", ErrUnknownOutcome, cause, errors.Join(notAsked, err))
	case !isCommitted:
		return nil, fmt.Errorf("%w: %v", ErrNotPlain, cause)
	}
	return results, nil
}

func (db *DB) notePlainCommit(members int, took time.Duration, err error) {
	if db.opt.Committed != nil {
		db.opt.Committed(members, took, err)
	}
	db.health.commit(err, true)
	db.jobs.Changed()
}

// deliver gives the work the rows of its reads, which results begins with.
func (w *plainWork) deliver(c *conn, results []postgres.Result) error {
	defer c.session.Answer(nil)
	for i, read := range w.reads {
		c.session.Answer(&results[i])
		if err := c.each(context.Background(), w.statements[read.place].Text, nil, read.row); err != nil {
			return fmt.Errorf("%w: read its rows: %v", ErrUnknownOutcome, err)
		}
	}
	return nil
}

// PlainCounts returns how many calls of UpdatePlain the server has committed and refused since the database was opened.
func (db *DB) PlainCounts() (committed, refused int64) {
	return db.plain.committed.Load(), db.plain.refused.Load()
}
