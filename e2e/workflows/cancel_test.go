package workflows

import (
	"fmt"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/enqueue"
)

func (sc *scene) commitCancel(run string) {
	sc.Add(enqueue.Cancellation{Run: run, Key: "stop", AggregateID: "cart-run"}.Ticket())
}

func (sc *scene) cancelByTicket() {
	sc.commitCancel("run")
	sc.Drain()
}

const idleWorkflow = "[[workflow.idle.step]]\nname = 'end'\nsignal = 'end'\n"

// addSignalBacklog needs idleWorkflow.
func (sc *scene) addSignalBacklog() {
	for i := range 12 {
		key := fmt.Sprint("idle-", i)
		sc.Add(enqueue.Ticket{Type: "idle", Key: key, AggregateID: key, Payload: []byte("{}")})
		sc.Signal(key, "end", "")
	}
}

// cancelBehindSignals commits a cancellation during an hour of downtime. The box's planner yields to the lanes whenever it has
// started a run, so they come to the due steps long before it comes to that cancellation.
func (sc *scene) cancelBehindSignals(s setup, run string) {
	s.settings = idleWorkflow
	sc.deploy(s)
	sc.addSignalBacklog()
	sc.commitCancel(run)
	sc.Stop()
	sc.Advance(time.Hour)
	sc.Start(sc.options(s))
	sc.Drain()
}

func TestCommittedCancellationHoldsSteps(t *testing.T) {
	charge := workflow.Step{Name: "charge", Effect: "charge", Delay: "1h"}
	chain := setup{again: ".input", steps: []workflow.Step{charge}}
	pivotChild := setup{steps: []workflow.Step{{Name: "lines", Workflow: "line", Delay: "1h", Pivot: true}}, children: withChild().children}
	for name, c := range map[string]struct {
		setup
		after         time.Duration
		key, requests string
	}{
		"of its run":         {setup{steps: []workflow.Step{charge}}, 0, "run", ""},
		"of a child":         {withChild(), 0, "run", "charge reserve free void"},
		"that start a child": {pivotChild, 0, "run", ""},
		"of its chain":       {chain, time.Hour, "run", "charge"},
		"by an earlier key":  {chain, 2 * time.Hour, "comanda.step:run:run-2", "charge charge"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, c.setup)
			sc.begin()
			sc.Advance(c.after)
			sc.cancelBehindSignals(c.setup, c.key)
			sc.got(c.requests)
			sc.waits("cancelled", "", "")
		})
	}
}

func TestCommittedCancellationHoldsARetry(t *testing.T) {
	t.Parallel()
	sc := newScene(t, payout(""))
	sc.will("charge", fails)
	sc.begin()
	sc.cancelBehindSignals(payout(""), "run")
	sc.got("charge")
}

func shipAndCapture() setup {
	return setup{onEnd: "recall", steps: []workflow.Step{
		{Name: "ship", Effect: "ship", Pivot: true},
		{Name: "capture", Effect: "charge", After: []string{"ship"}, Delay: "1h"},
	}}
}

func TestHeldRunPastItsPivotGoesOnAtOnce(t *testing.T) {
	t.Parallel()
	sc := newScene(t, shipAndCapture())
	sc.begin()
	sc.cancelBehindSignals(shipAndCapture(), "run")
	sc.ends("completed", "ship charge recall")
	sc.stopped("stop", "dead", "too_far")
}

// payout has one step, which can't be undone.
func payout(settings string) setup {
	return setup{others: settings, steps: []workflow.Step{{Name: "pay", Effect: "charge"}}}
}

// asChild moves the steps into a child.
func (s setup) asChild() setup {
	s.children = []workflow.Definition{{Name: "line", Steps: s.steps}}
	s.steps = []workflow.Step{{Name: "lines", Workflow: "line"}}
	return s
}

// withDeadline lets the deadline pass before any backoff ends.
func (s setup) withDeadline() setup {
	s.deadline = "1ms"
	return s
}

func (s setup) with(change func(first *workflow.Step)) setup {
	change(&s.steps[0])
	return s
}

