package workflows

import (
	"strings"
	"testing"

	"comanda/schema/workflow"
)

func TestRunIsPrunedWholeAndItsKeyStays(t *testing.T) {
	t.Parallel()
	steps := checkout()
	steps[1].Delay = "50d"
	sc := newScene(t, setup{steps: steps, others: `keep = "1h"`})
	pruneLeaves := func(days string, want int) {
		t.Helper()
		sc.command("prune", "--yes", "--trust-clock", "--bodies-days", days, "--tickets-days", days)
		if got := len(sc.Tickets("")); got != want {
			t.Fatalf("%d tickets are left, want %d", got, want)
		}
	}
	sc.begin()
	sc.Advance(40 * day)
	pruneLeaves("30", 3) // it has not ended

	sc.Advance(20 * day)
	sc.ends("completed", "reserve charge ship")
	pruneLeaves("30", 4) // it has ended 10 days ago

	sc.Advance(30 * day)
	pruneLeaves("30", 0)
	var rows int
	check(t, sc.DB().QueryRow(`SELECT (SELECT count(*) FROM runs) + (SELECT count(*) FROM run_steps)`).Scan(&rows))
	if rows != 0 {
		t.Errorf("%d rows of the run are left", rows)
	}

	sc.begin()
	sc.got("reserve charge ship")
}

func TestForgetReachesInputsAndResults(t *testing.T) {
	t.Parallel()
	const personal = `{"customer_id":"CUS-7","email":"ana@shop.example"}`
	for name, c := range map[string]struct{ input, result string }{
		"the input names the customer": {personal, `{"id":"1","to":"ana@shop.example"}`},
		"only a result does":           {`{"email":"ana@shop.example"}`, personal},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{others: asFunc, steps: []workflow.Step{
				{Name: "reserve", Effect: "reserve", Each: `[.input.email]`, Payload: `{}`, Undo: "free"},
				{Name: "ship", Effect: "ship", After: []string{"reserve"}, Payload: `{label: .input.email}`},
			}})
			sc.results["comanda.step:run:reserve:0"] = c.result
			sc.Add(runTicket("run", c.input))
			sc.Add(runTicket("other", `{"email":"bea@shop.example"}`))
			sc.Drain()
			sc.RequireDone("run")

			sc.command("forget", "CUS-7", "--yes")
			var stored string
			check(t, sc.DB().QueryRow(`SELECT (SELECT group_concat(payload || coalesce(CAST(wire_body AS TEXT), '')) FROM outbox)
				|| (SELECT group_concat(element || coalesce(result, '')) FROM run_steps)`).Scan(&stored))
			if strings.Contains(stored, "ana@") || !strings.Contains(stored, "bea@") {
				t.Errorf("the file has %s", stored)
			}
		})
	}
}

func TestStepLosesItsRequestOnceItsRunHasEnded(t *testing.T) {
	t.Parallel()
	steps := checkout()
	steps[2].Delay = "40d"
	sc := newScene(t, setup{steps: steps})
	pruneLeaves := func(want string) {
		t.Helper()
		sc.command("prune", "--yes", "--trust-clock")
		var got string
		check(t, sc.DB().QueryRow(`SELECT coalesce(group_concat(effect_type, ' ' ORDER BY id), '') FROM outbox WHERE wire_body IS NOT NULL`).Scan(&got))
		if got != want {
			t.Fatalf("%q have their requests, want %q", got, want)
		}
	}
	sc.will("charge", losesResponse)
	sc.will("ship", refuses)
	sc.begin()
	sc.Advance(35 * day)
	pruneLeaves("reserve charge") // the run has not ended

	sc.Advance(10 * day)
	sc.ends("rolled_back", "reserve charge void free")
	pruneLeaves("ship void free") // these are five days old

	sc.Advance(30 * day)
	stored, receipt := sc.texts(), sc.command("receipt", "cart-run")
	pruneLeaves("")
	if sc.texts() != stored {
		t.Errorf("the run had %s\nand has %s", stored, sc.texts())
	}
	if after := sc.command("receipt", "cart-run"); after != receipt {
		t.Errorf("the receipt was\n%s\nand is\n%s", receipt, after)
	}
	sc.byFilter("runs", "rerun", sc.runID("run"))
	sc.Drain()
	sc.did("reserve charge void free reserve charge")
}
