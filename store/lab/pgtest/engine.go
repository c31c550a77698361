package pgtest

import (
	"database/sql"
	"os"
	"sync"
	"testing"

	"comanda/schema"
)

// EngineVar is the environment variable whose value "postgres" gives the ordinary tests a schema in place of each file.
const EngineVar = "COMANDA_TEST_ENGINE"

// On reports whether the ordinary tests run on PostgreSQL.
func On() bool { return os.Getenv(EngineVar) == "postgres" }

// Either returns the value for the engine under test.
func Either[T any](file, server T) T {
	if On() {
		return server
	}
	return file
}

// FileOnlyMark begins the message of FileOnly.
const FileOnlyMark = "file only: "

// FileOnly skips a test on PostgreSQL, and in the run on SQLite that chooses the tests for it. matter is the thing that only
// a file has, such as "the -wal".
func FileOnly(t testing.TB, matter string) {
	t.Helper()
	isChoosing := os.Getenv("COMANDA_TEST_STATEMENTS") != "" // see package storetest
	if On() || isChoosing {
		t.Skip(FileOnlyMark + matter)
	}
}

// HoldWriteLock takes the write lock on a client with one connection, until release or the end of the test. release commits.
func HoldWriteLock(t testing.TB, client *sql.DB) (release func()) {
	t.Helper()
	if _, err := client.Exec(Either(`BEGIN IMMEDIATE`, `BEGIN; SELECT 1 FROM writer WHERE comanda_write_lock() FOR UPDATE`)); err != nil {
		t.Fatalf("take the write lock: %v", err)
	}
	release = sync.OnceFunc(func() { _, _ = client.Exec(`COMMIT`) }) // the test may have closed the client
	t.Cleanup(release)
	return release
}

// Action is the body of a trigger.
type Action string

// Refuse fails the statement as a constraint would.
func Refuse(message string) Action {
	return Action(Either(`SELECT RAISE(ABORT, '`+message+`')`, `RAISE '`+message+`'`))
}

// Ignore leaves the row out without an error.
func Ignore() Action { return Either[Action](`SELECT RAISE(IGNORE)`, `RETURN NULL`) }

// Trigger returns the SQL for a row trigger, with a final semicolon. event is such as "BEFORE INSERT ON ledger".
func Trigger(name, event, condition string, do Action) string {
	return Either(`CREATE TRIGGER `+name+` `+event+` WHEN `+condition+` BEGIN `+string(do)+`; END;`,
		`CREATE FUNCTION `+name+`() RETURNS trigger LANGUAGE plpgsql AS
		$$ BEGIN IF `+condition+` THEN `+string(do)+`; END IF; RETURN coalesce(NEW, OLD); END $$;
		CREATE TRIGGER `+name+` `+event+` FOR EACH ROW EXECUTE FUNCTION `+name+`();`)
}

// DropTrigger returns the SQL that undoes Trigger.
func DropTrigger(name string) string {
	return Either(`DROP TRIGGER IF EXISTS `+name+`;`, `DROP FUNCTION IF EXISTS `+name+` CASCADE;`)
}

// WithWriteLock lets today's program write to a schema from before plain work, whose last step keeps its checksum. It changes no
// steps of SQLite.
func WithWriteLock(steps []schema.Step) []schema.Step {
	const firstOnServer = 31
	if steps[0].Version >= firstOnServer {
		steps[len(steps)-1].SQL += `; CREATE OR REPLACE FUNCTION comanda_write_lock() RETURNS boolean RETURN true;
			CREATE VIEW comanda_ticket_counts AS SELECT effect_type, status, n FROM ticket_counts;`
	}
	return steps
}
