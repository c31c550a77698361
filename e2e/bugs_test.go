package e2e

import (
	"crypto/rand"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/bugs"
	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// sighting is a bug, and a test that must fail with it.
type sighting struct{ bug, test string }

// Each test that is to see a seeded bug passes without it, and fails with it.
func TestSeededBugs(t *testing.T) {
	testrun.Long(t, "seeded bugs")
	plain, onPostgres := map[string][]sighting{}, map[string][]sighting{} // by package
	packages := map[string]bool{}
	for _, b := range bugs.All {
		for _, test := range b.Tests {
			plain[test.Package] = append(plain[test.Package], sighting{b.Name, test.Name})
			packages[test.Package] = true
		}
		for _, test := range b.OnPostgres {
			onPostgres[test.Package] = append(onPostgres[test.Package], sighting{b.Name, test.Name})
			packages[test.Package] = true
		}
	}
	for _, pkg := range slices.Sorted(maps.Keys(packages)) {
		t.Run(path.Base(pkg), func(t *testing.T) {
			exe := testsWithBugs(t, pkg)
			seeBugs(t, exe, pkg, nil, plain[pkg])
			if len(onPostgres[pkg]) == 0 {
				return
			}
			t.Run("on PostgreSQL", func(t *testing.T) { seeBugs(t, exe, pkg, schemasForFiles(t), onPostgres[pkg]) })
		})
	}
}

// schemasForFiles is the environment in which tests get a schema of PostgreSQL in place of each file.
func schemasForFiles(t *testing.T) []string {
	url, pool := pgtest.Database(t), "test_"+strings.ToLower(rand.Text())
	t.Cleanup(func() { pgtest.DropPool(t, pool) })
	return []string{pgtest.EngineVar + "=postgres", pgtest.Var + "=" + url, pgtest.PoolVar + "=" + pool}
}

func seeBugs(t *testing.T, exe, pkg string, env []string, sightings []sighting) {
	t.Run(bugs.None, func(t *testing.T) {
		t.Parallel()
		var tests []string
		for _, s := range sightings {
			tests = append(tests, s.test)
		}
		if out, err := runWithBug(t, exe, pkg, bugs.None, env, tests...); err != nil {
			t.Errorf("these tests fail without a bug, so their failure with one says nothing: %v\n%s", err, out)
		}
	})
	for _, s := range sightings {
		t.Run(s.bug, func(t *testing.T) {
			t.Parallel()
			out, err := runWithBug(t, exe, pkg, s.bug, env, s.test)
			failed := strings.Contains(out, "--- FAIL: "+s.test)
			panicked := strings.Contains("\n"+out, "\npanic: ")
			if err == nil || (!failed && !panicked) {
				t.Errorf("%s does not see it: %v\n%s", s.test, err, out)
			}
		})
	}
}

// testsWithBugs builds the tests of a package with all bugs.
func testsWithBugs(t *testing.T, pkg string) (exe string) {
	t.Helper()
	if pkg == "e2e" { // these tests drive the program, and BuiltProgram gives them the one with the bugs
		e2etest.BuiltMutant(t)
		return must(os.Executable())(t)
	}
	exe = filepath.Join(t.TempDir(), "bugs.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-tags=integration", "-ldflags=-w", e2etest.Unoptimized, "-overlay", must(e2etest.BugsOverlay())(t), "-o", exe, "comanda/"+pkg)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", build, err, out)
	}
	return exe
}

func runWithBug(t *testing.T, exe, pkg, bug string, env []string, tests ...string) (string, error) {
	cmd := exec.CommandContext(t.Context(), exe, "-test.timeout=10m", "-test.run=^("+strings.Join(tests, "|")+")$")
	cmd.Dir = filepath.Join("..", pkg)
	cmd.Env = append(os.Environ(), bugs.Var+"="+bug, e2etest.BuildsVar+"="+e2etest.Builds)
	cmd.Env = append(cmd.Env, env...)
	cmd.Env = append(cmd.Env, "TMPDIR="+t.TempDir()) // a test that panics removes nothing
	out, err := cmd.CombinedOutput()
	return string(out), err
}
