package db

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/schema"
	"comanda/store/lab/testrun"
)

// A step whose checksum differs between file and program is refused.
func TestMigrateRefusesAChangedStep(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	for name, statement := range map[string]string{
		"another checksum": `UPDATE schema_steps SET checksum = 'oranges' WHERE version = 1`,
		"an upper case":    `UPDATE schema_steps SET checksum = upper(checksum)`,
		"none":             `DELETE FROM schema_steps`,
		"no table":         `DROP TABLE schema_steps`,
	} {
		t.Run(name, func(t *testing.T) {
			path := newPath(t)
			ours(statement)(t, path)
			before := folder(t, filepath.Dir(path))
			db, err := Open(t.Context(), path, Options{})
			if err == nil {
				db.Close()
				t.Fatal("a file with a changed step was opened")
			}
			if strings.Contains(statement, "UPDATE") && (!errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "0001_core.sql in the file differs")) {
				t.Errorf("Open: %v, want ErrRefused and the step's name", err)
			}
			if after := folder(t, filepath.Dir(path)); fmt.Sprint(after) != fmt.Sprint(before) {
				t.Error("the refused file was changed")
			}
		})
	}
}

// The file records the name and checksum of each step.
func TestMigrateWritesDownItsSteps(t *testing.T) {
	path := newPath(t)
	db := open(t, path, Options{})
	for _, s := range steps(t) {
		wantNumber(t, db, 1, `SELECT count(*) FROM schema_steps WHERE version = $1 AND name = $2 AND checksum = $3 AND applied_at > 1700000000000`, s.Version, s.Name, s.Checksum)
	}
	update(t, db, credit("a"))
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	wantNumber(t, open(t, path, Options{}), 1, sqlCreditCount) // a second start changes nothing
}

// A SQLite file without tables is ours only if it has our auto_vacuum.
func TestEmptyFileOfAnotherProgramIsRefused(t *testing.T) {
	for _, text := range []string{`PRAGMA journal_mode = WAL`, `CREATE TABLE x (a); DROP TABLE x`, `VACUUM; PRAGMA user_version = 0`} {
		path := filepath.Join(t.TempDir(), "e.db")
		pool, err := sql.Open(DriverName, path)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := pool.Exec(text); err != nil {
			t.Fatal(err)
		}
		if err := pool.Close(); err != nil {
			t.Fatal(err)
		}
		before, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if len(before) == 0 {
			continue // nothing was written: a new file
		}
		if db, err := Open(t.Context(), path, Options{}); !errors.Is(err, ErrRefused) {
			t.Errorf("%s: %v", text, err)
			if err == nil {
				_ = db.Close()
			}
		}
		if after, err := os.ReadFile(path); err != nil || !bytes.Equal(before, after) {
			t.Errorf("%s: the file was touched (%v)", text, err)
		}
	}
}

// upTo are the options of a program that knows only the first n steps.
func upTo(t *testing.T, n int) Options {
	return Options{Synchronous: "OFF", Steps: func() ([]schema.Step, error) { return steps(t)[:n], nil }}
}

// A migration that is ended after every part repeats none, and no program uses the file in between.
func TestSlowStepGoesOnWhereItEnded(t *testing.T) {
	testrun.Slow(t, "migrates a file")
	path := newPath(t)
	older := open(t, path, upTo(t, 4))
	conn, err := raw(t, path).Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for part := 1; part <= 2; part++ {
		ctx, stop := context.WithCancel(t.Context())
		var told string
		m := migration{conn: conn, last: 5, opt: Options{Now: time.Now, Progress: func(doing string) { told = doing; stop() }}}
		err := m.applyAll(ctx, steps(t)[:5])
		if want := fmt.Sprintf("step 5 of 5 (0005_counts.sql), from part %d of 3", part); !errors.Is(err, context.Canceled) || !strings.HasSuffix(told, want) {
			t.Fatalf("%v after %q, want an end after %q", err, told, want)
		}
	}
	if err := older.Update(t.Context(), touch); !errors.Is(err, ErrOtherSchema) {
		t.Errorf("the older program, in the middle of the step: %v", err)
	}
	command := upTo(t, 5)
	command.MustExist = true
	if _, err := Open(t.Context(), path, command); !errors.Is(err, ErrRefused) {
		t.Errorf("a command, in the middle of the step: %v", err)
	}
	if !maps.Equal(definitions(t, open(t, path, Options{})), definitions(t, openNew(t))) {
		t.Error("the schema differs from a new file's")
	}
}

// A migration waits for another process, and keeps its sorts out of memory.
func TestMigrationWaitsAndSortsOnDisk(t *testing.T) {
	path := newPath(t)
	if err := open(t, path, upTo(t, 1)).Close(); err != nil {
		t.Fatal(err)
	}
	other := raw(t, path)
	mustExec(t, other, `BEGIN IMMEDIATE`)
	db := open(t, path, Options{
		BusyTimeout: time.Millisecond,
		Progress:    func(string) { _, _ = other.Exec(`ROLLBACK`) },
		Steps: func() ([]schema.Step, error) {
			return append(steps(t)[:1], schema.Step{Version: 2, SQL: `CREATE TABLE seen AS SELECT * FROM pragma_temp_store`}), nil
		},
	})
	wantNumber(t, db, 1, `SELECT * FROM seen`)
}

func TestImpossibleRowStopsNoMigration(t *testing.T) {
	const impossible = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status) VALUES ('O', 'e', '{}', random(), 'processing')`
	path := newPath(t)
	if err := open(t, path, upTo(t, 1)).Close(); err != nil {
		t.Fatal(err)
	}
	foreign(`PRAGMA ignore_check_constraints = ON`, impossible)(t, path)
	err := open(t, path, upTo(t, 2)).Update(t.Context(), func(tx *Tx) error { _, err := tx.Exec(impossible); return err })
	if !AgainstRules(err) {
		t.Errorf("another such row after the migration: %v", err)
	}
}

func TestDumpOfAnOlderSchemaIsMigrated(t *testing.T) {
	testrun.Slow(t, "migrates a file")
	path := newPath(t)
	older := open(t, path, upTo(t, 10))
	update(t, older, credit("a"))
	if err := older.Close(); err != nil {
		t.Fatal(err)
	}
	foreign(`PRAGMA application_id = 0; PRAGMA user_version = 0; PRAGMA journal_mode = DELETE; PRAGMA auto_vacuum = NONE; DROP INDEX outbox_pending; VACUUM`)(t, path)
	db := open(t, path, Options{})
	wantNumber(t, db, 1, sqlCreditCount)
	if !maps.Equal(definitions(t, db), definitions(t, openNew(t))) {
		t.Error("the schema differs from a new file's")
	}
}
