package db

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"modernc.org/sqlite"
	sqlitelib "modernc.org/sqlite/lib"

	"comanda/schema"
	"comanda/store/db/postgres"
	"comanda/store/platform"
	"comanda/store/wake"
)

// DB is one open comanda file. It is safe for concurrent use.
type DB struct {
	path    string // absolute, symbolic links resolved
	opt     Options
	seam    seam
	server  *postgres.Server // nil for a file
	pools   []*sql.DB
	conns   []*conn // a pool does not close connections that were taken from it
	writer  *conn
	readers readerPool
	reads   reads

	queue      chan *member
	standby    atomic.Pointer[member] // see Standby
	sharing    sharing
	views      postgres.Together[*optimisticMember] // see ViewOptimistic
	optimistic optimisticCounters
	plain      plainQueue
	turn       chan struct{} // full while a goroutine is the writer
	bell       chan struct{} // wakes commitLoop
	wal        walKeeper
	others     listening
	jobs       *wake.Runner
	once       sync.Once // closes closing
	closing    chan struct{}
	stopped    chan struct{}
	health     healthState
	activity   activity
	onSeq      atomic.Pointer[func(int64)]
	tight      atomic.Bool // the disk is TooFull
	identity   identity
	version    int // of the schema at Open
	ballast    ballast
	damage     damage
	reached    reached
	hadWAL     bool

	foundVersion int // see FoundVersionOf
}

// Open opens or makes the file at path and brings its schema up to date. Several processes may do
// so at once. It returns ErrRefused for a file that is not ours, is newer than this program, or
// lies on a network filesystem; such a file is not touched. A path that begins with postgres:// names a database on a server.
func Open(ctx context.Context, path string, opt Options) (*DB, error) {
	if postgres.IsURL(path) {
		return openServer(ctx, path, opt)
	}
	opt = opt.WithDefaults()
	full, err := Resolve(path, opt.MustExist)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(checkPair(ctx, full, opt), checkEmptied(full), ctx.Err()); err != nil {
		return nil, unlessInterrupted(ctx, full, err)
	}
	db, err := openOnce(ctx, full, opt)
	if opt.Ballast && IsFull(err) && emptyBallast(BallastPath(full)) == nil {
		db, err = openOnce(ctx, full, opt)
	}
	if err != nil {
		return nil, err
	}
	if opt.Ballast {
		db.keepBallast()
	}
	return db, nil
}

func newDB(path string, opt Options) *DB {
	db := &DB{
		path: path, opt: opt,
		jobs:    wake.New(wake.Options{Now: opt.Now, Boot: opt.Boot, Idle: opt.Idle, Inotify: opt.WatchWAL == nil}),
		readers: readerPool{free: make(chan struct{}, opt.Readers)},
		queue:   make(chan *member, 1024),
		turn:    make(chan struct{}, 1),
		sharing: sharing{lead: make(chan struct{}, 1), handOn: make(chan *sharedTx)},
		bell:    make(chan struct{}, 1),
		others:  listening{changed: make(chan struct{}, 1), unheard: make(chan struct{}, 1), workedAt: time.Now()},
		closing: make(chan struct{}), stopped: make(chan struct{}),
		activity: activity{born: time.Now()},
		damage:   damage{suspected: make(chan struct{}, 1)},
	}
	db.wal.db = db
	db.turn <- struct{}{} // until commitLoop runs
	return db
}

func openOnce(ctx context.Context, full string, opt Options) (*DB, error) {
	db := newDB(full, opt)
	db.seam = onFile{db}
	db.hadWAL = db.WALBytes() > 0
	if err := db.connect(ctx); err != nil {
		return nil, errors.Join(unlessInterrupted(ctx, full, err), db.closeConns())
	}
	go db.commitLoop()
	return db, nil
}

// unlessInterrupted returns ctx's error if there is one, so that an interruption is not blamed on the file.
func unlessInterrupted(ctx context.Context, path string, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("interrupted while opening %s: %w", path, ctx.Err())
	}
	return err
}

// Path returns the file's absolute path with symbolic links resolved, or the server's URL without secrets.
func (db *DB) Path() string { return db.path }

// HadWAL reports whether a -wal with contents lay beside the file before Open.
func (db *DB) HadWAL() bool { return db.hadWAL }

// Options returns the settings of the file, with their defaults filled in.
func (db *DB) Options() Options { return db.opt }

