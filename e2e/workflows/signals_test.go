package workflows

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/schema/workflow"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
)

// prepaid tells recall of its end.
func prepaid() setup {
	steps := checkout()
	steps[1] = workflow.Step{Name: "charge", Signal: "payment", Timeout: "15m", After: []string{"reserve"}, Undo: "void", UndoPayload: ".result"}
	steps[2].Pivot = true
	return setup{steps: steps, onEnd: "recall"}
}

func (sc *scene) pay(id string) {
	sc.t.Helper()
	sc.Add(enqueue.Signal{Run: "run", Name: "payment", Key: id, AggregateID: "cart-run", Data: fmt.Appendf(nil, "%q", id)}.Ticket())
	sc.Drain()
}

func (sc *scene) stopped(key, status, cause string) {
	sc.t.Helper()
	sc.Require(key, status)
	got := sc.Ticket(key).Cause.Args.Get("kind")
	if got != cause {
		sc.t.Fatalf("%s is %s for the cause %q, want %q", key, status, got, cause)
	}
}

func TestLatePaymentSurvivesEveryCrash(t *testing.T) {
	testrun.Slow(t, "a crash at every point")
	t.Parallel()
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		sc := openScene(t, prepaid(), open)
		sc.begin()
		sc.Advance(time.Hour)
		sc.pay("p1")
		sc.ends("rolled_back", "reserve free recall void")
		sc.sent("void", `"p1"`)
	})
}

