package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
)

func gateTests(t *testing.T) []string {
	return regexp.MustCompile(`(?m)^Test.*`).FindAllString(e2etest.ReadText(t, "../.ci/gate-tests"), -1)
}

// go test passes when -run matches nothing, so a renamed test would leave the gate unnoticed.
func TestGateNamesRealTests(t *testing.T) {
	declared := map[string]int{}
	for _, path := range treeFiles(t, "_test.go") {
		for _, function := range strings.Split(e2etest.ReadText(t, path), "\nfunc ") {
			name, _, _ := strings.Cut(function, "(")
			declared[name]++
		}
	}
	for _, name := range gateTests(t) {
		if declared[name] != 1 {
			t.Errorf(".ci/gate-tests lists %q, and %d tests have that name", name, declared[name])
		}
	}
}

func TestGateHasTheStoresRules(t *testing.T) {
	rules := regexp.MustCompile(`(?m)^\| \d+ \|.*Test.*`).FindAllString(e2etest.ReadText(t, "../store/DESIGN.md"), -1)
	if len(rules) != 10 {
		t.Fatalf("store/DESIGN.md has %d rules with a test, want 10", len(rules))
	}
	listed := gateTests(t)
	for _, name := range regexp.MustCompile(`Test\w+`).FindAllString(strings.Join(rules, "\n"), -1) {
		if !slices.Contains(listed, name) {
			t.Errorf("%s guards a rule of the store, and .ci/gate-tests lacks it", name)
		}
	}
}
