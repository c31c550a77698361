package db

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"

	sqlitelib "modernc.org/sqlite/lib"

	"comanda/schema"
	"comanda/store/platform"
)

// The functions here work on a file without a DB, so they migrate nothing. Paths are absolute.

func withConn(ctx context.Context, dsn string, fn func(*sql.Conn) error) error {
	pool, err := sql.Open(DriverName, dsn)
	if err != nil {
		return err
	}
	c, err := pool.Conn(ctx)
	if err == nil {
		err = errors.Join(fn(c), c.Close())
	}
	return errors.Join(err, pool.Close())
}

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

// Unprepared reports whether SQLite could not compile a statement, as for a missing table.
func Unprepared(err error) bool { return code(err) == sqlitelib.SQLITE_ERROR }

// Companions are the names beside a file that SQLite and this package use.
func Companions(path string) []string {
	fixed := []string{path + "-journal", path + "-wal", path + "-shm", path + damagedNote, path + restoredNote, path + copyingNote, BallastPath(path)}
	return append(fixed, platform.Sidecars(path)...)
}

// CheckAtStart has the next start verify the file before its first order.
func CheckAtStart(path string) error { return writeNote(path+restoredNote, "") }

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
