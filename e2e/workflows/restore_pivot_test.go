package workflows

import (
	"fmt"
	"testing"
	"time"

	"comanda/handlers/app"
	"comanda/schema/workflow"
	"comanda/store/testrun"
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
	charge := app.Step{Name: "charge", Effect: "charge", Undo: "void", UndoPayload: ".input"}
	ship := app.Step{Name: "ship", Effect: "ship", After: []string{"charge"}, Pivot: true}
	twoParcels := ship
	twoParcels.Each = "[1, 2]"
	byChild := []app.Step{charge, {Name: "fulfil", Workflow: "fulfil", After: []string{"charge"}, Pivot: true}}
	for name, s := range map[string]setup{
		"a step":      {steps: []app.Step{charge, ship}},
		"two parcels": {steps: []app.Step{charge, twoParcels}},
		"a child":     {steps: byChild, children: []app.Workflow{{Name: "fulfil", Steps: []app.Step{{Name: "ship", Effect: "ship", Each: "[1, 2]"}}}}},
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
