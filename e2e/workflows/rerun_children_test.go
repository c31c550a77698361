package workflows

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
)

// halfDoneChild has a run that has ended, since its child has charged and then timed out.
func halfDoneChild(t *testing.T, s setup) *scene {
	sc := unconfirmed(t, s)
	sc.do("runs", "continue", "1")
	return sc
}

// The key that the first child has told the bank.
const firstChildKey = "comanda.step:run:lines:0"

func (sc *scene) payChild(key string) {
	sc.Signal(key, "payment", `"bank-1"`)
	sc.Drain()
}

func TestRerunKeepsTheStepsOfAnUnfinishedChild(t *testing.T) {
	sc := halfDoneChild(t, confirmedPayout().asChild())
	sc.refused("is kept: 1 done", "runs", "rerun", "1")
	sc.refused("HAPPENS TWICE", "runs", "rerun", "1", "--no-keep-done")
	sc.rerun("run")
	sc.Advance(time.Hour)
	sc.do("runs", "continue", sc.runID(rerunKey))
	sc.rerun(rerunKey)
	sc.payChild(firstChildKey) // it comes before the third child has started
	sc.Require("comanda.rerun:"+rerunKey, "completed")
	sc.did("charge ship")
	sc.sent("ship", `{"paid":{"id":"charge-1"}}`)
}

func TestRerunKeepsTheStepsOfAnUnfinishedGrandchild(t *testing.T) {
	s := confirmedPayout().asChild()
	s.children = append(s.children, workflow.Definition{Name: "box", Steps: s.steps})
	s.steps = []workflow.Step{{Name: "boxes", Workflow: "box"}}
	sc := unconfirmed(t, s)
	sc.do("runs", "continue", sc.id("box"))
	sc.do("runs", "continue", "1")
	sc.rerun("run")
	sc.Drain()
	sc.payChild(sc.Tickets("line")[0].Key)
	sc.Require(rerunKey, "completed")
	sc.did("charge ship")
}

func TestRerunKeepsCompletedAndUnfinishedChildrenOfOneStep(t *testing.T) {
	s := confirmedPayout().asChild()
	s.steps[0].Each = "[{n: 1}, {n: 2}]"
	sc := newKeepScene(t, s)
	sc.begin()
	sc.payChild(firstChildKey)
	sc.Advance(time.Hour)
	sc.do("runs", "continue", "1")
	sc.rerun("run")
	sc.payChild("comanda.step:run:lines:1")
	sc.Require(rerunKey, "completed")
	sc.did("charge charge ship ship")
}

// afterReservation has the child follow a step of its parent.
func afterReservation(reserve workflow.Step) setup {
	s := confirmedPayout().asChild()
	s.steps[0].After = []string{"reserve"}
	s.steps = append(s.steps, reserve)
	return s
}

func TestUnfinishedChildKeepsWhatItDependsOn(t *testing.T) {
	s := afterReservation(workflow.Step{Name: "reserve", Effect: "reserve"})
	s.effects = map[string]string{"reserve": atLeastOnce}
	sc := halfDoneChild(t, s)
	sc.rerun("run")
	sc.payChild(firstChildKey)
	sc.did("reserve charge ship")
}

func TestUnfinishedChildOfAnUndoneStepIsRefused(t *testing.T) {
	sc := unconfirmed(t, afterReservation(checkout()[0]))
	sc.do("runs", "continue", "1")
	sc.did("reserve charge free")
	sc.refusesToKeep("run", "twice (step lines)")
}

func TestUnfinishedChildWithARenamedStepIsRefused(t *testing.T) {
	sc := halfDoneChild(t, confirmedPayout().asChild())
	sc.deploy(renamedPayout().asChild())
	sc.refusesToKeep("run", "twice (step lines)")
}

func renamedChildStep() setup {
	s := confirmedPayout().asChild()
	s.steps[0].Name = "parcels"
	return s
}

func TestRerunWaitsIfTheStepOfItsChildIsRenamed(t *testing.T) {
	sc := halfDoneChild(t, confirmedPayout().asChild())
	sc.rerun("run")
	sc.deploy(renamedChildStep())
	sc.rerunWaits(workflow.WaitsDefinition)
	sc.do("runs", "continue", sc.runID(rerunKey))
	sc.payChild(firstChildKey)
	sc.did("charge ship")
}

