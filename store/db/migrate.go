package db

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"comanda/schema"
)

// A step is one transaction, unless it is slow. Then it commits between its parts, and a killed process loses only the
// part that it was in. Meanwhile the file has the step's version, which stops older programs, and the step's checksum
// ends in partsDone and a number, which keeps every program from using the file before the rest is applied.
const (
	slowStep  = 100 * time.Millisecond
	partsDone = " parts done: "
)

// IsPartlyApplied reports whether a checksum in schema_steps is that of an interrupted step.
func IsPartlyApplied(checksum string) bool { return strings.Contains(checksum, partsDone) }

// migration applies schema steps on the writer's connection.
type migration struct {
	conn *sql.Conn
	opt  Options
	last int           // the version to reach
	slow time.Duration // slowStep
}

// migrate creates the schema of a new file, or applies the steps that an older one lacks. It returns the last step's version.
func (db *DB) migrate(ctx context.Context) (version int, err error) {
	steps, err := db.opt.Steps()
	if err != nil {
		return 0, err
	}
	m := migration{conn: db.writer.sql, opt: db.opt, last: len(steps), slow: slowStep}
	todo, err := m.remaining(ctx, steps)
	if err != nil {
		return 0, err
	}
	db.foundVersion = len(steps) - len(todo)
	if len(todo) == len(steps) {
		if db.opt.MustExist {
			return 0, refuseEmpty(db.path)
		}
		if err := m.opt.whileBusy(ctx, func() error { return m.create(ctx, steps) }); err != nil {
			return 0, err
		}
		todo, err = m.remaining(ctx, steps) // an older program may have created the file first
		if err != nil {
			return 0, err
		}
	}
	if len(todo) == 0 {
		return m.last, nil
	}
	if db.opt.MustExist {
		return 0, Refuse("the file was made by an older comanda: run `comanda upgrade` or start `comanda serve` once, which brings it up to date")
	}
	if db.opt.NoMigrate {
		const refusal = "the file has schema %d, this program needs %d, and NoMigrate is set: stop the older programs, and run `comanda migrate`"
		return 0, Refuse(refusal, len(steps)-len(todo), m.last)
	}
	if err := refuseTakenNames(ctx, m.conn, steps); err != nil {
		return 0, err
	}
	if err := m.opt.whileBusy(ctx, func() error { return m.announce(ctx, db.path) }); err != nil {
		return 0, err
	}
	return m.last, db.forWholeTables(ctx, func() error { return m.applyAll(ctx, todo) })
}

const sqlUsed = `SELECT value > 0 OR touched <> 0 OR EXISTS (SELECT 1 FROM credit_limits) OR EXISTS (SELECT 1 FROM outbox) FROM sequence, relay_state`

// announce calls BeforeUpgrade. Under the write lock its backup misses no commit, and no other process migrates meanwhile.
func (m migration) announce(ctx context.Context, path string) error {
	if m.opt.BeforeUpgrade == nil {
		return nil
	}
	return inTransaction(ctx, m.conn, func(locked context.Context) error {
		version, err := currentVersion(locked, m.conn)
		if err != nil || version >= m.last {
			return err
		}
		var used bool
		if err := m.conn.QueryRowContext(locked, sqlUsed).Scan(&used); err == nil && !used { // it has nothing to back up
			return nil
		}
		return m.opt.BeforeUpgrade(ctx, path, version, m.last, m.opt)
	})
}

// forWholeTables runs fn with the writer set up for work on all rows. Temporary data goes to nameless files beside the
// database: in memory, the sort for a large index would have a small box kill the process at every start. CHECKs are
// off, or one impossible row would refuse a new column.
func (db *DB) forWholeTables(ctx context.Context, fn func() error) error {
	dir := strings.ReplaceAll(filepath.Dir(db.path), "'", "''")
	_, err := db.writer.sql.ExecContext(ctx, `PRAGMA ignore_check_constraints = ON; PRAGMA temp_store = FILE; PRAGMA temp_store_directory = '`+dir+`'`)
	if err == nil {
		err = fn()
	}
	_, reset := db.writer.sql.ExecContext(context.WithoutCancel(ctx),
		`PRAGMA ignore_check_constraints = OFF; PRAGMA temp_store = MEMORY; PRAGMA temp_store_directory = ''`)
	return errors.Join(err, reset)
}

// remaining returns the unfinished steps. It takes no write lock, so a file with every step opens beside a busy writer.
func (m migration) remaining(ctx context.Context, steps []schema.Step) ([]schema.Step, error) {
	history, err := readHistory(ctx, m.conn)
	if err != nil {
		return nil, err
	}
	for i, step := range steps {
		if _, whole, err := history.applied(step); err != nil || !whole {
			return steps[i:], err
		}
	}
	return nil, nil
}

