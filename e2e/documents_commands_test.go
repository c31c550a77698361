package e2e

import (
	"path"
	"regexp"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
)

// Every `go test PACKAGE -run NAME` of a page selects a test, and skips none. Go would pass in both cases.
func TestDocumentsRunRealTests(t *testing.T) {
	declared := declaredTests(t, treeFiles(t, "_test.go")...)
	for _, page := range documents(t) {
		for _, command := range testCommands(e2etest.ReadText(t, page)) {
			selected := command.selects(declared)
			if len(selected) == 0 {
				t.Errorf("%s runs %s in %s, which has no such test with the tags %q", page, command.pattern, command.pkg, command.tags)
			}
			for _, test := range selected {
				if command.skips(test) {
					t.Errorf("%s has a command that skips %s: put COMANDA_TEST=all in front", page, test.name)
				}
			}
		}
	}
}

// declaredTest is a test function of the tree.
type declaredTest struct {
	name     string
	pkg      string // such as "./store"
	needsTag bool   // its file is built only with the tag integration
	gate     string // "Slow" or "Long" if its own body calls that function of testrun unconditionally
}

var (
	testFunction   = regexp.MustCompile(`(?m)^func (Test\w+)\(.*\n((?:\t.*\n|\n)*)`)
	testGate       = regexp.MustCompile(`(?m)^\ttestrun\.(Slow|Long)\(`)
	integrationTag = regexp.MustCompile(`(?m)^//go:build integration\b`)
)

// declaredTests reads the tests of files, whose paths begin with "../".
func declaredTests(t *testing.T, files ...string) (all []declaredTest) {
	t.Helper()
	for _, file := range files {
		source := e2etest.ReadText(t, file)
		needsTag := integrationTag.MatchString(source)
		for _, function := range testFunction.FindAllStringSubmatch(source, -1) {
			test := declaredTest{name: function[1], pkg: strings.TrimPrefix(path.Dir(file), "."), needsTag: needsTag}
			gate := testGate.FindStringSubmatch(function[2])
			if gate != nil {
				test.gate = gate[1]
			}
			all = append(all, test)
		}
	}
	return all
}

// testCommand is a `go test` of a page, for one of its packages and one alternative of its -run.
type testCommand struct {
	level   string // the value of COMANDA_TEST
	tags    string
	pkg     string // such as "./store" or "./store/..."
	pattern *regexp.Regexp
}

var goTest = regexp.MustCompile(`(?:COMANDA_TEST=(\w+) )?go test (?:-tags (\w+) )?((?:\./\w\S* )+)(?:-timeout \w+ )?-run '?([\w|\\$]+)`)

// testCommands finds the commands of a page. A page may tell its reader once to export the level.
func testCommands(page string) (all []testCommand) {
	for _, m := range goTest.FindAllStringSubmatch(page, -1) {
		level := m[1]
		if level == "" && strings.Contains(page, "export COMANDA_TEST=all") {
			level = "all"
		}
		patterns := strings.ReplaceAll(m[4], `\`, "") // a table escapes its bars
		for pkg := range strings.FieldsSeq(m[3]) {
			for pattern := range strings.SplitSeq(patterns, "|") {
				all = append(all, testCommand{level: level, tags: m[2], pkg: pkg, pattern: regexp.MustCompile(pattern)})
			}
		}
	}
	return all
}

// selects returns the tests that the command builds and starts.
func (c testCommand) selects(declared []declaredTest) (selected []declaredTest) {
	root, isRecursive := strings.CutSuffix(c.pkg, "/...")
	for _, test := range declared {
		isBelow := isRecursive && strings.HasPrefix(test.pkg, root+"/")
		isInPackage := test.pkg == root || isBelow
		isBuilt := !test.needsTag || c.tags == "integration"
		if isInPackage && isBuilt && c.pattern.MatchString(test.name) {
			selected = append(selected, test)
		}
	}
	return selected
}

// skips follows the levels of package testrun.
func (c testCommand) skips(test declaredTest) bool {
	switch c.level {
	case "all", "full":
		return false
	case "slow":
		return test.gate == "Long"
	}
	return test.gate != ""
}
