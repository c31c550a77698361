package workflows

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
)

const rerunKey = "comanda.rerun:run"

// rerunReport has the members of `runs rerun --json` that the tests read.
type rerunReport struct {
	Previewed string
	Runs      []struct{ ID int64 }
	LeftOut   map[string]int `json:"left_out"`
	Failures  []struct {
		Step, Cause string
		Status, N   int
	}
}

func (sc *scene) rerunJSON(args ...string) (report rerunReport) {
	sc.t.Helper()
	output, _ := sc.Command(append([]string{"runs", "rerun", "--json"}, args...)...) // a preview exits with 1
	if err := json.NewDecoder(strings.NewReader(output)).Decode(&report); err != nil {
		sc.t.Fatalf("runs rerun %q: %v\n%s", args, err, output)
	}
	return report
}

// rerun adds the rerun of the run with a key, and does not drain.
func (sc *scene) rerun(key string, flags ...string) {
	sc.t.Helper()
	args := append([]string{sc.runID(key)}, flags...)
	sc.command(append([]string{"runs", "rerun", "--previewed", sc.rerunJSON(args...).Previewed}, args...)...)
}

// decline runs a checkout for a cart, whose charge is rejected.
func (sc *scene) decline(key, cart string) {
	sc.will("charge", refuses)
	sc.Add(enqueue.Ticket{Type: "checkout", Key: key, AggregateID: cart, Payload: []byte("{}")})
	sc.Drain()
}

func (sc *scene) cancelKey(run string) {
	sc.Add(enqueue.Cancellation{Run: run, Key: "stop:" + run, AggregateID: "any"}.Ticket())
}

func (sc *scene) schedule(key, cart string) {
	sc.Add(enqueue.Ticket{Type: "checkout", Key: key, AggregateID: cart, Payload: []byte("{}"), NotBefore: sc.Now().Add(100 * day)})
}

func wantCounts(t *testing.T, r rerunReport, runs, laterRuns, cancellations int) {
	t.Helper()
	want := map[string]int{"later_run": laterRuns, "cancellation": cancellations}
	maps.DeleteFunc(want, func(_ string, n int) bool { return n == 0 })
	if len(r.Runs) != runs || !maps.Equal(r.LeftOut, want) {
		t.Fatalf("the rerun takes %d runs and leaves out %v, want %d and %v", len(r.Runs), r.LeftOut, runs, want)
	}
}

func TestBulkRerunLeavesOutWhatCustomersHaveRetriedOrCancelled(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{})
	for _, cart := range []string{"plain", "twice", "scheduled", "discarded", "cancelled", "late-retry", "late-cancel"} {
		sc.decline(cart, cart)
	}
	sc.decline("twice-2", "twice")
	sc.schedule("scheduled-2", "scheduled")
	sc.schedule("discarded-2", "discarded")
	sc.do("tickets", "discard", fmt.Sprint(sc.Ticket("discarded-2").ID), "--reason", "test")
	sc.cancelKey("cancelled")
	sc.Drain()

	filter := []string{"--state", "rolled_back", "--step", "charge", "--cause", "rejected"}
	wantCounts(t, sc.rerunJSON(append(filter, "--ignore-later-runs")...), 7, 0, 1)
	preview := sc.rerunJSON(filter...)
	wantCounts(t, preview, 5, 2, 1)
	if got := fmt.Sprint(preview.Failures); got != "[{charge rejected 422 5}]" {
		t.Errorf("the preview groups the runs as %s", got)
	}

	sc.schedule("late-retry-2", "late-retry")
	sc.cancelKey("late-cancel") // it is not dispatched
	sc.command("tickets", "discard", fmt.Sprint(sc.Ticket("scheduled-2").ID), "--reason", "test")
	sc.do(append([]string{"runs", "rerun", "--previewed", preview.Previewed}, filter...)...)
	sc.hasRuns(3, "state = 'completed'")
	sc.hasRuns(3, "rerun_key IS NOT NULL")
	sc.hasRuns(3, "rerun_key IS NOT NULL AND idempotency_key IN ('plain', 'twice-2', 'discarded')")
}

func TestPruningLetsNoBulkRerunForgetACustomersAct(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{})
	sc.will("free", refuses, refuses)
	sc.decline("retried", "retried")
	sc.decline("cancelled", "cancelled")
	sc.Add(enqueue.Ticket{Type: "checkout", Key: "retried-2", AggregateID: "retried", Payload: []byte("{}")})
	sc.cancelKey("cancelled")
	sc.Advance(40 * day)
	sc.pruneMonth()
	sc.hasRuns(0, "state = 'completed'")
	sc.byFilter("tickets", "retry", "--status", "dead")
	sc.Drain()
	wantCounts(t, sc.rerunJSON("--state", "rolled_back"), 0, 1, 1)
}

