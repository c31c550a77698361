package store

import (
	"fmt"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// family is a flow whose run has children of "line".
type family struct{ flow }

var packLine = workflow.Definition{Name: "line", Steps: []workflow.Step{{Name: "pack", Effect: "pack"}}}

func startFamily(t *testing.T, step workflow.Step, others ...workflow.Definition) family {
	step.Name = "lines"
	step.Workflow = "line"
	f := family{startFlowOf(t, workflow.Definition{Name: "flow", Deadline: "1h", Steps: []workflow.Step{step}}, "{}")}
	update(t, f.db, func(tx *outbox.Tx) error { return runs.In(tx).SetWorkflows(others, "test") })
	f.planAll()
	return f
}

func (f family) startClaimed(name string, c outbox.Claim) {
	update(f, f.db, func(tx *outbox.Tx) error { _, err := runs.In(tx).StartRuns(c.Token, name, c.Tickets); return err })
}

// settle starts the lines, and plans all runs until none is due.
func (f family) settle() {
	f.Helper()
	for range 20 {
		f.startClaimed("line", f.claim("line", outbox.InWorkflow, 100))
		names := view(f, f.db, func(tx *outbox.Tx) ([]string, error) { return runs.In(tx).DueWorkflows() })
		if len(names) == 0 {
			return
		}
		for _, name := range names {
			f.store(f.plansOf(name))
		}
	}
	f.Fatal("a run stays due")
}

func (f family) plansOf(name string) (all []runs.PlannedRun) {
	for _, due := range view(f, f.db, func(tx *outbox.Tx) ([]runs.DueRun, error) { return runs.In(tx).DueRuns(name, 0, 100) }) {
		compiled, _ := workflow.Compile(view(f, f.db, func(tx *outbox.Tx) (workflow.Definition, error) {
			return runs.In(tx).WorkflowDefinition(due.Digest)
		}))
		all = append(all, runs.PlannedRun{DueRun: due, Plan: compiled.Plan(f.Context(), due.Run)})
	}
	return all
}

func TestCancellationReachesTheTreeBeforeAnyPlan(t *testing.T) {
	f := startFamily(t, workflow.Step{Each: "[1, 2]"}, packLine)
	late := f.claim("line", outbox.InWorkflow, 1)
	f.settle()
	pack := f.claim("pack", gate, 1).Tickets[0]
	f.act(runs.RunCancel)
	if !view(t, f.db, func(tx *outbox.Tx) (runs.StepGate, error) { return runs.In(tx).AskStepGate(pack) }).Stopped {
		t.Error("a child's step may still be sent")
	}
	f.startClaimed("line", late)
	wantNumber(t, f.db, 2, `SELECT count(*) FROM runs`)
}

func TestLateSuccessOfAChildResumesItsParent(t *testing.T) {
	f := startFamily(t, workflow.Step{Undo: "unpack"}, packLine)
	f.settle()
	c := f.claim("pack", gate, 1)
	f.refuse(c, 0)
	f.act(runs.RunCancel)
	f.settle()
	f.is("cancelled lines:discarded")
	f.succeed(c.Tickets[0])
	f.settle()
	f.is("rolling_back lines:done_late unlines:unsent")
}

func TestChainKeepsItsSlotAndOnlyTheLastChildWakesItsParent(t *testing.T) {
	line := packLine
	line.Again = "if .input < 10 then .input + 10 else null end"
	f := startFamily(t, workflow.Step{Each: "[1, 2]", Parallel: 1}, line)
	for _, want := range []string{"1", "11", "2", "12"} {
		f.settle()
		packs := f.claim("pack", gate, 9).Tickets
		if len(packs) != 1 || packs[0].Payload != want {
			t.Fatalf("want only %s: %+v", want, packs)
		}
		f.succeed(packs[0])
		f.store(f.plansOf("line"))
		isDue := len(f.plans()) > 0
		if isDue != (want == "12") {
			t.Errorf("after %s, the parent is due: %v", want, isDue)
		}
	}
	f.settle()
	f.is("completed lines:done lines:done")
}

func TestPlansOfOneBatchShareTheTreeLimit(t *testing.T) {
	line := workflow.Definition{Name: "line", Steps: []workflow.Step{{Name: "parts", Workflow: "part", Each: "[1, 2]"}}}
	f := startFamily(t, workflow.Step{Each: "[1, 2, 3]"}, line, workflow.Definition{Name: "part", Steps: packLine.Steps})
	update(t, f.db, func(tx *outbox.Tx) error {
		return outbox.SQL(tx).Do(`UPDATE runs SET descendants = descendants + 9993`)
	})
	f.settle()
	wantNumber(t, f.db, 4, `SELECT count(*) FROM outbox WHERE effect_type = 'part'`)
	blocker := view(t, f.db, func(tx *outbox.Tx) (runs.RunStory, error) { return runs.In(tx).RunStory(f.id) }).Blocker
	if blocker == nil || blocker.WaitsFor != workflow.WaitsTreeLimit {
		t.Errorf("the root waits for %+v", blocker)
	}
}

func TestExclusiveRunDoesNotOvertakeAnotherRelaysClaim(t *testing.T) {
	for mode, want := range map[string]string{"queue": "0", "skip": "0", "latest": "2"} {
		f := family{newFlow(t, workflow.Definition{Name: "flow", Exclusive: mode, Steps: packLine.Steps})}
		for i := range 3 {
			update(t, f.db, func(tx *outbox.Tx) error {
				_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "ana", EffectType: "flow", Payload: fmt.Sprint(i), Key: fmt.Sprint("flow:", i)})
				return err
			})
		}
		slow := f.claim("flow", outbox.InWorkflow, 1)
		for _, c := range []outbox.Claim{f.claim("flow", outbox.InWorkflow, 2), slow} {
			f.startClaimed("flow", c)
			f.settle()
		}
		packs := f.claim("pack", gate, 9).Tickets
		if len(packs) != 1 || packs[0].Payload != want {
			t.Errorf("%s: want only %s: %+v", mode, want, packs)
		}
	}
}

func TestParentsDeadlineStopsAChildUnlessThatIsAReachedPivot(t *testing.T) {
	for _, c := range []struct{ isPivot, hasSent, isStopped bool }{{false, true, true}, {true, false, true}, {true, true, false}} {
		f := startFamily(t, workflow.Step{Pivot: c.isPivot}, packLine)
		f.settle()
		update(t, f.db, func(tx *outbox.Tx) error { return outbox.SQL(tx).Do(`UPDATE run_timers SET due_at = 1`) })
		pack := f.claim("pack", gate, 1)
		if c.hasSent {
			f.beginSend(pack)
		}
		got := view(t, f.db, func(tx *outbox.Tx) (runs.StepGate, error) { return runs.In(tx).AskStepGate(pack.Tickets[0]) })
		if got.PastDeadline != c.isStopped {
			t.Errorf("%+v: the gate is %+v", c, got)
		}
	}
}