// cancelRerunBeforeItsChild leaves the first child's steps to a further rerun.
func (sc *scene) cancelRerunBeforeItsChild() {
	sc.command("targets", "pause", "line")
	sc.rerun("run")
	sc.Drain()
	sc.do("runs", "cancel", sc.runID(rerunKey))
	sc.do("targets", "resume", "line")
	sc.hasRuns(1, "workflow = 'line'")
}

func TestChildThatARerunNeverStartedIsKeptByTheNext(t *testing.T) {
	sc := halfDoneChild(t, confirmedPayout().asChild())
	sc.cancelRerunBeforeItsChild()
	sc.refused("HAPPENS TWICE", "runs", "rerun", sc.runID(rerunKey), "--no-keep-done")
	sc.deploy(renamedChildStep())
	sc.refusesToKeep(rerunKey, "twice (step lines)")
	sc.deploy(confirmedPayout().asChild())
	sc.rerun(rerunKey)
	sc.payChild(firstChildKey)
	sc.did("charge ship")
}

// cancelledTooLate has a run whose child has charged, and that has an alert since its cancellation could not stop another step.
func cancelledTooLate(t *testing.T) *scene {
	s := confirmedPayout().asChild()
	s.steps = append(s.steps, workflow.Step{Name: "pack", Effect: "reserve", Delay: "10s"})
	sc := newKeepScene(t, s)
	sc.during["reserve"] = func() { sc.commitCancel("run") }
	sc.begin()
	sc.Advance(20 * time.Second)
	sc.waits("cancelled", workflow.WaitsUncompensated, "pack")
	return sc
}

func TestNewChildEndsTheAlertOfTheEarlierChild(t *testing.T) {
	sc := newKeepScene(t, confirmedPayout().asChild())
	sc.during["charge"] = func() { sc.commitCancel("run") }
	sc.begin()
	sc.hasRuns(1, "parent_id = 1 AND waits_for = 'uncompensated'")
	sc.rerun("run")
	sc.Drain()
	sc.hasRuns(0, "waits_for <> ''")
	sc.did("charge")
}

func TestAlertOfAParentLastsUntilTheNewChildStarts(t *testing.T) {
	sc := cancelledTooLate(t)
	sc.command("targets", "pause", "line")
	sc.rerun("run")
	sc.Drain()
	sc.refused(rerunKey, "runs", "dismiss", "1")
	sc.do("targets", "resume", "line")
	sc.hasRuns(0, "waits_for <> ''")
	sc.did("charge reserve")
}

func TestChildThatWasPutRightByHandBetweenRerunsIsRefused(t *testing.T) {
	sc := cancelledTooLate(t)
	sc.cancelRerunBeforeItsChild()
	sc.do("runs", "dismiss", "1")
	sc.refusesToKeep(rerunKey, "it was dismissed")
}

func TestDiscardedRerunGivesTheChildsKeyBack(t *testing.T) {
	sc := halfDoneChild(t, confirmedPayout().asChild())
	sc.rerun("run")
	sc.do("tickets", "discard", fmt.Sprint(sc.Ticket(rerunKey).ID), "--reason", "test")
	late := sc.Signal(firstChildKey, "payment", `"bank-1"`)
	sc.Drain()
	sc.Require(late, "dead")
}

func TestRestoredChildThatItsParentMayHaveCompensatedIsRefused(t *testing.T) {
	s := confirmedPayout().asChild()
	s.steps[0].Undo = "void"
	sc := halfDoneChild(t, s)
	_, err := sc.DB().Exec(`UPDATE runs SET doubted_seq = 1 WHERE parent_id = 1`) // as a restore leaves it
	check(t, err)
	sc.refusesToKeep("run", "twice (step lines)")
}

func TestRerunKeepsTheStepsOfAChildWhoseKeyIsHashed(t *testing.T) {
	key := strings.Repeat("k", 190)
	sc := newKeepScene(t, confirmedPayout().asChild())
	sc.Add(runTicket(key, "{}"))
	sc.Drain()
	sc.Advance(time.Hour)
	sc.do("runs", "continue", "1")
	sc.rerun(key)
	sc.payChild(sc.Tickets("line")[0].Key)
	sc.did("charge ship")
}
