package workflows

import (
	"fmt"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

func (sc *scene) startRuns(count int) {
	for n := range count {
		sc.Add(runTicket(fmt.Sprint("run-", n), fmt.Sprint(n)))
	}
	sc.Drain()
}

// mailAndBill has runs that hold their places for an hour after the effect "ship" has succeeded.
func mailAndBill() []workflow.Step {
	return []workflow.Step{{Name: "mail", Effect: "ship"}, {Name: "bill", Effect: "charge", After: []string{"mail"}, Delay: "1h"}}
}

func TestRejectedRunsFreeTheirPlaces(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	for name, s := range map[string]setup{
		"its own step": {maxRuns: 1, steps: mailAndBill()},
		"its child's": {maxRuns: 1, steps: []workflow.Step{{Name: "child", Workflow: "notify"}},
			children: []workflow.Definition{{Name: "notify", Steps: mailAndBill()}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, s)
			sc.will("ship", refuses, refuses, refuses)
			sc.startRuns(5)
			sc.did("ship")
			sc.hasRuns(3, "waits_for = 'refused'")
			sc.hasRuns(1, "queued = 1")

			sc.byFilter("tickets", "retry", "--effect-type", "ship", "--status", "dead")
			sc.Advance(time.Minute)
			sc.did("ship")
			sc.hasRuns(4, "queued = 1")
			sc.Advance(time.Hour)
			sc.hasRuns(1, "idempotency_key = 'run-4' AND queued = 0")
			sc.Advance(day)
			sc.did("ship charge ship charge ship charge ship charge ship charge")
			sc.hasRuns(5, "workflow = 'checkout' AND state = 'completed'")
		})
	}
}

func TestRunInDoubtKeepsItsPlace(t *testing.T) {
	t.Parallel()
	steps := []workflow.Step{{Name: "mail", Effect: "ship"}, {Name: "bill", Effect: "charge"}}
	sc := newScene(t, setup{maxRuns: 1, steps: steps, others: honoursNoKeys})
	sc.will("ship", refuses)
	sc.will("charge", losesResponse)
	sc.startRuns(2)
	sc.Advance(day)
	sc.hasRuns(1, "queued = 1")
}

func TestRejectedRunHoldsItsAggregateUnderExclusive(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{exclusive: "queue", steps: mailAndBill()})
	sc.will("ship", refuses)
	sc.begin()
	sc.startBehind("second")
	sc.Advance(day)
	sc.hasRuns(1, "queued = 1")
}

func TestUndosNeedNoPlace(t *testing.T) {
	t.Parallel()
	s := withMail("")
	s.maxRuns = 1
	s.steps = append(s.steps, workflow.Step{Name: "bank", Signal: "bank", After: []string{"mail"}})
	sc := newScene(t, s)
	sc.will("recall", refuses)
	sc.begin()
	sc.startRuns(2)
	sc.did("reserve charge ship reserve charge ship recall")
	sc.act(goOn)
	sc.ends("rolled_back", "reserve charge ship reserve charge ship recall void free")
	sc.hasRuns(1, "queued = 1")
}

func TestRefreshedRunQueuesAgain(t *testing.T) {
	t.Parallel()
	with := func(payload string) setup {
		s := setup{maxRuns: 1, steps: mailAndBill()}
		s.steps[0].Payload = payload
		return s
	}
	sc := newScene(t, with(`if .input == 0 then {} else error("typo") end`))
	sc.begin()
	sc.startRuns(1)
	sc.did("ship")
	sc.deploy(with(`{}`))
	sc.act(refresh)
	sc.hasRuns(1, "idempotency_key = 'run' AND queued = 1")
	sc.did("ship")
	sc.Advance(day)
	sc.ends("completed", "ship charge ship charge")
}

func TestParentFreesItsPlaceOnceItsChildrenAreIdle(t *testing.T) {
	t.Parallel()
	mail := workflow.Step{Name: "mail", Effect: "ship"}
	for name, c := range map[string]struct {
		step     workflow.Step
		children []workflow.Step
	}{
		"a later sibling": {workflow.Step{Name: "child", Workflow: "notify"}, []workflow.Step{mail, {Name: "bill", Effect: "charge", Delay: "1h"}}},
		"a full window":   {workflow.Step{Name: "child", Workflow: "notify", Each: "[{}, {}]", Parallel: 1}, []workflow.Step{mail}},
	} {
		t.Run(name, func(t *testing.T) {
			sc := newScene(t, setup{maxRuns: 1, steps: []workflow.Step{c.step}, children: []workflow.Definition{{Name: "notify", Steps: c.children}}})
			sc.will("ship", refuses)
			sc.startRuns(2)
			sc.Advance(day)
			sc.hasRuns(1, "idempotency_key = 'run-1' AND state = 'completed'")
		})
	}
}

func TestChildWithAQueueKeepsItsParentsPlace(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	for _, child := range []workflow.Definition{{Name: "notify", MaxRuns: 1}, {Name: "notify", Exclusive: "queue"}} {
		child.Steps = []workflow.Step{{Name: "mail", Effect: "ship"}}
		sc := newScene(t, setup{maxRuns: 1, steps: []workflow.Step{{Name: "child", Workflow: "notify"}}, children: []workflow.Definition{child}})
		sc.will("ship", refuses)
		sc.begin()
		sc.startBehind("second")
		sc.hasRuns(1, "idempotency_key = 'second' AND queued = 1")
		sc.do("tickets", "retry", sc.id("ship"))
		sc.hasRuns(2, "workflow = 'checkout' AND state = 'completed'")
	}
}

func TestChildPastItsPivotFinishesAfterItsQueuedParentIsCancelled(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	steps := []workflow.Step{{Name: "ship", Effect: "ship", Pivot: true}, {Name: "bill", Effect: "charge", After: []string{"ship"}}}
	parent := []workflow.Step{{Name: "child", Workflow: "box", Undo: "recall"}, {Name: "bank", Signal: "bank", After: []string{"child"}}}
	sc := newScene(t, setup{maxRuns: 1, steps: parent, children: []workflow.Definition{{Name: "box", Steps: steps}}})
	sc.will("charge", refuses)
	sc.begin()
	sc.startRuns(1)
	sc.byFilter("tickets", "retry", "--effect-type", "charge", "--status", "dead")
	sc.Advance(time.Minute)
	sc.did("ship ship charge")
	sc.act(cancel)
	sc.Advance(time.Minute)
	sc.did("ship ship charge charge")
}
