package workflows

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

// waitsAtShip is checkout with on-rejection = "wait" at its last step, which change may alter.
func waitsAtShip(change func(*workflow.Step)) setup {
	steps := checkout()
	steps[2].OnRejection = "wait"
	if change != nil {
		change(&steps[2])
	}
	return setup{steps: steps}
}

// rejectShip starts the run, and requires it to wait at the rejection of ship.
func rejectShip(t *testing.T, s setup) *scene {
	t.Helper()
	sc := newScene(t, s)
	sc.will("ship", refuses)
	sc.begin()
	sc.Advance(time.Hour)
	sc.waits("running", workflow.WaitsRefused, "ship")
	sc.got("reserve charge ship")
	return sc
}

func (sc *scene) discardFirst(effect string) {
	sc.t.Helper()
	sc.do("tickets", "discard", sc.id(effect), "--reason", "no such address")
}

func TestRejectedStepWaitsForAnOperator(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	asFunction := waitsAtShip(nil)
	asFunction.others = asFunc
	kinds := map[string]setup{
		"request":  waitsAtShip(nil),
		"function": asFunction,
		"pivot":    waitsAtShip(func(s *workflow.Step) { s.Pivot = true }),
	}
	answers := map[string]struct {
		give            func(*scene)
		state, happened string
	}{
		"retry":            {func(sc *scene) { sc.do("tickets", "retry", sc.id("ship")) }, "completed", "reserve charge ship"},
		"discard":          {func(sc *scene) { sc.discardFirst("ship") }, "rolled_back", "reserve charge void free"},
		"cancel":           {func(sc *scene) { sc.do("runs", "cancel", "--key", "run") }, "cancelled", "reserve charge void free"},
		"cancel by ticket": {(*scene).cancelByTicket, "cancelled", "reserve charge void free"},
	}
	for kind, s := range kinds {
		for name, answer := range answers {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				sc := rejectShip(t, s)
				answer.give(sc)
				sc.Drain()
				sc.ends(answer.state, answer.happened)
				if status := sc.Tickets("ship")[0].Status; status == "dead" {
					t.Error("the rejected ticket is still a dead letter")
				}
			})
		}
	}
}

func TestOneFixAndOneRetryMendABadDeploy(t *testing.T) {
	t.Parallel()
	sc := rejectShip(t, waitsAtShip(func(s *workflow.Step) { s.Payload = `{service: "exprss"}` }))
	sc.prints("which rolls the run back", "runs", "show", "--key", "run")
	sc.deploy(waitsAtShip(func(s *workflow.Step) { s.Payload = `{service: "express"}` }))
	sc.act(refresh)
	sc.byFilter("tickets", "retry", "--all")
	sc.Drain()
	sc.ends("completed", "reserve charge ship")
	sc.sent("ship", `{"service":"express"}`)
}

// Without on-rejection, the next plan would discard the ticket, so it could not be retried.
func TestWaitingRejectionCanBeRetriedBeforeItsRunIsPlanned(t *testing.T) {
	t.Parallel()
	s := waitsAtShip(nil)
	sc := newScene(t, s)
	sc.will("ship", refuses)
	sc.during["ship"] = sc.stallPlanner
	sc.begin()
	sc.command("tickets", "retry", sc.id("ship"))
	sc.resumePlanner(s)
	sc.ends("completed", "reserve charge ship")
}

func TestOptionalStepWaitsAtItsRejection(t *testing.T) {
	t.Parallel()
	s := waitsAtShip(func(s *workflow.Step) { s.Optional, s.GiveUp = true, true })
	s.effects = map[string]string{"ship": atLeastOnce}
	s.steps = append(s.steps, workflow.Step{Name: "tell", Effect: "recall", After: []string{"ship"}, Payload: ".errors.ship"})
	sc := rejectShip(t, s)
	results, _ := sc.Run("run").Results()
	if results["ship"] != nil {
		t.Errorf("the waiting step has the result %s", results["ship"])
	}
	if shown := sc.command("runs", "show", "--key", "run"); strings.Contains(shown, "which rolls the run back") {
		t.Errorf("the advice is for a required step:\n%s", shown)
	}
	sc.discardFirst("ship")
	sc.ends("completed", "reserve charge recall")
	sc.heard("recall", `"cause":"discarded"`)
}

func TestRejectedElementsWaitWhileTheOthersGoOut(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		isPivot bool
		state   string
		undos   int
	}{
		"with an undo": {state: "rolled_back", undos: 1},
		"a pivot":      {isPivot: true, state: "failed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, waitsAtShip(func(s *workflow.Step) {
				s.Each, s.Parallel, s.Pivot = "[{n: range(4)}]", 1, c.isPivot
				if !c.isPivot {
					s.Undo = "recall"
				}
			}))
			sc.will("ship", refuses, succeeds, refuses)
			sc.begin()
			sc.waits("running", workflow.WaitsRefused, "ship")
			sc.counted("ship", 2)

			sc.do("tickets", "retry", fmt.Sprint(sc.Ticket("comanda.step:run:ship:2").ID))
			sc.waits("running", workflow.WaitsRefused, "ship")
			sc.counted("ship", 3)
			sc.counted("void", 0)

			sc.do("tickets", "discard", fmt.Sprint(sc.Ticket("comanda.step:run:ship:0").ID), "--reason", "too heavy")
			sc.Require("run", c.state)
			sc.counted("recall", 3*c.undos)
			sc.counted("void", c.undos)
		})
	}
}

