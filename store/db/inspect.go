package db

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/schema"
	"comanda/store/db/postgres"
	"comanda/store/platform"
)

// Inspect runs fn on a read-only connection. It leaves nothing beside a file that no process has open.
func Inspect(ctx context.Context, path string, fn func(*sql.Conn) error) error {
	if exists(path) && sizeOf(path) == 0 && hasWAL(path) { // even a reader would delete the -wal
		return fmt.Errorf("%s is empty beside its -wal", path)
	}
	_, quiet := stillnessOf(path)
	return withConn(ctx, probeDSN(path, quiet), fn)
}

// InspectRemains is Inspect for a file that may be cut short. SQLite then reads the pages that are left, instead of
// refusing all (https://sqlite.org/pragma.html#pragma_writable_schema). The connection still can't write.
func InspectRemains(ctx context.Context, path string, fn func(*sql.Conn) error) error {
	return Inspect(ctx, path, func(c *sql.Conn) error {
		if _, err := c.ExecContext(ctx, `PRAGMA writable_schema = ON`); err != nil {
			return err
		}
		return fn(c)
	})
}

// IsWhole reports whether SQLite finds no fault in a file and its -wal. It reads every page.
func IsWhole(ctx context.Context, path string) bool {
	var found Findings
	err := Inspect(ctx, path, func(c *sql.Conn) error { return found.Check(ctx, c, `PRAGMA integrity_check`) })
	return err == nil && found.None()
}

// Edit runs fn as the file's only user. That needs no -shm, so it works on any filesystem.
func Edit(ctx context.Context, path string, fn func(*sql.Conn) error) error {
	return withConn(ctx, FileURI(path, url.Values{"mode": {"rw"}, "_pragma": {"locking_mode(EXCLUSIVE)"}}), fn)
}

// refusesSoleUse reports whether any program has the file open. Its -wal must be empty, or it would be written back.
func refusesSoleUse(ctx context.Context, path string) bool {
	return code(Edit(ctx, path, func(c *sql.Conn) error {
		_, err := scanHeader(ctx, c)
		return err
	})) == sqlitelib.SQLITE_BUSY
}

// CheckOurs refuses, under the given name, a file that is empty, unreadable, foreign or newer.
func CheckOurs(ctx context.Context, path, name string) error {
	switch h, err := headerOf(ctx, path); {
	case err != nil:
		return unlessInterrupted(ctx, name, Refuse("%s is damaged, or no file of comanda (%v): take another backup; nothing was touched", name, err))
	case h.tables == 0:
		return Refuse("%s holds no tables: it is empty, a copy without its -wal, or a dump that does not end in COMMIT; nothing was touched", name)
	case h.app != schema.ApplicationID:
		return Refuse("%s is a SQLite file of another program: check the path; nothing was touched", name)
	default:
		return h.check(name)
	}
}

// Remaining returns the steps that the file lacks. It returns ErrRefused as Open does.
func Remaining(ctx context.Context, path string, steps []schema.Step) (todo []schema.Step, err error) {
	if _, err := probe(ctx, path); err != nil {
		return nil, err
	}
	err = Inspect(ctx, path, func(c *sql.Conn) (err error) {
		todo, err = migration{conn: c}.remaining(ctx, steps)
		return err
	})
	return todo, err
}

// Companions are the names beside a file that SQLite and this package use.
func Companions(path string) []string {
	fixed := []string{path + "-journal", path + "-wal", path + "-shm", path + damagedNote, path + restoredNote, path + copyingNote, BallastPath(path)}
	return append(fixed, platform.Sidecars(path)...)
}

// CheckAtStart has the next start verify the file before its first order.
func CheckAtStart(path string) error { return writeNote(path+restoredNote, "") }

// InspectAtRest is Inspect for a file that no process can write. It needs no -shm unless there are commits in a -wal: a start
// that has failed on a full disk leaves one that can't grow.
func InspectAtRest(ctx context.Context, path string, fn func(*sql.Conn) error) error {
	if hasWAL(path) {
		return Inspect(ctx, path, fn)
	}
	return withConn(ctx, probeDSN(path, true), fn)
}

// InMemory runs fn on an empty database that has no file.
func InMemory(ctx context.Context, fn func(*sql.Conn) error) error {
	return withConn(ctx, ":memory:", fn)
}

