package workflows

import (
	"regexp"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
	"comanda/store/runs"
)

func confirming(doneSteps ...string) runs.RunAction {
	return runs.RunAction{Do: runs.RunCancel, DoneSteps: append([]string{}, doneSteps...)}
}

var doneStepsFlag = regexp.MustCompile(`--done-steps=[\w,:/]*`)

// shownDoneSteps is the flag that `runs show` prints for the cancellation of run 1.
func shownDoneSteps(sc *scene) string {
	return doneStepsFlag.FindString(sc.command("runs", "show", "1"))
}

func TestOnlyTheListOfDoneStepsWaivesTheQuestion(t *testing.T) {
	t.Parallel()
	sc := newScene(t, withMail("1h"))
	sc.begin()
	requireConflict(t, sc.try(confirming()), runs.MoreDone)
	requireConflict(t, sc.try(confirming("reserve", "charge")), runs.MoreDone)
	sc.act(confirming("reserve", "charge", "ship"))
	sc.ends("cancelled", "reserve charge ship void free")

	sc = newScene(t, withMail("1h"))
	sc.begin()
	sc.act(cancel)
	sc.waits("rolling_back", workflow.WaitsIrreversible, "ship")
	sc.did("reserve charge ship")
}

func TestConfirmationCountsElementsAndTheStepsOfChildren(t *testing.T) {
	t.Parallel()
	s := withChild()
	s.steps[1].Each = "[{}, {}]"
	sc := newScene(t, s)
	sc.begin()
	requireConflict(t, sc.try(confirming("charge", "line/reserve")), runs.MoreDone)
	sc.act(confirming("charge", "line/reserve:2"))
	sc.ends("cancelled", "charge reserve reserve free free void")
}

func TestConfirmationIsForOneRunOfAChain(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{again: ".input", steps: []workflow.Step{{Name: "bill", Effect: "charge", Delay: "1h"}}})
	sc.begin()
	sc.prints("`comanda runs cancel 1 --done-steps=", "runs", "show", "1")
	sc.Advance(90 * time.Minute)
	sc.refused("has done more steps", "runs", "cancel", "1", "--done-steps=")
	sc.refused("is for one run", "runs", "cancel", "--key", "run", "--done-steps=")
}

func TestConfirmationCountsTheRunsOfAChildsChain(t *testing.T) {
	t.Parallel()
	bill := workflow.Definition{Name: "bill", Again: ".input", Steps: []workflow.Step{{Name: "pay", Effect: "charge", Delay: "1h"}}}
	sc := newScene(t, setup{steps: []workflow.Step{{Name: "child", Workflow: "bill"}}, children: []workflow.Definition{bill}})
	sc.begin()
	sc.Advance(150 * time.Minute)
	sc.did("charge charge")
	requireConflict(t, sc.try(confirming("bill/+again")), runs.MoreDone)
	sc.act(confirming("bill/+again:2"))
}

// awaitsBank pays out after an approval, and then waits for the bank.
func awaitsBank(isPivot bool) setup {
	return setup{steps: []workflow.Step{
		{Name: "approve", Signal: "payment"},
		{Name: "payout", Effect: "charge", After: []string{"approve"}, Pivot: isPivot},
		{Name: "bank", Signal: "bank", After: []string{"payout"}},
	}}
}

func TestSignalBetweenAPreviewAndItsConfirmation(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	for _, isPivot := range []bool{false, true} {
		sc := newScene(t, awaitsBank(isPivot))
		sc.begin()
		stale := shownDoneSteps(sc)
		sc.pay("approval")
		sc.refused("has done more steps", "runs", "cancel", "1", stale)
		sc.refused("a done step is written like", "runs", "cancel", "1", "--done-steps=payout:0")
		sc.waits("running", "", "")
		sc.do("runs", "cancel", "1", shownDoneSteps(sc))
		sc.ends(map[bool]string{false: "cancelled", true: "failed"}[isPivot], "charge")
	}

	sc := newScene(t, awaitsBank(true))
	sc.begin()
	sc.pay("approval")
	sc.do("runs", "cancel", "1")
	sc.waits("failed", workflow.WaitsUncompensated, "payout")

	sc = newScene(t, awaitsBank(false))
	sc.begin()
	sc.pay("approval")
	sc.do("runs", "cancel", "1")
	sc.waits("cancelled", workflow.WaitsUncompensated, "payout")

	sc = newScene(t, awaitsBank(false))
	sc.begin()
	_, err := sc.Command("runs", "cancel", "--workflow", "checkout")
	sc.Advance(time.Second)
	sc.pay("approval")
	sc.do("runs", "cancel", "--workflow", "checkout", "--previewed", previewToken.FindStringSubmatch(err.Error())[1])
	sc.waits("cancelled", workflow.WaitsUncompensated, "payout")
}