func TestDeadlineEndsTheWaitAtARejection(t *testing.T) {
	t.Parallel()
	s := waitsAtShip(nil)
	s.deadline = "2h"
	sc := rejectShip(t, s)
	sc.prints("its deadline still applies", "runs", "show", "--key", "run")
	sc.Advance(time.Hour)
	sc.ends("cancelled", "reserve charge void free")
}

func TestFailureBesideAWaitingStepRollsBack(t *testing.T) {
	t.Parallel()
	s := waitsAtShip(nil)
	s.steps = append(s.steps, workflow.Step{Name: "approved", Signal: "approval", Timeout: "2h"})
	sc := rejectShip(t, s)
	sc.Advance(time.Hour)
	sc.ends("rolled_back", "reserve charge void free")
	sc.hasRuns(1, "failed_step = 'approved'")
}

func TestRunThatWaitsAtARejectionFreesItsPlace(t *testing.T) {
	t.Parallel()
	s := waitsAtShip(nil)
	s.maxRuns = 1
	sc := rejectShip(t, s)
	sc.startRuns(1)
	sc.Require("run-0", "completed")
	sc.do("tickets", "retry", fmt.Sprint(sc.Ticket("comanda.step:run:ship:0").ID))
	sc.ends("completed", "reserve charge reserve charge ship ship")
}

func TestRerunWaitsAtARejectionToo(t *testing.T) {
	t.Parallel()
	sc := rejectShip(t, waitsAtShip(nil))
	sc.refused("not ended", "runs", "rerun", sc.runID("run"))
	sc.discardFirst("ship")
	sc.will("ship", refuses)
	sc.rerun("run")
	sc.Drain()
	sc.hasRuns(1, "waits_for = 'refused'")
	sc.byFilter("tickets", "retry", "--all")
	sc.Drain()
	sc.Require(rerunKey, "completed")
	sc.did("reserve charge void free reserve charge ship")
}

func TestChildsStepWaitsAtItsRejection(t *testing.T) {
	t.Parallel()
	s := withChild()
	s.children[0].Steps[1].OnRejection = "wait"
	sc := newScene(t, s)
	sc.will("ship", refuses)
	sc.begin()
	sc.Advance(day)
	sc.waits("running", workflow.WaitsChild, "lines")
	sc.do("tickets", "retry", sc.id("ship"))
	sc.ends("completed", "charge reserve ship")
}

func TestParentWaitsAtTheRollbackOfItsChild(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	s := withChild()
	s.steps[1].OnRejection = "wait"
	for name, c := range map[string]struct {
		answer          func(*scene)
		state, happened string
	}{
		"continue": {func(sc *scene) { sc.act(goOn) }, "rolled_back", "void"},
		"cancel":   {func(sc *scene) { sc.act(cancel) }, "cancelled", "void"},
		"supply":   {func(sc *scene) { sc.act(supply("lines", "{}")) }, "completed", ""},
		"rerun": {func(sc *scene) {
			sc.do("runs", "end", "1")
			sc.rerun("run")
			sc.Advance(day)
			sc.Require(rerunKey, "completed")
		}, "failed", "reserve ship"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, s)
			sc.will("ship", refuses)
			sc.begin()
			if shown := sc.command("runs", "show", "--key", childKey, "--json"); strings.Contains(shown, `"charge"`) {
				t.Errorf("a cancellation of the child is said to undo its parent's step:\n%s", shown)
			}
			sc.Advance(day)
			sc.waits("running", workflow.WaitsChildFailed, "lines")
			sc.did("charge reserve free")
			c.answer(sc)
			sc.ends(c.state, "charge reserve free "+c.happened)
		})
	}
}

// The backup has the rejection, and the lost database has retried the step. So the charge must not be voided on that record.
func TestRestoredRejectionProvesNothing(t *testing.T) {
	inEachMode(t, func(t *testing.T, settings string) {
		s := waitsAtShip(func(s *workflow.Step) { s.Pivot = true })
		s.others = settings
		sc := rejectShip(t, s)
		file := sc.backup()
		sc.do("tickets", "retry", sc.id("ship"))
		sc.ends("completed", "reserve charge ship")

		sc.restore(file, s)
		sc.Advance(time.Hour)
		sc.waits("running", workflow.WaitsRestored, "")
		sc.do("restore", "--caught-up")
		sc.act(cancel)
		sc.operate()
		sc.did("reserve charge ship")
	})
}
