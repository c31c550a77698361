package store

import (
	"bufio"
	"bytes"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// crashed copies an open file and its -wal, as a power cut leaves them.
func crashed(t *testing.T, db *DB) string {
	t.Helper()
	path := filetest.NewPath(t)
	for _, suffix := range []string{"", "-wal"} {
		filetest.CopyOpen(t, db.Path()+suffix, path+suffix)
	}
	return path
}

// contentOf is empty for a missing file.
func contentOf(path string) []byte {
	content, _ := os.ReadFile(path)
	return content
}

func TestRestoreKeepsAllRemains(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	pgtest.FileOnly(t, "backups")
	good := backupOf(t, openNew(t)).File
	database := open(t, bareCopy(t, good, `SELECT 1`), db.Options{})
	put(t, database, "test", 3)
	for name, accident := range map[string]func(path string) error{
		"gone":   os.Remove,
		"empty":  func(path string) error { return os.Truncate(path, 0) },
		"cut":    func(path string) error { return os.Truncate(path, fileSize(path)/2) },
		"spoilt": func(path string) error { return os.WriteFile(path, bytes.Repeat([]byte("x"), 50000), 0o600) },
	} {
		for _, path := range []string{crashed(t, database), bareCopy(t, good, `SELECT 1`)} {
			noError(t, accident(path))
			file, wal := contentOf(path), contentOf(path+"-wal")
			swap, err := backup.SwapAt(path)
			noError(t, err)
			r, err := Restore(t.Context(), backup.RestoreRequest{From: good, To: path}, db.Options{})
			if err != nil {
				t.Fatalf("%s, with a -wal of %d bytes: %v", name, len(wal), err)
			}
			if !bytes.Equal(contentOf(r.Replaced), file) || !bytes.Equal(contentOf(r.ReplacedWAL), wal) {
				t.Errorf("%s: the remains are not in %q and %q", name, r.Replaced, r.ReplacedWAL)
			}
			back := open(t, path, db.Options{MustExist: true})
			wantNumber(t, back, 0, `SELECT count(*) FROM outbox`)
			noError(t, back.Close())
			noError(t, swap.Undo())
			if !bytes.Equal(contentOf(path), file) || !bytes.Equal(contentOf(path+"-wal"), wal) {
				t.Errorf("%s: the undo has not put the remains back", name)
			}
		}
	}
}

// The rename fails here, as if a kill had come with it.
func TestTheLockOfACrashGoesBeforeTheNewFileComes(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	path := crashed(t, openNew(t))
	lock := path + ".relay-1.lock"
	noError(t, os.WriteFile(lock, nil, 0o600))
	swap, err := backup.SwapAt(path)
	noError(t, err)
	if err := swap.Put(t.Context(), path+".missing"); !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	if _, err := os.Stat(lock); err == nil {
		t.Error("the lock is still there")
	}
}

func TestWholeFileWithItsWALIsReplacedOnlyOnRequest(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	database := openNew(t)
	good := backupOf(t, database).File
	put(t, database, "test", 3)
	path := crashed(t, database)
	_, err := Restore(t.Context(), backup.RestoreRequest{From: good, To: path}, db.Options{})
	wantError(t, err, "-wal holds")
	r, err := Restore(t.Context(), backup.RestoreRequest{From: good, To: path, OverWAL: true}, db.Options{})
	noError(t, err)
	wantNumber(t, open(t, r.Replaced, db.Options{MustExist: true}), 3, `SELECT count(*) FROM outbox`)
}

func TestKillWhileRemainsAreSetAside(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	database := openNew(t)
	put(t, database, "test", 3)
	for moved := 1; moved <= 2; moved++ {
		path := crashed(t, database)
		swap, err := backup.SwapAt(path)
		noError(t, errors.Join(err, os.Rename(path, swap.Kept)))
		if moved == 2 {
			noError(t, os.Rename(path+"-wal", swap.KeptWAL))
		}
		restored, err := swap.Settle()
		noError(t, err)
		if restored {
			t.Error("nothing was restored")
		}
		wantNumber(t, open(t, path, db.Options{MustExist: true}), 3, `SELECT count(*) FROM outbox`)
	}
}

func TestRefusalNamesTheProgram(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.OnlyOn(t, "linux", "/proc for a program's name")
	if _, err := exec.LookPath("sqlite3"); err != nil {
		t.Skip("sqlite3 is not installed")
	}
	database := openNew(t)
	good := backupOf(t, database).File
	put(t, database, "test", 3)
	path := crashed(t, database)
	reader := exec.Command("sqlite3", path)
	in, errIn := reader.StdinPipe()
	out, errOut := reader.StdoutPipe()
	noError(t, errors.Join(errIn, errOut, reader.Start()))
	defer reader.Wait()
	defer in.Close()
	_, errIn = in.Write([]byte("SELECT count(*) FROM outbox;\n"))
	_, errOut = bufio.NewReader(out).ReadString('\n')
	noError(t, errors.Join(errIn, errOut))
	for _, state := range []string{"there", "gone"} {
		_, err := Restore(t.Context(), backup.RestoreRequest{From: good, To: path, OverWAL: true}, db.Options{})
		held, _ := errors.AsType[*db.InUseError](err)
		if held == nil || *held != (db.InUseError{File: held.File, Program: "sqlite3", PID: reader.Process.Pid}) {
			t.Fatalf("the file is %s: %v", state, err)
		}
		if !errors.Is(err, db.ErrRefused) || strings.Contains(err.Error(), " move ") {
			t.Errorf("the file is %s: %v", state, err)
		}
		_ = os.Remove(path)
	}
}
