package store

import (
	"errors"
	"testing"
	"time"
)

// A relay with waiting tickets writes to the disk twice a minute, not at every pass; its own process knows its last one all the same.
func TestPassesAreNotedNowAndThen(t *testing.T) {
	now := time.UnixMilli(1_000_000)
	path := newPath(t)
	db := open(t, path, Options{Now: func() time.Time { return now }})
	other := open(t, path, Options{})
	before := db.Commits()
	for _, c := range []struct{ after, noted time.Duration }{{0, 0}, {10 * time.Second, 0}, {20 * time.Second, 0}, {30 * time.Second, 30 * time.Second}, {-time.Hour, -time.Hour}} {
		now = time.UnixMilli(1_000_000).Add(c.after)
		update(t, db, func(tx *Tx) error { return tx.notePass("h", busyNoteAfter) })
		if r := view(t, db, (*Tx).Relays); r[0].LastPassAt != now.UnixMilli() {
			t.Errorf("after %s its own process tells of a pass at %d, want %d", c.after, r[0].LastPassAt, now.UnixMilli())
		}
		if r := view(t, other, (*Tx).Relays); r[0].LastPassAt != 1_000_000+c.noted.Milliseconds() {
			t.Errorf("after %s the file tells of a pass at %d, want %s after the first", c.after, r[0].LastPassAt, c.noted)
		}
	}
	if n := db.Commits() - before; n != 3 {
		t.Errorf("five passes made %d syncs, want 3", n)
	}
}

// A pass whose transaction came to nothing is none: a relay whose claims all fail does not look alive.
func TestFailedPassIsNone(t *testing.T) {
	now := time.UnixMilli(1_000_000)
	db := open(t, migratedPath(t), Options{Now: func() time.Time { return now }})
	update(t, db, func(tx *Tx) error { return tx.notePass("h", busyNoteAfter) })
	now = now.Add(10 * time.Second)
	failed := errors.New("the claim failed")
	if err := db.Update(t.Context(), func(tx *Tx) error { return errors.Join(tx.notePass("h", busyNoteAfter), failed) }); !errors.Is(err, failed) {
		t.Fatal(err)
	}
	if r := view(t, db, (*Tx).Relays); r[0].LastPassAt != 1_000_000 {
		t.Errorf("the last pass was at %d, want the one before", r[0].LastPassAt)
	}
}
