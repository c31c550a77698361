package outbox_test

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// withBytes closes a file, has change alter its bytes, and opens it again.
func withBytes(t *testing.T, database *outbox.DB, change func(file []byte)) *outbox.DB {
	t.Helper()
	if err := database.Close(); err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile(database.Path())
	if err == nil {
		change(file)
		err = os.WriteFile(database.Path(), file, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return open(t, database.Path(), db.Options{})
}

// rootOf returns the function that finds the root page of a table or an index in the file's bytes.
func rootOf(t *testing.T, db *outbox.DB, name string) func(file []byte) []byte {
	n, size := number(t, db, `SELECT rootpage FROM sqlite_schema WHERE name = $1`, name), number(t, db, `PRAGMA page_size`)
	return func(file []byte) []byte { return file[(n-1)*size : n*size] }
}

// The disk loses a write of an index's page: the index lacks tickets, or has as many as it should and the wrong ones.
func TestIndexThatHidesTickets(t *testing.T) {
	pgtest.FileOnly(t, "its pages")
	for name, c := range map[string]struct {
		index         string
		before, after int // tickets that come before and after the lost write; the former are claimed in between
	}{"empty": {"outbox_pending", 0, 3}, "out of date": {"outbox_pending", 3, 3}, "claimed": {"outbox_processing", 3, 0}} {
		t.Run(name, func(t *testing.T) {
			db := openNew(t)
			put(t, db, "refund", c.before)
			root := rootOf(t, db, c.index)
			var old []byte
			db = withBytes(t, db, func(file []byte) { old = root(file) })
			claim(t, db, outbox.ClaimRequest{})
			put(t, db, "refund", c.after)
			db = withBytes(t, db, func(file []byte) { copy(root(file), old) })
			check := &outbox.IndexCheck{DB: db}
			wantWrongIndexes(t, check, c.index)
			wantWrongIndexes(t, check, c.index) // not taken for harmless
			if err := check.Rebuild(t.Context(), []string{c.index}); err != nil {
				t.Fatal(err)
			}
			wantWrongIndexes(t, check)
			if got := startAndClaim(t, db).Tickets; len(got) != c.before+c.after {
				t.Errorf("claimed %v after the rebuild", idsOf(got))
			}
			wantNumber(t, db, 1, `SELECT count(*) FROM operator_log WHERE action = 'index rebuilt'`)
		})
	}
}

// An index still offers a ticket that is claimed. The tickets behind it go on before it is rebuilt.
func TestStaleEntryHoldsUpNoOther(t *testing.T) {
	pgtest.FileOnly(t, "its pages")
	db := openNew(t)
	put(t, db, "refund", 2)
	root := rootOf(t, db, "outbox_pending")
	var old []byte
	db = withBytes(t, db, func(file []byte) { old = root(file) })
	first := claim(t, db, outbox.ClaimRequest{Limit: 1})
	db = withBytes(t, db, func(file []byte) { copy(root(file), old) })
	told := 0
	wantIDs(t, "the claim", claim(t, db, outbox.ClaimRequest{Limit: 1, OnWriteFailure: func(outbox.WriteFailure, outbox.Outcome) { told++ }}).Tickets, 2)
	wantNumber(t, db, 1, `SELECT count(*) FROM outbox WHERE claim_token = $1`, first.Token)
	if told != 1 {
		t.Errorf("told of %d write failures, want 1", told)
	}
}

// A bit flips in a ticket's state, and no index follows it.
func TestFlippedState(t *testing.T) {
	pgtest.FileOnly(t, "its pages")
	db := openNew(t)
	put(t, db, "refund", 2)
	root := rootOf(t, db, "outbox")
	db = withBytes(t, db, func(file []byte) { root(file)[bytes.LastIndex(root(file), []byte("pending"))] ^= 1 })
	wantIDs(t, "the claim", startAndClaim(t, db).Tickets, 2)
	check, wrong := &outbox.IndexCheck{DB: db}, []string{"outbox_pending", "outbox_aside"}
	wantWrongIndexes(t, check, wrong...)
	if err := check.Rebuild(t.Context(), wrong); err != nil {
		t.Fatal(err)
	}
	if _, err := check.ParkImpossible(t.Context()); err != nil || ticket(t, db, 1).Status != "review" {
		t.Errorf("%+v, %v", ticket(t, db, 1), err)
	}
}

// Skipped ids and deleted rows are no fault, and work on tickets gives no cause to read the whole table again.
func TestSoundOutboxAddsUp(t *testing.T) {
	pgtest.FileOnly(t, "its pages")
	db := openNew(t)
	put(t, db, "refund", 6)
	mustExec(t, raw(t, db.Path()), `DELETE FROM outbox WHERE id = 2`)
	check := &outbox.IndexCheck{DB: db}
	wantWrongIndexes(t, check)
	c := claim(t, db, outbox.ClaimRequest{Limit: 3})
	update(t, db, func(tx *outbox.Tx) error {
		_, _ = settle(tx, c.Token, c.Tickets[0])
		_, err := tx.ParkFor(c.Token, c.Tickets[1].ID, outbox.Plainly(""))
		return err
	})
	put(t, db, "stock", 2)
	wantNumber(t, db, check.Harmless(), outbox.SQLUnaccounted)
}

// An index whose page points into another tree is not rebuilt: that would free the other's pages.
func TestCrossedIndexIsNotRebuilt(t *testing.T) {
	pgtest.FileOnly(t, "its pages")
	db := openNew(t)
	put(t, db, "refund", 400)
	pending, other := rootOf(t, db, "outbox_pending"), rootOf(t, db, "outbox_order_id")
	db = withBytes(t, db, func(file []byte) { copy(pending(file), other(file)) })
	if err := (&outbox.IndexCheck{DB: db}).Rebuild(t.Context(), []string{"outbox_pending"}); err == nil {
		t.Error("it was rebuilt")
	}
}

// A page of tickets is unreadable. Those on other pages are freed and claimed.
func TestBadPageHoldsUpNoOther(t *testing.T) {
	pgtest.FileOnly(t, "its pages")
	for _, claimed := range []bool{false, true} {
		db := openNew(t)
		put(t, db, "refund", 9)
		client := raw(t, db.Path())
		mustExec(t, client, `PRAGMA secure_delete = ON; UPDATE outbox SET payload = printf('payload %d%3000s', id, '')`) // a page each
		client.Close()
		if claimed {
			claim(t, db, outbox.ClaimRequest{})
		}
		db = withBytes(t, db, func(file []byte) {
			for page := range slices.Chunk(file, 4096) {
				if bytes.Contains(page, []byte("payload 3 ")) {
					clear(page)
				}
			}
		})
		wantIDs(t, fmt.Sprint("claimed before: ", claimed), startAndClaim(t, db).Tickets, 1, 2, 4, 5, 6, 7, 8, 9)
		if wrong, err := (&outbox.IndexCheck{DB: db}).WrongIndexes(t.Context()); err != nil || len(wrong) == 0 {
			t.Errorf("the page is not reported: %v", err)
		}
	}
}

func TestClockStepPassesAnUnwritableTicket(t *testing.T) {
	now := time.UnixMilli(1e12)
	db := open(t, migratedPath(t), db.Options{Now: func() time.Time { return now }, Boot: func() (string, int64) { return "boot", 1 }})
	claim(t, db, outbox.ClaimRequest{})
	put(t, db, "refund", 3)
	mustExec(t, raw(t, db.Path()), `UPDATE outbox SET due_at = 1000000005000 WHERE id < 3;`+
		pgtest.Trigger("own", `BEFORE UPDATE ON outbox`, `OLD.id = 1`, pgtest.Refuse("no")))
	now = now.Add(time.Hour)
	wantIDs(t, "the claim", claim(t, db, outbox.ClaimRequest{}).Tickets, 3)
	wantNumber(t, db, now.UnixMilli()+5000, `SELECT due_at FROM outbox WHERE id = 2`)
}
