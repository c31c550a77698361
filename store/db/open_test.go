package db

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/schema"
	"comanda/store/lab/filetest"
	"comanda/store/lab/testrun"
)

// foreign makes a file with plain SQLite statements.
func foreign(statements ...string) func(*testing.T, string) {
	return func(t *testing.T, path string) {
		db := raw(t, path)
		for _, s := range statements {
			mustExec(t, db, s)
		}
		if err := db.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// ours makes a comanda file and then changes it with plain SQLite statements.
func ours(statements ...string) func(*testing.T, string) {
	return func(t *testing.T, path string) {
		if err := open(t, path, Options{}).Close(); err != nil {
			t.Fatal(err)
		}
		foreign(statements...)(t, path)
	}
}

// killed makes a file whose statements are all still in its -wal, as a killed program leaves it.
func killed(statements ...string) func(*testing.T, string) {
	return func(t *testing.T, path string) {
		db := raw(t, path+".live")
		mustExec(t, db, `PRAGMA journal_mode = WAL`)
		for _, s := range statements {
			mustExec(t, db, s)
		}
		for _, tail := range []string{"", "-wal", "-shm"} {
			text, err := os.ReadFile(path + ".live" + tail)
			if tail == "-shm" && runtime.GOOS == "windows" { // its locked bytes can't be read, and any reader rebuilds it
				err = nil
			}
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path+tail, text, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(db.Close(), os.Remove(path+".live")); err != nil {
			t.Fatal(err)
		}
	}
}

var refusals = []struct {
	name string
	make func(*testing.T, string)
	says string // a part of the sentence
	opt  Options
}{
	{"another program's file", foreign(`CREATE TABLE a (b)`), "another program", Options{}},
	{"another program's mark", foreign(`PRAGMA application_id = 7`), "another program (application_id 7)", Options{}},
	{"another program's version", foreign(`PRAGMA user_version = 1`), "another program", Options{}},
	{"another program's WAL file", foreign(`PRAGMA journal_mode = WAL`, `CREATE TABLE a (b)`), "another program", Options{}},
	{"another program was killed", killed(`CREATE TABLE a (b)`), "another program", Options{}},
	{"a newer schema", ours(`PRAGMA user_version = 999`), "newer comanda (schema 999", Options{}},
	{"a newer program was killed", killed(`PRAGMA application_id = `+strconv.Itoa(schema.ApplicationID), `PRAGMA user_version = 999`), "newer comanda", Options{}},
	{"a changed auto_vacuum", ours(`PRAGMA auto_vacuum = NONE`, `VACUUM`), "start `comanda serve` once", Options{MustExist: true}},
	{"a newer program's dump", ours(`PRAGMA application_id = 0`, `INSERT INTO schema_steps VALUES (999, '', '', 0)`), "newer comanda (schema 999", Options{}},
	{"a dump of some tables", ours(`PRAGMA application_id = 0`, `DROP TABLE schema_steps`), "lacks the table schema_steps", Options{}},
	{"another program's outbox", foreign(`CREATE TABLE outbox (a)`, `CREATE TABLE schema_steps (version)`), "another program", Options{}},
	{"a dump that was rolled back", func(t *testing.T, path string) {
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.WriteFile(BallastPath(path), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}, "comanda repair", Options{}},
	{"a -wal without its file", func(t *testing.T, path string) {
		killed(`CREATE TABLE a (b)`)(t, path)
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}, "put the file back", Options{}},
	{"not SQLite", func(t *testing.T, path string) {
		if err := os.WriteFile(path, []byte(strings.Repeat("a list of oranges\n", 500)), 0o600); err != nil {
			t.Fatal(err)
		}
	}, "not a SQLite file", Options{}},
	{"too short for SQLite", func(t *testing.T, path string) {
		if err := os.WriteFile(path, []byte("oranges"), 0o600); err != nil {
			t.Fatal(err)
		}
	}, "not a SQLite file", Options{}},
	{"a directory", func(t *testing.T, path string) {
		if err := os.Mkdir(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}, "not a regular file", Options{}},
	{"no file", func(*testing.T, string) {}, "there is no file", Options{MustExist: true}},
}

// A foreign file is refused with a sentence. It and its directory stay unchanged, byte for byte.
func TestRefusedFilesStayUntouched(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	for _, c := range refusals {
		t.Run(c.name, func(t *testing.T) {
			path := newPath(t)
			c.make(t, path)
			before := folder(t, filepath.Dir(path))
			db, err := Open(t.Context(), path, c.opt)
			if err == nil {
				db.Close()
			}
			if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), c.says) {
				t.Errorf("Open: %v, want ErrRefused and %q", err, c.says)
			}
			after := folder(t, filepath.Dir(path))
			if diff := cmp.Diff(before, after); diff != "" {
				t.Errorf("the directory was touched (-before +after):\n%.600s", diff)
			}
		})
	}
}

// Opening reads the header of a cleanly closed file on the writer's connection. That must not write to a damaged file, as
// closing the connection would if there were a -wal to checkpoint.
func TestUnreadableSchemaIsRefusedUntouched(t *testing.T) {
	const spoil = `PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = 'CREATE nonsense' WHERE name = 'outbox'`
	for name, parts := range map[string][]string{"closed": {""}, "killed": {"", "-wal"}} {
		t.Run(name, func(t *testing.T) {
			live, path := migratedPath(t), newPath(t)
			client := raw(t, live)
			mustExec(t, client, spoil)
			if name == "closed" {
				client.Close()
			}
			for _, part := range parts {
				filetest.CopyOpen(t, live+part, path+part)
			}
			before := folder(t, filepath.Dir(path))
			db, err := Open(t.Context(), path, Options{})
			if err == nil {
				db.Close()
			}
			if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "comanda repair") {
				t.Errorf("Open: %v, want ErrRefused and the way out", err)
			}
			after := folder(t, filepath.Dir(path))
			for file, content := range before {
				if after[file] != content {
					t.Errorf("%s was changed", file)
				}
			}
		})
	}
}

func TestRefusedPaths(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "file"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	belowAFile := "can't be reached"
	if runtime.GOOS == "windows" { // which reports such a path as missing
		belowAFile = "can't be opened"
	}
	for path, says := range map[string]string{
		"":                               "give --db a path",
		":memory:":                       "give --db a path",
		filepath.Join(dir, "no", "a.db"): "does not exist: make it first",
		filepath.Join(dir, "file", "a"):  belowAFile,
		os.DevNull:                       "not a regular file",
	} {
		_, err := Open(t.Context(), path, Options{})
		if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), says) {
			t.Errorf("Open(%q): %v, want ErrRefused and %q", path, err, says)
		}
	}
	if _, err := Open(t.Context(), newPath(t), Options{Synchronous: "FUL"}); !errors.Is(err, ErrRefused) {
		t.Errorf("Open with a sync mode that is none: %v, want ErrRefused", err)
	}
	if got := folder(t, dir); len(got) != 1 {
		t.Errorf("refused paths left %v", got)
	}
}

