package db

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema"
	"comanda/store/db/postgres"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

func applicationInsert(key string) string {
	return `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, not_before) VALUES ('a', 'mail', '{}', '` + key + `', now_ms() + 1000)`
}

// migrateBefore applies the migrations before the named one. For "" it applies all.
func migrateBefore(t *testing.T, url, name string) error {
	db, err := Open(t.Context(), url, Options{BusyTimeout: time.Minute, Steps: func() ([]schema.Step, error) {
		all, err := schema.PostgresSteps()
		if name == "" || err != nil {
			return all, err
		}
		return all[:slices.IndexFunc(all, func(s schema.Step) bool { return strings.Contains(s.Name, name) })], nil
	}})
	if err != nil {
		return err
	}
	return db.Close()
}

func mustMigrateBefore(t *testing.T, url, name string) {
	t.Helper()
	if err := migrateBefore(t, url, name); err != nil {
		t.Fatal(err)
	}
}

// A transaction has a lock on every table, index and sequence that it or its triggers have used.
func TestApplicationUsesNoUnloggedObject(t *testing.T) {
	url := serverURL(t)
	mustMigrateBefore(t, url, "")
	tx := holdOpen(t, url, applicationInsert("one")+`; UPDATE outbox SET not_before = not_before - 1; SET CONSTRAINTS ALL IMMEDIATE`)
	defer tx.Rollback()
	var used, unlogged string
	err := tx.QueryRow(`SELECT string_agg(DISTINCT relname, ' '), concat(string_agg(DISTINCT relname, ' ') FILTER (WHERE relpersistence <> 'p'))
		FROM pg_locks JOIN pg_class ON oid = relation WHERE pid = pg_backend_pid()`).Scan(&used, &unlogged)
	if err != nil || !strings.Contains(used, "arrivals_bell") {
		t.Fatalf("the triggers have used %q: %v", used, err)
	}
	if unlogged != "" {
		t.Errorf("the application depends on the unlogged %s", unlogged)
	}
}

// The standby is promoted before it has made a checkpoint with comanda's tables.
func TestApplicationCommitsAfterAnEarlyPromotion(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	primary := pgtest.Server(t)
	standby := pgtest.Standby(t, primary, pglab.Sync)
	const current, older = "?search_path=comanda", "?search_path=older"
	mustMigrateBefore(t, primary.URL()+current, "")
	mustMigrateBefore(t, primary.URL()+older, "logged_bell")
	primary.Kill()
	if err := standby.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	askServer(t, standby.URL()+current, applicationInsert("one"))

	mustMigrateBefore(t, standby.URL()+older, "") // which repairs a database that an older release has left broken
	askServer(t, standby.URL()+older, applicationInsert("one"))
}

// A migration that replaces a table, a view or a sequence must carry its rights over.
func TestMigrationsKeepOwnerAndRights(t *testing.T) {
	administrator := serverURL(t)
	owner := asNewOwner(t, administrator)
	mustMigrateBefore(t, owner, "logged_bell")
	askServer(t, owner, fmt.Sprintf(`GRANT SELECT ON ALL TABLES IN SCHEMA %[1]s TO pg_monitor; GRANT SELECT ON ALL SEQUENCES IN SCHEMA %[1]s TO PUBLIC;
		GRANT UPDATE ON arrivals_bell TO pg_monitor WITH GRANT OPTION`, askServer(t, owner, `SELECT current_schema()`)))
	const sqlRights = `SELECT relname, concat(relowner::regrole, ARRAY(SELECT unnest(relacl)::text ORDER BY 1)) AS rights FROM pg_class
		WHERE relnamespace = current_schema()::regnamespace AND relkind IN ('r', 'v', 'S')`
	askServer(t, owner, `CREATE TABLE rights_before AS `+sqlRights)
	mustMigrateBefore(t, administrator, "")
	changed := askServer(t, owner, `SELECT concat(string_agg(concat_ws(' ', relname, was.rights, 'became', now.rights), '; '))
		FROM rights_before AS was JOIN (`+sqlRights+`) AS now USING (relname) WHERE was.rights <> now.rights`)
	if changed != "" {
		t.Error(changed)
	}
}

// The application's session has planned the trigger with the old sequence, and inserts while the migration is uncommitted.
func TestApplicationCommitsDuringTheMigration(t *testing.T) {
	url := serverURL(t)
	mustMigrateBefore(t, url, "logged_bell")
	application, err := postgres.Client(url)
	if err != nil {
		t.Fatal(err)
	}
	defer application.Close()
	application.SetMaxOpenConns(1)
	var pid int
	if err := application.QueryRow(applicationInsert("before") + ` RETURNING pg_backend_pid()`).Scan(&pid); err != nil {
		t.Fatal(err)
	}
	await := func(what, condition string) {
		testrun.Await(t, what, func() bool { return askServer(t, url, `SELECT `+condition) == "t" })
	}

	blocker := holdOpen(t, url, `LOCK TABLE schema_steps IN SHARE MODE`) // a migration is recorded after its statements
	defer blocker.Rollback()
	results := make(chan error, 2)
	go func() { results <- migrateBefore(t, url, "") }()
	await("the migration", `EXISTS (SELECT FROM pg_locks WHERE relation = 'schema_steps'::regclass AND NOT granted)`)
	go func() {
		_, err := application.Exec(applicationInsert("during"))
		results <- err
	}()
	await("the application", fmt.Sprintf(`pg_blocking_pids(%d) <> '{}'`, pid))
	_ = blocker.Rollback()
	for range 2 {
		if err := <-results; err != nil {
			t.Error(err)
		}
	}
}
