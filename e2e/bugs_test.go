package e2e

import (
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/bugs"
	"comanda/store/testrun"
)

// sighting is a bug, and a test that must fail with it.
type sighting struct{ bug, test string }

// Each test that is to see a seeded bug passes without it, and fails with it.
func TestSeededBugs(t *testing.T) {
	testrun.Long(t, "seeded bugs")
	byPackage := map[string][]sighting{}
	for _, b := range bugs.All {
		for _, test := range b.Tests {
			byPackage[test.Package] = append(byPackage[test.Package], sighting{b.Name, test.Name})
		}
	}
	for _, pkg := range slices.Sorted(maps.Keys(byPackage)) {
		t.Run(path.Base(pkg), func(t *testing.T) { seeBugs(t, pkg, byPackage[pkg]) })
	}
}

func seeBugs(t *testing.T, pkg string, sightings []sighting) {
	exe := testsWithBugs(t, pkg)
	t.Run(bugs.None, func(t *testing.T) {
		t.Parallel()
		var tests []string
		for _, s := range sightings {
			tests = append(tests, s.test)
		}
		if out, err := runWithBug(t, exe, pkg, bugs.None, tests...); err != nil {
			t.Errorf("these tests fail without a bug, so their failure with one says nothing: %v\n%s", err, out)
		}
	})
	for _, s := range sightings {
		t.Run(s.bug, func(t *testing.T) {
			t.Parallel()
			out, err := runWithBug(t, exe, pkg, s.bug, s.test)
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
	if pkg == "e2e" { // these tests drive the program, and builtProgram gives them the one with the bugs
		builtMutant(t)
		return must(os.Executable())(t)
	}
	exe = filepath.Join(t.TempDir(), "bugs.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-ldflags=-w", "-overlay", must(bugsOverlay())(t), "-o", exe, "comanda/"+pkg)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", build, err, out)
	}
	return exe
}

func runWithBug(t *testing.T, exe, pkg, bug string, tests ...string) (string, error) {
	cmd := exec.CommandContext(t.Context(), exe, "-test.timeout=10m", "-test.run=^("+strings.Join(tests, "|")+")$")
	cmd.Dir = filepath.Join("..", pkg)
	cmd.Env = append(os.Environ(), bugs.Var+"="+bug, buildsVar+"="+builds)
	cmd.Env = append(cmd.Env, "TMPDIR="+t.TempDir()) // a test that panics removes nothing
	out, err := cmd.CombinedOutput()
	return string(out), err
}
