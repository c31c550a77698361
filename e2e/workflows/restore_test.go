package workflows

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
	"comanda/store/runs"
)

func (sc *scene) backup() (file string) {
	sc.t.Helper()
	file = filepath.Join(sc.t.TempDir(), "backup.db")
	sc.command("backup", file)
	return file
}

func (sc *scene) restore(file string, s setup) {
	sc.t.Helper()
	sc.Stop()
	sc.Advance(time.Minute)
	sc.command("restore", file)
	sc.Start(sc.options(s))
	sc.requests = nil
}

// restoreOnNewBox leaves no file to compare the backup with.
func (sc *scene) restoreOnNewBox(file string, s setup) {
	sc.t.Helper()
	sc.Stop()
	sc.Advance(time.Minute)
	check(sc.t, os.Remove(sc.file))
	sc.command("restore", file)
	sc.Start(sc.options(s))
	sc.requests = nil
}

// restoredBeforeCharge has a backup in which reserve is done and charge is pending. original is what the lost database did then.
func restoredBeforeCharge(t *testing.T, s setup, original func(*scene)) *scene {
	t.Helper()
	sc := newScene(t, s)
	sc.command("targets", "pause", "charge")
	sc.begin()
	sc.command("targets", "resume", "charge")
	file := sc.backup()
	original(sc)
	sc.restore(file, s)
	sc.Advance(time.Hour)
	return sc
}

func goesOn(sc *scene) { sc.Drain() }

// operate does what the run asks of a person, who looks at the services, until it asks nothing more.
func (sc *scene) operate() {
	sc.t.Helper()
	for range 10 {
		sc.Advance(time.Hour)
		run := sc.Run("run")
		var id, effect string
		for _, step := range run.Steps {
			if step.Step == run.WaitsStep && step.Undo == run.WaitsUndo {
				id = fmt.Sprint(step.TicketID)
				check(sc.t, sc.DB().QueryRow(`SELECT effect_type FROM outbox WHERE id = $1`, step.TicketID).Scan(&effect))
			}
		}
		switch {
		case run.WaitsFor == workflow.WaitsInDoubt && sc.counts[effect] > 0:
			sc.command("tickets", "resolve", id, "--happened", "--reason", "test")
		case run.WaitsFor == workflow.WaitsInDoubt:
			sc.command("tickets", "resolve", id, "--not-happened", "--reason", "test")
		case run.WaitsFor == workflow.WaitsParked:
			sc.command("tickets", "retry", id)
		default:
			return
		}
	}
}

// inEachMode runs a test for the ways in which effects clear up a doubt.
func inEachMode(t *testing.T, test func(t *testing.T, settings string)) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
	for name, settings := range map[string]string{"lookup": hasLookup, "at-least-once": atLeastOnce, "function": asFunc} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, settings)
		})
	}
}

// The lost database has freed the stock, so a charge would now be for nothing.
func TestRestoredRunWaitsForAPerson(t *testing.T) {
	inEachMode(t, func(t *testing.T, settings string) {
		sc := restoredBeforeCharge(t, setup{others: settings}, func(sc *scene) {
			sc.will("charge", refuses)
			sc.Drain()
			sc.ends("rolled_back", "reserve free")
		})
		sc.do("restore", "--caught-up")
		_, _ = sc.Command("tickets", "retry", sc.id("charge"), "--confirm", "send again") // refused or not, it must send nothing
		sc.Advance(time.Hour)
		sc.waits("running", workflow.WaitsRestored, "")
		sc.got("")

		sc.act(cancel)
		sc.operate()
		sc.ends("cancelled", "reserve free")
	})
}

func TestContinuedRunRepeatsNoWork(t *testing.T) {
	inEachMode(t, func(t *testing.T, settings string) {
		sc := restoredBeforeCharge(t, setup{others: settings}, goesOn)
		sc.waits("running", workflow.WaitsRestored, "")
		sc.act(goOn)
		sc.operate()
		sc.ends("completed", "reserve charge ship")
	})
}

