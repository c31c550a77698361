package store

import (
	"fmt"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// startTree starts a run of flow, whose children are of the workflow "line".
func startTree(t *testing.T, flow workflow.Definition, line workflow.Definition) family {
	flow.Name, line.Name = "flow", "line"
	f := family{startFlowOf(t, flow, "{}")}
	update(t, f.db, func(tx *outbox.Tx) error { return runs.In(tx).SetWorkflows([]workflow.Definition{line}, "test") })
	f.settle()
	return f
}

func (f family) succeedAll() {
	for _, t := range f.claim("pack", gate, 9).Tickets {
		f.succeed(t)
	}
	f.settle()
}

var awaitsBank = workflow.Step{Name: "bank", Signal: "bank"}

func TestUndoOfAChildAsksAboutAStepBesideIt(t *testing.T) {
	f := startTree(t,
		workflow.Definition{Steps: []workflow.Step{{Name: "pay", Workflow: "line", Undo: "unpack"}, {Name: "ship", Effect: "pack"}}},
		workflow.Definition{Steps: []workflow.Step{{Name: "charge", Effect: "pack", Undo: "unpack"}, awaitsBank}})
	f.succeedAll()
	f.act(runs.RunCancel)
	f.settle()
	wantNumber(t, f.db, 1, `SELECT count(*) FROM runs WHERE waits_for = 'irreversible' AND waits_step = 'flow/ship'`)
	wantNumber(t, f.db, 0, `SELECT count(*) FROM outbox WHERE effect_type = 'unpack'`)
}

func TestRollbackAsksAboutThePivotOfACompletedChild(t *testing.T) {
	f := startTree(t,
		workflow.Definition{Steps: []workflow.Step{{Name: "box", Workflow: "line", Undo: "unpack"}, awaitsBank}},
		workflow.Definition{Steps: []workflow.Step{{Name: "ship", Effect: "pack", Pivot: true}}})
	f.succeedAll()
	f.act(runs.RunCancel)
	f.settle()
	wantNumber(t, f.db, 1, `SELECT count(*) FROM runs WHERE waits_for = 'irreversible' AND waits_step = 'box'`)
}

func TestDoneStepsCountTheEndedRunsOfAChain(t *testing.T) {
	f := startTree(t,
		workflow.Definition{Steps: []workflow.Step{{Name: "bills", Workflow: "line"}, {Name: "greet", Effect: "pack"}}},
		workflow.Definition{Again: ".input", Steps: packLine.Steps})
	f.succeedAll()
	f.succeedAll()
	run := view(t, f.db, func(tx *outbox.Tx) (runs.Run, error) { return runs.In(tx).Run(f.id) })
	got := view(t, f.db, func(tx *outbox.Tx) ([]string, error) { return runs.In(tx).DoneSteps(run) })
	if fmt.Sprint(got) != "[greet line/+again:2]" {
		t.Errorf("the done steps are %q", got)
	}
}

func TestParentOfARejectedChildFreesItsPlace(t *testing.T) {
	f := startTree(t, workflow.Definition{MaxRuns: 1, Steps: []workflow.Step{{Name: "mail", Workflow: "line"}}}, packLine)
	f.refuse(f.claim("pack", gate, 1), 0)
	f.settle()
	wantNumber(t, f.db, 1, `SELECT count(*) FROM runs WHERE queue_place = -1`)
	f.act(runs.RunCancel)
	f.settle()
	f.is("cancelled mail:discarded")
}