func TestSingleRerunNeedsItsWarnings(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{})
	sc.decline("run", "cart")
	unwarned := sc.rerunJSON("1").Previewed
	sc.schedule("retry", "cart")
	sc.refused("has a later or overlapping run", "runs", "rerun", "1", "--previewed", unwarned)
	sc.refused("may be done TWICE", "runs", "rerun", "1")

	halfWarned := sc.rerunJSON("1").Previewed
	sc.cancelByTicket()
	sc.refused("has cancelled it", "runs", "rerun", "1", "--previewed", halfWarned)
	sc.refused("has CANCELLED this run", "runs", "rerun", "1")
	sc.rerun("run")
	sc.Drain()
	sc.Require(rerunKey, "completed")
}

// timedOut has a run that has rolled back for lack of its payment.
func timedOut(t *testing.T, s setup) *scene {
	sc := newScene(t, s)
	sc.begin()
	sc.Advance(time.Hour)
	return sc
}

func TestFirstKeySignalsTheNewestRerun(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := timedOut(t, prepaid())
	sc.rerun("run")
	sc.Advance(time.Hour)
	sc.rerun(rerunKey)
	sc.command("targets", "pause", "checkout")
	sc.pay("p1")
	sc.Require("p1", "pending")
	sc.do("targets", "resume", "checkout")
	sc.Require("comanda.rerun:"+rerunKey, "completed")
	sc.Require("run", "rolled_back")
	sc.prints(`"rerun_key": "`+rerunKey+`"`, "runs", "show", "--key", "run", "--json")

	sc.pay("p2")
	sc.stopped("p2", "dead", "second_signal")
	sc.counted("void", 0)
}

func TestSignalForTheFirstKeyBeatsTheRerunsTimeout(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	s := prepaid()
	s.settings = idleWorkflow
	sc := timedOut(t, s)
	sc.rerun("run")
	sc.Drain()
	sc.addSignalBacklog()
	sc.Signal("run", "payment", "1")
	sc.Stop()
	sc.Advance(time.Hour)
	sc.Start(sc.options(s))
	sc.Drain()
	sc.Require(rerunKey, "completed")
}

func TestRerunTakesNoSignalThatWasCompensated(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := timedOut(t, prepaid())
	sc.Signal("run", "payment", `{"id":"p1","amount":5}`)
	sc.Drain()
	sc.counted("void", 1)
	sc.rerun("run")
	repeat := sc.Signal("run", "payment", `{"amount": 5, "id": "p1"}`)
	sc.Drain()
	sc.stopped(repeat, "dead", "compensated")
	sc.refused("has undone a signal", "runs", "signal", "--key", "run", "payment", "--data", `{"id":"p1","amount":5}`)
	sc.do("runs", "signal", "--key", "run", "payment", "--data", `{"id":"p2","amount":5}`)
	sc.Require(rerunKey, "completed")
}

func TestDiscardedRerunGivesTheKeyBack(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := timedOut(t, prepaid())
	sc.rerun("run")
	sc.do("tickets", "discard", fmt.Sprint(sc.Ticket(rerunKey).ID), "--reason", "test")
	sc.pay("p1")
	sc.counted("void", 1)
}

// The chain's second run fails, and its rerun outlives the retention of the first chain.
func TestFirstKeyCancelsTheChainOfARerun(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	s := setup{again: ".input", steps: []workflow.Step{{Name: "charge", Effect: "charge", Undo: "void", Delay: "20d"}}}
	sc := newScene(t, s)
	sc.will("charge", succeeds, refuses)
	sc.begin()
	sc.Advance(40 * day)
	sc.rerun("run")
	sc.Advance(80*day - time.Minute)
	sc.pruneMonth()
	sc.counted("charge", 4)

	sc.cancelBehindSignals(s, "run")
	sc.Advance(40 * day)
	sc.counted("charge", 4)
	sc.hasRuns(1, "state = 'cancelled'")
	wantCounts(t, sc.rerunJSON("--state", "cancelled"), 0, 0, 1)

	sc.pruneMonth()
	sc.pruneMonth() // the first chain goes after its rerun
	sc.hasRuns(0, "workflow = 'checkout'")
}

func TestBulkRerunLeavesOutTheSecondTryOfACustomerWhoseFirstWasStuck(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{})
	sc.Add(runTicket("yesterday", "{}"))
	sc.Drain()
	sc.decline("today", "cart-yesterday")
	sc.command("targets", "pause", "ship")
	sc.begin()
	sc.decline("second-try", "cart-run")
	wantCounts(t, sc.rerunJSON("--state", "rolled_back"), 1, 1, 0)

	sc.do("targets", "resume", "ship")
	sc.Require("run", "completed")
	wantCounts(t, sc.rerunJSON("--state", "rolled_back"), 1, 1, 0)
}
