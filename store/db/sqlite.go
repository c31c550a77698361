package db

import (
	"context"
	"database/sql"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/store/platform"
)

// This file is what differs between SQLite and another database: how a connection is opened and
// checked, how a write transaction begins, and the engine's version. The statements elsewhere use
// $1 binds and ON CONFLICT, which SQLite and PostgreSQL share.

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
