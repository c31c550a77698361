package appdb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"comanda/schema/translate"
	"comanda/store/appdb/apptable"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/platform"
)

// Options say how a process reaches the application's database. With the zero value it opens the file that the database remembers.
type Options struct {
	Path string  // for the database to remember
	Pool *sql.DB // in place of Path. A pool on PostgreSQL or on comanda's own file is no source

	DevTable DevTable // in place of both, for `comanda dev`

	// InApplication says that this process may have the file open by itself, so it is only ever read through Pool.
	InApplication bool

	// TakesString has the Go tasks of this process. One that takes a JSON string gets it as it is, even with an object inside.
	TakesString map[string]bool

	// WentBack is called when the file may have been restored under this process. No step begins until it has succeeded. It may be nil.
	WentBack func(context.Context) error
}

// Reader is one process's part in reading the application's table. It is safe for concurrent use.
type Reader struct {
	db  *outbox.DB
	log *slog.Logger
	opt Options // Path is absolute, and that of Pool if there is one

	turn     chan struct{} // held during a read
	verified *verification // guarded by turn; see knowsLastRows

	rereadAt  time.Duration    // guarded by turn; the uptime from which bad rows are read again
	firstFile *platform.FileID // guarded by turn; the file at the path when this process first read it
	holder    string           // see ReportAs
	published report           // guarded by turn
	syncer    apptable.Syncer  // guarded by turn

	begun      atomic.Int64
	last       atomic.Pointer[outcome] // nil before the first read has ended
	backlog    atomic.Pointer[backlog] // nil unless a read has several pages
	lacksTable atomic.Bool
	readTook   atomic.Int64 // the last time for which the application's database was open; 0 once the follower has taken it

	claimed claimState

	lastComplete   atomic.Pointer[completeRead] // nil if the next read must open the file
	isMountedAlone atomic.Bool
}

// outcome is that of one read to the table's end.
type outcome struct {
	number int64
	path   string        // "" if the database has no source
	began  int64         // by the database's clock
	uptime time.Duration // at its beginning

	wasPaused    bool
	err          error
	failingSince time.Duration // an uptime, if there is an err
}

// pooledReaders has the open Reader of each *outbox.DB whose program has given its pool. The console and the metrics of that
// process must read through the pool too, since opening the file beside another SQLite library would drop that one's locks.
var pooledReaders sync.Map

// New checks the options. It neither reads nor records anything.
func New(ctx context.Context, db *outbox.DB, opt Options) (_ *Reader, err error) {
	r := &Reader{db: db, log: db.Options().Log, turn: make(chan struct{}, 1)}
	if db.OnServer() {
		r.last.Store(&outcome{})
		return r, nil
	}
	if opt.Pool != nil {
		r.opt, err = withPool(ctx, db, opt)
	} else {
		r.opt, err = withPath(db, opt)
	}
	r.opt.TakesString = opt.TakesString
	r.opt.WentBack = opt.WentBack
	if err == nil && opt.Pool != nil {
		pooledReaders.Store(db, r)
	}
	return r, err
}

func withPool(ctx context.Context, database *outbox.DB, opt Options) (_ Options, err error) {
	opt.Path, err = apptable.PathOf(ctx, opt.Pool)
	if err != nil {
		return opt, fmt.Errorf("ask the application's database for its file: %w", err)
	}
	if opt.Path == "" || platform.SameFile(opt.Path, database.Path()) {
		return Options{InApplication: true}, nil
	}
	if opt.Path == apptable.InMemory {
		return opt, nil
	}
	if err := apptable.CheckFilesystem(opt.Path); err != nil {
		return opt, db.Refuse("Config.AppDB %s can't be used: %s", opt.Path, err)
	}
	return opt, nil
}

func withPath(database *outbox.DB, opt Options) (_ Options, err error) {
	if opt.Path == "" {
		return opt, nil
	}
	err = RefuseURL(opt.Path)
	if err != nil {
		return opt, err
	}
	opt.Path, err = filepath.Abs(opt.Path)
	if err != nil {
		return opt, err
	}
	if platform.SameFile(opt.Path, database.Path()) {
		return opt, db.Refuse("--app-db %s is comanda's own file: name the application's, or leave the flag out", opt.Path)
	}
	if err := apptable.CheckFilesystem(opt.Path); err != nil {
		return opt, db.Refuse("--app-db %s can't be read: %s", opt.Path, err)
	}
	info, err := platform.Stat(opt.Path)
	if err != nil { // the application may yet create it, and each read says what it finds
		return opt, nil
	}
	if err := apptable.CheckFile(info); err != nil {
		return opt, db.Refuse("--app-db %s can't be read: %s", opt.Path, err)
	}
	return opt, nil
}