// probe checks a file's header before the file is opened for writing. A missing or empty file passes.
func probe(ctx context.Context, path string) (h header, err error) {
	st, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) || (err == nil && st.Size() == 0) {
		return h, nil
	}
	if err != nil {
		return h, Refuse("%s can't be read: %v", path, err)
	}
	h, err = headerOf(ctx, path)
	if err != nil {
		if err = translate(err); errors.Is(err, ErrBusy) {
			return h, fmt.Errorf("read the header of %s: %w", path, err)
		}
		if code(err) == sqlitelib.SQLITE_CANTOPEN {
			return h, Refuse("%s can't be opened (%v): run comanda as the user whose file it is, or let this one read and write it and its directory; it was not touched", path, err)
		}
		return h, Refuse("%s is not a SQLite file that can be read (%v): if it is comanda's database, %s; otherwise give --db another path; it was not touched", path, err, WayOut)
	}
	return h, h.check(path)
}

// headerOf reads a file's header as the next transaction would see it.
func headerOf(ctx context.Context, path string) (header, error) {
	wal, err := os.Stat(path + "-wal")
	h, err := readHeader(ctx, probeDSN(path, err != nil || wal.Size() == 0))
	if err != nil { // another process may have begun to write: read again, with locks
		h, err = readHeader(ctx, probeDSN(path, false))
	}
	if code(err) == sqlitelib.SQLITE_READONLY {
		h, err = headerBesideJournal(ctx, path)
	}
	return h, err
}

// headerBesideJournal reads the header of a file with a hot rollback journal. Our files have one only while they are
// made. After a power cut at that moment even the header may be missing; SQLite is then allowed to roll the file back,
// as it would for any program.
func headerBesideJournal(ctx context.Context, path string) (header, error) {
	h, err := readHeader(ctx, probeDSN(path, true))
	if code(err) != sqlitelib.SQLITE_NOTADB {
		return h, err
	}
	if h, err = readHeader(ctx, FileURI(path, url.Values{"mode": {"rw"}, "_busy_timeout": {"5000"}})); err != nil {
		return h, err
	}
	if st, err := os.Stat(path); err == nil && st.Size() == 0 {
		h.vacuum = incremental // nothing was in it: it will be ours
	}
	return h, nil
}

// incremental is PRAGMA auto_vacuum's number for INCREMENTAL.
const incremental = 2

// header tells which program a file belongs to.
type header struct {
	app, version, tables int
	vacuum               int  // auto_vacuum, which we set before anything else
	wal                  bool // the file is in WAL mode
	dumped               bool // app and version were told by the tables
}

// Byte 18 of the first page is 2 in WAL mode, which an immutable connection would not report.
const (
	sqlHeader = `SELECT a.application_id, v.user_version, (SELECT count(*) FROM sqlite_schema), av.auto_vacuum,
	EXISTS (SELECT 1 FROM sqlite_dbpage WHERE pgno = 1 AND substr(data, 19, 1) = X'02')
	FROM pragma_application_id AS a, pragma_user_version AS v, pragma_auto_vacuum AS av`
	sqlOurTables = `SELECT EXISTS (SELECT 1 FROM sqlite_schema WHERE instr(sql, 'CONSTRAINT outbox_processing_is_claimed') OR instr(sql, 'CONSTRAINT ledger_how')),
	EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'schema_steps')`
	sqlLastStep = `SELECT coalesce(max(version), 0) FROM schema_steps`
)

// scanHeader reads the header. A dump carries none, so a file made from one is known by its tables.
func scanHeader(ctx context.Context, c Querier) (h header, err error) {
	err = c.QueryRowContext(ctx, sqlHeader).Scan(&h.app, &h.version, &h.tables, &h.vacuum, &h.wal)
	ours := h.app == schema.ApplicationID
	if err != nil || h.tables == 0 || (ours && h.version > 0) || (!ours && h.app != 0) {
		return h, err
	}
	var hasSteps bool
	if err := c.QueryRowContext(ctx, sqlOurTables).Scan(&h.dumped, &hasSteps); err != nil || !h.dumped {
		return h, err
	}
	h.app, h.version = schema.ApplicationID, 0
	if hasSteps {
		err = c.QueryRowContext(ctx, sqlLastStep).Scan(&h.version)
	}
	return h, err
}

func readHeader(ctx context.Context, dsn string) (h header, err error) {
	db, err := sql.Open(DriverName, dsn)
	if err != nil {
		return h, err
	}
	defer db.Close()
	return scanHeader(ctx, db)
}

// awaitsSchema reports whether comanda has begun to create the file: it has our auto_vacuum and no tables.
func (h header) awaitsSchema() bool { return h == header{vacuum: incremental, wal: h.wal} }

// check refuses a file of another or a newer program.
func (h header) check(path string) error {
	if h.awaitsSchema() {
		return nil
	}
	if h.dumped && h.version == 0 {
		return lacksTable("schema_steps")
	}
	return checkHeader(path, h.app, h.version)
}

