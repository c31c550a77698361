// Package apptable reads the table comanda_outbox in an application's own SQLite database. It knows nothing of comanda's database,
// and changes nothing in the application's.
package apptable

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"comanda/store/platform"
)

// Source is the way to an application's database.
type Source struct {
	Path string
	// Pool is the application's own, in its process. Opening the file there would drop the application's locks.
	Pool *sql.DB
}

// InMemory is the Path of a pool without a file.
const InMemory = ":memory:"

// Identity changes when the file is replaced, or its schema is changed.
type Identity struct {
	File          platform.FileID
	Lasting       platform.Identity // also tells the file from a deleted one that had its inode
	SchemaVersion int64
}

func identityOf(path string, file platform.FileID) Identity {
	return Identity{File: file, Lasting: platform.IdentityOf(path)}
}

// Table is open during one call of Source.Read. Each of its reads is one statement, so it holds a lock no longer than that.
type Table struct {
	Identity Identity
	Exists   bool

	IsMountedAlone bool // so the application's journal is out of sight

	conn    *sql.Conn
	columns string // for scanRow
}

// Read opens the database, calls read, and closes it. A connection that stayed open would go on reading a replaced file.
//
// It may call read several times, and only the last call counts, if Read returns nil. The others may have seen uncommitted rows. So
// read must do nothing but overwrite its results.
func (s Source) Read(ctx context.Context, read func(*Table) error) error {
	if s.Pool == nil {
		return readFile(ctx, s.Path, read)
	}
	t := &Table{}
	if s.Path != InMemory {
		info, err := stat(s.Path)
		if err != nil {
			return err
		}
		t.Identity = identityOf(s.Path, info.ID)
	}
	return t.readThrough(ctx, s.Pool, read)
}

func (t *Table) readThrough(ctx context.Context, pool *sql.DB, read func(*Table) error) (err error) {
	t.conn, err = pool.Conn(ctx)
	if err != nil {
		return fmt.Errorf("get a connection: %w", err)
	}
	defer func() { _ = t.conn.Close() }() // it only goes back to its pool
	if err := t.describe(ctx); err != nil {
		return err
	}
	return read(t)
}

func stat(path string) (*platform.FileInfo, error) {
	info, err := platform.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, errors.New("there is no such file")
	}
	return info, err
}

// statFile is stat for a file that comanda is to open by itself.
func statFile(path string) (*platform.FileInfo, error) {
	info, err := stat(path)
	if err != nil {
		return nil, err
	}
	if err := CheckFile(info); err != nil {
		return nil, err
	}
	if info.Size() == 0 { // it may be a copy that has only begun, and must not pass for a database without rows
		return nil, errors.New("the file is empty")
	}
	return info, nil
}

// CheckFile refuses a file that comanda must not open.
func CheckFile(info *platform.FileInfo) error {
	if !info.Mode().IsRegular() {
		return errors.New("it is not a file")
	}
	if !platform.IsOwn(info) {
		return errors.New("it belongs to another system user, whom the files that SQLite makes beside it would lock out: " +
			"run comanda as that user")
	}
	return nil
}

// CheckFilesystem refuses the filesystems that comanda refuses for its own file. The application may be on their other side, where
// its locks and its WAL's index are out of sight. The file need not exist.
func CheckFilesystem(path string) error {
	if platform.HasReliableTimes(path) { // a local one, which spares each read the mount table
		return nil
	}
	name := cmp.Or(platform.NetworkFilesystem(path), platform.NetworkFilesystem(filepath.Dir(resolve(path))))
	if name == "" {
		return nil
	}
	return fmt.Errorf("it lies on a network filesystem (%s) or in a shared folder, where SQLite's locks can't be trusted and its "+
		"commits would be lost: put it on a local disk, or in a named volume of both containers", name)
}

// resolve follows symbolic links, since SQLite keeps its other files beside their target.
func resolve(path string) string {
	target, err := filepath.EvalSymlinks(path)
	if err != nil { // Windows can't resolve every path that it can open
		return path
	}
	return target
}

const (
	sqlVersions = `SELECT schema_version, sqlite_version() FROM pragma_schema_version`
	// Only an INTEGER PRIMARY KEY is filled in by SQLite. Any other id may be NULL, and its row would never be read.
	sqlColumns = `SELECT lower(name), pk = 1 AND upper(type) = 'INTEGER' AND (SELECT max(pk) FROM pragma_table_info('comanda_outbox')) = 1
	FROM pragma_table_info('comanda_outbox')`
)

var (
	requiredColumns = []string{"aggregate_id", "effect_type", "payload", "idempotency_key"}
	optionalColumns = []string{"not_before", "traceparent"}
)

func (t *Table) describe(ctx context.Context) error {
	var sqliteVersion string
	if err := t.conn.QueryRowContext(ctx, sqlVersions).Scan(&t.Identity.SchemaVersion, &sqliteVersion); err != nil {
		return err
	}
	names, rowID, err := t.readColumns(ctx)
	if err != nil {
		return err
	}
	t.Exists = len(names) > 0
	if !t.Exists {
		return nil
	}
	if rowID != "id" {
		return errors.New("its table comanda_outbox needs the column id INTEGER PRIMARY KEY AUTOINCREMENT")
	}
	columns := []string{"id"}
	for _, name := range slices.Concat(requiredColumns, optionalColumns) {
		switch {
		case slices.Contains(names, name):
			columns = append(columns, boundedColumn(name, sqliteVersion))
		case slices.Contains(requiredColumns, name):
			return fmt.Errorf("its table comanda_outbox lacks the column %s", name)
		default:
			columns = append(columns, "0, NULL")
		}
	}
	t.columns = strings.Join(columns, ", ")
	return nil
}

func (t *Table) readColumns(ctx context.Context) (names []string, rowID string, err error) {
	rows, err := t.conn.QueryContext(ctx, sqlColumns)
	if err != nil {
		return nil, "", err
	}
	defer rows.Close()
	for rows.Next() {
		var name string
		var isRowID bool
		if err := rows.Scan(&name, &isRowID); err != nil {
			return nil, "", err
		}
		names = append(names, name)
		if isRowID {
			rowID = name
		}
	}
	return names, rowID, rows.Err()
}

// boundedColumn selects the size of a value, and the value unless it is too large. A pool may have a SQLite from before
// octet_length, which then loads a value to measure it.
func boundedColumn(name, sqliteVersion string) string {
	size := "octet_length(" + name + ")"
	if sqliteVersion < "3.43" {
		size = "length(CAST(" + name + " AS BLOB))"
	}
	return fmt.Sprintf("coalesce(%[1]s, 0), CASE WHEN %[1]s <= %[2]d THEN %[3]s END", size, LargestValue, name)
}

// PathOf asks a pool for its file. It returns "" for PostgreSQL.
func PathOf(ctx context.Context, pool *sql.DB) (string, error) {
	// A driver may have any name. PostgreSQL's comments nest and SQLite's do not, so only PostgreSQL adds the 1.
	var isPostgres int
	if err := pool.QueryRowContext(ctx, "SELECT 0 /* /* */ -- */ + 1\n").Scan(&isPostgres); err != nil {
		return "", err
	}
	if isPostgres == 1 {
		return "", nil
	}
	var path string
	if err := pool.QueryRowContext(ctx, `PRAGMA database_list`).Scan(new(int), new(string), &path); err != nil { // main comes first
		return "", err
	}
	if path == "" {
		return InMemory, nil
	}
	return path, nil
}
