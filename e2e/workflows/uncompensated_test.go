package workflows

import (
	"fmt"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

func failingCapture() setup {
	s := shipAndCapture()
	s.steps[1].FailWhen = "true"
	return s
}

func TestFailurePastThePivotWaitsUntilItIsDismissed(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, failingCapture())
	sc.begin()
	sc.Add(runTicket("other", "{}"))
	sc.refused("nothing to dismiss", "runs", "dismiss", "1")
	sc.Advance(40 * day)
	sc.pruneMonth()
	sc.waits("failed", workflow.WaitsUncompensated, "ship")
	sc.heard("recall", `"stays_done":["ship","capture"]`)
	sc.prints("these steps stay done: ship, capture", "runs", "show", "1")

	sc.do("runs", "dismiss", "1")
	sc.waits("failed", "", "")
	sc.hasRuns(1, "waits_for = 'uncompensated'")
	sc.byFilter("runs", "dismiss", "--workflow", "checkout")
	sc.pruneMonth()
	sc.hasRuns(0, "true")
}

func TestOnlyARunThatIsEndedSinglyCallsNoOperator(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, shipAndCapture())
	for _, key := range []string{"run", "second", "third"} {
		sc.Add(runTicket(key, "{}"))
	}
	sc.Drain()
	sc.prints("will never be sent: capture", "runs", "show", "1")
	sc.prints("will never be sent: capture", "runs", "cancel", "1", shownDoneSteps(sc))
	sc.do("runs", "cancel", "2", "3", "--yes")
	sc.waits("failed", "", "")
	sc.hasRuns(2, "state = 'failed' AND waits_for = 'uncompensated'")
}

func TestChildThatFailsPastItsPivotIsLeftToItsParent(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	s := failingCapture().asChild().with(func(s *workflow.Step) { s.After, s.Pivot = []string{"fee"}, true })
	s.steps = append(s.steps, workflow.Step{Name: "fee", Effect: "reserve", Pivot: true})
	for act, calls := range map[string]int{"continue": 0, "cancel": 1} { // a cancellation names none of the child's steps
		sc := newScene(t, s)
		sc.begin()
		sc.Advance(time.Hour)
		sc.waits("running", workflow.WaitsChildFailed, "lines")
		sc.do("runs", act, "1")
		sc.Require("run", "failed")
		sc.hasRuns(calls, "waits_for <> ''")
	}
}

func payoutAndReceipt() setup {
	s := payout("")
	s.steps = append(s.steps, workflow.Step{Name: "receipt", Signal: "payment", After: []string{"pay"}})
	return s
}

func TestStepFromBeforeACancellationCallsNoOperator(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	for _, s := range []setup{payoutAndReceipt(), payoutAndReceipt().asChild(), payoutAndReceipt().withDeadline()} {
		sc := newScene(t, s)
		sc.begin()
		sc.Advance(time.Second)
		sc.cancelByTicket()
		sc.hasRuns(0, "state <> 'cancelled' OR waits_for <> ''")
		sc.prints(`"stays_done"`, "runs", "show", "1", "--json")
	}
}

// Behind a backlog the run would otherwise complete first, and only the next run of its chain would be cancelled.
func TestRunDoesNotCompleteBeforeItsCancellationIsDispatched(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	s := payout("")
	s.again = ".input"
	sc := newScene(t, s)
	sc.during["charge"] = func() {
		for _, other := range []string{"a", "b", "c"} {
			sc.Signal(other, "payment", "")
		}
		sc.commitCancel("run")
	}
	sc.begin()
	sc.waits("cancelled", workflow.WaitsUncompensated, "pay")
}

// The step is done between the cancellation's commit and its dispatch.
func TestStepInFlightAtACancellationCallsAnOperator(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, payoutAndReceipt())
	sc.during["charge"] = func() { sc.commitCancel("run") }
	sc.begin()
	sc.waits("cancelled", workflow.WaitsUncompensated, "pay")

	sc.do("runs", "dismiss", "1")
	sc.pay("late") // has the run planned again
	sc.ends("cancelled", "charge")
}

func TestDeadlineDoesNotOvertakeACancellation(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	s := payoutAndReceipt().withDeadline()
	sc := newScene(t, s)
	sc.begin()
	sc.cancelBehindSignals(s, "run")
	sc.hasRuns(1, "cancelled_by = 'ticket'")
}

func TestStepThatIsDoneAfterAFailureAndACancellationCallsAnOperator(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	s := payout(asFunc)
	s.steps = append(s.steps, workflow.Step{Name: "check", Effect: "reserve", Undo: "free", Delay: "1ms"})
	for _, s := range []setup{s, s.asChild().with(func(s *workflow.Step) { s.Undo = "recall" })} {
		sc := newScene(t, s)
		sc.will("charge", fails, fails)
		sc.will("reserve", refuses)
		sc.begin()
		sc.Advance(time.Millisecond)
		sc.cancelByTicket()
		sc.Advance(time.Hour)
		sc.hasRuns(1, "state = 'rolled_back' AND waits_for = 'uncompensated'")
	}
}

func TestChildrenThatFailPastTheirPivotsOutlastABulkContinue(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, failingCapture().asChild().with(func(s *workflow.Step) { s.Undo = "void" }))
	sc.begin()
	sc.Add(runTicket("other", "{}"))
	sc.Advance(time.Hour)
	sc.do("runs", "continue", "1", fmt.Sprint(sc.Run("other").ID), "--yes")
	sc.hasRuns(2, "parent_id IS NOT NULL AND waits_for = 'uncompensated'")
}

func TestRestoreKeepsTheAlertOfAnEndedChild(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	s := payoutAndReceipt().asChild()
	s.steps = append(s.steps, workflow.Step{Name: "hold", Effect: "reserve", Undo: "free"})
	s.steps[0].After = []string{"hold"}
	s.steps[0].Optional = true
	sc := newScene(t, s)
	sc.command("targets", "pause", "free")
	sc.during["charge"] = func() { sc.commitCancel("run") }
	sc.begin()
	sc.hasRuns(1, "waits_for = 'uncompensated'")
	sc.restore(sc.backup(), s)
	sc.hasRuns(1, "waits_for = 'restored'")
	sc.hasRuns(1, "waits_for = 'uncompensated'")
}
