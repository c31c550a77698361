package store

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// childPut puts a ticket on the rail of the order that each line names, and says how that ended. At the end of
// its input it closes the file and goes.
func childPut(args []string, in *bufio.Scanner, out io.Writer) error {
	db, err := Open(context.Background(), args[0], db.Options{Readers: 1})
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "ready")
	for in.Scan() {
		if err := db.Update(context.Background(), ticketOf(in.Text())); err != nil {
			fmt.Fprintln(out, "refused", err)
			continue
		}
		fmt.Fprintln(out, "put")
	}
	if err := db.Close(); err != nil {
		return err
	}
	fmt.Fprintln(out, "closed")
	return nil
}

// childCount says how many tickets there are and what SQLite thinks of the file.
func childCount(args []string, _ *bufio.Scanner, out io.Writer) error {
	db, err := Open(context.Background(), args[0], db.Options{Readers: 1})
	if err != nil {
		return err
	}
	tickets, err := db.Query(context.Background(), `SELECT count(*) FROM outbox`)
	if err != nil {
		return err
	}
	whole, err := db.Query(context.Background(), `PRAGMA integrity_check`)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, cell(tickets), cell(whole))
	return db.Close()
}

// another is another process that has put a ticket on the rail of the file at path.
func another(t *testing.T, path, order string) *child {
	t.Helper()
	c := spawn(t, "put", path)
	c.Hear()
	c.Say(order)
	if got := c.Hear(); got[0] != "put" {
		t.Fatalf("another process: %q", got)
	}
	return c
}

func remove(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
}

func wantOrders(t *testing.T, path string, want ...string) {
	t.Helper()
	db := open(t, path, db.Options{})
	for _, order := range want {
		wantNumber(t, db, 1, `SELECT count(*) FROM outbox WHERE aggregate_id = $1`, order)
	}
	wantNumber(t, db, int64(len(want)), `SELECT count(*) FROM outbox`)
	if a, err := db.Query(t.Context(), `PRAGMA integrity_check`); err != nil || cell(a) != "ok" {
		t.Errorf("integrity: %v, %v", a.Rows, err)
	}
	if err := db.Close(); err != nil {
		t.Error(err)
	}
}

// A file that was moved takes no write and answers no read.
func TestMovedFileTakesNothing(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	pgtest.FileOnly(t, "its path")
	for name, move := range map[string]func(t *testing.T, path string) error{
		"removed":     func(_ *testing.T, path string) error { return os.Remove(path) },
		"moved":       func(_ *testing.T, path string) error { return os.Rename(path, path+".old") },
		"wal removed": func(_ *testing.T, path string) error { return os.Remove(path + "-wal") },
		"shm removed": func(_ *testing.T, path string) error { return os.Remove(path + "-shm") },
		"replaced": func(t *testing.T, path string) error {
			other := open(t, newPath(t), db.Options{})
			put(t, other, outbox.TicketIssueRefund, 1)
			if err := other.Close(); err != nil {
				return err
			}
			return os.Rename(other.Path(), path)
		},
	} {
		t.Run(name, func(t *testing.T) {
			database := openNew(t)
			if err := database.CheckPath(); err != nil {
				t.Fatal(err)
			}
			if err := move(t, database.Path()); err != nil {
				t.Fatal(err)
			}
			if err := database.Update(t.Context(), ticketOf("O")); !errors.Is(err, db.ErrMoved) {
				t.Errorf("an update: %v", err)
			}
			if err := database.Update(t.Context(), func(tx *outbox.Tx) error { _, err := tx.Paused(); return err }); !errors.Is(err, db.ErrMoved) {
				t.Errorf("an update that only looks: %v", err)
			}
			if err := database.View(t.Context(), func(*outbox.Tx) error { return nil }); !errors.Is(err, db.ErrMoved) {
				t.Errorf("a view: %v", err)
			}
			if err := database.CheckPath(); !errors.Is(err, db.ErrMoved) || database.LastCommit() == nil {
				t.Errorf("in place: %v; last commit: %v", err, database.LastCommit())
			}
		})
	}
}

// Close saves the commits of a removed -wal, also if another process has opened the file meanwhile.
func TestRemovedWALIsSavedAtTheEnd(t *testing.T) {
	testrun.OnlyOn(t, "unix", "to remove a file that SQLite has open")
	pgtest.FileOnly(t, "its path")
	for name, look := range map[string]func(t *testing.T, path string){
		"nobody looked": func(*testing.T, string) {},
		"another process looked": func(t *testing.T, path string) {
			c := spawn(t, "put", path)
			c.Out.Scan()
			if c.Out.Text() == "ready" {
				c.Say("ANOTHER")
				if got := c.Hear(); got[0] == "put" {
					t.Errorf("it takes orders beside a -wal that it can't see")
				}
			}
			c.Kill()
		},
	} {
		t.Run(name, func(t *testing.T) {
			database := openNew(t)
			update(t, database, ticketOf("PROMISED"))
			remove(t, database.Path()+"-wal")
			look(t, database.Path())
			if err := database.Update(t.Context(), ticketOf("LATE")); !errors.Is(err, db.ErrMoved) {
				t.Errorf("an update: %v", err)
			}
			if err := database.Close(); err != nil {
				t.Errorf("Close: %v", err)
			}
			wantOrders(t, database.Path(), "PROMISED")
		})
	}
}

