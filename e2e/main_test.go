package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"comanda/e2e/internal/bugs"
	"comanda/store/storetest"
	"comanda/store/testrun"
)

// builds is where the programs under test lie; TestMain makes and removes it.
var builds string

// buildsVar hands that directory to a process of these tests that one of them starts.
const buildsVar = "E2E_BUILDS"

func TestMain(m *testing.M) {
	os.Exit(func() int {
		if builds = os.Getenv(buildsVar); builds != "" {
			return m.Run()
		}
		dir, err := os.MkdirTemp("", "comanda-e2e-")
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		defer os.RemoveAll(dir)
		builds = dir
		return m.Run()
	}())
}

var (
	program     = sync.OnceValues(func() (string, error) { return buildProgram("comanda", false) })
	mutant      = sync.OnceValues(func() (string, error) { return buildProgram("comanda-mutants", true) })
	bugsOverlay = sync.OnceValues(func() (string, error) { return bugs.Overlay(builds, "..") })
)

// buildProgram leaves out the debugger's tables, which are half of linking.
func buildProgram(name string, withBugs bool) (string, error) {
	exe := filepath.Join(builds, name)
	if _, err := os.Stat(exe); err == nil { // built by the process that started this one
		return exe, nil
	}
	cmd := exec.Command("go", "build", "-ldflags=-w", "-o", exe)
	if withBugs {
		list, err := bugsOverlay()
		if err != nil {
			return "", err
		}
		cmd.Args = append(cmd.Args, "-overlay", list)
	}
	cmd.Args = append(cmd.Args, "comanda")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return exe, nil
}

// builtProgram is the program under test, which is built when it is first asked for.
func builtProgram(t testing.TB) string {
	if os.Getenv(bugs.Var) != "" {
		return builtMutant(t)
	}
	return must(program())(t)
}

// builtMutant is the program with all seeded bugs.
func builtMutant(t testing.TB) string { return must(mutant())(t) }

// patiently is a wait for another process, which a busy machine may hold up. seen, if any, tells what there was instead.
func patiently(seen func() string) testrun.Wait {
	return testrun.Wait{Within: patience, Every: 20 * time.Millisecond, Seen: seen}
}

// must returns what a call returned, and fails the test if that was an error.
func must[T any](v T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// onFile returns a proof to start children with and to ask a file, outside of Prove. What it started
// ends with the test.
func onFile(t testing.TB, exe string) *proof {
	t.Helper()
	p := newProof(Config{Exe: exe, JSON: true}, entry{name: "test"}, t.TempDir())
	t.Cleanup(func() { p.end(t.Context()) })
	return p
}

// onMigrated is onFile for the built program and a file that has the schema already, which saves its first start the
// migration. All such files have the same shop name.
func onMigrated(t testing.TB) *proof {
	t.Helper()
	p := onFile(t, builtProgram(t))
	if err := os.Rename(storetest.File(t, "test.db"), p.file); err != nil {
		t.Fatal(err)
	}
	return p
}

// onURL is onFile for a PostgreSQL database.
func onURL(t testing.TB, exe, url string) *proof {
	t.Helper()
	p := onFile(t, exe)
	p.file = url
	return p
}
