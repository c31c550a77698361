package store

import (
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/views"
)

// A file of the program before this one is brought up to date with its tickets counted.
func TestMigrateFillsTheCounts(t *testing.T) {
	pgtest.FileOnly(t, "schema steps before PostgreSQL's first")
	path := migratedPath(t)
	mustMigrate(t, path, steps(t)[:4])
	mustExec(t, raw(t, path), insertMixed)
	now := open(t, path, db.Options{})
	wantNumber(t, now, int64(len(steps(t))), `PRAGMA user_version`)
	wantNumber(t, now, 350, `SELECT sum(n) FROM ticket_counts WHERE status = 'done'`)
	if a, err := now.Query(t.Context(), sqlText("doctor.sqlNoCountWrong")); err != nil || len(a.Rows) > 0 {
		t.Errorf("wrong counts: %v, %v", a.Rows, err)
	}
}

// Ordinary work keeps the counts, and the doctor sees one that another client changed.
func TestCountsOfSettledTickets(t *testing.T) {
	db := openNew(t)
	put(t, db, outbox.TicketIssueRefund, 5)
	c := claim(t, db, outbox.ClaimRequest{Limit: 3})
	settleAll(t, db, c, c.Tickets...)
	if got, want := view(t, db, func(tx *outbox.Tx) (views.Counts, error) { return views.In(tx).Counts() }), (views.Counts{Pending: 2, Done: 3}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	mustExec(t, raw(t, db.Path()), `UPDATE ticket_counts SET n = 7`)
	asked, err := db.Doctor.AskInvariants(t.Context())
	if err != nil || len(asked) != len(doctor.Invariants()) {
		t.Fatalf("%d invariants asked, %v", len(asked), err)
	}
	for i, a := range asked {
		wrong := a.Level == doctor.LevelWrong
		if a.SQL != pgtest.Either(doctor.Invariants()[i], postgres.Text(doctor.Invariants()[i])) || a.Took <= 0 || wrong != (doctor.Invariants()[i] == sqlText("doctor.sqlNoCountWrong")) {
			t.Errorf("%+v", a)
		}
		if wrong && !strings.Contains(a.Answer, "issue_refund done 4") {
			t.Errorf("the doctor says %q", a.Answer)
		}
	}
}

// A remembered ticket becomes done from wherever it was, and is counted there no more.
func TestCountsOfRememberedTickets(t *testing.T) {
	db := openNew(t)
	put(t, db, outbox.TicketIssueRefund, 3)
	c := claim(t, db, outbox.ClaimRequest{Limit: 2})
	update(t, db, func(tx *outbox.Tx) error {
		_, err := tx.ParkFor(c.Token, c.Tickets[0].ID, outbox.Plainly("why"))
		return err
	})
	if got, want := view(t, db, func(tx *outbox.Tx) (views.Counts, error) { return views.In(tx).Counts() }), (views.Counts{Pending: 1, Processing: 1, Review: 1}); got != want {
		t.Fatalf("got %+v, want %+v", got, want)
	}
	for id := range int64(3) {
		update(t, db, func(tx *outbox.Tx) error { _, err := tx.Remember(id+1, "refund", "remote"); return err })
	}
	if got, want := view(t, db, func(tx *outbox.Tx) (views.Counts, error) { return views.In(tx).Counts() }), (views.Counts{Done: 3}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
