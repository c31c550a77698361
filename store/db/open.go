package db

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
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

// DriverName is database/sql's name for SQLite.
const DriverName = "sqlite"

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

	queue    chan *member
	standby  atomic.Pointer[member] // see Standby
	sharing  sharing
	views    postgres.Together[*drafting] // see ViewOptimistic
	drafts   draftCounts
	turn     chan struct{} // full while a goroutine is the writer
	bell     chan struct{} // wakes commitLoop
	wal      walKeeper
	others   listening
	jobs     *wake.Runner
	once     sync.Once // closes closing
	closing  chan struct{}
	stopped  chan struct{}
	health   healthState
	activity activity
	onSeq    atomic.Pointer[func(int64)]
	tight    atomic.Bool // the disk is TooFull
	identity identity
	version  int // of the schema at Open
	ballast  ballast
	damage   damage
	reached  reached
	hadWAL   bool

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

// otherAddress matches a mistyped URL and libpq's keywords. Neither may become the name of a file, or be repeated.
var otherAddress = regexp.MustCompile(`\w\w://|(^| )(host|dbname|password)=`)

// Resolve makes path absolute and follows links, so that all processes use the same -wal and lock files. It refuses
// paths on which SQLite's locks would not hold. It first recovers a restore that was killed in its swap.
func Resolve(path string, mustExist bool) (string, error) {
	if path == "" || path == ":memory:" {
		return "", Refuse("comanda keeps its orders in a file: give --db a path")
	}
	if postgres.IsURL(path) {
		return "", Refuse("this works on a file, and %s is a PostgreSQL database: see `comanda help postgres`", postgres.Redact(path))
	}
	if otherAddress.MatchString(path) {
		return "", Refuse("--db takes the path of a file, or an address that begins with postgres://")
	}
	abs, err := filepath.Abs(path)
	if err != nil {
		return "", Refuse("the path %q can't be made absolute: %v", path, err)
	}
	if platform.IsShare(abs) { // before any call that would wait for its server
		return "", refuseNetwork(abs, platform.NetworkFilesystem(abs))
	}
	if err := platform.CheckName(abs); err != nil {
		return "", Refuse("%s can't be used: %v; give --db another path", path, err)
	}
	if err := recoverSwap(abs); err != nil {
		return "", Refuse("a restore of %s has not ended: %v", abs, err)
	}
	real, err := platform.RealPath(abs)
	switch {
	case err == nil:
		abs = platform.AsStored(real)
	case errors.Is(err, os.ErrNotExist) && !mustExist:
		dir, err := platform.RealPath(filepath.Dir(abs))
		if err != nil {
			return "", Refuse("the directory %s does not exist: make it first", filepath.Dir(abs))
		}
		if target, err := os.Readlink(abs); err == nil { // a link to where the file will be
			if !filepath.IsAbs(target) {
				target = filepath.Join(dir, target)
			}
			return Resolve(target, mustExist)
		}
		abs = filepath.Join(dir, filepath.Base(abs))
	case errors.Is(err, os.ErrNotExist):
		return "", Refuse("there is no file %s: start `comanda serve` once or give --db another path", abs)
	default:
		return "", Refuse("%s can't be reached: %v", abs, err)
	}
	st, err := platform.Stat(abs)
	switch {
	case err == nil && !st.Mode().IsRegular():
		return "", Refuse("%s is not a regular file: give --db the path of a file", abs)
	case err == nil && st.Links > 1:
		return "", Refuse("%s has %d names (hard links): two programs that open it under different ones would each write a -wal of their own, and orders would be lost; remove the other name%s", abs, st.Links, otherName(abs))
	case err == nil && platform.MountedAlone(abs):
		return "", Refuse("%s is mounted as a single file: its -wal would lie outside of the mount, where other processes can't find it; mount its directory instead", abs)
	case err == nil && mustExist && empty(st, abs):
		return "", refuseEmpty(abs)
	}
	if name := platform.NetworkFilesystem(filepath.Dir(abs)); name != "" {
		return "", refuseNetwork(abs, name)
	}
	return abs, nil
}

func refuseNetwork(path, filesystem string) error {
	return Refuse("%s lies on a network filesystem (%s) or in a shared folder, where SQLite's locks can't be trusted and orders would be lost: put the file on a local disk, or in a container's named volume", path, filesystem)
}

func refuseEmpty(path string) error {
	return Refuse("the file %s is empty: start `comanda serve` once or give --db another path", path)
}

// empty reports whether there is nothing in a file, nor in the -wal beside it.
func empty(st os.FileInfo, path string) bool {
	if st.Size() == 0 {
		return !hasWAL(path)
	}
	return CreationUnfinished(context.Background(), path)
}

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
		r, err := db.openConn(ctx, readerDSN(db.path, db.opt.BusyTimeout)+db.opt.otherVFS())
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

// openConn opens one connection. SQLite does not wait when two processes switch a new file to WAL at once, so ErrBusy
// is retried for twice the busy timeout.
func (db *DB) openConn(ctx context.Context, dsn string) (*conn, error) {
	pool, err := sql.Open(DriverName, dsn)
	if err != nil {
		return nil, err
	}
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

// otherName words a second name beside the file, such as a killed restore of an earlier release leaves, or is "".
func otherName(path string) string {
	for _, name := range platform.PathsWithPrefix(path) {
		if name != path && platform.SameFile(name, path) {
			return ", " + name + ", and if a restore was interrupted, run it again"
		}
	}
	return ""
}
