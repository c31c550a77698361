package store

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/crashdisk"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const ballastBytes = 8 << 20

// Only Options.Ballast makes a ballast. It is private and reserves real blocks.
func TestBallastIsMade(t *testing.T) {
	pgtest.FileOnly(t, "the ballast")
	testrun.OnlyOn(t, "linux", "its way to reserve and count blocks")
	path := migratedPath(t)
	open(t, path, db.Options{})
	if open(t, path, db.Options{MustExist: true}).Ballast().Exists {
		t.Error("made by somebody who did not ask for it")
	}
	database := open(t, path, db.Options{Ballast: true})
	st, err := os.Stat(db.BallastPath(path))
	if err != nil || st.Mode().Perm() != 0o600 || st.Size() != ballastBytes || database.Ballast().Held < ballastBytes {
		t.Errorf("the ballast: %v, %v", st, err)
	}
	if err := database.Accept(t.Context(), credit("a")); err != nil {
		t.Error(err)
	}
	if c := doctor.CheckBallast(database.Doctor); c.Level != doctor.LevelOK {
		t.Errorf("doctor: %+v", c)
	}
}

// A write that meets a full disk gives the ballast up. Every process then refuses Accept until one has refilled it;
// Update goes on.
func TestBallastIsGivenUp(t *testing.T) {
	testrun.Slow(t, "large files")
	pgtest.FileOnly(t, "the ballast")
	testrun.OnlyOn(t, "linux", "its way to reserve and count blocks")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := newDisk(t)
		path := migratedPath(t)
		var full atomic.Bool
		space := func(dir string) (db.Space, error) {
			if full.Load() {
				return db.Space{Total: 1 << 40}, nil
			}
			return db.SpaceUnder(dir)
		}
		database := open(t, path, db.Options{Ballast: true, Space: space, VFS: disk.VFS()})
		other := open(t, path, db.Options{Ballast: true, Space: space})
		wrong := ailment{kind: crashdisk.Write, verdict: crashdisk.Verdict{Code: crashdisk.Full}, nth: 1}
		full.Store(true)
		if err := os.Truncate(db.BallastPath(path), 0); err != nil {
			t.Fatal(err)
		}
		for _, d := range []*DB{database, other} {
			if err := d.Accept(t.Context(), credit("new")); !errors.Is(err, db.ErrFull) {
				t.Errorf("something new while the disk is short of room: %v, want ErrFull", err)
			}
			update(t, d, credit("old"))
			if err := d.LastCommit(); err != nil {
				t.Errorf("LastCommit: %v: the commits are good", err)
			}
		}
		full.Store(false)
		if err := other.Accept(t.Context(), credit("new")); err != nil && !errors.Is(err, db.ErrFull) {
			t.Error(err) // it may have looked a moment ago
		}
		testrun.Await(t, "the ballast to be filled", func() bool { return other.Room() == nil })
		if err := database.Accept(t.Context(), credit("new")); err != nil {
			t.Errorf("filled again by another process: %v", err)
		}

		fault, struck := wrong.fault() // COMMIT is what writes: its outcome is unknown, the next one has room
		disk.Break(fault)
		err := database.Update(t.Context(), credit("full"))
		if !*struck || (err != nil && !errors.Is(err, db.ErrUnknownOutcome)) {
			t.Errorf("a write on a full disk: %v", err)
		}
		if database.Ballast().Held != 0 {
			t.Error("the ballast is still there")
		}
		update(t, database, credit("full"))
		if c := doctor.CheckBallast(database.Doctor); c.Level != doctor.LevelWarning || strings.Contains(c.Detail, "refused") { // there is room
			t.Errorf("doctor: %+v", c)
		}
		full.Store(true)
		if c := doctor.CheckBallast(database.Doctor); c.Level != doctor.LevelWrong || !strings.Contains(c.Detail, "new work is refused") {
			t.Errorf("doctor on a full disk: %+v", c)
		}
	})
}