// history is a file's record of its migrations.
type history struct {
	version   int
	checksums map[int]string // by version
}

func readHistory(ctx context.Context, conn *sql.Conn) (history, error) {
	version, err := currentVersion(ctx, conn)
	if err != nil {
		return history{}, err
	}
	h := history{version: version, checksums: map[int]string{}}
	if version == 0 { // it has no tables yet
		return h, nil
	}
	rows, err := conn.QueryContext(ctx, `SELECT version, checksum FROM schema_steps`)
	if err != nil {
		return h, fmt.Errorf("read the steps' checksums: %w", err)
	}
	defer rows.Close()
	for rows.Next() {
		var step int
		var checksum string
		if err := rows.Scan(&step, &checksum); err != nil {
			return h, fmt.Errorf("read the steps' checksums: %w", err)
		}
		h.checksums[step] = checksum
	}
	return h, rows.Err()
}

// applied returns whether the file has the whole step, and otherwise how many of its parts.
func (h history) applied(step schema.Step) (parts int, whole bool, err error) {
	if h.version < step.Version {
		return 0, false, nil
	}
	sum, found := h.checksums[step.Version]
	if !found {
		return 0, false, fmt.Errorf("read the step's checksum: %w", sql.ErrNoRows)
	}
	sum, done, partial := strings.Cut(sum, partsDone)
	if sum != step.Checksum {
		return 0, false, Refuse("schema step %s in the file differs from this program's: the file belongs to another build of comanda; use that one", step.Name)
	}
	if partial {
		parts, err = strconv.Atoi(done)
	}
	return parts, !partial, err
}

func (m migration) applyAll(ctx context.Context, steps []schema.Step) error {
	for _, step := range steps {
		for whole := false; !whole; {
			err := m.opt.whileBusy(ctx, func() error {
				return inTransaction(ctx, m.conn, func(ctx context.Context) (err error) {
					whole, err = m.advance(ctx, step)
					return err
				})
			})
			if err != nil {
				return fmt.Errorf("schema step %s: %w", step.Name, err)
			}
		}
	}
	return nil
}

// inTransaction runs fn in a write transaction. ctx ends only the wait for it, so a stop throws no work away.
func inTransaction(ctx context.Context, conn *sql.Conn, fn func(context.Context) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	if _, err := conn.ExecContext(ctx, sqlBeginWrite); err != nil {
		return err
	}
	err := fn(ctx)
	if err == nil {
		_, err = conn.ExecContext(ctx, sqlCommit)
	}
	if err != nil {
		_, _ = conn.ExecContext(ctx, sqlRollback)
	}
	return err
}

const (
	sqlStepsTable = `CREATE TABLE schema_steps (version INTEGER PRIMARY KEY, name TEXT NOT NULL, checksum TEXT NOT NULL, applied_at INTEGER NOT NULL) STRICT;`
	sqlNoteStep   = `INSERT OR REPLACE INTO schema_steps (version, name, checksum, applied_at) VALUES ($1, $2, $3, $4)`
)

// advance applies the next parts of a step. It reads the file's state under the write lock, so that of several processes
// exactly one applies each part.
func (m migration) advance(ctx context.Context, step schema.Step) (whole bool, err error) {
	history, err := readHistory(ctx, m.conn)
	if err != nil {
		return false, err
	}
	done, whole, err := history.applied(step)
	if err != nil || whole {
		return whole, err
	}
	parts, sum := partsOf(step), step.Checksum
	m.opt.Report(fmt.Sprintf("migrating the schema: step %d of %d (%s), from part %d of %d", step.Version, m.last, step.Name, done+1, len(parts)))
	for began := time.Now(); done < len(parts) && sum == step.Checksum; {
		if _, err := m.conn.ExecContext(ctx, parts[done]); err != nil {
			return false, err
		}
		done++
		if done < len(parts) && time.Since(began) >= m.slow {
			sum += partsDone + strconv.Itoa(done)
		}
	}
	if err := writeHeader(ctx, m.conn, step.Version); err != nil {
		return false, err
	}
	_, err = m.conn.ExecContext(ctx, sqlNoteStep, step.Version, step.Name, sum, m.opt.Now().UnixMilli())
	return sum == step.Checksum, err
}

func writeHeader(ctx context.Context, conn *sql.Conn, version int) error {
	_, err := conn.ExecContext(ctx, fmt.Sprintf("PRAGMA application_id = %d; PRAGMA user_version = %d", schema.ApplicationID, version))
	return err
}

// partsOf cuts a step before each new index or column, since either reads a whole table. Files count these parts, so
// the rule must not change.
func partsOf(step schema.Step) (parts []string) {
	text, from := step.SQL, 0
	for _, at := range readsTable.FindAllStringIndex(text, -1) {
		parts, from = append(parts, text[from:at[0]]), at[0]
	}
	return append(parts, text[from:])
}