// Attach is part of a start's transaction. It has the database remember this process's source, if that has one.
// The process's effects and workflows must have been recorded. It refuses a source that another database reads.
func Attach(r *Reader, tx *outbox.Tx) error {
	err := recordStringTasks(tx, r.opt.TakesString)
	if err != nil {
		return err
	}
	if r.db.OnServer() {
		return nil
	}
	if r.opt.Path != "" {
		err = attach(tx, r.opt.Path)
	}
	if err != nil {
		return err
	}
	s, err := readSource(tx)
	if err != nil {
		return err
	}
	if err := r.claim(s); err != nil {
		return db.Refuse("the application's file %s can't be read: %s", s.path, translate.Text(err))
	}
	return nil
}

func (r *Reader) lacksPool(s source) bool { return r.opt.InApplication && !s.is(r.opt.Path) }

var errNeedsPool = errors.New("a Go program reads it only through its own pool: give it Config.AppDB, or run `comanda app-db detach`")

// readWithin bounds the wait for a connection of the application's pool, and the reads on it.
const readWithin = 10 * time.Second

// readTable may call read several times: see apptable.Source.Read.
func (r *Reader) readTable(ctx context.Context, s source, read func(*apptable.Table) error) error {
	if s.path == db.HiddenURL {
		return errStoredURL
	}
	if r.lacksPool(s) {
		return errNeedsPool
	}
	ctx, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	defer func(began time.Time) { r.readTook.Store(int64(time.Since(began))) }(time.Now())
	var last *apptable.Table
	err := apptable.Source{Path: s.path, Pool: r.opt.Pool}.Read(ctx, func(t *apptable.Table) error {
		last = t
		return read(t)
	})
	if err != nil {
		return err
	}
	r.lacksTable.Store(!last.Exists)
	r.isMountedAlone.Store(last.IsMountedAlone)
	return nil
}

// Sync makes tickets of all rows that were committed before its call. Timers that were due by the time that it returns, in Unix
// milliseconds, have thereby seen their signals. Without a source that is any time.
func (r *Reader) Sync(ctx context.Context) (readFrom int64, err error) {
	o, err := r.read(ctx, math.MaxInt)
	if err != nil {
		return 0, err
	}
	if o.err != nil {
		return 0, fmt.Errorf("read the application's database %s: %w", o.path, o.err)
	}
	if o.path == "" {
		return math.MaxInt64, nil
	}
	return o.began, nil
}

// FirstLook decides whether the table needs a choice, and reads one page. So a start does not wait for a backlog. Problems has
// what it finds.
func (r *Reader) FirstLook(ctx context.Context) { _, _ = r.read(ctx, 1) }

var errUnfinished = errors.New("the table has further rows")

// read shares one read among all callers that have asked before it began. Its error says that there is no outcome.
func (r *Reader) read(ctx context.Context, mostPages int) (*outcome, error) {
	if r.db.OnServer() {
		return r.last.Load(), nil
	}
	asked := r.begun.Load()
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	before := r.last.Load()
	if before != nil && before.number > asked {
		return before, nil
	}
	o := &outcome{number: r.begun.Add(1), began: r.db.Now().UnixMilli(), uptime: r.db.Jobs().Uptime()}
	o.err = r.readToEnd(ctx, o, mostPages)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	defer r.publish(ctx, o)
	if errors.Is(o.err, errUnfinished) {
		return nil, o.err
	}
	o.failingSince = o.uptime
	if before != nil && before.err != nil {
		o.failingSince = before.failingSince
	}
	r.backlog.Store(nil)
	r.last.Store(o)
	return o, nil
}