func TestCancelAfterARestoreCompensatesUnplannedSteps(t *testing.T) {
	steps := checkout()
	steps[2].Undo = "recall"
	steps[2].UndoPayload = ".input"
	inEachMode(t, func(t *testing.T, settings string) {
		sc := restoredBeforeCharge(t, setup{steps: steps, others: settings}, goesOn)
		sc.act(cancel)
		sc.operate()
		sc.ends("cancelled", "reserve charge ship recall void free")
	})
}

func TestCancelAfterARestoreSendsNoStep(t *testing.T) {
	inEachMode(t, func(t *testing.T, settings string) {
		sc := restoredBeforeCharge(t, setup{others: settings}, func(*scene) {})
		sc.act(cancel)
		sc.operate()
		sc.ends("cancelled", "reserve free")
		sc.got("free")
	})
}

func TestRunStartedBeforeCaughtUpWaits(t *testing.T) {
	inEachMode(t, func(t *testing.T, settings string) {
		s := setup{others: settings}
		sc := newScene(t, s)
		file := sc.backup()
		sc.will("charge", refuses)
		sc.begin()
		sc.restore(file, s)

		sc.begin() // the application adds what was lost
		sc.do("restore", "--caught-up")
		sc.Advance(time.Hour)
		sc.waits("running", workflow.WaitsRestored, "")
		sc.got("")

		sc.Add(runTicket("later", `{}`))
		sc.Drain()
		sc.RequireDone("later")
	})
}

// These services would do the work of a repeat twice.
func TestRestoredRunWithoutAnUndoPresumesItsStepsSent(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	sc := restoredBeforeCharge(t, setup{steps: withoutUndos(checkout()), others: honoursNoKeys}, goesOn)
	sc.do("restore", "--caught-up")
	sc.waits("running", workflow.WaitsInDoubt, "charge")
	sc.do("tickets", "resolve", sc.id("charge"), "--happened", "--reason", "test")
	sc.waits("running", workflow.WaitsInDoubt, "ship")
	sc.got("")
}

func TestRestoredRollbackPresumesItsUndosSent(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	sc := restoredBeforeCharge(t, setup{others: honoursNoKeys}, func(sc *scene) { sc.act(cancel) })
	sc.do("restore", "--caught-up")
	sc.act(cancel)
	sc.operate()
	sc.ends("cancelled", "reserve free")
	sc.got("")
}

// The lost database may have had the result of reserve, and so have sent a charge that this one can't even write.
func TestRestoredRollbackWaitsForAMissingResult(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	steps := checkout()
	steps[0].UndoPayload = ".input"
	s := setup{steps: steps, others: asFunc}
	sc := newScene(t, s)
	sc.will("reserve", saysTooMuch)
	sc.begin()
	sc.restore(sc.backup(), s)
	sc.act(cancel)
	sc.waits("rolling_back", workflow.WaitsMissingResult, "reserve")

	sc.act(supply("reserve", `{"id":1}`))
	sc.waits("rolling_back", workflow.WaitsInDoubt, "charge")
	sc.operate()
	sc.ends("cancelled", "reserve free")
}

// Likewise, it may have had a better expression.
func TestSecondCancelSaysThatAnUnplannableStepWasNotSent(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	steps := checkout()
	steps[1].Payload = ".input.total.cents"
	s := setup{steps: steps, others: asFunc}
	sc := newScene(t, s)
	sc.begin()
	sc.restore(sc.backup(), s)
	sc.act(cancel)
	sc.waits("rolling_back", workflow.WaitsExpression, "charge")
	sc.got("")

	sc.act(runs.RunAction{Do: runs.RunCancel, NotSent: "charge"})
	sc.operate()
	sc.ends("cancelled", "reserve free")
}

// The lookup stores the step's key. It comes within its grace, so the doubt stays.
func TestRestoredStepIsRepeatedAfterALookupThatProvedNothing(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := setup{others: hasLookup}
	sc := newScene(t, s)
	sc.command("targets", "pause", "charge")
	sc.begin()
	sc.command("targets", "resume", "charge")
	sc.restore(sc.backup(), s)
	sc.do("restore", "--caught-up")
	sc.act(goOn)
	sc.Advance(time.Hour)
	sc.ends("completed", "reserve charge ship")
}
