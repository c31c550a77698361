package e2e

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/testrun"
)

// Most tests of handlers check a page, a route or a command, and run the same SQL as their neighbours. On PostgreSQL each costs
// several times as much as on a file, since its sessions start with cold caches. So TestConformance records the statements
// of every such test on SQLite, and repeats only as many tests as it takes to run each statement.

// testsPerStatement is how many tests run a statement on PostgreSQL, if so many reach it. A second one brings other values.
const testsPerStatement = 2

// postgresMatters matches the source of a test that is always repeated: it asks which database it is on, or has bytes that
// PostgreSQL refuses in a text.
var postgresMatters = regexp.MustCompile(`pgtest\.|OnServer\(|\\x00|\\u0000|%00|\\xff`)

// redundantTests names the tests of these packages of handlers that would run no SQL of their own on PostgreSQL.
func redundantTests(t *testing.T, packages []string) (names []string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"test", "-json", "-vet=off", "-count=1", skipFlag(costlyOnPostgres)}, packages...)...)
	cmd.Env = append(os.Environ(), testrun.Var+"=slow", "COMANDA_TEST_STATEMENTS=1", "COMANDA_TEST_POSTGRES=")
	out, err := cmd.Output()
	if err != nil {
		t.Logf("on SQLite: %v. The tests that failed are repeated too, and other runs report them", err)
	}
	statements := statementsByTest(out)

	isNeeded, declarations := map[string]bool{}, map[string]int{}
	for _, file := range treeFiles(t, "_test.go") {
		source := e2etest.ReadText(t, file)
		branchesOnDatabase := strings.Contains(source, "pgtest.On()") // perhaps in a helper
		for _, function := range testFunction.FindAllStringSubmatch(source, -1) {
			name, body := function[1], function[2]
			declarations[name]++
			isAmbiguous := declarations[name] > 1            // go test -skip takes names, whatever their package
			isConcurrent := strings.Contains(name, "AtOnce") // the two databases lock differently
			isNeeded[name] = isAmbiguous || isConcurrent || branchesOnDatabase || postgresMatters.MatchString(body)
		}
	}
	return redundant(statements, isNeeded)
}

// statementsByTest reads the output of go test -json. It returns the statements of each top-level test that has passed. One
// with a skipped part is left out, since it may run that part on PostgreSQL.
func statementsByTest(out []byte) map[string]map[string]bool {
	recorded, passed := map[string]map[string]bool{}, map[string]map[string]bool{}
	hasSkipped := map[string]bool{}
	for line := range bytes.Lines(out) {
		var e struct{ Action, Test, Key, Value string }
		err := json.Unmarshal(line, &e)
		if err != nil || e.Test == "" {
			continue
		}
		top, _, isSubtest := strings.Cut(e.Test, "/")
		if recorded[top] == nil {
			recorded[top] = map[string]bool{}
		}
		switch {
		case e.Action == "attr" && e.Key == "statement":
			recorded[top][e.Value] = true
		case e.Action == "skip":
			hasSkipped[top] = true
		case e.Action == "pass" && !isSubtest && !hasSkipped[top]:
			passed[top] = recorded[top]
		}
	}
	return passed
}

// redundant returns the tests that a greedy set cover of the statements leaves over. The cover begins with the needed tests.
func redundant(statements map[string]map[string]bool, isNeeded map[string]bool) (rest []string) {
	timesRun := map[string]int{}
	choose := func(test string) {
		for statement := range statements[test] {
			timesRun[statement]++
		}
	}
	for _, test := range slices.Sorted(maps.Keys(statements)) {
		if isNeeded[test] {
			choose(test)
		} else {
			rest = append(rest, test)
		}
	}
	for {
		best, bestGain := 0, 0
		for i, test := range rest {
			gain := 0
			for statement := range statements[test] {
				if timesRun[statement] < testsPerStatement {
					gain++
				}
			}
			if gain > bestGain {
				best, bestGain = i, gain
			}
		}
		if bestGain == 0 {
			return rest
		}
		choose(rest[best])
		rest = slices.Delete(rest, best, best+1)
	}
}

func TestOnlyTestsWithoutOwnSQLAreLeftOut(t *testing.T) {
	var out bytes.Buffer
	events := json.NewEncoder(&out)
	ran := func(test, end string, attributes ...string) {
		for _, attribute := range attributes {
			key, value, _ := strings.Cut(attribute, "=")
			_ = events.Encode(map[string]string{"Action": "attr", "Test": test + "/part", "Key": key, "Value": value})
		}
		_ = events.Encode(map[string]string{"Action": "pass", "Test": test + "/part"})
		_ = events.Encode(map[string]string{"Action": end, "Test": test})
	}
	ran("AFailed", "fail", "statement=common", "statement=rare")
	ran("ASkipped", "skip", "statement=common", "statement=rare")
	ran("APartSkipped/file", "skip")
	ran("APartSkipped", "pass")
	ran("Common", "pass", "statement=common")
	ran("Needed", "pass", "statement=common")
	ran("NoDatabase", "pass")
	ran("Rare1", "pass", "statement=common", "statement=rare")
	ran("Rare2", "pass", "statement=rare")
	ran("Rare3", "pass", "statement=rare")
	ran("Unique", "pass", "statement=unique")

	got := redundant(statementsByTest(out.Bytes()), map[string]bool{"Needed": true})
	want := []string{"Common", "NoDatabase", "Rare3"}
	if !slices.Equal(got, want) {
		t.Errorf("left out %q, want %q", got, want)
	}
}