// A ballast that can't be filled though there is room is reported and refuses no order. It is filled once that is
// possible.
func TestBallastThatCanNotBeFilled(t *testing.T) {
	testrun.Slow(t, "large files")
	pgtest.FileOnly(t, "the ballast")
	testrun.OnlyOn(t, "linux", "its way to reserve and count blocks")
	t.Parallel()
	path := migratedPath(t)
	var refuses atomic.Bool
	opt := db.Options{Ballast: true, Allocate: func(f *os.File, size int64) error {
		if refuses.Load() {
			return os.ErrPermission
		}
		_, err := io.CopyN(f, rand.Reader, size)
		return err
	}}
	first := open(t, path, opt)
	refuses.Store(true)
	if err := os.Truncate(db.BallastPath(path), 0); err != nil {
		t.Fatal(err)
	}
	for name, db := range map[string]*DB{"at once": first, "after a restart": open(t, path, opt)} {
		for range 2 {
			if err := errors.Join(db.Room(), db.Accept(t.Context(), credit("a"))); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		if err := db.NoBallast(); !errors.Is(err, os.ErrPermission) {
			t.Errorf("%s it says %v", name, err)
		}
		if c := doctor.CheckBallast(db.Doctor); c.Level != doctor.LevelWarning || !strings.Contains(c.Answer, "permission denied") || strings.Contains(c.Detail, "refused") {
			t.Errorf("%s doctor: %+v", name, c)
		}
	}
	if c := doctor.CheckBallast(open(t, path, db.Options{MustExist: true}).Doctor); c.Level != doctor.LevelWarning || strings.Contains(c.Detail, "refused") {
		t.Errorf("another's doctor: %+v", c)
	}
	refuses.Store(false)
	testrun.Await(t, "the ballast to be filled", func() bool { return first.Room() == nil && first.Ballast().Held >= ballastBytes })
	if err := first.NoBallast(); err != nil {
		t.Error(err)
	}
}

// Where fallocate succeeds and reserves nothing or too little, orders are taken without a ballast.
func TestFilesystemThatReservesNothing(t *testing.T) {
	pgtest.FileOnly(t, "the ballast")
	testrun.OnlyOn(t, "linux", "its way to reserve and count blocks")
	for name, allocate := range map[string]func(*os.File, int64) error{
		"nothing":        func(*os.File, int64) error { return nil },
		"the size alone": (*os.File).Truncate,
		"a part":         func(f *os.File, _ int64) error { _, err := io.CopyN(f, rand.Reader, 8192); return err },
	} {
		db := open(t, migratedPath(t), db.Options{Ballast: true, Allocate: allocate})
		for range 3 {
			if err := db.Accept(t.Context(), credit("a")); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		if c := doctor.CheckBallast(db.Doctor); c.Level != doctor.LevelWarning || !strings.Contains(c.Answer, "reserves no room") {
			t.Errorf("%s: doctor: %+v", name, c)
		}
	}
}

// A link or a directory at the ballast's path is neither filled nor emptied.
func TestWhatIsNoBallast(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	pgtest.FileOnly(t, "the ballast")
	testrun.OnlyOn(t, "linux", "its way to reserve and count blocks")
	for name, put := range map[string]func(t *testing.T, at, elsewhere string) error{
		"a directory":     func(_ *testing.T, at, _ string) error { return os.Mkdir(at, 0o700) },
		"a symbolic link": func(_ *testing.T, at, elsewhere string) error { return os.Symlink(elsewhere, at) },
		"a hard link":     func(_ *testing.T, at, elsewhere string) error { return os.Link(elsewhere, at) },
	} {
		t.Run(name, func(t *testing.T) {
			path, elsewhere := newPath(t), newPath(t)
			if err := errors.Join(os.WriteFile(elsewhere, []byte("mine"), 0o600), put(t, db.BallastPath(path), elsewhere)); err != nil {
				t.Fatal(err)
			}
			database := open(t, path, db.Options{Ballast: true})
			accepts := func() {
				t.Helper()
				if err := errors.Join(database.Accept(t.Context(), credit("a")), database.Room()); err != nil {
					t.Error(err)
				}
				if c := checkNamed(t, database, "ballast"); c.Level != doctor.LevelWarning || !strings.Contains(c.Answer, "is not a file") {
					t.Errorf("doctor: %+v", c)
				}
			}
			accepts()
			other := open(t, migratedPath(t), db.Options{Ballast: true}) // and put there while it is open
			if err := errors.Join(os.Remove(db.BallastPath(other.Path())), put(t, db.BallastPath(other.Path()), elsewhere)); err != nil {
				t.Fatal(err)
			}
			database = other
			accepts()
			database.GiveUpBallast()
			if b, err := os.ReadFile(elsewhere); err != nil || string(b) != "mine" {
				t.Errorf("%q, %v", b, err)
			}
		})
	}
}
