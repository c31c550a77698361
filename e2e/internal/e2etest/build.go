package e2etest

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/gofrs/flock"

	"comanda/e2e/internal/bugs"
)

// Builds is the directory of the programs under test. Main sets it.
var Builds string

// BuildsVar names an existing directory, by its absolute path, in which several test processes share their builds. A program
// that is there is used as it is, so the directory must not outlive a change of the source.
const BuildsVar = "E2E_BUILDS"

// Main runs the tests of a package and returns their exit code. Without BuildsVar their builds are temporary.
func Main(m interface{ Run() int }) int {
	// Closing an httptest.Server closes the idle connections of the default transport, which can fail a parallel test's request.
	http.DefaultClient.Transport = http.DefaultTransport.(*http.Transport).Clone()
	Builds = os.Getenv(BuildsVar)
	if Builds != "" {
		return m.Run()
	}
	dir, err := os.MkdirTemp("", "comanda-e2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	Builds = dir
	return m.Run()
}

var (
	program = sync.OnceValues(func() (string, error) { return buildProgram("comanda", false) })
	mutant  = sync.OnceValues(func() (string, error) { return buildProgram("comanda-mutants", true) })
)

// BugsOverlay returns the value of -overlay for a build with all seeded bugs.
var BugsOverlay = sync.OnceValues(func() (string, error) {
	dir, err := os.MkdirTemp(Builds, "overlay-") // another process may be writing its own
	if err != nil {
		return "", err
	}
	return bugs.Overlay(dir, treeRoot())
})

// Unoptimized is a flag for a build whose overlay changes a low package, so that nearly all of ours are compiled again.
// That takes far longer than the program then runs.
const Unoptimized = "-gcflags=comanda/...=-N -l -dwarf=false"

func buildProgram(name string, withBugs bool) (string, error) {
	if runtime.GOOS == "windows" {
		name += ".exe"
	}
	if !withBugs {
		return build(name, nil, "build", "comanda")
	}
	list, err := BugsOverlay()
	if err != nil {
		return "", err
	}
	return build(name, nil, "build", Unoptimized, "-overlay", list, "comanda")
}

// BuiltForWindows is the Windows program that `go VERB ARGS` makes, which is built when it is first asked for.
func BuiltForWindows(t testing.TB, name, verb string, args ...string) string {
	return Must(build(name, []string{"GOOS=windows", "GOARCH=amd64", "CGO_ENABLED=0"}, verb, args...))(t)
}

// build builds a program unless another process has done so. It leaves out the debugger's tables, which are half of linking.
func build(name string, env []string, verb string, args ...string) (string, error) {
	if err := dependOnTree(); err != nil {
		return "", err
	}
	exe := filepath.Join(Builds, name)
	lock := flock.New(exe + ".lock")
	if err := lock.Lock(); err != nil {
		return "", fmt.Errorf("lock the build of %s: %w", name, err)
	}
	defer lock.Close()
	if _, err := os.Stat(exe); err == nil {
		return exe, nil
	}
	partial := fmt.Sprint(exe, ".", os.Getpid()) // an interrupted build must not pass for the program
	cmd := exec.Command("go", verb, "-ldflags=-w", "-o", partial)
	cmd.Args = append(cmd.Args, args...)
	cmd.Env = append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return exe, os.Rename(partial, exe)
}

// dependOnTree lists every directory of the source. go test reuses a result until something changes that the test has
// imported or opened, and it does not see what a child `go build` reads.
func dependOnTree() error {
	return filepath.WalkDir(treeRoot(), func(_ string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && d.Name() == ".git" {
			return filepath.SkipDir
		}
		return nil
	})
}

// BuiltProgram is the program under test, which is built when it is first asked for.
func BuiltProgram(t testing.TB) string {
	if os.Getenv(bugs.Var) != "" {
		return BuiltMutant(t)
	}
	return Must(program())(t)
}

// BuiltMutant is the program with all seeded bugs.
func BuiltMutant(t testing.TB) string { return Must(mutant())(t) }
