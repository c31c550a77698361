package db

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"comanda/schema"
	"comanda/store/lab/testrun"
)

func TestUpgradeChecksItsNamesFirst(t *testing.T) {
	path := newPath(t)
	if err := open(t, path, upTo(t, 1)).Close(); err != nil {
		t.Fatal(err)
	}
	client := raw(t, path)
	if _, err := client.Exec(`CREATE TABLE Deployments (service TEXT); CREATE VIEW runs AS SELECT 1`); err != nil {
		t.Fatal(err)
	}
	_, err := Open(t.Context(), path, Options{})
	if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "deployments, runs") {
		t.Errorf("Open: %v, want a refusal with both names", err)
	}
	var version int
	if err := client.QueryRow(`PRAGMA user_version`).Scan(&version); err != nil {
		t.Fatal(err)
	}
	if version != 1 {
		t.Errorf("the refused file is at schema %d", version)
	}
}

// A name that the pattern misses would be neither checked nor guarded.
func TestEveryOwnNameIsFound(t *testing.T) {
	baseline, _, err := schema.Baseline()
	if err != nil {
		t.Fatal(err)
	}
	var ofSteps []string
	for _, step := range steps(t) {
		ofSteps = append(ofSteps, namesCreatedBy(step.SQL)...)
	}
	ofBaseline := namesCreatedBy(baseline)
	answer, err := openNew(t).QueryWhole(t.Context(), `SELECT name FROM sqlite_schema WHERE name NOT LIKE 'sqlite_%' AND name <> 'schema_steps'`)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range answer.Rows {
		name := row[0].(string)
		if !slices.Contains(ofSteps, name) || !slices.Contains(ofBaseline, name) {
			t.Errorf("%s is not found in the migrations, or not in the baseline", name)
		}
	}
}

func TestGuardedPoolKeepsOwnTables(t *testing.T) {
	var log testrun.Log
	pool, err := OpenPool(migratedPath(t), slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	for _, statement := range []string{
		`DROP TABLE orders`, `ALTER TABLE Sessions ADD COLUMN x`, `ALTER TABLE ledger RENAME TO old`, `DROP VIEW runs_v`,
		`PRAGMA user_version = 3`, `PRAGMA Main.USER_VERSION(0)`, `PRAGMA application_id = 1`,
		`CREATE TRIGGER app_audit AFTER UPDATE ON Outbox BEGIN SELECT 1; END`,
	} {
		_, err := pool.Exec(statement)
		if err == nil {
			t.Errorf("%s was allowed", statement)
		}
	}
	if !strings.Contains(log.String(), "name=orders") {
		t.Errorf("the log names no table: %s", &log)
	}
	const own = `CREATE TABLE app_users (id); ALTER TABLE app_users ADD COLUMN name;
		CREATE TRIGGER app_audit AFTER UPDATE ON app_users BEGIN SELECT 1; END; DROP TABLE app_users; PRAGMA user_version;
		CREATE TEMP TABLE orders (id); DROP TABLE temp.orders`
	if _, err := pool.Exec(own); err != nil {
		t.Errorf("the application's own tables: %v", err)
	}
}
