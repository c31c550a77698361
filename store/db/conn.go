package db

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"

	"comanda/store/db/postgres"
	"comanda/store/platform"
)

// conn is one connection with its prepared statements. One goroutine uses it at a time, except that cutShort rolls
// back beside a reader.
type conn struct {
	sql     *sql.Conn
	handle  uintptr          // the sqlite3 pointer, on a file
	direct  *direct          // of a file's writer
	session *postgres.Conn   // on a server
	guesses postgres.Guesses // of its optimistic transactions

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

func (c *conn) totalChanges() int64 {
	if c.direct != nil {
		return c.direct.totalChanges()
	}
	tls := libc.NewTLS()
	defer tls.Close()
	return sqlitelib.Xsqlite3_total_changes64(tls, c.handle)
}

// findHandle gets the sqlite3 pointer from the driver, for interrupt. The driver itself interrupts only the first step
// of a query.
func (c *conn) findHandle() error {
	return c.sql.Raw(func(driverConn any) error {
		v := reflect.Indirect(reflect.ValueOf(driverConn))
		if v.Kind() == reflect.Struct {
			v = v.FieldByName("db")
		}
		if !v.IsValid() || v.Kind() != reflect.Uintptr || v.Uint() == 0 {
			return errors.New("the SQLite driver's queries can't be interrupted")
		}
		c.handle = uintptr(v.Uint())
		return nil
	})
}

// interrupt ends the connection's running statements. Later ones are not affected.
func (c *conn) interrupt() {
	tls := libc.NewTLS()
	defer tls.Close()
	sqlitelib.Xsqlite3_interrupt(tls, c.handle)
}

// growLookaside gives a new connection room for its small allocations (https://sqlite.org/malloc.html#lookaside). Prepared
// statements fill the default, and each value of each row then goes through the driver's one allocator and its lock.
func (c *conn) growLookaside() {
	// The statements that take orders and settle their tickets keep thousands of allocations, mostly for their triggers. SQLite
	// cuts part of this memory into slots of 128 bytes, which gives 6,800 in all.
	const slotBytes, slots = 512, 3000
	c.configure(sqlitelib.SQLITE_DBCONFIG_LOOKASIDE, uintptr(0), int32(slotBytes), int32(slots)) // a refusal costs only speed
}

// stabilizePlans turns on the query planner stability guarantee (https://sqlite.org/queryplanner-ng.html#qpstab), under
// which no plan depends on a bound value. Without it SQLite compiles a statement again at every call if it has a bound
// LIMIT, or compares a parameter with a column that a partial index tests. So a statement gets a partial index only if its
// own text implies the index's condition.
func (c *conn) stabilizePlans() error {
	const on, noReadBack = int32(1), uintptr(0)
	result := c.configure(sqlitelib.SQLITE_DBCONFIG_ENABLE_QPSG, on, noReadBack)
	if result != sqlitelib.SQLITE_OK {
		return fmt.Errorf("turn on SQLite's query planner stability guarantee: result code %d", result)
	}
	return nil
}

// configure calls sqlite3_db_config, and returns its result code.
func (c *conn) configure(option int32, values ...any) int32 {
	tls, args := libc.NewTLS(), libc.NewVaList(values...)
	defer tls.Close()
	defer libc.Xfree(tls, args)
	return sqlitelib.Xsqlite3_db_config(tls, c.handle, option, args)
}

// The following is particular to SQLite: how a connection is opened and checked, how a write transaction begins, and the
// engine's version. The statements elsewhere use $1 binds and ON CONFLICT, which SQLite and PostgreSQL share.

// minVersion is the oldest SQLite that may be used: 3.51.3 fixed a WAL reset race that could
// corrupt a file under several writers (https://sqlite.org/releaselog/3_51_3.html).
const minVersion = "3.51.3"

// A write transaction takes the file's write lock at once: a deferred one that reads and then
// writes fails with SQLITE_BUSY_SNAPSHOT (517) whatever the busy timeout is.
const (
	sqlBeginWrite = `BEGIN IMMEDIATE`
	sqlBeginRead  = `BEGIN DEFERRED`
	sqlCommit     = `COMMIT`
	sqlRollback   = `ROLLBACK`
)

// The page caches of the writer and of one reader. The pragma reads a negative number as KiB, and the driver's allocator
// takes about twice that. A reader's cache is small because every commit empties it anyway.
const (
	cacheKiB       = -8000
	readerCacheKiB = -1000
)

// writerDSN opens path for the single writer. It prefers the driver's validated keys, since SQLite silently misreads a
// wrong value in a _pragma. auto_vacuum is set on a fresh file only, because setting it waits for the write lock.
func writerDSN(path string, busy time.Duration, synchronous string, fresh bool) string {
	q := url.Values{}
	q.Set("mode", "rwc")
	q.Set("_busy_timeout", strconv.FormatInt(busy.Milliseconds(), 10))
	if fresh {
		q.Set("_auto_vacuum", "INCREMENTAL")
	}
	q.Set("_synchronous", synchronous)
	q.Set("_foreign_keys", "ON")
	q.Set("_txlock", "immediate")
	q.Add("_pragma", fmt.Sprintf("cache_size(%d)", cacheKiB))
	q.Add("_pragma", "temp_store(2)")
	q.Add("_pragma", fmt.Sprintf("wal_autocheckpoint(%d)", walPages))
	q.Add("_pragma", fmt.Sprintf("journal_size_limit(%d)", walLong))
	return FileURI(path, q)
}

// switchToWAL is added to writerDSN for a file that may have another journal mode.
const switchToWAL = "&_journal_mode=WAL"

// readerDSN opens path for reading only: by the open mode and by query_only. None of its settings makes SQLite parse the
// schema, which is nearly all the cost of a connection.
func readerDSN(path string, busy time.Duration) string {
	q := url.Values{}
	q.Set("mode", "ro")
	q.Set("_busy_timeout", strconv.FormatInt(busy.Milliseconds(), 10))
	q.Set("_query_only", "ON")
	q.Add("_pragma", "temp_store(2)")
	return FileURI(path, q)
}

// readerCache is the pragma that sizes a reader's cache. It parses the schema, so a pooled reader runs it at its first
// read: most commands never use a second reader.
var readerCache = fmt.Sprintf("cache_size(%d)", readerCacheKiB)

// probeDSN opens a file that may not be ours, read-only. A quiet file (nothing in a -wal) is opened as immutable,
// which takes no lock and makes no -wal. Any other file needs the locks: an immutable read would miss the -wal and
// could see a half-written page.
func probeDSN(path string, quiet bool) string {
	q := url.Values{"mode": {"ro"}, "_busy_timeout": {"5000"}}
	if quiet {
		q.Set("immutable", "1")
	}
	return FileURI(path, q)
}

// fullSync has commits and checkpoints use F_FULLFSYNC on macOS, whose fsync(2) leaves the data in the drive's cache. It
// changes nothing on other systems (https://sqlite.org/pragma.html#pragma_fullfsync).
const fullSync = "&_pragma=fullfsync(1)&_pragma=checkpoint_fullfsync(1)"

// FileURI is SQLite's URI of an absolute path, with parameters. Every connection that may write syncs fully.
func FileURI(path string, q url.Values) string {
	uri := platform.FileURI(path) + "?" + q.Encode()
	if q.Get("mode") == "ro" {
		return uri
	}
	return uri + fullSync
}

// WantPragmas are read back from the writer; a file or a driver that says otherwise is not used.
func WantPragmas(synchronous string) []Pragma {
	sync := map[string]string{"OFF": "0", "NORMAL": "1", "FULL": "2", "EXTRA": "3"}[synchronous]
	return []Pragma{
		{"journal_mode", "wal"}, {"synchronous", sync}, {"foreign_keys", "1"},
		{"auto_vacuum", "2"}, {"cache_size", strconv.Itoa(cacheKiB)}, {"temp_store", "2"},
		{"wal_autocheckpoint", strconv.Itoa(walPages)}, {"journal_size_limit", strconv.Itoa(walLong)},
		{"fullfsync", "1"}, {"checkpoint_fullfsync", "1"},
	}
}

// Pragma is a setting of SQLite with the value that it must have.
type Pragma struct{ Name, Want string }

func checkPragmas(ctx context.Context, conn *sql.Conn, want []Pragma) error {
	for _, p := range want {
		got, err := readPragma(ctx, conn, p.Name)
		if err != nil {
			return err
		}
		if got != p.Want {
			return Refuse("the file's %s is %s where comanda needs %s: it was made or changed by another program; run `comanda repair`, or restore it from a backup", p.Name, got, p.Want)
		}
	}
	return nil
}

func readPragma(ctx context.Context, conn *sql.Conn, name string) (string, error) {
	var got string
	if err := conn.QueryRowContext(ctx, "PRAGMA "+name).Scan(&got); err != nil {
		return "", fmt.Errorf("read pragma %s: %w", name, err)
	}
	return got, nil
}

// EngineVersion is the version of the SQLite in this program.
const EngineVersion = sqlitelib.SQLITE_VERSION

func checkEngine(version string) error {
	if olderVersion(version, minVersion) {
		return Refuse("this program was built with SQLite %s, which has a known fault in WAL mode; build it with %s or newer", version, minVersion)
	}
	return nil
}

// olderVersion compares dotted numbers; an unreadable version counts as older.
func olderVersion(a, b string) bool {
	as, bs := strings.Split(a, "."), strings.Split(b, ".")
	for i := range bs {
		n, err := 0, error(nil)
		if i < len(as) {
			n, err = strconv.Atoi(as[i])
		}
		m, _ := strconv.Atoi(bs[i])
		if err != nil || n < m {
			return true
		}
		if n > m {
			return false
		}
	}
	return false
}

// statementObserver is nil in the program.
var statementObserver atomic.Pointer[func(path, text string)]

// ObserveStatements has every database of this process tell fn, when it closes, which statements its transactions have run.
// It is for tests, which can't reach the options of a database that a command opens.
func ObserveStatements(fn func(path, text string)) { statementObserver.Store(&fn) }

func (db *DB) reportStatements() {
	observe := statementObserver.Load()
	if observe == nil {
		return
	}
	for _, c := range db.conns {
		for text := range c.prepared {
			(*observe)(db.path, text)
		}
	}
	if db.writer.direct != nil {
		for text := range db.writer.direct.prepared {
			(*observe)(db.path, text)
		}
	}
}
