package workflows

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
	"comanda/store/runs"
)

func TestCancellationDuringAnOutageAsksBeforeItVoids(t *testing.T) {
	t.Parallel()
	for act, want := range map[string]struct{ state, happened string }{
		runs.RunContinue: {"cancelled", "reserve charge ship void free"},
		runs.RunEnd:      {"failed", "reserve charge ship"},
	} {
		sc := newScene(t, setup{})
		sc.will("ship", losesResponse)
		sc.begin()
		requireConflict(t, sc.try(runs.RunAction{Do: runs.RunEnd}), "not_asking")
		sc.act(cancel)
		sc.Advance(time.Hour)
		sc.waits("rolling_back", workflow.WaitsInDoubt, "ship")
		sc.got("reserve charge ship")
		sc.do("tickets", "resolve", sc.id("ship"), "--happened", "--reason", "test")
		sc.waits("rolling_back", workflow.WaitsIrreversible, "ship")
		sc.did("reserve charge ship")
		requireConflict(t, sc.try(cancel), "asks")

		sc.act(runs.RunAction{Do: act})
		sc.ends(want.state, want.happened)
	}
}

// withMail is a checkout without a pivot, whose last step goes to the effect "recall".
func withMail(delay string) setup {
	return setup{steps: append(checkout(), workflow.Step{Name: "mail", Effect: "recall", After: []string{"ship"}, Delay: delay})}
}

func TestRejectedMailVoidsNoShippedOrder(t *testing.T) {
	t.Parallel()
	for act, want := range map[string]struct{ state, happened string }{
		runs.RunContinue: {"rolled_back", "reserve charge ship void free"},
		runs.RunEnd:      {"failed", "reserve charge ship"},
	} {
		sc := newScene(t, withMail(""))
		sc.will("recall", refuses)
		sc.begin()
		sc.Advance(day)
		sc.waits("rolling_back", workflow.WaitsIrreversible, "ship")
		sc.did("reserve charge ship")
		sc.act(runs.RunAction{Do: act})
		sc.ends(want.state, want.happened)
	}

	sc := newScene(t, withMail(""))
	sc.will("ship", refuses)
	sc.begin()
	sc.ends("rolled_back", "reserve charge void free")
}

func TestFailureAsksAboutAPivotAtAnyDepth(t *testing.T) {
	t.Parallel()
	for when, asks := range map[string]bool{"true": true, "false": false} {
		sc := newScene(t, setup{
			steps: []workflow.Step{
				{Name: "box", Workflow: "box", Undo: "void", UndoPayload: ".input"},
				{Name: "bill", Effect: "charge", After: []string{"box"}, Pivot: true},
			},
			children: []workflow.Definition{
				{Name: "box", Steps: []workflow.Step{{Name: "line", Workflow: "line", Undo: "recall"}}},
				{Name: "line", Steps: []workflow.Step{{Name: "ship", Effect: "ship", When: when, Pivot: true}}},
			},
		})
		sc.will("charge", refuses)
		sc.begin()
		if asks {
			sc.waits("rolling_back", workflow.WaitsIrreversible, "box")
			sc.did("ship")
		} else {
			sc.ends("rolled_back", "void")
		}
	}
}

// payBesideShip has a child that charges beside the step ship. The child's step "reserve" comes after an hour.
func payBesideShip(ship workflow.Step) setup {
	pay := []workflow.Step{{Name: "charge", Effect: "charge", Undo: "void"}, {Name: "reserve", Effect: "reserve", After: []string{"charge"}, Delay: "1h"}}
	return setup{steps: []workflow.Step{{Name: "pay", Workflow: "pay", Undo: "free"}, ship}, children: []workflow.Definition{{Name: "pay", Steps: pay}}}
}

func TestChildAsksAboutAStepThatItsParentHasDoneBesideIt(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	for _, isCancelled := range []bool{false, true} {
		sc := newScene(t, payBesideShip(workflow.Step{Name: "ship", Effect: "ship", Delay: "1m"}))
		sc.will("reserve", refuses)
		sc.begin()
		sc.Advance(10 * time.Minute)
		if isCancelled {
			sc.act(cancel)
		}
		sc.Advance(day)
		sc.did("charge ship")
		sc.hasRuns(1, "workflow = 'pay' AND waits_for = 'irreversible'")
		sc.prints("checkout/ship is done and has no undo", "runs", "show", "2")
		sc.do("runs", "continue", "2")
		sc.Advance(time.Minute)
		sc.did("charge ship void")
		sc.hasRuns(0, "waits_for = 'irreversible'")
	}

	sc := newScene(t, payBesideShip(workflow.Step{Name: "ship", Effect: "ship", Delay: "2h"}))
	sc.will("reserve", refuses)
	sc.begin()
	sc.Advance(day)
	sc.ends("rolled_back", "charge void")
}

