package store

import (
	"encoding/json"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/runs"
)

// returnFlow packs, waits for the signal "back", and then ships.
func returnFlow(name string, onlyWakes bool) workflow.Definition {
	return workflow.Definition{Name: name, Steps: []workflow.Step{
		{Name: "pack", Effect: "pack", Undo: "unpack"},
		{Name: "buyer", After: []string{"pack"}, Signal: "back", Timeout: "30m", OnlyWakes: onlyWakes},
		{Name: "ship", After: []string{"buyer"}, Effect: "ship"},
	}}
}

// comeBack sends and dispatches a signal for each key.
func (f flow) comeBack(keys ...string) {
	for _, key := range keys {
		f.add("comanda.signal", key, `{"run":"flow:1","signal":"back","data":"`+key+`"}`)
		f.dispatch(f.claimSignals())
	}
}

func (f flow) carryOut(effect string) {
	f.planAll()
	f.succeed(f.claim(effect, gate, 1).Tickets[0])
	f.planAll()
}

func (f *flow) deploy(d workflow.Definition) {
	update(f, f.db, func(tx *outbox.Tx) error { return runs.In(tx).SetWorkflows([]workflow.Definition{d}, "test") })
}

func statusOfUntaken(onlyWakes bool) string {
	if onlyWakes {
		return "done"
	}
	return "dead"
}

func TestFateOfALateOrSecondSignal(t *testing.T) {
	for name, reach := range map[string]func(f flow){
		"the first is kept":  func(f flow) { f.comeBack("first") },
		"the first is taken": func(f flow) { f.comeBack("first"); f.carryOut("pack") },
		"completed":          func(f flow) { f.comeBack("first"); f.carryOut("pack"); f.carryOut("ship") },
		"rolling back":       func(f flow) { f.carryOut("pack"); f.expire(); f.fire(); f.planAll() },
		"rolled back":        func(f flow) { f.carryOut("pack"); f.expire(); f.fire(); f.carryOut("unpack") },
		"cancelled":          func(f flow) { f.act(runs.RunCancel); f.planAll() },
		"pruned": func(f flow) {
			f.act(runs.RunCancel)
			f.planAll()
			_, err := f.db.Retention.Prune(f.Context(), retain.Pruning{TrustClock: true})
			if err != nil {
				f.Fatal(err)
			}
			wantNumber(f.T, f.db, 0, `SELECT count(*) FROM runs`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, onlyWakes := range []bool{true, false} {
				f := startFlowOf(t, returnFlow("flow", onlyWakes), `{}`)
				f.deploy(returnFlow("other", !onlyWakes))
				reach(f)
				f.comeBack("untaken")
				f.planAll()
				f.hasTicket("untaken", statusOfUntaken(onlyWakes))
			}
		})
	}
}

func TestSecondSignalBeforeTheStart(t *testing.T) {
	for name, c := range map[string]struct {
		onlyWakes, otherDiffers, hasStartTicket bool
		statusAtOnce                            string
	}{
		"it wakes":                            {onlyWakes: true, statusAtOnce: "done"},
		"it carries data":                     {statusAtOnce: "dead"},
		"its start ticket says that it wakes": {onlyWakes: true, otherDiffers: true, hasStartTicket: true, statusAtOnce: "done"},
		"its start ticket says the opposite":  {otherDiffers: true, hasStartTicket: true, statusAtOnce: "dead"},
		"it turns out to wake":                {onlyWakes: true, otherDiffers: true, statusAtOnce: "pending"},
		"it turns out to carry data":          {otherDiffers: true, statusAtOnce: "pending"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFlow(t, returnFlow("flow", c.onlyWakes))
			f.deploy(returnFlow("other", c.onlyWakes != c.otherDiffers))
			if c.hasStartTicket {
				f.add("flow", "flow:1", `{}`)
			}
			f.comeBack("first", "second", "third")
			f.hasTicket("second", c.statusAtOnce)
			f.add("flow", "flow:1", `{}`)
			f.start()
			f.carryOut("pack")
			f.hasTicket("first", "done")
			f.hasTicket("second", statusOfUntaken(c.onlyWakes))
			f.hasTicket("third", statusOfUntaken(c.onlyWakes))
			result := `"first"`
			if c.onlyWakes {
				result = "null"
			}
			wantNumber(t, f.db, 1, `SELECT count(*) FROM run_steps WHERE step = 'buyer' AND result = '`+result+`'`)
			wantNumber(t, f.db, 0, `SELECT count(*) FROM run_signals WHERE kept = 1`)
		})
	}
}

func TestCancellationLeavesNothingOfAWakingSignal(t *testing.T) {
	for _, isTaken := range []bool{true, false} {
		f := startFlowOf(t, returnFlow("flow", true), `{}`)
		f.comeBack("first")
		if isTaken {
			f.carryOut("pack")
		}
		f.act(runs.RunCancel)
		if isTaken {
			f.carryOut("unpack") // no operator is asked about the step buyer
		}
		f.planAll()
		f.hasTicket("first", "done")
		story := view(f, f.db, func(tx *outbox.Tx) (runs.RunStory, error) { return runs.In(tx).RunStory(f.id) })
		if story.State != workflow.Cancelled || story.WaitsFor != "" || len(story.StaysDone()) > 0 {
			t.Errorf("it is %s, waits for %q, and %v stay done", story.State, story.WaitsFor, story.StaysDone())
		}
		f.comeBack("late")
		f.hasTicket("late", "done") // without a plan
	}
}

func TestSignalFollowsTheDefinitionOfItsRun(t *testing.T) {
	for _, onlyWakes := range []bool{true, false} {
		f := startFlowOf(t, returnFlow("flow", onlyWakes), `{}`)
		f.planAll()
		f.deploy(returnFlow("flow", !onlyWakes))
		f.comeBack("first", "before")
		f.hasTicket("before", statusOfUntaken(onlyWakes))
		f.act(runs.RunRefresh)
		f.comeBack("after")
		f.hasTicket("after", statusOfUntaken(!onlyWakes))
	}
}

// Runs name their definitions by a digest of this text.
func TestDefinitionWithoutOnlyWakesKeepsItsText(t *testing.T) {
	text, err := json.Marshal(returnFlow("flow", false))
	if err != nil || strings.Contains(string(text), "wakes") {
		t.Errorf("%s: %v", text, err)
	}
}
