package db

import (
	"errors"
	"testing"

	"modernc.org/sqlite"
	sqlitelib "modernc.org/sqlite/lib"
)

// SQLite's codes are compared by their low byte, which says what kind they are: BUSY_SNAPSHOT is 517 and busy all the
// same.
func TestExtendedCodesAreKinds(t *testing.T) {
	path := migratedPath(t)
	open(t, path, Options{})
	one, other := raw(t, path), raw(t, path)
	mustExec(t, one, `BEGIN DEFERRED`)
	var rows int
	if err := one.QueryRow(`SELECT count(*) FROM outbox`).Scan(&rows); err != nil {
		t.Fatal(err)
	}
	mustExec(t, other, sqlTouch)
	_, err := one.Exec(`UPDATE relay_state SET touched = 1`)
	var extended *sqlite.Error
	if !errors.As(err, &extended) || extended.Code() != sqlitelib.SQLITE_BUSY_SNAPSHOT {
		t.Fatalf("a deferred transaction that writes on an old snapshot: %v, want 517", err)
	}
	if code(err) != sqlitelib.SQLITE_BUSY || !errors.Is(translate(err), ErrBusy) {
		t.Errorf("517 is %d and %v", code(err), translate(err))
	}
	mustExec(t, one, `ROLLBACK`)
}
