package appdb

import (
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

const taken = "reads it with another database"

// start is that of a further process.
func start(t *testing.T, db *outbox.DB, opt Options) (*Reader, error) {
	r, err := New(t.Context(), db, opt)
	noError(t, err)
	t.Cleanup(r.Close)
	return r, db.Update(t.Context(), func(tx *outbox.Tx) error { return Attach(r, tx) })
}

func TestOneDatabaseReadsAFile(t *testing.T) {
	s := newScene(t, createTable)
	relay, err := start(t, s.db, Options{})
	noError(t, err)
	pool, err := sql.Open(db.DriverName, s.app)
	noError(t, err)
	defer pool.Close()
	ways := []Options{{Path: s.app}, {Pool: pool, InApplication: true}}
	link := filepath.Join(t.TempDir(), "link.db")
	if os.Symlink(s.app, link) == nil { // Windows may forbid it
		ways = append(ways, Options{Path: link})
	}
	other := layer.New(t)
	for _, last := range []*Reader{s.Reader, relay} {
		for _, opt := range ways {
			_, err := start(t, other, opt)
			wantError(t, err, taken+", "+s.db.Path())
			if !errors.Is(err, db.ErrRefused) || outboxtest.View(t, other, readSource).isAttached() {
				t.Fatalf("%v is no refusal, or the database remembers the file", err)
			}
		}
		last.Close()
	}
	_, err = start(t, other, Options{Path: s.app})
	noError(t, err)

	_, err = start(t, s.db, Options{}) // it remembers the file
	wantError(t, err, taken)
	s.exec(insert("a"))
	s.wantUnread(1) // a command only reads
}

func TestClaimFollowsTheSource(t *testing.T) {
	s := newScene(t, createTable)
	outboxtest.Update(t, s.db, func(tx *outbox.Tx) error {
		_, err := Detach(tx, "test")
		return err
	})
	noError(t, s.sync())
	other, err := start(t, layer.New(t), Options{Path: s.app})
	noError(t, err)

	outboxtest.Update(t, s.db, func(tx *outbox.Tx) error { return attach(tx, s.app) }) // as a process in another container would
	wantError(t, s.sync(), taken)
	other.Close()
	noError(t, s.sync())
}
