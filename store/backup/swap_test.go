package backup

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const (
	oldDatabase = "the old file, beyond reading"
	oldWAL      = "its commits"
	newDatabase = "the new file"
)

// beforeSwap makes a folder with the files, and with the finished copy "new". It returns the path of the database.
func beforeSwap(t *testing.T, files map[string]string) string {
	t.Helper()
	path := filetest.NewPath(t)
	for suffix, text := range files {
		noError(t, os.WriteFile(path+suffix, []byte(text), 0o600))
	}
	noError(t, os.WriteFile(finishedBeside(path), []byte(newDatabase), 0o600))
	return path
}

func finishedBeside(path string) string { return filepath.Join(filepath.Dir(path), "new") }

// textOf is empty for a missing file.
func textOf(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

func isThere(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func swapUntilKilled(t *testing.T, path string) {
	left, err := strconv.Atoi(os.Getenv("KILL_AT"))
	noError(t, err)
	swap, err := SwapAt(path)
	noError(t, err)
	noError(t, swap.put(t.Context(), finishedBeside(path), true, func() {
		left--
		if left > 0 {
			return
		}
		fmt.Println("killed")
		self, err := os.FindProcess(os.Getpid())
		noError(t, err)
		noError(t, self.Kill())
		select {}
	}))
}

func TestKillAtEachStepOfASwap(t *testing.T) {
	path := os.Getenv("SWAP_AT")
	if path != "" {
		swapUntilKilled(t, path)
		return
	}
	testrun.Slow(t, "starts a process for each step")
	pgtest.FileOnly(t, "backups")
	for name, old := range map[string]map[string]string{
		"a lone file":       {"": oldDatabase, ".ballast": "x"},
		"a file with a wal": {"": oldDatabase, "-wal": oldWAL, ".ballast": "x"},
		"only a wal":        {"-wal": oldWAL, ".ballast": "x"},
	} {
		var undone, finished int
		for step, killed := 1, true; killed; step++ {
			path := beforeSwap(t, old)
			child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=1m")
			child.Env = append(os.Environ(), "SWAP_AT="+path, fmt.Sprint("KILL_AT=", step))
			out, err := child.CombinedOutput()
			killed = bytes.HasPrefix(out, []byte("killed"))
			if err != nil && !killed {
				t.Fatalf("%s, step %d: %v\n%s", name, step, err, out)
			}
			if _, err := db.Resolve(path, false); err != nil {
				t.Fatalf("%s, step %d: %v", name, step, err)
			}
			kept := path + beforeRestore + "1"
			want := map[string]string{path: old[""], path + "-wal": old["-wal"], path + ".ballast": "x", kept: "", kept + "-wal": ""}
			isNew := textOf(path) == newDatabase
			if isNew {
				finished++
				want = map[string]string{path + "-wal": "", path + ".ballast": "", kept: old[""], kept + "-wal": old["-wal"]}
			} else {
				undone++
			}
			for file, text := range want {
				if textOf(file) != text {
					t.Errorf("%s, step %d: %s has %q, want %q", name, step, filepath.Base(file), textOf(file), text)
				}
			}
			if isThere(path+".restored") != isNew || isThere(path+".swapping") {
				t.Errorf("%s, step %d: the notes are wrong", name, step)
			}
		}
		if undone < 2 || finished < 2 {
			t.Errorf("%s: %d swaps were undone, and %d finished", name, undone, finished)
		}
	}
}

// A start that took a running swap for a killed one would remove the only name that the old file keeps.
func TestStartWaitsForARunningSwap(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	synctest.Test(t, func(t *testing.T) {
		path := beforeSwap(t, map[string]string{"": oldDatabase})
		swap, err := SwapAt(path)
		noError(t, err)
		var starts []chan error
		noError(t, swap.put(t.Context(), finishedBeside(path), false, func() {
			started := make(chan error, 1)
			starts = append(starts, started)
			go func() {
				_, err := db.Resolve(path, false)
				started <- err
			}()
			time.Sleep(time.Second)
		}))
		for _, started := range starts {
			noError(t, <-started)
		}
		if textOf(path) != newDatabase || textOf(swap.Kept) != oldDatabase {
			t.Errorf("the file has %q, and the kept one %q", textOf(path), textOf(swap.Kept))
		}
	})
}

func TestKilledSwapIsFoundThroughALink(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.OnlyOn(t, "unix", "symbolic links without a privilege")
	path := beforeSwap(t, map[string]string{".before-restore-1": oldDatabase, ".swapping": `{"kept":".before-restore-1"}`})
	link := filepath.Join(t.TempDir(), "link.db")
	noError(t, os.Symlink(path, link))
	_, err := db.Resolve(link, false)
	noError(t, err)
	_, err = os.Stat(path + ".swapping")
	if textOf(link) != oldDatabase || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the file has %q, and the journal: %v", textOf(link), err)
	}
}

func TestTornJournalMovesNothing(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	for _, journal := range []string{"", `{"kept":".bef`, `{"kept":"/../new"}`} {
		path := beforeSwap(t, map[string]string{"": oldDatabase, ".ballast": "x", ".swapping": journal})
		swap, err := SwapAt(path)
		noError(t, err)
		if textOf(path) != oldDatabase || textOf(path+".ballast") != "x" {
			t.Errorf("%q has changed the files", journal)
		}
		noError(t, swap.Put(t.Context(), finishedBeside(path)))
	}
}