func TestSignalsThatNoStepTakes(t *testing.T) {
	t.Parallel()
	sc := newScene(t, prepaid())
	sc.pay("p1")
	sc.pay("p2")
	sc.stopped("p2", "dead", "second_signal")
	early := sc.Signal("run", "paymant", "")
	stray := sc.Signal("other", "payment", "")
	sc.Advance(day - time.Second)
	sc.Require(stray, "pending")
	sc.begin()
	sc.ends("completed", "reserve ship recall")
	if len(sc.Run("run").DeadSignals) != 2 {
		t.Errorf("the run knows the dead letters %v", sc.Run("run").DeadSignals)
	}
	sc.stopped(early, "dead", "unknown_signal")
	sc.Advance(time.Second)
	sc.stopped(stray, "review", "unknown")

	_, err := sc.DB().Exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('a', 'comanda.signal', $1, 'huge')`,
		`{"run":"run","signal":"payment","data":"`+strings.Repeat("x", 1<<20)+`"}`)
	check(t, err)
	sc.Advance(40 * day)
	sc.stopped("huge", "dead", "malformed")
	sc.command("prune", "--yes", "--trust-clock", "--bodies-days", "30", "--tickets-days", "30")
	sc.pay("p3")
	sc.stopped("p3", "dead", "pruned")
}

func TestEarlyCancellationSendsNothingAndRefunds(t *testing.T) {
	t.Parallel()
	s := prepaid()
	for undoPayload, want := range map[string]string{".result": "void recall", ".steps.reserve.id": "recall"} {
		s.steps[1].UndoPayload = undoPayload
		sc := newScene(t, s)
		sc.Add(enqueue.Cancellation{Run: "run", Key: "stop", AggregateID: "cart-run"}.Ticket())
		sc.pay("p1")
		sc.begin()
		sc.ends("cancelled", want)
		sc.RequireDone("stop")
		receipt := sc.command("receipt", "cart-run")
		if strings.Contains(receipt, "contradiction") {
			t.Error(receipt)
		}
		if want == "recall" {
			sc.stopped("p1", "dead", "no_undo_payload")
		}
	}
}

func TestNoTimerFiresBeforeCaughtUp(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := prepaid()
	s.deadline = "1h"
	sc := newScene(t, s)
	sc.begin()
	sc.restore(sc.backup(), s)
	sc.act(goOn)
	sc.Advance(2 * time.Hour)
	sc.ends("running", "reserve")
	sc.do("restore", "--caught-up")
	sc.operate()
	sc.Require("run", "rolled_back")
}

// The lost database has shipped, so a cancellation must neither free the stock nor refund.
func TestRollbackAfterARestoreAwaitsTheLostSignal(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := prepaid()
	s.others = honoursNoKeys
	sc := newScene(t, s)
	sc.begin()
	file := sc.backup()
	sc.pay("p1")
	sc.restore(file, s)
	sc.act(cancel)
	sc.waits("rolling_back", workflow.WaitsCatchUp, "charge")
	sc.pay("p1")
	sc.do("restore", "--caught-up")
	sc.operate()
	sc.waits("rolling_back", workflow.WaitsLatePivot, "ship")
	sc.act(goOn)
	sc.RequireDone("run")
	sc.got("") // nor is its end told again
}

func TestFailureIsData(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{onEnd: "recall", steps: []workflow.Step{
		{Name: "card", Effect: "charge", Optional: true},
		{Name: "reply", Signal: "reply", Timeout: "1h", Optional: true},
		{Name: "reserve", Effect: "reserve", After: []string{"card", "reply"}, Payload: ".errors", FailWhen: ".result.id", Undo: "free"},
		{Name: "ship", Effect: "ship", After: []string{"reserve"}},
	}})
	sc.will("charge", refuses)
	sc.begin()
	sc.Advance(time.Hour)
	sc.ends("rolled_back", "reserve free recall")
	sc.sent("reserve", `{"card":{"cause":"rejected","message":"declined","status":422},"reply":{"cause":"timeout","message":null,"status":null}}`)
	sc.sent("recall", `{"run":"run","workflow":"checkout","state":"rolled_back","output":null,"failed_step":"reserve",`+
		`"error":{"cause":"fail_when","message":null,"status":null}}`)
}

func TestTimeFromTheData(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{steps: []workflow.Step{{Name: "ship", Effect: "ship", NotBefore: ".input"}}})
	sc.Add(runTicket("later", fmt.Sprintf("%q", sc.Now().Add(3*day).Format(time.RFC3339))))
	sc.Add(runTicket("past", `"1960-01-01T00:00:00Z"`))
	sc.Add(runTicket("run", `"tomorrow"`))
	sc.Advance(3*day - time.Minute)
	sc.RequireDone("past")
	sc.Require("later", "running")
	sc.waits("running", workflow.WaitsExpression, "ship")
	sc.Advance(time.Minute)
	sc.RequireDone("later")
}

// After downtime a lane may come to the step before the planner has withdrawn it.
func TestNoStepBeginsPastTheDeadline(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"", atLeastOnce} {
		s := setup{deadline: "1h", others: mode, steps: []workflow.Step{{Name: "ship", Effect: "ship", Delay: "2h", Pivot: true}}}
		sc := newScene(t, s)
		sc.begin()
		sc.stallPlanner()
		sc.Advance(2 * time.Hour)
		sc.resumePlanner(s)
		sc.ends("cancelled", "")
	}
}

func TestForgetFollowsSignalsAndOnEnd(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{output: ".steps.reply", onEnd: "next", steps: []workflow.Step{{Name: "reply", Signal: "payment"}},
		settings: "[[workflow.next.step]]\nname = 'a'\neffect = 'ship'\npayload = '{to: .input.output}'\n"})
	sc.Add(runTicket("run", `{"customer_id":"CUS-7"}`))
	sc.Signal("run", "payment", `"ana@shop.example"`)
	second := sc.Signal("run", "payment", `"ana@shop.example"`)
	sc.Drain()
	sc.sent("ship", `{"to":"ana@shop.example"}`)
	sc.do("tickets", "discard", fmt.Sprint(sc.Ticket(second).ID), "--reason", "test")

	sc.command("forget", "CUS-7", "--yes")
	stored := sc.command("sql", `SELECT payload FROM outbox UNION SELECT output FROM runs UNION SELECT result FROM run_steps`)
	if strings.Contains(stored, "ana@") {
		t.Errorf("the file has %s", stored)
	}
}

// woken is prepaid with a signal that only wakes its step.
func woken() setup {
	s := prepaid()
	s.steps[1] = workflow.Step{Name: "charge", Signal: "payment", Timeout: "15m", After: []string{"reserve"}, OnlyWakes: true}
	s.steps[2].Payload = ".input"
	return s
}

func TestWakingSignalIsDoneWhenItsChainEnds(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{again: "null", steps: []workflow.Step{
		{Name: "wait", Signal: "payment", Timeout: "15m", Optional: true, OnlyWakes: true},
		{Name: "ship", Effect: "ship", After: []string{"wait"}, Delay: "1h"},
	}})
	sc.begin()
	sc.Advance(20 * time.Minute)
	sc.pay("p1")
	sc.pay("p2")
	sc.Require("p1", "pending") // for the next run
	sc.Advance(2 * time.Hour)
	sc.RequireDone("p1")
	sc.RequireDone("p2")
}

func TestRerunIsWokenByDataThatWasCompensated(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	for name, wake := range map[string]func(*scene){
		"before its start": func(sc *scene) {
			sc.command("targets", "pause", "checkout")
			sc.Signal("run", "payment", `"p1"`)
			sc.Drain()
			sc.do("targets", "resume", "checkout")
		},
		"after its start": func(sc *scene) { sc.Drain(); sc.Signal("run", "payment", `"p1"`); sc.Drain() },
		"by an operator":  func(sc *scene) { sc.Drain(); sc.do("runs", "signal", "--key", "run", "payment", "--data", `"p1"`) },
	} {
		t.Run(name, func(t *testing.T) {
			sc := timedOut(t, prepaid())
			sc.pay("p1")
			sc.counted("void", 1)
			sc.Stop()
			sc.Start(sc.options(woken()))
			sc.rerun("run")
			wake(sc)
			sc.Require(rerunKey, "completed")
		})
	}
}
