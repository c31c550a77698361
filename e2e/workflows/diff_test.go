package workflows

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/diff"
	"comanda/store/lab/testrun"
)

// diff runs the command with the settings of s, and requires an exit code and some parts of its output.
func (sc *scene) diff(s setup, exitCode string, parts ...string) (output string) {
	sc.t.Helper()
	output, err := sc.Command("diff", "--config", settingsFile(sc.t, sc.options(s).Settings))
	gotCode := "0"
	if err != nil {
		gotCode, _, _ = strings.Cut(strings.TrimPrefix(err.Error(), "exit code "), ":")
		output += err.Error()
	}
	isMissing := func(part string) bool { return !strings.Contains(output, part) }
	if gotCode != exitCode || slices.ContainsFunc(parts, isMissing) {
		sc.t.Fatalf("want exit code %s and %q, got %s:\n%s", exitCode, parts, gotCode, output)
	}
	return output
}

func changed(steps []workflow.Step, change func([]workflow.Step)) setup {
	change(steps)
	return setup{steps: steps}
}

func TestDiffShowsADeployAndChangesNothing(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{steps: approved()})
	sc.begin()
	sc.diff(setup{steps: approved()}, "0", "no workflow has changed")
	sc.Stop()
	version := func() (n int) {
		check(t, sc.DB().QueryRow(`SELECT value FROM sequence`).Scan(&n))
		return n
	}
	before := version()

	next := changed(append(approved(), workflow.Step{Name: "survey", Effect: "recall", After: []string{"ship"}}), func(s []workflow.Step) {
		s[1].UndoPayload = `.input + {reason: "not shipped"}`
		s[2].Payload = `{total: (.input.total * 100)}`
	})
	sc.diff(next, "0", `workflow checkout has changed
  step charge: undo-payload
  step ship: payload
  step survey is new
a refresh would take 1 of 1 unfinished run
in a replay of 1 run
  undo of charge: .reason differs in 1 run; run 1: absent → "not shipped"
  ship: .total differs in 1 run; run 1: 12 → 1200
  survey: newly happens in 1 run; run 1: {"total":12}
`)
	sc.diff(setup{lacksWorkflows: true}, "0", "workflow checkout is removed", "1 unfinished run")
	sc.got("reserve charge")
	if version() != before {
		t.Error("diff has written to the database")
	}
}

func TestDiffFindsWhatWouldGoWrong(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{steps: approved()})
	sc.begin()
	with := func(change func([]workflow.Step)) setup { return changed(approved(), change) }
	sc.diff(with(func(s []workflow.Step) { s[1].UndoPayload = ".result.idd" }), "1", "undo of charge: ERROR in 1 run", `did you mean "id"`)
	sc.diff(with(func(s []workflow.Step) { s[2].When = ".input.total > 100" }), "0", "ship: no longer happens in 1 run")
	sc.diff(with(func(s []workflow.Step) { s[1].FailWhen = `.result.id != "ok"` }), "0", "charge: fail-when newly fails the step", "ship: no longer happens")
	sc.diff(with(func(s []workflow.Step) { s[2].Payload = ".steps.approval.by" }), "0", "ship: not replayed in 1 run, for lack of a fitting result of approval")
	sc.diff(with(func(s []workflow.Step) { s[2].Payload = ".steps.nothing" }), "2", "there is no such step")
	sc.diff(with(func(s []workflow.Step) { s[2].Effect = "unknown" }), "2", "unknown")

	output := sc.diff(with(func(s []workflow.Step) { s[0].Result = "{id: .result.code}" }), "1", "a refresh would take 0 of 1",
		"1 run, such as run 1: step reserve has begun, and its key result has changed",
		"reserve: its results can't be replayed, since its key result has changed", "charge: not replayed in 1 run")
	if strings.Contains(output, "differs") || strings.Contains(output, "ERROR") {
		t.Errorf("a result was invented:\n%s", output)
	}
}

func TestDiffMasksItsExamples(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{})
	sc.Add(runTicket("run", `{"mail":"ana@example.com","card":"4111 1111 1111 1111","to":{"bob@example.com":1}}`))
	sc.Drain()
	output := sc.diff(changed(checkout(), func(s []workflow.Step) {
		s[0].UndoPayload = ".input.mail + 1"
		s[2].Payload = "{to: {}}"
	}), "1", `.mail differs in 1 run; run 1: "•••" → absent`, "ERROR")
	if strings.Contains(output, "example") || strings.Contains(output, "4111") {
		t.Errorf("the report has personal data:\n%s", output)
	}
}

