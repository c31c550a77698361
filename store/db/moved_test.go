package db

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"modernc.org/sqlite"

	"comanda/store/lab/testrun"
)

// A file that is removed during COMMIT gives ErrUnknownOutcome.
func TestFileTakenAwayWhileCommitting(t *testing.T) {
	testrun.OnlyOn(t, "unix", "to remove a file that SQLite has open")
	for _, tail := range []string{"", "-wal", "-shm"} {
		db := openNew(t)
		hooked := db.writer.sql.Raw(func(c any) error {
			c.(sqlite.HookRegisterer).RegisterCommitHook(func() int32 { _ = os.Remove(db.Path() + tail); return 0 })
			return nil
		})
		if hooked != nil {
			t.Fatal(hooked)
		}
		if err := db.Update(t.Context(), touch); !errors.Is(err, ErrUnknownOutcome) || !errors.Is(err, ErrMoved) {
			t.Errorf("%q removed in the commit: %v", tail, err)
		}
	}
}

func writeFile(t *testing.T, path, body string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(body), 0o600); err != nil {
		t.Fatal(err)
	}
}

const sqlGrow = `INSERT INTO events (event_id, order_id, body, received_at) VALUES (random(), 'O', zeroblob(50000), 1)`

// twoDays returns an open file and a copy from before its last checkpoint. before is in the copy, between is not.
func twoDays(t *testing.T, before, between string) (db *DB, old string) {
	t.Helper()
	db = openNew(t)
	for _, text := range []string{before, between} {
		old = folder(t, filepath.Dir(db.path))["comanda.db"]
		update(t, db, func(tx *Tx) error { _, err := tx.Exec(text); return errors.Join(err, credit("a")(tx)) })
		if _, err := db.Checkpoint(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return db, old
}

// sqlFreePages lets later rows fit without a longer file.
const sqlFreePages = `CREATE TABLE a AS SELECT zeroblob(200000); DROP TABLE a`

func growByHand(tx *Tx) error { _, err := tx.Exec(sqlGrow); return err }
func grow(tx *Tx) error       { return errors.Join(growByHand(tx), credit("a")(tx)) }

// An old copy beside a later -wal is refused untouched, by commands too. The right file then opens whole.
func TestOldCopyBesideANewWAL(t *testing.T) {
	testrun.Slow(t, "migrates a file")
	for name, c := range map[string]struct {
		before string
		last   func(*Tx) error
		walAge time.Duration
	}{
		"told by its length":   {sqlTouch, growByHand, -time.Hour},
		"told by the sequence": {sqlFreePages, grow, -time.Hour},
		"told by its time":     {sqlFreePages, growByHand, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			db, old := twoDays(t, c.before, sqlGrow)
			update(t, db, c.last)
			today, path := folder(t, filepath.Dir(db.path)), newPath(t)
			writeFile(t, path, old)
			writeFile(t, path+"-wal", today["comanda.db-wal"])
			writeFile(t, path+"-shm", "")
			if err := os.Chtimes(path+"-wal", time.Time{}, time.Now().Add(-c.walAge)); err != nil {
				t.Fatal(err)
			}
			before := folder(t, filepath.Dir(path))
			for _, opt := range []Options{{}, {MustExist: true}} {
				if _, err := Open(t.Context(), path, opt); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "does not belong") {
					t.Fatalf("Open: %v", err)
				}
			}
			if !maps.Equal(before, folder(t, filepath.Dir(path))) {
				t.Error("the refused files were touched")
			}
			writeFile(t, path, today["comanda.db"])
			wantNumber(t, open(t, path, Options{}), 2, `SELECT count(*) FROM events`)
		})
	}
}

// forceClose closes an overwritten file, which Close leaves open on purpose. Windows could not remove the test's folder.
func forceClose(db *DB) {
	if errors.Is(db.CheckPath(), ErrMoved) {
		_ = db.Close()
		db.reached.overwritten.Store(false)
		_ = db.closeConns()
	}
}

func TestOldCopyWrittenOverTheOpenFile(t *testing.T) {
	for _, before := range []string{sqlTouch, sqlFreePages} {
		db, old := twoDays(t, before, sqlGrow)
		defer forceClose(db)
		update(t, db, grow)
		writeFile(t, db.path, old)
		if err := os.Chtimes(db.path, time.Time{}, time.Unix(1, 0)); err != nil { // the clock may not have ticked
			t.Fatal(err)
		}
		for _, err := range []error{db.Update(t.Context(), touch), db.Update(t.Context(), touch), db.Close()} {
			if !errors.Is(err, ErrMoved) {
				t.Errorf("%s: %v, want ErrMoved", before, err)
			}
		}
	}
}

// The right file is never behind its -wal, at any width of the sequence and whichever process checkpoints.
func TestRightFileIsNotBehind(t *testing.T) {
	first := openNew(t)
	both := []*DB{first, open(t, first.path, Options{})}
	for i := range 18 {
		db := both[i%2]
		update(t, db, func(tx *Tx) error { _, err := tx.Seqs(1 << (3 * i)); return errors.Join(err, growByHand(tx)) })
		if behindWAL(t.Context(), db.path) {
			t.Fatalf("after commit %d", i)
		}
		if i%3 > 0 {
			_ = db.WriteBack(t.Context())
		}
	}
}

// sqlite3's .restore sets the sequence back. Its VACUUM only shortens the file.
func TestRestoreIsToldFromVacuum(t *testing.T) {
	db, _ := twoDays(t, sqlGrow, `DELETE FROM events`)
	defer forceClose(db)
	other := raw(t, db.path)
	mustExec(t, other, `VACUUM; `+sqlEmptyWAL)
	update(t, db, credit("a"))
	mustExec(t, other, `UPDATE sequence SET value = 1`)
	if err := db.Update(t.Context(), touch); !errors.Is(err, ErrMoved) {
		t.Errorf("%v, want ErrMoved", err)
	}
}