func TestChildAsksAboutThePivotOfAnUnfinishedSibling(t *testing.T) {
	t.Parallel()
	s := payBesideShip(workflow.Step{Name: "box", Workflow: "box", Undo: "recall"})
	box := []workflow.Step{{Name: "ship", Effect: "ship", Delay: "1m", Pivot: true}, {Name: "receipt", Signal: "bank", After: []string{"ship"}}}
	s.children = append(s.children, workflow.Definition{Name: "box", Steps: box})
	sc := newScene(t, s)
	sc.will("reserve", refuses)
	sc.begin()
	sc.Advance(day)
	sc.did("charge ship")
	sc.hasRuns(1, "workflow = 'pay' AND waits_for = 'irreversible'")
}

func TestChildsOwnEarlierStepAsksNobody(t *testing.T) {
	t.Parallel()
	s := payBesideShip(workflow.Step{Name: "bank", Signal: "bank"})
	pay := &s.children[0]
	pay.Steps[0].After = []string{"gift"}
	pay.Steps = append(pay.Steps, workflow.Step{Name: "gift", Effect: "ship"})
	sc := newScene(t, s)
	sc.will("reserve", refuses)
	sc.begin()
	sc.Advance(day)
	sc.ends("rolled_back", "ship charge void")
}

// childAfterCharge has a child between a charge and the step "reserve".
func childAfterCharge(undo string, steps ...workflow.Step) setup {
	return setup{children: []workflow.Definition{{Name: "box", Steps: steps}}, steps: []workflow.Step{
		{Name: "charge", Effect: "charge", Undo: "void"},
		{Name: "box", Workflow: "box", After: []string{"charge"}, Undo: undo},
		{Name: "reserve", Effect: "reserve", After: []string{"box"}},
	}}
}

func TestChildThatHasHandedNothingOverAsksNobody(t *testing.T) {
	t.Parallel()
	for others, asks := range map[string]bool{"": true, atLeastOnce: false} {
		s := childAfterCharge("", workflow.Step{Name: "ship", Effect: "ship"})
		s.others = others
		sc := newScene(t, s)
		sc.will("reserve", refuses)
		sc.begin()
		if asks {
			sc.waits("rolling_back", workflow.WaitsIrreversible, "box")
		} else {
			sc.ends("rolled_back", "charge ship void")
		}
	}
}

func TestChildThatHasFailedPastItsPivotVoidsNothing(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	for _, continues := range []bool{false, true} {
		sc := newScene(t, childAfterCharge("recall",
			workflow.Step{Name: "ship", Effect: "ship", Pivot: true}, workflow.Step{Name: "label", Effect: "free", After: []string{"ship"}}))
		sc.will("free", refuses)
		sc.begin()
		sc.do("tickets", "discard", sc.id("free"), "--yes", "--reason", "test")
		sc.waits("running", workflow.WaitsChildFailed, "box")
		if continues {
			sc.act(goOn)
			sc.waits("rolling_back", workflow.WaitsIrreversible, "box")
			sc.prints("to be undone: charge", "runs", "show", "1")
		}
		sc.act(runs.RunAction{Do: runs.RunEnd})
		sc.ends("failed", "charge ship")
		sc.byFilter("runs", "rerun", "1")
		sc.Drain()
		sc.did("charge ship free reserve")
	}
}

func TestCancelAfterARestoreVoidsNoShippedParcel(t *testing.T) {
	steps := checkout()
	steps[2].Pivot = true
	inEachMode(t, func(t *testing.T, settings string) {
		sc := restoredBeforeCharge(t, setup{steps: steps, others: settings}, goesOn)
		sc.act(cancel)
		sc.operate()
		sc.waits("rolling_back", workflow.WaitsLatePivot, "ship")
		sc.act(goOn)
		sc.ends("completed", "reserve charge ship")
	})
}
