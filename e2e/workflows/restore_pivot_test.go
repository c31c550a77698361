package workflows

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

// restoredAtPivot returns a continued run that has charged. Its parcel is paused, and has no doubt but the restore's.
func restoredAtPivot(t *testing.T, s setup, original func(*scene)) *scene {
	t.Helper()
	sc := newScene(t, s)
	sc.Add(runTicket("earlier", "{}")) // a finished ticket proves the lookup
	sc.Advance(time.Minute)
	sc.happened = nil
	sc.command("targets", "pause", "charge")
	sc.begin()
	sc.command("targets", "resume", "charge")
	file := sc.backup()
	original(sc)
	sc.restore(file, s)
	sc.command("targets", "pause", "ship")
	sc.do("restore", "--caught-up")
	sc.do("runs", "continue", "--restored", "--yes")
	sc.Advance(time.Minute)
	return sc
}

func forEachKindOfPivot(t *testing.T, test func(*testing.T, setup)) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
	charge := workflow.Step{Name: "charge", Effect: "charge", Undo: "void", UndoPayload: ".input"}
	ship := workflow.Step{Name: "ship", Effect: "ship", After: []string{"charge"}, Pivot: true}
	twoParcels := ship
	twoParcels.Each = "[1, 2]"
	byChild := []workflow.Step{charge, {Name: "fulfil", Workflow: "fulfil", After: []string{"charge"}, Pivot: true}}
	for name, s := range map[string]setup{
		"a step":      {steps: []workflow.Step{charge, ship}},
		"two parcels": {steps: []workflow.Step{charge, twoParcels}},
		"a child":     {steps: byChild, children: []workflow.Definition{{Name: "fulfil", Steps: []workflow.Step{{Name: "ship", Effect: "ship", Each: "[1, 2]"}}}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s.effects = map[string]string{"ship": hasLookup}
			test(t, s)
		})
	}
}

func TestCancellationStopsAPivotThatOnlyARestoreDoubts(t *testing.T) {
	forEachKindOfPivot(t, func(t *testing.T, s setup) {
		sc := restoredAtPivot(t, s, func(*scene) {})
		sc.commitCancellation()
		sc.do("targets", "resume", "ship")
		sc.Advance(time.Hour)
		sc.ends("cancelled", "charge void")
	})
}

func TestDeadlineStopsAPivotThatOnlyARestoreDoubts(t *testing.T) {
	forEachKindOfPivot(t, func(t *testing.T, s setup) {
		s.deadline = "1h"
		sc := restoredAtPivot(t, s, func(*scene) {})
		sc.Advance(2 * time.Hour)
		sc.do("targets", "resume", "ship")
		sc.Advance(time.Hour)
		sc.ends("cancelled", "charge void")
	})
}

func TestCancellationLapsesIfTheLostDatabaseHasShipped(t *testing.T) {
	forEachKindOfPivot(t, func(t *testing.T, s setup) {
		sc := restoredAtPivot(t, s, goesOn)
		sc.commitCancellation()
		sc.do("targets", "resume", "ship")
		sc.Advance(time.Hour)
		sc.Require("run", "completed")
		sc.got("charge")
	})
}

func TestCancelledPivotWithoutALookupGoesToReview(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	steps := checkout()
	steps[2].Pivot = true
	sc := restoredAtPivot(t, setup{steps: steps}, func(*scene) {})
	sc.commitCancellation()
	sc.do("targets", "resume", "ship")
	sc.Advance(time.Hour)
	sc.waits("running", workflow.WaitsInDoubt, "ship")
	sc.do("tickets", "resolve", fmt.Sprint(sc.Tickets("ship")[1].ID), "--not-happened", "--reason", "test")
	sc.Advance(time.Hour)
	sc.ends("cancelled", "reserve charge void free")
}

// heldAtPivot is restoredAtPivot for a run that nobody has continued. The backup has its parcel as pending.
func heldAtPivot(t *testing.T, s setup, original func(*scene)) *scene {
	t.Helper()
	sc := newScene(t, s)
	sc.Add(runTicket("earlier", "{}")) // a finished ticket proves the lookup
	sc.Advance(time.Minute)
	sc.happened = nil
	sc.command("targets", "pause", "ship")
	sc.begin()
	sc.command("targets", "resume", "ship")
	file := sc.backup()
	original(sc)
	sc.restore(file, s)
	sc.command("targets", "pause", "ship")
	sc.do("restore", "--caught-up")
	return sc
}

func TestOperatorCancelsAtAPivotThatOnlyARestoreDoubts(t *testing.T) {
	forEachKindOfPivot(t, func(t *testing.T, s setup) {
		for _, restored := range []func(*testing.T, setup, func(*scene)) *scene{restoredAtPivot, heldAtPivot} {
			sc := restored(t, s, func(*scene) {})
			run := sc.number("run")
			if shown := sc.command("runs", "show", run); strings.Contains(shown, "can't be cancelled") {
				t.Errorf("the run says: %s", shown)
			}
			sc.prints("this cancels 1 run", "runs", "cancel", run)
			sc.prints("its cancellation is committed", "runs", "show", run)
			sc.do("targets", "resume", "ship")
			sc.Advance(time.Hour)
			sc.ends("cancelled", "charge void")
			sc.prints("since a person has cancelled it", "runs", "show", run)
		}
	})
}

func TestOperatorsCancellationLapsesIfTheLostDatabaseHasShipped(t *testing.T) {
	forEachKindOfPivot(t, func(t *testing.T, s setup) {
		sc := heldAtPivot(t, s, goesOn)
		sc.do("runs", "cancel", sc.number("run"))
		sc.do("targets", "resume", "ship")
		sc.Advance(time.Hour)
		sc.Require("run", "completed")
		sc.got("")
	})
}

func TestCancellationByFilterStopsAPivotWithoutALookup(t *testing.T) {
	slowly(t)
	steps := checkout()
	steps[2].Pivot = true
	sc := heldAtPivot(t, setup{steps: steps}, func(*scene) {})
	sc.prints("this cancels 1 run", "runs", "cancel", "--state", "running", "--yes")
	sc.do("targets", "resume", "ship")
	sc.Advance(time.Hour)
	sc.waits("running", workflow.WaitsInDoubt, "ship")
	sc.do("tickets", "resolve", fmt.Sprint(sc.Tickets("ship")[1].ID), "--not-happened", "--reason", "test")
	sc.Advance(time.Hour)
	sc.ends("cancelled", "reserve charge void free")
}

func TestCancellationSendsNoStepBesideAPivotThatOnlyARestoreDoubts(t *testing.T) {
	slowly(t)
	s := setup{steps: []workflow.Step{{Name: "charge", Effect: "charge", Undo: "void", UndoPayload: ".input"}, {Name: "ship", Effect: "ship", After: []string{"charge"}, Pivot: true},
		{Name: "reserve", Effect: "reserve", Optional: true}}, effects: map[string]string{"ship": hasLookup, "reserve": hasLookup}}
	sc := newScene(t, s)
	sc.Add(runTicket("earlier", "{}"))
	sc.Advance(time.Minute)
	sc.happened = nil
	sc.command("targets", "pause", "ship")
	sc.command("targets", "pause", "reserve")
	sc.begin()
	sc.restore(sc.backup(), s)
	sc.do("restore", "--caught-up")
	sc.do("runs", "cancel", sc.number("run"))
	for _, target := range []string{"reserve", "ship"} {
		sc.do("targets", "resume", target)
		sc.Advance(time.Hour)
	}
	sc.ends("cancelled", "charge void")
}