// connect opens the writer, brings the schema up to date, and opens the readers.
func (db *DB) connect(ctx context.Context) error {
	if err := checkEngine(EngineVersion); err != nil {
		return err
	}
	w, err := db.openCheckedWriter(ctx)
	if err != nil {
		return err
	}
	db.writer = w
	w.growLookaside()
	w.direct = newDirect(w.handle)
	if err := CheckNotClosed(ctx, w.sql, db.path); err != nil {
		return err
	}
	if !db.opt.MustExist {
		if err := db.rewriteWAL(ctx); err != nil {
			return fmt.Errorf("rewrite the -wal of an earlier process: %w", translate(err))
		}
	}
	if !db.opt.MustExist && db.Restored() {
		takeBack := func() error { return db.takeBack(ctx) }
		if err := db.forWholeTables(ctx, func() error { return db.opt.whileBusy(ctx, takeBack) }); err != nil {
			return fmt.Errorf("take %s back: %w", db.path, translate(err))
		}
	}
	if db.version, err = db.migrate(ctx); err != nil {
		return fmt.Errorf("bring %s up to date: %w", db.path, translate(err))
	}
	if err := checkPragmas(ctx, w.sql, WantPragmas(db.opt.Synchronous)); err != nil {
		return err
	}
	if _, err := w.sql.ExecContext(ctx, `PRAGMA busy_timeout = 0`); err != nil { // from here on begin waits by itself
		return fmt.Errorf("set the busy timeout: %w", err)
	}
	for range db.opt.Readers {
		pool, err := sql.Open(DriverName, readerDSN(db.path, db.opt.BusyTimeout)+db.opt.otherVFS())
		if err != nil {
			return err
		}
		r, err := db.takeConn(ctx, pool)
		if err != nil {
			return db.openError(err)
		}
		// Reading the header opens the -wal now, so that no later read needs a new file descriptor.
		if err := checkPragmas(ctx, r.sql, []Pragma{{"query_only", "1"}, {"application_id", strconv.Itoa(schema.ApplicationID)}}); err != nil {
			return err
		}
		if _, err := sqlite.Limit(r.sql, sqlitelib.SQLITE_LIMIT_ATTACHED, 0); err != nil { // ATTACH and VACUUM INTO reach other files
			return fmt.Errorf("forbid attached files: %w", err)
		}
		db.readers.put(r)
	}
	// On Unix SQLite gives these two the mode of the file. Another user's process may have made them, and has done this.
	_ = platform.CopyACL(db.path+"-wal", db.path)
	_ = platform.CopyACL(db.path+"-shm", db.path)
	return db.noteIdentity()
}

func (db *DB) openError(err error) error {
	if errors.Is(err, ErrBusy) || errors.Is(err, ErrFull) {
		return fmt.Errorf("open %s: %w", db.path, err)
	}
	return Refuse("%s can't be opened: %v: check that the file and its directory can be written", db.path, err)
}

// openConn opens the writer's connection, on which the functions of Part.Call run too.
func (db *DB) openConn(ctx context.Context, dsn string) (*conn, error) {
	pool, err := openShared(dsn)
	if err != nil {
		return nil, err
	}
	return db.takeConn(ctx, pool)
}

