package workflows

import (
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

func TestRefreshByFilterLeavesOutAnOvertakenRun(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	inChild := func(payload string) setup {
		child := workflow.Definition{Name: "child", Steps: withShipment(payload).steps}
		return setup{steps: []workflow.Step{{Name: "call", Workflow: "child", Undo: "recall"}}, children: []workflow.Definition{child}}
	}
	for name, with := range map[string]func(string) setup{"own step": withShipment, "step of a child": inChild} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, with(`error("typo")`))
			sc.begin()
			sc.Add(runTicket("alone", "{}"))
			sc.schedule("again", "cart-run")
			sc.Drain()
			sc.deploy(with("{}"))
			refresh := []string{"runs", "refresh", "--state", "running"}
			sc.refused("1 run left out, since its aggregate has a later run: cancel", refresh...)
			sc.do(append(refresh, "--yes")...)
			sc.Require("alone", "completed")
			sc.Require("run", "running")

			sc.refused("only by a refresh with a filter", "runs", "refresh", "1", "--ignore-later-runs")
			include := append(refresh, "--ignore-later-runs")
			sc.refused("has tried again: 1\n", include...)
			sc.byFilter(include...)
			sc.Drain()
			sc.Require("run", "completed")
		})
	}
}

func TestOvertakenRunPastItsPivotFinishes(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	with := func(payload string) setup {
		s := withShipment(payload)
		s.steps[1] = workflow.Step{Name: "charge", Effect: "charge", After: []string{"reserve"}, Pivot: true}
		return s
	}
	sc := newScene(t, with(`"wrong"`))
	sc.will("ship", refuses)
	sc.begin()
	sc.schedule("again", "cart-run")
	sc.deploy(with(`"right"`))
	sc.do("runs", "refresh", "--workflow", "checkout", "--yes")
	sc.byFilter("tickets", "retry", "--all")
	sc.Drain()
	sc.Require("run", "completed")
	sc.sent("ship", `"right"`)
}

// The further lookup would find no charge, and so lead to a send.
func TestRetryByFilterLeavesOutAnOvertakenRunWhoseLookupsAreSpent(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{effects: map[string]string{"charge": honoursNoKeys + "\n" + hasLookup}})
	sc.Add(runTicket("earlier", "{}")) // comanda tests a lookup with a finished ticket
	sc.Drain()
	sc.will("charge", fails)
	sc.willRespond("lookup", slices.Repeat([]response{{status: 500, body: "{}"}}, 100)...)
	sc.begin()
	sc.Advance(10 * day)
	charge := sc.Ticket("comanda.step:run:charge:0")
	if !charge.LookupsAreSpent() {
		t.Fatalf("the charge has lookups left: %+v", charge)
	}
	sc.willRespond("lookup")
	sc.schedule("again", "cart-run")
	sc.byFilter("tickets", "retry", "--all")
	sc.Advance(time.Hour)
	sc.waits("running", workflow.WaitsInDoubt, "charge")
	sc.byFilter("tickets", "retry", "--all", "--ignore-later-runs")
	sc.Advance(time.Hour)
	sc.Require("run", "completed")
}

func TestRunsAreFilteredByHTTPStatus(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{})
	sc.decline("unprocessable", "cart-1") // with 422
	sc.willRespond("charge", response{status: 402, body: `{"error":"declined"}`})
	sc.will("free", refuses)
	sc.begin()
	for filter, want := range map[string]int{
		"--status 402":                  1,
		"--status 422":                  2, // a charge, and the undo at which the other run waits
		"--status 422 --step charge":    1,
		"--status 422 --cause refused":  1,
		"--status 402 --cause refused":  0,
		"--status 402 --step reserve":   0,
		"--status 400 --cause rejected": 0,
	} {
		output := sc.command(append([]string{"runs", "list", "--json"}, strings.Fields(filter)...)...)
		got := strings.Count(output, `"idempotency_key"`)
		if got != want {
			t.Errorf("%s lists %d runs, want %d", filter, got, want)
		}
	}
	sc.refused("from 100 to 599", "runs", "list", "--status", "4xx")
	sc.refused("must not be empty", "runs", "rerun", "--state", "rolled_back", "--status", "")
}