func TestCancelledStepInDoubt(t *testing.T) {
	byOperator := func(sc *scene) { sc.act(cancel) }
	byTicket := (*scene).cancelByTicket
	byDeadline := func(*scene) {}
	afterDeadline := func(cancel func(*scene)) func(*scene) {
		return func(sc *scene) {
			sc.command("targets", "pause", "charge")
			sc.Advance(time.Second)
			cancel(sc)
			sc.command("targets", "resume", "charge")
		}
	}
	undoable := func(s *workflow.Step) { s.Undo = "void" }
	optional := func(s *workflow.Step) { s.Optional = true }
	nested := payout(asFunc).asChild()
	nested.children = append(nested.children, workflow.Definition{Name: "box", Steps: nested.steps})
	nested.steps = []workflow.Step{{Name: "boxes", Workflow: "box", Undo: "void"}}
	beforePivot := payout(asFunc)
	beforePivot.steps = append(beforePivot.steps, workflow.Step{Name: "ship", Effect: "ship", After: []string{"pay"}, Pivot: true})

	for name, c := range map[string]struct {
		setup
		first    reply
		cancel   func(*scene)
		requests string
		waitsFor workflow.WaitCause // of any run of the tree
	}{
		"is absent":                      {payout(hasLookup), fails, byTicket, "charge", ""},
		"is absent after a deadline":     {payout(hasLookup).withDeadline(), fails, byDeadline, "charge", ""},
		"is found":                       {payout(hasLookup), losesResponse, byOperator, "charge", workflow.WaitsUncompensated},
		"has no lookup":                  {payout(""), fails, byTicket, "charge", workflow.WaitsInDoubt},
		"has none in a child":            {payout("").asChild(), fails, byOperator, "charge", workflow.WaitsInDoubt},
		"has none after a deadline":      {payout("").withDeadline(), fails, byDeadline, "charge charge", workflow.WaitsUncompensated},
		"has none after its parent's":    {payout("").asChild().withDeadline(), fails, byDeadline, "charge charge", workflow.WaitsUncompensated},
		"gets a ticket after a deadline": {payout("").withDeadline(), fails, afterDeadline(byTicket), "charge", workflow.WaitsInDoubt},
		"is cancelled after a deadline":  {payout("").withDeadline(), fails, afterDeadline(byOperator), "charge", workflow.WaitsInDoubt},
		"is a function":                  {payout(asFunc), fails, byTicket, "charge charge", workflow.WaitsUncompensated},
		"is at-least-once":               {payout(atLeastOnce), fails, byTicket, "charge charge", ""},
		"is optional":                    {payout("").with(optional), fails, byTicket, "charge charge", ""},
		"has an undo":                    {payout("").with(undoable), fails, byTicket, "charge charge void", ""},
		"is compensated by its parent":   {payout(asFunc).asChild().with(undoable), fails, byTicket, "charge charge void", ""},
		"is compensated further up":      {nested, fails, byTicket, "charge charge void", ""},
		"precedes a pivot":               {beforePivot, fails, byTicket, "charge charge", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, c.setup)
			sc.Add(runTicket("earlier", "{}")) // a lookup is tested with an earlier success
			sc.Advance(time.Hour)
			sc.requests = nil
			sc.will("charge", c.first)
			sc.begin()
			c.cancel(sc)
			sc.Advance(2 * time.Hour)

			sc.got(c.requests)
			sc.hasRuns(0, fmt.Sprintf("waits_for NOT IN ('', 'child', '%s')", c.waitsFor))
			if c.waitsFor != "" {
				sc.hasRuns(1, fmt.Sprintf("waits_for = '%s'", c.waitsFor))
			}
			if c.waitsFor != workflow.WaitsInDoubt {
				sc.Require("run", "cancelled")
			}
		})
	}
}

func TestCancellationByFilterLetsARunPastItsPivotFinish(t *testing.T) {
	t.Parallel()
	s := shipAndCapture()
	s.again = ".input"
	s.children = []workflow.Definition{{Name: "line", Steps: []workflow.Step{{Name: "capture", Effect: "charge", Delay: "1h"}}}}
	s.steps[1] = workflow.Step{Name: "lines", Workflow: "line", After: []string{"ship"}}
	sc := newScene(t, s)
	sc.begin()
	sc.refused("this cancels 1 run", "runs", "cancel", "--workflow", "line")
	sc.refused("2 runs left out", "runs", "cancel", "--state", "running")
	sc.byFilter("runs", "cancel", "--state", "running")
	sc.Advance(3 * time.Hour)
	sc.ends("cancelled", "ship charge recall")
	sc.prints("a person has cancelled it", "runs", "show", "--key", "run")
}

func TestStoppedRunTellsOfAStepThatStaysPending(t *testing.T) {
	for name, change := range map[string]func(*workflow.Step){
		"cancelled": func(s *workflow.Step) { s.Undo, s.UndoPayload = "void", ".input" },
		"completed": func(s *workflow.Step) { s.Pivot = true },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, payout(hasLookup).with(change))
			sc.during["charge"] = func() { sc.setResults(`{"status":"pending"}`) }
			sc.begin()
			sc.Advance(time.Hour)
			sc.cancelByTicket()
			sc.Advance(time.Hour - time.Second)
			sc.hasRuns(1, "waits_for = ''")
			sc.Advance(time.Second)
			sc.hasRuns(1, "waits_for = 'stalled'")
			sc.prints("tickets resolve "+sc.id("charge"), "runs", "show", "1")

			sc.setResults(`{"status":"done"}`)
			sc.Advance(time.Hour)
			sc.waits(name, "", "")
		})
	}
}

func (sc *scene) setResults(result string) {
	for key := range sc.results {
		sc.results[key] = result
	}
}

func TestOperatorStopsAPayoutThatAFailureWouldRepeat(t *testing.T) {
	t.Parallel()
	s := payout("")
	s.steps = append(s.steps, workflow.Step{Name: "check", Effect: "reserve", Undo: "free", Delay: "1ms"})
	sc := newScene(t, s)
	sc.will("charge", fails)
	sc.will("reserve", refuses)
	sc.begin()
	sc.command("targets", "pause", "charge")
	sc.Advance(time.Millisecond)
	sc.prints("tickets resolve "+sc.id("charge"), "runs", "show", "1")
	sc.do("runs", "cancel", "1")
	sc.refused("rolled back already", "runs", "cancel", "1")
	sc.do("targets", "resume", "charge")
	sc.Advance(time.Hour)
	sc.waits("rolling_back", workflow.WaitsInDoubt, "pay")
	sc.did("")
}

func TestCancellationOfAScheduledRunShowsAndHolds(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{})
	sc.schedule("run", "cart")
	sc.cancelByTicket()
	sc.prints("its cancellation is committed", "runs", "show", "1")
	sc.Advance(101 * day)
	sc.ends("cancelled", "")
}