// takeConn takes a pool's one connection. SQLite does not wait when two processes switch a new file to WAL at once, so ErrBusy
// is retried for twice the busy timeout.
func (db *DB) takeConn(ctx context.Context, pool *sql.DB) (*conn, error) {
	pool.SetMaxOpenConns(1)
	pool.SetMaxIdleConns(1)
	db.pools = append(db.pools, pool)
	deadline := time.Now().Add(2 * db.opt.BusyTimeout)
	for {
		c, err := pool.Conn(ctx)
		if err == nil {
			own := &conn{sql: c, prepared: map[string]*sql.Stmt{}}
			db.conns = append(db.conns, own)
			if err := own.findHandle(); err != nil {
				return nil, err
			}
			return own, own.stabilizePlans()
		}
		err = translate(err)
		if !errors.Is(err, ErrBusy) || time.Now().After(deadline) {
			return nil, err
		}
		if err := wake.Sleep(ctx, 10*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// openCheckedWriter opens the writer's connection to a file whose header is in order. It changes no file that it refuses.
func (db *DB) openCheckedWriter(ctx context.Context) (*conn, error) {
	w, err := db.openCleanlyClosed(ctx)
	if err == nil {
		return w, nil
	}
	if errors.Is(err, ErrBusy) { // another try would wait as long again
		return nil, db.openError(err)
	}
	h, err := probe(ctx, db.path)
	if err != nil {
		return nil, err
	}
	if err := noteRestored(db.path, h, db.opt); err != nil {
		return nil, err
	}
	w, err = db.openWriter(ctx)
	if err != nil {
		return nil, db.openError(err)
	}
	return w, nil
}

// errNeedsProbe says that openCleanlyClosed has met something unusual.
var errNeedsProbe = errors.New("the file's header needs a closer look")

// openCleanlyClosed is the fast path for a file that comanda has closed. It reads the header on the writer's own connection,
// since probe would parse the whole schema on another one, which is a third of the cost of opening.
//
// That connection writes nothing: it keeps the journal mode, and there is no -wal to checkpoint when it closes. If anything
// is unusual, it is closed again, and the caller's probe finds the cause.
func (db *DB) openCleanlyClosed(ctx context.Context) (*conn, error) {
	needsRecovery := hasWAL(db.path) || exists(db.path+"-journal")
	if needsRecovery || !hasOurMarks(ctx, db.path) {
		return nil, errNeedsProbe
	}
	file, err := platform.Stat(db.path)
	if err != nil {
		return nil, err
	}
	const fresh = false
	w, err := db.openConn(ctx, writerDSN(db.path, db.opt.BusyTimeout, db.opt.Synchronous, fresh)+db.opt.otherVFS())
	if err != nil {
		db.discardConns()
		return nil, err
	}
	if !hasUsualHeader(ctx, w, db.path) {
		db.discardConns()
		return nil, errNeedsProbe
	}
	db.identity.file = file
	return w, nil
}

// discardConns closes the connections of an attempt that has written nothing, so that another can begin.
func (db *DB) discardConns() {
	_ = db.closeConns()
	db.conns, db.pools = nil, nil
}

// hasOurMarks reports whether a file without a -wal has comanda's application id, and a version that this program knows.
// SQLite answers these two pragmas without the schema.
func hasOurMarks(ctx context.Context, path string) bool {
	const quiet = true
	file, err := sql.Open(DriverName, probeDSN(path, quiet))
	if err != nil {
		return false
	}
	defer file.Close()
	var app, version int
	err = file.QueryRowContext(ctx, `PRAGMA application_id`).Scan(&app)
	if err != nil {
		return false
	}
	err = file.QueryRowContext(ctx, `PRAGMA user_version`).Scan(&version)
	if err != nil {
		return false
	}
	return version > 0 && checkHeader(path, app, version) == nil
}

// hasUsualHeader reports whether the file has the settings that comanda gives it. A file that was rebuilt from a dump lacks them.
func hasUsualHeader(ctx context.Context, c *conn, path string) bool {
	h, err := scanHeader(ctx, c.sql)
	if err != nil {
		return false
	}
	return h.wal && h.vacuum == incremental && h.check(path) == nil
}

// openWriter opens the writer's connection, and makes the file if there is none.
func (db *DB) openWriter(ctx context.Context) (w *conn, err error) {
	st, missing := platform.Stat(db.path)
	fresh := missing != nil || st.Size() == 0
	dsn := writerDSN(db.path, db.opt.BusyTimeout, db.opt.Synchronous, fresh) + switchToWAL + db.opt.otherVFS()
	if missing == nil {
		db.identity.file = st
		return db.openConn(ctx, dsn)
	}
	like, err := newModel(db.path)
	if err != nil {
		return nil, err
	}
	w, err = db.openConn(ctx, dsn+like.dsn())
	if err == nil {
		_ = platform.Protect(db.path) // another user's process may have made it, and the doctor reports a wide one
	}
	return w, errors.Join(err, like.remove())
}

// private is the mode of every file that this program makes. The directory's mode is left to the operator; the doctor
// warns of a wide one.
const private fs.FileMode = 0o600

// model is an empty private file whose mode SQLite copies to a new database, whatever the umask; the -wal and the -shm
// inherit it. We don't create the database ourselves, because closing a descriptor of it would drop this process's
// locks (https://sqlite.org/howtocorrupt.html, 2.2).
type model string

func newModel(path string) (model, error) {
	f, err := os.CreateTemp(filepath.Dir(path), ".comanda-new-*") // 0600 less the umask
	if err != nil {
		return "", fmt.Errorf("make a file beside it: %w", err)
	}
	m := model(f.Name())
	if err := f.Chmod(private); err != nil && runtime.GOOS != "windows" {
		f.Close()
		return "", fmt.Errorf("set the mode of a file beside it: %w", err)
	}
	return m, f.Close()
}

// dsn is the part of a DSN that names the model; SQLite reads %XX there and takes a plus as it is.
func (m model) dsn() string {
	return "&modeof=" + strings.ReplaceAll(url.QueryEscape(string(m)), "+", "%20")
}

func (m model) remove() error { return platform.Remove(string(m)) }

// Close waits for queued writes, then closes the readers and last the writer, which checkpoints and removes the -wal.
// It returns ErrMoved and closes nothing when that would harm other files at the path (see mayClose).
func (db *DB) Close() error {
	first := false
	db.once.Do(func() { first = true; close(db.closing) })
	if !first {
		return ErrClosed
	}
	<-db.stopped
	for range db.opt.Readers {
		<-db.readers.free // a running View still has its connection
	}
	for range cap(db.plain.free) {
		<-db.plain.free
	}
	db.reportStatements()
	return db.closeConns()
}

func (db *DB) closeConns() error {
	if err := db.mayClose(); err != nil {
		return fmt.Errorf("%w; nothing was written back into it: the latest commits may be in its -wal alone, so keep the two together", err) // the kernel closes the files at exit
	}
	var errs []error
	if db.OnServer() {
		errs = append(errs, db.server.Close())
	}
	if db.sharing.lending != nil {
		db.sharing.lending.close()
	}
	for _, c := range db.conns {
		errs = append(errs, c.close())
	}
	for i := len(db.pools) - 1; i >= 0; i-- { // the writer was opened first
		errs = append(errs, db.pools[i].Close())
	}
	return errors.Join(errs...)
}