func TestDiffCountsOvertakenAndErasedRuns(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, waitsAtShip(nil))
	sc.will("ship", refuses)
	sc.begin()
	later := runTicket("later", `{"total":12}`)
	later.AggregateID = "cart-run"
	sc.Add(later)
	forgotten := runTicket("forgotten", `{"customer_id":"CUS-7"}`)
	forgotten.AggregateID = "CUS-7"
	sc.Add(forgotten)
	sc.Drain()
	sc.command("forget", "CUS-7", "--yes")

	settings := sc.options(waitsAtShip(func(s *workflow.Step) { s.Payload = "{total: .input.total, new: true}" })).Settings
	w := diffOf(t, sc.Box, settings).Workflows[0]
	if w.Refresh.Unfinished != 1 || w.Refresh.Overtaken != 1 || w.Replay.Runs != 2 || w.Replay.Erased != 1 || len(w.Replay.Errors()) > 0 {
		t.Errorf("the report is %+v", w)
	}
	newest := diffOf(t, sc.Box, settings, "--runs", "2").Workflows[0].Replay
	if newest.Runs != 1 || newest.Findings[0].Kind != diff.MemberChanged || newest.Findings[0].Example.Run != sc.Run("later").ID {
		t.Errorf("with two runs, the replay is %+v", newest)
	}
}

func TestOldDefinitionIsVisible(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{steps: approved(), hasConsole: true})
	sc.begin()
	page := func(path string) string {
		request, response := httptest.NewRequest("GET", "http://127.0.0.1"+path, nil), httptest.NewRecorder()
		request.RemoteAddr = "127.0.0.1:1"
		sc.Handler().ServeHTTP(response, request)
		return response.Body.String()
	}
	command := func(args ...string) string {
		output, _ := sc.Command(args...) // the doctor dislikes a test's settings
		return output
	}
	shows := func(want bool) {
		t.Helper()
		for text, where := range map[string]string{
			"an old definition in 1 unfinished run":              command("doctor"),
			"; old definition":                                   command("runs", "list"),
			"it has an old definition":                           command("runs", "show", "1"),
			`"old_definition":true`:                              page("/api/runs"),
			`"old_definition":true,"summary"`:                    page("/api/runs/1"),
			">old definition</span>":                             page("/runs"),
			"still has an old definition":                        page("/runs/1"),
			"Runs with an old definition":                        page("/trend?name=checkout"),
			`comanda_runs_old_definition{workflow="checkout"} 1`: page("/metrics"),
		} {
			if strings.Contains(where, text) != want {
				t.Errorf("want %q: %t, in\n%.3000s", text, want, where)
			}
		}
	}
	shows(false)
	deployRecallAs := func(step int) {
		s := changed(approved(), func(s []workflow.Step) { s[step].Effect = "recall" })
		s.hasConsole = true
		sc.deploy(s)
	}
	deployRecallAs(1)
	shows(true)
	for _, path := range []string{"/runs/1", "/runs/matching?workflow=checkout&do=refresh"} {
		if !strings.Contains(page(path), "Step charge has begun, and its key effect has changed.") {
			t.Errorf("%s does not say why the run stays", path)
		}
	}
	deployRecallAs(2)
	sc.do("runs", "refresh", "1")
	shows(false)
}

func TestDiffSeesWhatNoKeyOfAWorkflowShows(t *testing.T) {
	t.Parallel()
	parentOf := func(output string) setup {
		return setup{
			steps: []workflow.Step{{Name: "line", Workflow: "line"}, {Name: "ship", Effect: "ship", After: []string{"line"}, Payload: ".steps.line.code"},
				{Name: "charge", Effect: "charge"}},
			children: []workflow.Definition{{Name: "line", Output: output, Steps: []workflow.Step{{Name: "reserve", Effect: "reserve"}}}},
		}
	}
	sc := newScene(t, parentOf("{code: 1}"))
	sc.begin()
	sc.diff(parentOf("{id: 1}"), "0", "workflow checkout is unchanged", "ship: not replayed in 1 run, for lack of a fitting result of line")
	reordered := parentOf("{code: 1}")
	slices.Reverse(reordered.steps)
	sc.diff(reordered, "0", "only the order of its steps")
}

func TestDiffHidesCredentials(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{})
	sc.begin()
	next := changed(checkout(), func(s []workflow.Step) {
		s[1].Payload = `{password: "sesame", logins: [{apiKey: "sesame", user: "ana"}]}`
	})
	if output := sc.diff(next, "0", ".password differs", `"user":"ana"`); strings.Contains(output, "sesame") {
		t.Error(output)
	}
}
