//go:build integration

package released

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/e2e/internal/e2etest"
	"comanda/handlers/ops/changelog"
	"comanda/store/lab/testrun"
)

// neededSteps takes the output of `upgrade --check --json`, and returns the subjects of each needed step.
func neededSteps(t *testing.T, output string) map[string][]string {
	t.Helper()
	var check struct{ Changelog []changelog.Step }
	must(0, json.Unmarshal([]byte(output), &check))(t)
	needed := map[string][]string{}
	for _, step := range check.Changelog {
		if step.IsNeeded {
			needed[step.Name] = step.Subjects
		}
	}
	return needed
}

// checkSteps wants `upgrade --check` to name exactly these steps as needed. It must read the database without settings too.
func (s *oldShop) checkSteps(want []string) {
	s.t.Helper()
	if needed := neededSteps(s.t, s.run("upgrade", "--check", "--json")); needed["unread"] != nil {
		s.t.Errorf("the check can't read the database: %q", needed["unread"])
	}
	s.writeSettings(oldGateway)
	var got []string
	for name := range neededSteps(s.t, s.run("upgrade", "--check", "--json", "--config", s.Beside(".toml"))) {
		got = append(got, name)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.t.Errorf("the check names the steps %q, want %q", got, want)
	}
}

// A user of dbf2de4e who reads no manual learns from the check what TestChecklistFinishesReleasedRuns does.
func TestCheckNamesTheChecklist(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	c := newCheckouts(t, e2etest.BuiltProgram(t), map[string]string{"ship": `key-ttl = "24h"`})
	e2etest.UnpackInPlace(t, checklistFile, c.File)

	want := map[string][]string{
		"login":   {},
		"key-ttl": {"reserve", "free", "charge", "label"},
	}
	got := neededSteps(t, c.run("upgrade", "--check", "--json"))
	if failures := got["absent-member"]; len(failures) != 1 || !strings.Contains(failures[0], ".input has no member coupon") {
		t.Errorf("the failing expressions are %q", failures)
	}
	delete(got, "absent-member")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the needed steps (-want +got):\n%s", diff)
	}

	for _, command := range [][]string{{"upgrade", "--check"}, {"upgrade"}} {
		text := strings.Join(strings.Fields(c.run(command...)), " ")
		for _, words := range []string{"Add `key-ttl = \"24h\"`", "comanda token add", "get 401", "own-state: if", "on-202: if", "[reserve, charge, label]"} {
			if !strings.Contains(text, words) {
				t.Errorf("%s lacks %q:\n%s", command, words, text)
			}
		}
		if strings.Contains(text, ".md") {
			t.Errorf("%s shows a link that a terminal can't follow:\n%s", command, text)
		}
	}
	if needed := neededSteps(t, c.run("upgrade", "--check", "--json")); needed["login"] != nil || needed["key-ttl"] != nil {
		t.Errorf("after the upgrade, the check still names %v", needed)
	}
}

// An owner of 155f2836 who only replaces the program learns from its first start what the settings need.
func TestFirstStartNamesTheSteps(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	r := bookReleases[slices.IndexFunc(bookReleases, func(r bookRelease) bool { return r.commit == "155f2836" })]
	old := func() *oldShop {
		s, _ := r.shop(t, bookFileAnswers)
		e2etest.UnpackInPlace(t, r.path(t, bookFile), s.File)
		s.settings = strings.Replace(s.settings, "effect = 'survey',", "effect = 'survey', when = '.steps.ship != null and .input.polite',", 1)
		s.writeSettings(oldGateway)
		return s
	}
	s := old()
	s.noRelay = true
	logOfStart := func() string {
		s.open(oldGateway)
		defer s.close()
		s.server.Mu.Lock()
		defer s.server.Mu.Unlock()
		return strings.Join(s.server.Tail, "\n")
	}
	first, second := logOfStart(), logOfStart()
	_, migrate, _ := e2etest.Run(t, []string{"COMANDA_MACHINE=" + oldMachine}, s.Exe, "migrate", "--db", old().File)

	for what, log := range map[string]string{"the first start": first, "migrate": migrate} {
		for _, want := range []string{"absent-member", "polite", "Add `?`", "watermark"} {
			if !strings.Contains(log, want) {
				t.Errorf("%s does not say %q:\n%s", what, want, log)
			}
		}
	}
	if strings.Contains(second, "of the upgrade") || strings.Contains(second, "absent-member") {
		t.Errorf("the second start names steps:\n%s", second)
	}
}

// The runs of 155f2836 are replayed too, although that release has checked some members.
func TestCheckReplaysTheRunsOfTheLastRelease(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	r := bookReleases[slices.IndexFunc(bookReleases, func(r bookRelease) bool { return r.commit == "155f2836" })]
	s, _ := r.shop(t, bookFileAnswers)
	e2etest.UnpackInPlace(t, r.path(t, bookFile), s.File)
	s.settings = strings.Replace(s.settings, "effect = 'survey',", "effect = 'survey', when = '.steps.ship != null and .input.polite',", 1)
	s.writeSettings(oldGateway)

	failures := neededSteps(t, s.run("upgrade", "--check", "--json"))["absent-member"]
	if len(failures) != 1 || !strings.Contains(failures[0], "order: survey: ERROR") || !strings.Contains(failures[0], "polite") {
		t.Errorf("the failing expressions are %q", failures)
	}
}
