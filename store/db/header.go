package db

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/schema"
)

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
		return h, Refuse("%s is not a SQLite file that can be read (%v): if it is the shop's file, %s; otherwise give --db another path; it was not touched", path, err, WayOut)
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
