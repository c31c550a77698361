package store

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

// childModes makes a file under the umask that it is given, with a ticket and a relay's lock in it, and
// says so; at the next line it goes.
func childModes(args []string, in *bufio.Scanner, out io.Writer) error {
	umask, err := strconv.ParseInt(args[1], 8, 32)
	if err != nil {
		return err
	}
	outboxtest.SetUmask(int(umask))
	ctx := context.Background()
	db, err := Open(ctx, args[0], db.Options{Readers: 1})
	if err != nil {
		return err
	}
	h, err := db.NewHolder(ctx, 1)
	if err != nil {
		return err
	}
	if _, err := h.Begin(1); err != nil {
		return err
	}
	if err := db.Update(ctx, (*outbox.Tx).Touch); err != nil {
		return err
	}
	fmt.Fprintln(out, "made")
	in.Scan()
	if err := h.Close(); err != nil {
		return err
	}
	return db.Close()
}

// Whatever the umask is, only the owner can read the program's files.
func TestFilesArePrivate(t *testing.T) {
	testrun.OnlyOn(t, "unix", "file modes")
	testrun.Slow(t, "a file for each case")
	pgtest.FileOnly(t, "its modes")
	for _, umask := range testrun.Size([]string{"0"}, []string{"0", "022", "077", "0277"}) {
		t.Run(umask, func(t *testing.T) {
			for _, name := range []string{"D/comanda.db", "D/a b+c%20&d.db", "R&D/comanda.db", "R&vfs=unix-none&mode=memory/comanda.db"} {
				top := t.TempDir()
				dir := filepath.Join(top, filepath.Dir(name))
				if err := errors.Join(os.Mkdir(filepath.Join(top, "R"), 0o755), os.Mkdir(dir, 0o700)); err != nil { // R: what a path that is cut at a sign names
					t.Fatal(err)
				}
				name = filepath.Base(name)
				c := spawn(t, "modes", filepath.Join(dir, name), umask)
				c.Hear()
				seen := 0
				for name, mode := range modes(t, dir) {
					seen++
					want := os.FileMode(0o600)
					if strings.HasSuffix(name, ".lock") && umask == "0277" {
						continue // a relay can't write in it, and says so
					}
					if mode != want {
						t.Errorf("%s is %04o, want %04o", name, mode, want)
					}
				}
				if seen != 4 {
					t.Errorf("there are %d files, want the file, its -wal, its -shm and a relay's lock: %v", seen, modes(t, dir))
				}
				c.Say("go")
			}
		})
	}
}

// An existing file keeps its mode, and the files beside it get the same.
func TestModesAreKept(t *testing.T) {
	testrun.OnlyOn(t, "unix", "file modes")
	testrun.Slow(t, "takes over a second")
	pgtest.FileOnly(t, "its modes")
	path := newPath(t)
	if err := open(t, path, db.Options{}).Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o640); err != nil {
		t.Fatal(err)
	}
	open(t, path, db.Options{})
	for name, mode := range modes(t, filepath.Dir(path)) {
		if mode != 0o640 {
			t.Errorf("%s is %04o, want 0640", name, mode)
		}
	}
}

// A mode that is wider than it need be is told, and stays as it is.
func TestDoctorSeesWideModes(t *testing.T) {
	testrun.OnlyOn(t, "unix", "file modes")
	testrun.Slow(t, "runs every check of the doctor")
	pgtest.FileOnly(t, "its modes")
	database := openNew(t)
	dir := filepath.Dir(database.Path())
	set := func(path string, mode fs.FileMode) {
		t.Helper()
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
	}
	set(dir, 0o700)
	for _, name := range []string{"files' modes", "directory's mode"} {
		if c := checkNamed(t, database, name); c.Level != doctor.LevelOK {
			t.Errorf("a file of our own in a private directory: %+v", c)
		}
	}
	set(database.Path()+"-wal", 0o644)
	if c := checkNamed(t, database, "files' modes"); c.Level != doctor.LevelWarning || !strings.Contains(c.Answer, "comanda.db-wal") || strings.Contains(c.Answer, "shm") {
		t.Errorf("a -wal that all can read: %+v", c)
	}
	h, err := database.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Close() })
	if err := os.WriteFile(db.BallastPath(database.Path()), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{outbox.LockPath(database.DB, h.ID), db.BallastPath(database.Path())} {
		set(path, 0o640)
		if c := checkNamed(t, database, "files' modes"); c.Level != doctor.LevelWarning || !strings.Contains(c.Answer, filepath.Base(path)) {
			t.Errorf("%s that a group can read: %+v", path, c)
		}
		set(path, 0o600)
	}
	for mode, says := range map[fs.FileMode]string{
		0o755: "look around", 0o710: "look around", 0o777: "replace", 0o770: "replace", 0o777 | fs.ModeSticky: "look around",
	} {
		set(dir, mode)
		if c := checkNamed(t, database, "directory's mode"); c.Level != doctor.LevelWarning || !strings.Contains(c.Detail, says) {
			t.Errorf("a directory of mode %v: %+v", mode, c)
		}
	}
	if st, err := os.Stat(database.Path() + "-wal"); err != nil || st.Mode().Perm() != 0o644 {
		t.Errorf("the doctor changed a mode: %v, %v", st.Mode(), err)
	}
}

func modes(t *testing.T, dir string) map[string]fs.FileMode {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]fs.FileMode{}
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			t.Fatal(err)
		}
		found[e.Name()] = info.Mode().Perm()
	}
	return found
}