func TestLoopOfLinksIsRefused(t *testing.T) {
	testrun.OnlyOn(t, "unix", "symbolic links without a privilege")
	loop := filepath.Join(t.TempDir(), "loop")
	if err := os.Symlink("loop", loop); err != nil {
		t.Fatal(err)
	}
	_, err := Open(t.Context(), loop, Options{})
	if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "can't be reached") {
		t.Errorf("%v, want ErrRefused", err)
	}
	if got := folder(t, filepath.Dir(loop)); len(got) != 1 {
		t.Errorf("the refused path left %v", got)
	}
}

func TestClose(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	path := newPath(t)
	db, err := Open(t.Context(), path, Options{})
	if err != nil {
		t.Fatal(err)
	}
	update(t, db, credit("a"))
	const n = 64
	ends, gate := make(chan error), make(chan struct{})
	for range n { // from whatever goroutine, once or more often
		go func() { <-gate; ends <- db.Close() }()
	}
	close(gate)
	closed := 0
	for range n {
		switch err := <-ends; {
		case err == nil:
			closed++
		case !errors.Is(err, ErrClosed):
			t.Errorf("Close: %v", err)
		}
	}
	if closed != 1 {
		t.Errorf("%d of %d calls closed the file, want 1", closed, n)
	}
	if err := db.Update(t.Context(), func(*Tx) error { return nil }); !errors.Is(err, ErrClosed) {
		t.Errorf("Update after Close: %v", err)
	}
	if err := db.View(t.Context(), func(*Tx) error { return nil }); !errors.Is(err, ErrClosed) {
		t.Errorf("View after Close: %v", err)
	}
	if _, err := db.Query(t.Context(), `SELECT 1`); !errors.Is(err, ErrClosed) {
		t.Errorf("Query after Close: %v", err)
	}
	if got := folder(t, filepath.Dir(path)); len(got) != 1 {
		t.Errorf("a closed file leaves %d files, want 1: no -wal, no -shm", len(got))
	}
}

// Another writer does not keep a process from opening a file whose schema is up to date.
func TestOpenBesideABusyWriter(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	path := newPath(t)
	open(t, path, Options{})
	other := raw(t, path)
	mustExec(t, other, `BEGIN IMMEDIATE`)
	open(t, path, Options{BusyTimeout: time.Millisecond})
	mustExec(t, other, `ROLLBACK`)
}

// An interrupted Open reports the interruption and does not blame the file.
func TestInterruptedOpen(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	path := newPath(t)
	if err := open(t, path, Options{}).Close(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Open(ctx, path, Options{}); !errors.Is(err, context.Canceled) || errors.Is(err, ErrRefused) {
		t.Errorf("%v", err)
	}
}

// A file with two names is refused under both: each would have a -wal of its own.
func TestHardLinkIsRefused(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	path := newPath(t)
	db := open(t, path, Options{})
	other := path + ".other"
	if err := os.Link(path, other); err != nil {
		t.Skipf("no hard links here: %v", err)
	}
	if _, err := Open(t.Context(), other, Options{}); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "2 names") {
		t.Errorf("the other name: %v", err)
	}
	if err := errors.Join(db.Close(), os.Remove(other)); err != nil {
		t.Fatal(err)
	}
	if err := open(t, path, Options{}).Close(); err != nil {
		t.Error(err)
	}
}
