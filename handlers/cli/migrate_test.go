package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"comanda/schema"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// onBothDatabases runs a test on an empty file and on an empty schema of PostgreSQL.
func onBothDatabases(t *testing.T, test func(t *testing.T, db string, steps func() ([]schema.Step, error))) {
	t.Run("SQLite", func(t *testing.T) {
		testrun.Slow(t, "creates databases")
		test(t, filepath.Join(t.TempDir(), "shop.db"), schema.Steps)
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		pgtest.Long(t)
		test(t, pgtest.URL(t), schema.PostgresSteps)
	})
}

func TestMigrate(t *testing.T) {
	onBothDatabases(t, func(t *testing.T, db string, steps func() ([]schema.Step, error)) {
		settings := filepath.Join(t.TempDir(), "comanda.toml")
		write(t, settings, "[effect.mail]\nurl = 'https://mail.example/send'\ntoken-file = 'absent.token'\n")
		b := newBench("COMANDA_DB="+db, "COMANDA_CONFIG="+settings)
		wantSays := func(words string) {
			t.Helper()
			code := b.run("migrate") // a slow one reports its progress on the standard error
			if code != exitFine || !strings.Contains(b.out.String(), words) {
				t.Errorf("exit code %d, want %q: %s%s", code, words, &b.out, &b.err)
			}
		}
		wantSays("created the tables")
		wantSays("is up to date")
		b.run("migrate", "--json")
		var m migration
		if err := json.Unmarshal(b.out.Bytes(), &m); err != nil || m.From == 0 || m.From != m.To {
			t.Errorf("%+v, %v", m, err)
		}

		b.program.Disk.Steps = func() ([]schema.Step, error) { // the next release
			all, err := steps()
			next := schema.Step{Version: all[len(all)-1].Version + 1, Name: "next", SQL: "CREATE TABLE later (n bigint)", Checksum: "next"}
			return append(all, next), err
		}
		wantSays("from schema")

		b.program.Disk.Steps = nil
		b.failed(t, exitUsage, "newer", "migrate")
	})
}

func TestMigrateRemakesTablesWithoutRows(t *testing.T) {
	pgtest.Long(t)
	url := pgtest.URL(t)
	b := newBench("COMANDA_DB=" + url)
	migrate := func() {
		t.Helper()
		code := b.run("migrate")
		if code != exitFine || !strings.Contains(b.out.String(), "created the tables") {
			t.Fatalf("exit code %d: %s%s", code, &b.out, &b.err)
		}
	}
	migrate()
	_, err := pglab.Ask(t.Context(), url, `DO $$ BEGIN
		EXECUTE (SELECT 'TRUNCATE ' || string_agg(quote_ident(tablename), ', ') FROM pg_tables WHERE schemaname = current_schema());
	END $$`)
	if err != nil {
		t.Fatal(err)
	}
	b.failed(t, exitUsage, "without their rows", "tickets", "list")
	migrate()
	b.must(t, "tickets", "list")
}

func TestMigrateTwiceAtOnce(t *testing.T) {
	onBothDatabases(t, func(t *testing.T, db string, _ func() ([]schema.Step, error)) {
		var both sync.WaitGroup
		for range 2 {
			both.Go(func() {
				b := newBench()
				if code := b.run("migrate", "--db", db); code != exitFine {
					t.Errorf("exit code %d: %s", code, &b.err)
				}
			})
		}
		both.Wait()
		newBench().must(t, "tickets", "list", "--db", db)
	})
}

func TestMigrateRefusals(t *testing.T) {
	b := newBench()
	b.failed(t, exitFailed, "takes no connection", "migrate", "--db", absentServer(t))
	write(t, "notes.db", "These notes are no database, and must stay as they are.")
	b.failed(t, exitUsage, "notes.db", "migrate", "--db", "notes.db")
	if left, _ := os.ReadDir("."); len(left) != 1 {
		t.Errorf("files were made: %v", left)
	}
}
