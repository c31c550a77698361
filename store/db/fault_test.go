package db

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
)

// A full disk returns ErrFull and keeps no part of the write. Writes succeed again once there is room.
func TestFullDisk(t *testing.T) {
	db := openNew(t)
	limit := func(text string) {
		t.Helper()
		if _, err := db.writer.sql.ExecContext(t.Context(), text); err != nil {
			t.Fatal(err)
		}
	}
	limit(fmt.Sprintf(`PRAGMA max_page_count = %d`, number(t, db, `SELECT page_count FROM pragma_page_count`)))
	big := func(tx *Tx) error {
		small := credit("small")(tx)
		_, err := tx.Exec(sqlSetCredit, "big", "MXN", strings.Repeat("9", 100_000), 1)
		return errors.Join(small, err)
	}
	if err := db.Update(t.Context(), big); !errors.Is(err, ErrFull) {
		t.Errorf("Update on a full disk: %v, want ErrFull", err)
	}
	if !errors.Is(db.LastCommit(), ErrFull) {
		t.Errorf("LastCommit on a full disk: %v", db.LastCommit())
	}
	wantNumber(t, db, 0, sqlCreditCount)
	limit(`PRAGMA max_page_count = 1000000`)
	update(t, db, func(*Tx) error { return nil })
	if db.LastCommit() == nil {
		t.Error("an empty transaction counts as a proof of the disk")
	}
	update(t, db, big)
	if db.LastCommit() != nil {
		t.Errorf("LastCommit after a good one: %v", db.LastCommit())
	}
}

// When COMMIT fails, every member of the group gets ErrUnknownOutcome.
func TestCommitThatFails(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, db *DB) {
		letGo := hold(db)
		answers := []chan error{
			later(context.Background(), db, credit("a")),
			later(context.Background(), db, func(tx *Tx) error { // a constraint that SQLite looks at in COMMIT
				_, err := tx.Exec(`CREATE TABLE t (id INTEGER PRIMARY KEY, parent REFERENCES t DEFERRABLE INITIALLY DEFERRED); INSERT INTO t VALUES (1, 2)`)
				return err
			}),
			later(context.Background(), db, credit("b")),
		}
		letGo()
		for i, answer := range answers {
			if err := <-answer; !errors.Is(err, ErrUnknownOutcome) {
				t.Errorf("member %d: %v, want ErrUnknownOutcome", i, err)
			}
		}
		if !errors.Is(db.LastCommit(), ErrUnknownOutcome) {
			t.Errorf("LastCommit: %v", db.LastCommit())
		}
		update(t, db, credit("next"))
		wantNumber(t, db, 1, sqlCreditCount)
	})
}

// A caller's own error is no fault of the disk.
func TestHealthIsTheDisks(t *testing.T) {
	db := openNew(t)
	for _, fn := range []func(*Tx) error{
		func(*Tx) error { return errors.New("no") },
		func(*Tx) error { panic("no") },
		func(tx *Tx) error { _, err := tx.Exec(sqlSetCredit, "", "MXN", "1", 1); return err },
	} {
		if err := db.Update(t.Context(), fn); err == nil {
			t.Error("a failing member got no error")
		}
		if db.LastCommit() != nil {
			t.Errorf("LastCommit: %v", db.LastCommit())
		}
	}
}