// Closing a moved file does not touch the new one at its path, whose -wal SQLite would remove.
func TestClosingLeavesTheNewFileAlone(t *testing.T) {
	testrun.Slow(t, "opens files many times")
	pgtest.FileOnly(t, "its path")
	database := openNew(t)
	path, old := database.Path(), filepath.Join(t.TempDir(), "old.db")
	update(t, database, ticketOf("OLD"))
	for _, tail := range []string{"", "-wal", "-shm"} {
		if err := os.Rename(path+tail, old+tail); err != nil {
			t.Fatal(err)
		}
	}
	c := another(t, path, "NEW")
	if err := database.Close(); !errors.Is(err, db.ErrMoved) {
		t.Errorf("Close: %v, want ErrMoved", err)
	}
	c.Say("NEWER")
	if got := c.Hear(); got[0] != "put" {
		t.Errorf("after it was closed the other process says %q", got)
	}
	c.Kill()
	wantOrders(t, path, "NEW", "NEWER")
	wantOrders(t, old, "OLD")
}

// A process whose -shm was removed shares no lock with later ones. Its Close must not overwrite their commits.
func TestClosingWithoutItsIndexOverwritesNothing(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	pgtest.FileOnly(t, "its path")
	for name, end := range map[string]func(c *child){"it lives": func(*child) {}, "it has left": (*child).Leave, "it was killed": (*child).Kill} {
		t.Run(name, func(t *testing.T) {
			database := openNew(t)
			update(t, database, ticketOf("FIRST"))
			remove(t, database.Path()+"-shm")
			c := another(t, database.Path(), "SECOND")
			for i := range 50 {
				c.Say(fmt.Sprintf("MORE-%d", i))
				c.Hear()
			}
			end(c)
			if err := database.Update(t.Context(), ticketOf("LATE")); !errors.Is(err, db.ErrMoved) {
				t.Errorf("an update: %v", err)
			}
			if err := database.Close(); !errors.Is(err, db.ErrMoved) {
				t.Errorf("Close: %v, want ErrMoved", err)
			}
			c.Kill()
			// Here the file is still open, with the index that nobody shares: another process must look.
			if got := spawn(t, "count", database.Path()).Hear(); !slices.Equal(got, []string{"52", "ok"}) {
				t.Errorf("the file holds %q, want 52 tickets and ok", got)
			}
		})
	}
}

// The same holds for a replaced -wal: the shared index describes the new one.
func TestClosingWithoutItsWALOverwritesNothing(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	pgtest.FileOnly(t, "its path")
	for name, end := range map[string]func(c *child){"it lives": func(*child) {}, "it has left": (*child).Leave, "it was killed": (*child).Kill} {
		t.Run(name, func(t *testing.T) {
			database := openNew(t)
			for i := range 20 {
				update(t, database, ticketOf(fmt.Sprintf("FIRST-%d", i)))
			}
			if _, err := database.Checkpoint(t.Context()); err != nil {
				t.Fatal(err)
			}
			update(t, database, ticketOf("LAST")) // so that there is something in it to be written over the others'
			client := raw(t, database.Path())
			mustExec(t, client, `PRAGMA wal_checkpoint(PASSIVE)`)
			if err := client.Close(); err != nil {
				t.Fatal(err)
			}
			remove(t, database.Path()+"-wal")
			c := another(t, database.Path(), "SECOND")
			for i := range 50 {
				c.Say(fmt.Sprintf("MORE-%d", i))
				c.Hear()
			}
			end(c)
			if err := database.Close(); !errors.Is(err, db.ErrMoved) {
				t.Errorf("Close: %v, want ErrMoved", err)
			}
			c.Kill()
			if got := spawn(t, "count", database.Path()).Hear(); !slices.Equal(got, []string{"72", "ok"}) {
				t.Errorf("the file holds %q, want 72 tickets and ok", got)
			}
		})
	}
}

// A moved file gets no checkpoint, which could overwrite commits of other processes.
func TestCareLeavesAMovedFileAlone(t *testing.T) {
	testrun.Slow(t, "opens files many times")
	pgtest.FileOnly(t, "its path")
	for _, tail := range []string{"", "-wal", "-shm"} {
		t.Run("file"+tail, func(t *testing.T) {
			database := openNew(t)
			update(t, database, ticketOf("FIRST"))
			aside := filepath.Join(t.TempDir(), "aside")
			if err := os.Rename(database.Path()+tail, aside); err != nil {
				t.Fatal(err)
			}
			if tail == "-shm" { // who comes now shares no lock with us
				c := another(t, database.Path(), "SECOND")
				c.Say("THIRD")
				c.Hear()
				c.Leave()
			}
			if _, err := database.Checkpoint(t.Context()); !errors.Is(err, db.ErrMoved) {
				t.Errorf("a checkpoint: %v, want ErrMoved", err)
			}
			if err := database.Optimize(t.Context()); !errors.Is(err, db.ErrMoved) {
				t.Errorf("new statistics: %v, want ErrMoved", err)
			}
			if tail == "-shm" {
				if got := spawn(t, "count", database.Path()).Hear(); !slices.Equal(got, []string{"3", "ok"}) {
					t.Errorf("the file holds %q, want 3 tickets and ok", got)
				}
			}
		})
	}
}

// A process refuses writes once its -wal is removed, since a kill would lose them.
func TestRemovedWALIsSaidBeforeTheKill(t *testing.T) {
	testrun.Slow(t, "opens files many times")
	pgtest.FileOnly(t, "its path")
	path := newPath(t)
	c := another(t, path, "PROMISED")
	remove(t, path+"-wal")
	c.Say("LATE")
	if got := c.Hear(); got[0] != "refused" {
		t.Errorf("the process says %q, want that its file was taken away", got)
	}
}
