package workflows

import (
	"encoding/json"
	"testing"
	"time"

	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
	"comanda/store/runs"
)

const positionWorkflows = `
workflow.signal.step = [{ name = "wait", signal = "go" }]
workflow.delay.step = [{ name = "wait", effect = "ship", delay = "1d" }]
workflow.child_running.step = [{ name = "call", workflow = "delay" }]
workflow.paused.step = [{ name = "recall", effect = "recall" }]
workflow.timeout.step = [{ name = "wait", signal = "go", timeout = "1s" }]
workflow.fail_when.step = [{ name = "ship", effect = "ship", fail-when = "true" }]
workflow.deadline = { deadline = "1s", step = [{ name = "wait", signal = "go" }] }
workflow.expression.step = [{ name = "ship", effect = "ship", payload = "error" }]
workflow.discarded.step = [{ name = "void", effect = "void" }]
workflow.rejected.step = [{ name = "charge", effect = "charge", undo = "void" }]
workflow.backoff.step = [{ name = "free", effect = "free" }]
`

// Each workflow is called like the cause with which its run stands.
func TestListsSayWhereEachRunStands(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{settings: positionWorkflows})
	steps := map[string]string{"signal": "wait", "child_running": "call", "paused": "recall", "timeout": "wait", "fail_when": "ship",
		"deadline": "", "expression": "ship", "discarded": "void", "rejected": "charge"}
	start := func(name string) {
		sc.Add(enqueue.Ticket{Type: name, Key: name, AggregateID: name, Payload: []byte("{}")})
	}
	sc.command("targets", "pause", "recall")
	sc.will("charge", refuses)
	sc.will("void", refuses)
	sc.will("free", fails)
	for name := range steps {
		start(name)
	}
	sc.Advance(time.Minute)
	sc.command("tickets", "discard", sc.id("void"), "--reason", "test")
	start("backoff")
	sc.Drain()
	steps["backoff"] = "free"
	steps["delay"] = "wait" // the child

	list := func(filter ...string) (runs []runs.Run) {
		check(t, json.Unmarshal([]byte(sc.command(append([]string{"runs", "list", "--json"}, filter...)...)), &runs))
		return runs
	}
	for cause, step := range steps {
		all := list("--cause", cause, "--step", step)
		if len(all) != 1 || all[0].Workflow != cause || *all[0].At != (runs.RunPosition{Step: step, Cause: cause}) {
			t.Errorf("the cause %s at %q lists %+v", cause, step, all)
		}
	}
	if runs := list("--step", "wait"); len(runs) != 3 {
		t.Errorf("the step alone lists %+v", runs)
	}
	sc.prints("at wait: signal", "runs", "list")
	sc.refused("there is no cause", "runs", "list", "--cause", "signl")

	sc.byFilter("runs", "cancel", "--step", "wait", "--cause", "signal", "--since", "1h")
	sc.Drain()
	sc.hasRuns(1, "state = 'cancelled' AND workflow = 'signal'")
	sc.hasRuns(2, "state = 'cancelled'")
}