func checkHeader(path string, app, version int) error {
	steps, err := schema.Steps()
	if err != nil {
		return err
	}
	if app != schema.ApplicationID {
		return Refuse("%s is a SQLite file of another program (application_id %d): give --db another path; it was not touched. "+
			"To have comanda read your application's tickets from it, give it as --app-db, or in Go as Config.AppDB", path, app)
	}
	if version > len(steps) {
		return Refuse("%s was written by a newer comanda (schema %d, this one knows %d): use the newer program; it was not touched", path, version, len(steps))
	}
	return nil
}

// MayBeOurs reports whether path is a file that Open would try, and whose header is comanda's or unreadable.
func MayBeOurs(ctx context.Context, path string) bool {
	full, err := Resolve(path, true)
	if err != nil {
		return false
	}
	h, err := headerOf(ctx, full)
	return err != nil || h.check(full) == nil
}

// ReadAsItIs runs fn on a read-only connection to the file at path, whatever its schema version. It makes and migrates
// nothing, and skips fn if the file is missing or empty. It returns ErrRefused as Open does.
func ReadAsItIs(ctx context.Context, path string, fn func(*sql.DB) error) error {
	full, err := Resolve(path, false)
	if err != nil {
		return err
	}
	if st, err := os.Stat(full); errors.Is(err, os.ErrNotExist) || (err == nil && empty(st, full)) {
		return nil
	}
	if _, err := probe(ctx, full); err != nil {
		return err
	}
	db, err := sql.Open(DriverName, probeDSN(full, false))
	if err != nil {
		return err
	}
	defer db.Close()
	if err := fn(db); err != nil {
		return fmt.Errorf("read %s: %w", full, translate(err))
	}
	return nil
}

const sqlClosedByMove = `SELECT name FROM sqlite_schema WHERE name = 'move_progress'`

// CheckNotClosed refuses a file that package move has closed. Once is enough: a move can't lock a file that is open.
func CheckNotClosed(ctx context.Context, c *sql.Conn, path string) error {
	found, err := Texts(ctx, c, sqlClosedByMove)
	if err != nil || len(found) == 0 {
		return translate(err)
	}
	var reason string
	if err := c.QueryRowContext(ctx, postgres.SQLClosedReason).Scan(&reason); err != nil {
		return fmt.Errorf("read the state of the move: %w", translate(err))
	}
	return translate(postgres.RefuseClosed(path, reason))
}

// InUseError is the ErrRefused for a file that a program has open.
type InUseError struct {
	File    string
	Program string // "" if the system does not tell
	PID     int    // 0 if it does not tell, as of a process in another container
}

func (e *InUseError) Error() string {
	holder := "another program, such as Litestream or a second comanda"
	switch {
	case e.Program != "":
		holder = fmt.Sprintf("%s (process %d)", e.Program, e.PID)
	case e.PID != 0:
		holder = fmt.Sprintf("process %d", e.PID)
	}
	return fmt.Sprintf("%s is in use by %s: stop that program, and try again; nothing was touched", e.File, holder)
}

// Is makes it an ErrRefused.
func (e *InUseError) Is(target error) bool { return target == ErrRefused }

// CheckUnused returns an *InUseError if a program has the file at path open. It writes no -wal back, and the file may be
// damaged or gone. This process must have closed the file.
func CheckUnused(ctx context.Context, path string) error {
	for _, name := range []string{path, path + "-shm"} { // the lock on a removed file can't be asked for, but that on its -shm can
		pid, locked := platform.InUse(name)
		if locked {
			return &InUseError{File: path, Program: platform.ProgramOf(pid), PID: pid}
		}
	}
	if !hasWAL(path) && refusesSoleUse(ctx, path) {
		return &InUseError{File: path}
	}
	return nil
}

// Querier is a connection or a pool.
type Querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// Texts returns the one column of a query's rows.
func Texts(ctx context.Context, c Querier, query string, args ...any) (all []string, err error) {
	rows, err := c.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var one string
		if err := rows.Scan(&one); err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, rows.Err()
}

// Quote makes an SQL identifier of a name.
func Quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// EachRow calls row for each row of a query on a connection that InspectRemains or the like has opened.
func EachRow(ctx context.Context, conn *sql.Conn, query string, args []any, row func(scan func(...any) error) error) error {
	rows, err := conn.QueryContext(ctx, query, args...)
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

// The functions here work on a file without a DB, so they migrate nothing. Paths are absolute.
func withConn(ctx context.Context, dsn string, fn func(*sql.Conn) error) error {
	pool, err := openShared(dsn)
	if err != nil {
		return err
	}
	c, err := pool.Conn(ctx)
	if err == nil {
		err = errors.Join(fn(c), c.Close())
	}
	return errors.Join(err, pool.Close())
}

func sizeOf(path string) int64 {
	st, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return st.Size()
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
