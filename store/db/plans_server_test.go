package db

import (
	"context"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

// The writer and the readers plan anew when a table has doubled.
func TestPlansFollowTheTables(t *testing.T) {
	url := serverURL(t)
	db := openWithNotes(t, url, Options{Heartbeat: 10 * time.Millisecond, Readers: 1})
	// The planner calls an immutable function, and keeps its result in the plan.
	askServer(t, url, `CREATE FUNCTION notes_when_planned() RETURNS bigint IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN (`+sqlNotes+`); END'`)
	plannedAt := func(notes int64) bool {
		for _, run := range []func(context.Context, func(*Tx) error) error{db.View, db.Update} {
			var planned int64
			err := run(t.Context(), func(tx *Tx) error {
				_, err := tx.Find(`SELECT notes_when_planned()`, nil, &planned)
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
			if planned != notes {
				return false
			}
		}
		return true
	}
	if !plannedAt(0) {
		t.Fatal("the first plans see notes in an empty table")
	}
	askServer(t, url, `INSERT INTO notes SELECT generate_series(1, 4999)`)
	updateOptimistic(t, db, addNote) // sizes are read only after a commit of comanda's
	testrun.Await(t, "new plans", func() bool { return plannedAt(5000) })
}
