package store

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

func checkedSnapshot(t *testing.T, path string) *backup.Snapshot {
	t.Helper()
	s, err := backup.OpenSnapshot(t.Context(), path, db.Options{})
	noError(t, err)
	t.Cleanup(s.Close)
	m, err := s.Check()
	noError(t, err)
	if !m.Verified {
		t.Fatalf("%+v", m)
	}
	return s
}

// A snapshot has the commits of the -wal and none that came later, and is marked as a backup. That holds for a file in
// use, for one that a kill has left, and for one beside which no -shm can be made.
func TestSnapshot(t *testing.T) {
	testrun.OnlyOn(t, "unix", "a dangling symbolic link as a -shm")
	pgtest.FileOnly(t, "copies")
	database := openNew(t)
	trade := func(tx *outbox.Tx) error { return tx.Log("test", "traded", "", "") }
	update(t, database, func(tx *outbox.Tx) error {
		_, err := execIn(tx, `INSERT INTO home (id, machine, inode, used_by) VALUES (1, 'box', 7, 'a relay')`)
		return errors.Join(err, trade(tx))
	})
	killed, locked := filepath.Join(t.TempDir(), "killed.db"), filepath.Join(t.TempDir(), "locked.db")
	takeAway(t, database.Path(), killed)
	takeAway(t, database.Path(), locked)
	noError(t, os.Symlink("nowhere/shm", locked+"-shm"))
	sums := func() [4][32]byte {
		return [4][32]byte{sumOf(t, killed), sumOf(t, killed+"-wal"), sumOf(t, locked), sumOf(t, locked+"-wal")}
	}
	before := sums()
	for _, from := range []string{database.Path(), killed, locked} {
		s := checkedSnapshot(t, from)
		update(t, database, trade)
		var file bytes.Buffer
		noError(t, s.Copy(&file))
		s.Close()
		to := filepath.Join(t.TempDir(), "copy.db")
		noError(t, os.WriteFile(to, file.Bytes(), 0o600))
		copied := open(t, to, db.Options{MustExist: true})
		wantNumber(t, copied, 1, `SELECT count(*) FROM operator_log WHERE action = 'traded'`)
		wantNumber(t, copied, 1, `SELECT count(*) FROM home WHERE machine = 'box' AND inode = 7 AND used_by = 'backup'`)
		wantNumber(t, copied, 1, `SELECT integrity_check = 'ok' FROM pragma_integrity_check`)
	}
	if sums() != before {
		t.Error("a file or its -wal was changed")
	}

	s := checkedSnapshot(t, locked)
	noError(t, os.Chtimes(locked, time.Time{}, time.Now().Add(time.Hour)))
	if err := s.Copy(io.Discard); err == nil {
		t.Error("a file that was written while it was read without locks is copied")
	}
	s.Close()

	noError(t, os.Truncate(killed, 0))
	if _, err := backup.OpenSnapshot(t.Context(), killed, db.Options{}); !errors.Is(err, db.ErrRefused) || sumOf(t, killed+"-wal") != before[1] {
		t.Errorf("an empty file beside its -wal: %v", err)
	}
}

// A stick that hangs, or a download that is paused, may hold the file only until its -wal is long.
func TestAStalledSnapshotLetsGo(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	pgtest.FileOnly(t, "copies")
	synctest.Test(t, func(t *testing.T) {
		db := open(t, filepath.Join(t.TempDir(), "shop.db"), db.Options{Synchronous: "OFF"})
		s := checkedSnapshot(t, db.Path())
		r, w := io.Pipe()
		copied := make(chan error, 1)
		go func() { copied <- s.Copy(w); w.Close() }()
		time.Sleep(time.Hour)
		if _, err := io.CopyN(io.Discard, r, 3*4096); err != nil {
			t.Fatalf("an idle shop ends a slow copy: %v", err)
		}
		update(t, db, func(tx *outbox.Tx) error {
			_, err := execIn(tx, `CREATE TABLE bulk AS SELECT zeroblob(25 << 20) AS b`)
			return err
		})
		time.Sleep(time.Minute)
		update(t, db, func(tx *outbox.Tx) error { return tx.Log("test", "traded", "", "") })
		time.Sleep(time.Second)
		if db.WALBytes() >= 16<<20 {
			t.Errorf("the -wal still has %d bytes", db.WALBytes())
		}
		_, _ = io.Copy(io.Discard, r)
		if err := <-copied; err == nil || !strings.Contains(err.Error(), "stood still") {
			t.Errorf("the copy ends with %v", err)
		}
	})
}