// readToEnd ends at the row that was the newest at its first page, so an application that keeps writing can't keep it going.
func (r *Reader) readToEnd(ctx context.Context, o *outcome, mostPages int) error {
	if r.opt.DevTable != nil {
		return r.readDevTable(ctx, o)
	}
	goal := int64(math.MaxInt64)
	for range mostPages {
		s, epoch, err := r.readState(ctx, o)
		if err != nil {
			return err
		}
		err = r.claim(s)
		if err != nil {
			return err
		}
		if !s.isAttached() {
			return nil
		}
		page, hasRewound, err := r.advance(ctx, s, epoch.Number)
		switch {
		case errors.Is(err, errOvertaken):
			continue
		case err != nil:
			return err
		case hasRewound:
			goal = math.MaxInt64
			continue
		case len(page.Rows) == 0:
			return r.noteEnd(ctx, s, epoch)
		}
		goal = min(goal, page.NewestID)
		lastID := page.Rows[len(page.Rows)-1].ID
		if lastID >= goal {
			return r.noteEnd(ctx, s, epoch)
		}
		r.backlog.Store(&backlog{path: s.path, rows: page.NewestID - lastID, since: o.uptime})
	}
	return errUnfinished
}

func (r *Reader) readState(ctx context.Context, o *outcome) (s source, epoch outbox.Epoch, err error) {
	err = r.db.View(ctx, func(tx *outbox.Tx) (err error) {
		s, err = readSource(tx)
		if err != nil {
			return err
		}
		o.path = s.path
		if !s.isAttached() {
			return nil
		}
		o.wasPaused, err = tx.Paused()
		if err != nil {
			return err
		}
		epoch, err = tx.Epoch()
		return err
	})
	return s, epoch, err
}

var errGrounded = errors.New("comanda's own database is not in use on this machine")

// advance is readPage, after the first look if that is still to come.
func (r *Reader) advance(ctx context.Context, s source, epoch int64) (page apptable.Page, hasRewound bool, err error) {
	if r.db.Grounding().Ground != outbox.NotGrounded { // its epoch has yet to begin
		return page, false, errGrounded
	}
	if s.state == unseen {
		s, err = r.lookFirst(ctx, s)
	}
	if err != nil {
		return page, false, err
	}
	if s.awaitsChoice() {
		return page, false, errUndecided
	}
	return r.readPageUnlessIdle(ctx, s, epoch)
}

// noteEnd allows the catch-up of an epoch.
func (r *Reader) noteEnd(ctx context.Context, s source, epoch outbox.Epoch) error {
	if !epoch.Open() || s.readEpoch >= epoch.Number {
		return nil
	}
	return r.db.Update(ctx, func(tx *outbox.Tx) error {
		current, err := readSource(tx)
		if err != nil {
			return err
		}
		if current.path != s.path {
			return nil
		}
		current.readEpoch = epoch.Number
		return writeSource(tx, current)
	})
}

// freshFor is for how long a read lets steps begin. So they wait for a new one after a start, a sleep or a lost notification.
const freshFor = 250 * time.Millisecond

// A step becomes ready by its plan, or by the end of a delay or a backoff. An element under parallel becomes ready when an earlier one
// ends, and no column has that time.
const sqlReadyAt = `SELECT idempotency_key, max(created_at, due_at),
	EXISTS (SELECT 1 FROM step_windows WHERE ticket_id = $1 AND parallel > 0) FROM outbox WHERE id = $1`

// AllowsStep reports whether a step may begin without another Sync, which might find the cancellation of its run. A read from before
// the step became ready does not count, however fresh: the application may have cancelled the run during the previous request.
func AllowsStep(r *Reader, tx *outbox.Tx, ticket int64) (bool, error) {
	o := r.last.Load()
	if o == nil || o.err != nil {
		return false, nil
	}
	if o.path == "" {
		return true, nil
	}
	if o.wasPaused || r.db.Jobs().Uptime()-o.uptime > freshFor {
		return false, nil
	}
	var key string
	var readyAt int64
	var isUnderParallel bool
	_, err := outbox.SQL(tx).Find(sqlReadyAt, []any{ticket}, &key, &readyAt, &isUnderParallel)
	if err != nil {
		return false, err
	}
	if form.IsUndoKey(key) { // no cancellation stops it, and it needs a read only to notice a file that has gone back
		return true, nil
	}
	return readyAt < o.began && !isUnderParallel, nil
}

// MayBeAttached is false if the last read has found that the database follows no application's table.
func (r *Reader) MayBeAttached() bool {
	o := r.last.Load()
	return o == nil || o.err != nil || o.path != ""
}

// FailingFor is the time since the reads have begun to fail, or 0.
func (r *Reader) FailingFor() time.Duration {
	o := r.last.Load()
	if o == nil || o.err == nil {
		return 0
	}
	return r.db.Jobs().Uptime() - o.failingSince
}