var readsTable = regexp.MustCompile(`\n(CREATE (UNIQUE )?INDEX|ALTER TABLE \w+ ADD) `)

// currentVersion reads the schema version. It checks the header again, since the file may have changed after probe.
func currentVersion(ctx context.Context, conn *sql.Conn) (int, error) {
	h, err := scanHeader(ctx, conn)
	if err != nil {
		return 0, err
	}
	return h.version, h.check("the file")
}

// VersionOf is the version of the schema that a DB was opened with. It is no method, since the layers pass those on.
func VersionOf(db *DB) int { return db.version }

// FoundVersionOf is the version of the schema before Open migrated it, or 0 if the database was empty.
func FoundVersionOf(db *DB) int { return db.foundVersion }

// create gives a new file its schema in one transaction, so that a kill or a full disk leaves either all of it or no
// table at all. It does nothing if another process got there first.
func (m migration) create(ctx context.Context, steps []schema.Step) error {
	return inTransaction(ctx, m.conn, func(ctx context.Context) error {
		version, err := currentVersion(ctx, m.conn)
		if err != nil {
			return err
		}
		if version > 0 {
			return nil
		}
		if err := CreateSchema(ctx, m.conn, steps); err != nil {
			return err
		}
		if err := m.recordSteps(ctx, steps); err != nil {
			return fmt.Errorf("record the migrations: %w", err)
		}
		return writeHeader(ctx, m.conn, len(steps))
	})
}

// CreationUnfinished reports whether a file has got its header and no schema, as after a kill or a full disk in the first
// start. Such a file has never held a row, and counts as empty.
func CreationUnfinished(ctx context.Context, path string) bool {
	if sizeOf(path) != schema.PageSize || wasUsed(path) {
		return false
	}
	h, err := headerOf(ctx, path)
	return err == nil && h.awaitsSchema()
}

// recordSteps marks the migrations as applied, so that a new file is upgraded later like any other.
func (m migration) recordSteps(ctx context.Context, steps []schema.Step) error {
	insert, err := m.conn.PrepareContext(ctx, sqlNoteStep)
	if err != nil {
		return err
	}
	defer insert.Close()
	now := m.opt.Now().UnixMilli()
	for _, step := range steps {
		if _, err := insert.ExecContext(ctx, step.Version, step.Name, step.Checksum, now); err != nil {
			return err
		}
	}
	return nil
}

// CreateSchema gives an empty SQLite database the objects and seed rows that the migrations lead to. It leaves the table
// schema_steps empty.
func CreateSchema(ctx context.Context, conn *sql.Conn, steps []schema.Step) error {
	script, rest, err := baselineFor(steps)
	if err != nil {
		return err
	}
	if _, err := conn.ExecContext(ctx, mutateSchema(script)); err != nil {
		return fmt.Errorf("create the schema: %w", err)
	}
	for _, step := range rest {
		if _, err := conn.ExecContext(ctx, step.SQL); err != nil {
			return fmt.Errorf("schema step %s: %w", step.Name, err)
		}
	}
	return nil
}

// baselineFor returns the script to start with, and the migrations that must follow it. An older schema, such as that
// of a dump, has no baseline and is built from all its migrations.
func baselineFor(steps []schema.Step) (script string, rest []schema.Step, err error) {
	script, version, err := schema.Baseline()
	if err != nil {
		return "", nil, err
	}
	own, err := schema.Steps()
	if err != nil {
		return "", nil, err
	}
	includesBaseline := len(steps) >= version && slices.Equal(steps[:version], own[:version])
	if !includesBaseline {
		return sqlStepsTable, steps, nil
	}
	// SQLite stores each definition as it was written, and every new connection parses all of them again.
	return compactSQL(script), steps[version:], nil
}

// Object is a table, an index, a trigger or a view.
type Object struct{ Kind, Name, SQL string }

// The migrations don't create schema_steps, and opening a file checks it by itself.
const sqlObjects = `SELECT type, name, sql FROM sqlite_schema WHERE sql IS NOT NULL AND name <> 'schema_steps'
	ORDER BY type <> 'table', rowid`

// SchemaOf returns the objects that the migrations lead to, tables first. Compare their texts with SameSQL.
func SchemaOf(ctx context.Context, steps []schema.Step) (all []Object, err error) {
	err = InMemory(ctx, func(conn *sql.Conn) error {
		if err := CreateSchema(ctx, conn, steps); err != nil {
			return err
		}
		rows, err := conn.QueryContext(ctx, sqlObjects)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var o Object
			if err := rows.Scan(&o.Kind, &o.Name, &o.SQL); err != nil {
				return err
			}
			all = append(all, o)
		}
		return rows.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("build the schema in memory: %w", err)
	}
	return all, nil
}
