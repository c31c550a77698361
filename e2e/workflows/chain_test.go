package workflows

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
)

func TestFirstKeyReachesTheNewestRun(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{again: ".input", onEnd: "recall", steps: []workflow.Step{
		{Name: "paid", Signal: "payment", Pivot: true},
		{Name: "ship", Effect: "ship", After: []string{"paid"}, Delay: "1h"},
	}})
	sc.begin()
	sc.pay("p1")
	sc.Advance(40 * day)
	sc.refused("has ended", "runs", "signal", "1", "payment") // a repeat must not answer the next run
	sc.pruneMonth()
	sc.hasRuns(1, "true")
	sc.prints("number 2 of run", "runs", "show", "--key", "run")
	sc.pay("p2")
	sc.Add(enqueue.Cancellation{Run: "run", Key: "stop", AggregateID: "cart-run"}.Ticket())
	sc.Advance(day)
	sc.ends("cancelled", "ship ship recall")
	sc.RequireDone("stop")
	sc.heard("recall", `"run":"run"`)
}

func TestChainThatSendsNothingAdvancesOnceASecond(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{again: ".input", steps: []workflow.Step{{Name: "lines", Workflow: "line"}},
		children: []workflow.Definition{{Name: "line", Steps: []workflow.Step{{Name: "ship", Effect: "ship", When: "false"}}}}})
	sc.begin()
	sc.Advance(5 * time.Second)
	sc.hasRuns(6, "workflow = 'checkout' AND state = 'completed'")
	sc.do("runs", "cancel", "1")
	sc.ends("cancelled", "")
}

func TestChainIsInDoubtAsFarAsTheLostDatabaseGot(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := setup{again: ".input", others: honoursNoKeys, steps: []workflow.Step{{Name: "charge", Effect: "charge", Delay: "1d"}}}
	sc := newScene(t, s)
	sc.begin()
	file := sc.backup()
	sc.Advance(2 * day)
	sc.restore(file, s)
	sc.do("restore", "--caught-up")
	var id string
	for _, answer := range []string{"--happened", "--happened", "--not-happened"} {
		sc.Advance(day)
		sc.waits("running", workflow.WaitsInDoubt, "charge")
		check(t, sc.DB().QueryRow(`SELECT max(id) FROM outbox`).Scan(&id))
		sc.do("tickets", "resolve", id, answer, "--reason", "test")
	}
	sc.do("tickets", "retry", id)
	sc.Advance(2 * day)
	sc.waits("running", "", "")
	sc.got("charge charge charge")
}

func TestChainOfARemovedWorkflowWaits(t *testing.T) {
	t.Parallel()
	s := setup{again: ".input", steps: []workflow.Step{{Name: "charge", Effect: "charge", Delay: "1d"}}}
	sc := newScene(t, s)
	sc.begin()
	without := sc.options(setup{lacksWorkflows: true})
	sc.Stop()
	sc.Start(without)
	sc.Advance(5 * day)
	sc.waits("running", workflow.WaitsNoEffect, "")
	sc.deploy(s)
	sc.Advance(day)
	sc.ends("running", "charge charge")
}

func TestChildThatCompletesPastItsDeadlineEndsItsChain(t *testing.T) {
	t.Parallel()
	s := withChild()
	s.others = honoursNoKeys
	s.children = []workflow.Definition{{Name: "line", Again: ".input", Deadline: "2h", Steps: []workflow.Step{{Name: "ship", Effect: "ship", Delay: "1h"}}}}
	sc := newScene(t, s)
	sc.will("ship", losesResponse)
	sc.begin()
	sc.Advance(day)
	sc.act(cancel)
	sc.do("tickets", "resolve", sc.id("ship"), "--happened", "--reason", "test")
	sc.Advance(day)
	sc.waits("rolling_back", workflow.WaitsChildFailed, "lines")
	sc.did("charge ship")
}

// reminders is an hour into its first reminder, between two waits for a payment.
func reminders(t *testing.T, again string) *scene {
	sc := newScene(t, setup{again: again, steps: []workflow.Step{
		{Name: "paid", Signal: "payment", Timeout: "1h", Optional: true},
		{Name: "remind", Effect: "recall", After: []string{"paid"}, When: ".steps.paid == null", Delay: "2h"},
	}})
	sc.begin()
	sc.Advance(2 * time.Hour)
	return sc
}

func TestChainKeepsASignalForItsNextRun(t *testing.T) {
	t.Parallel()
	sc := reminders(t, "if .steps.paid then null else .input end")
	sc.Advance(3 * time.Hour)
	forThatRun := sc.Signal("comanda.step:run:run-2", "payment", "1")
	sc.Drain()
	sc.stopped(forThatRun, "dead", "late_signal")
	sc.pay("p1")
	sc.pay("p2")
	sc.stopped("p2", "dead", "second_signal")
	sc.Advance(time.Hour)
	sc.ends("completed", "recall recall")
	sc.RequireDone("p1")
}

func TestKeptSignalIsADeadLetterWhenItsChainEnds(t *testing.T) {
	t.Parallel()
	sc := reminders(t, "null")
	sc.pay("p1")
	sc.Require("p1", "pending")
	sc.Advance(time.Hour)
	sc.stopped("p1", "dead", "late_signal")
}

func TestOperatorsSignalForTheFirstKeyIsKeptToo(t *testing.T) {
	t.Parallel()
	sc := reminders(t, "if .steps.paid then null else .input end")
	sc.Advance(3 * time.Hour)
	sc.refused("does not wait for this signal", "runs", "signal", "--key", "comanda.step:run:run-2", "payment", "--data", "1")
	sc.do("runs", "signal", "--key", "run", "payment", "--data", "1")
	sc.Advance(time.Hour)
	sc.ends("completed", "recall recall")
}
