package store

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// A copy is whole, commits in the -wal included. The file and its -wal are not touched, whether in use or left by a killed
// program.
func TestCopy(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	pgtest.FileOnly(t, "copies")
	database := openNew(t)
	tx := func(tx *outbox.Tx) error { return tx.Log("test", "copied", "", "") }
	update(t, database, tx)
	dir := t.TempDir()
	left := filepath.Join(dir, "left.db") // as after a kill: with a -wal, and nobody has it open
	takeAway(t, database.Path(), left)
	beside := func(of string) [2][32]byte {
		to := filepath.Join(t.TempDir(), "x")
		takeAway(t, of, to)
		return [2][32]byte{sumOf(t, to), sumOf(t, to+"-wal")}
	}
	for i, from := range []string{database.Path(), left} {
		to, before := filepath.Join(dir, fmt.Sprint("copy", i)), beside(from)
		if err := copyInUse(t.Context(), from, to); err != nil {
			t.Fatal(err)
		}
		if st, err := os.Stat(to); err != nil || st.Mode().Perm() != 0o600 {
			t.Errorf("the copy is %v, %v", st.Mode(), err)
		}
		if beside(from) != before {
			t.Errorf("copying changed %s or its -wal", from)
		}
		checks, err := Examine(t.Context(), to, "", db.Options{MustExist: true})
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range checks {
			if c.Level == doctor.LevelWrong {
				t.Errorf("the copy: %+v", c)
			}
		}
		copied, err := Open(t.Context(), to, db.Options{MustExist: true})
		if err != nil {
			t.Fatal(err)
		}
		if a, err := copied.Query(t.Context(), `SELECT count(*) FROM operator_log WHERE action = 'copied'`); err != nil || cell(a) != "1" {
			t.Errorf("the copy has %v, %v", a.Rows, err)
		}
		if err := copied.Close(); err != nil {
			t.Fatal(err)
		}
	}
	update(t, database, tx) // the locks are still ours
	if err := copyInUse(t.Context(), database.Path(), left); err == nil || !strings.Contains(err.Error(), "can't be made") {
		t.Errorf("a copy over another file: %v", err)
	}
	if err := copyInUse(t.Context(), filepath.Join(dir, "none"), filepath.Join(dir, "new")); err == nil {
		t.Error("a copy of nothing")
	}
}

// A copy of an idle file is whole even if a writer starts, and checkpoints, in the middle of it.
func TestCopyOfAFileThatWakesUp(t *testing.T) {
	testrun.Slow(t, "large files")
	pgtest.FileOnly(t, "copies")
	database := openNew(t)
	tickets, rounds := 30_000, 10
	if !testrun.All() {
		tickets, rounds = 6000, 3
	}
	put(t, database, outbox.TicketIssueRefund, tickets)
	dir := t.TempDir()
	for i := range rounds {
		if _, err := database.Checkpoint(t.Context()); err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		var writing sync.WaitGroup
		writing.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				_ = database.Update(ctx, func(tx *outbox.Tx) error {
					_, err := execIn(tx, `UPDATE outbox SET detail = $1 WHERE id % 3000 = 1`, fmt.Sprintf("round %d %d", i, n))
					return err
				})
				_, _ = database.Checkpoint(ctx)
			}
		})
		to := filepath.Join(dir, fmt.Sprint(i))
		err := copyInUse(t.Context(), database.Path(), to)
		stop()
		writing.Wait()
		if err != nil {
			t.Fatal(err)
		}
		copied := open(t, to, db.Options{Readers: 1, ReadFor: time.Minute}) // the whole file is looked through
		if a, err := copied.Query(t.Context(), `PRAGMA integrity_check`); err != nil || cell(a) != "ok" {
			t.Errorf("copy %d: %v, %v", i, a.Rows, err)
		}
		wantNumber(t, copied, 1, `SELECT count(DISTINCT detail) FROM outbox WHERE id % 3000 = 1`) // one transaction wrote them all
		if err := copied.Close(); err != nil {
			t.Error(err)
		}
	}
}

// takeAway copies a file and its -wal with the hands of another process: to open them here would take our locks away.
func takeAway(t *testing.T, from, to string) {
	t.Helper()
	for _, name := range []string{"", "-wal"} {
		filetest.CopyOpen(t, from+name, to+name)
	}
}

func sumOf(t *testing.T, path string) [32]byte {
	t.Helper()
	body, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return sha256.Sum256(body)
}

// In a copy for the lab nothing is sent: every target is local, and nothing is paused.
func TestMarkLab(t *testing.T) {
	db := openNew(t)
	update(t, db, func(tx *outbox.Tx) error {
		if _, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://gateway.example"}}, "test"); err != nil {
			return err
		}
		if err := tx.PauseTarget(outbox.LedgerInventory, "test", ""); err != nil {
			return err
		}
		return tx.Pause(true, "test")
	})
	update(t, db, func(tx *outbox.Tx) error { return tx.MakeLab("test") })
	for _, target := range view(t, db, (*outbox.Tx).Targets) {
		if target.Real() || target.Paused != nil || target.Address != "" {
			t.Errorf("%+v", target)
		}
	}
	if view(t, db, (*outbox.Tx).Paused) {
		t.Error("the relays are paused")
	}
}

func copyInUse(ctx context.Context, from, to string) error {
	return db.Copy(ctx, from, to, func(string) {})
}
