package outbox_test

import (
	"errors"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// A relay with waiting tickets writes to the disk twice a minute, not at every pass; its own process knows its last one all the same.
func TestPassesAreNotedNowAndThen(t *testing.T) {
	now := time.UnixMilli(1_000_000)
	path := migratedPath(t)
	database := open(t, path, db.Options{Now: func() time.Time { return now }})
	other := open(t, path, db.Options{})
	before := database.Commits()
	for _, c := range []struct{ after, noted time.Duration }{{0, 0}, {10 * time.Second, 0}, {20 * time.Second, 0}, {30 * time.Second, 30 * time.Second}, {-time.Hour, -time.Hour}} {
		now = time.UnixMilli(1_000_000).Add(c.after)
		update(t, database, func(tx *outbox.Tx) error { return outbox.NotePass(tx, "h", outbox.BusyNoteAfter) })
		if r := view(t, database, (*outbox.Tx).Relays); r[0].LastPassAt != now.UnixMilli() {
			t.Errorf("after %s its own process tells of a pass at %d, want %d", c.after, r[0].LastPassAt, now.UnixMilli())
		}
		if r := view(t, other, (*outbox.Tx).Relays); r[0].LastPassAt != 1_000_000+c.noted.Milliseconds() {
			t.Errorf("after %s the file tells of a pass at %d, want %s after the first", c.after, r[0].LastPassAt, c.noted)
		}
	}
	if n := database.Commits() - before; n != 3 {
		t.Errorf("five passes made %d syncs, want 3", n)
	}
}

// A pass whose transaction came to nothing is none: a relay whose claims all fail does not look alive.
func TestFailedPassIsNone(t *testing.T) {
	now := time.UnixMilli(1_000_000)
	db := open(t, migratedPath(t), db.Options{Now: func() time.Time { return now }})
	update(t, db, func(tx *outbox.Tx) error { return outbox.NotePass(tx, "h", outbox.BusyNoteAfter) })
	now = now.Add(10 * time.Second)
	failed := errors.New("the claim failed")
	if err := db.Update(t.Context(), func(tx *outbox.Tx) error { return errors.Join(outbox.NotePass(tx, "h", outbox.BusyNoteAfter), failed) }); !errors.Is(err, failed) {
		t.Fatal(err)
	}
	if r := view(t, db, (*outbox.Tx).Relays); r[0].LastPassAt != 1_000_000 {
		t.Errorf("the last pass was at %d, want the one before", r[0].LastPassAt)
	}
}
