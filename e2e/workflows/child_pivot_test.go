package workflows

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/enqueue"
)

// shipsByChild has a child as its pivot, which ships after an hour and bills after another.
func shipsByChild() setup {
	return setup{
		steps: []workflow.Step{
			{Name: "charge", Effect: "charge", Undo: "void", UndoPayload: ".input"},
			{Name: "fulfil", Workflow: "fulfil", After: []string{"charge"}, Pivot: true},
		},
		children: []workflow.Definition{{Name: "fulfil", Steps: []workflow.Step{
			{Name: "ship", Effect: "ship", Delay: "1h"},
			{Name: "bill", Effect: "reserve", After: []string{"ship"}, Delay: "1h"},
		}}},
	}
}

func (sc *scene) commitCancellation() {
	sc.Add(enqueue.Ticket{Type: "comanda.cancel", Key: "stop", AggregateID: "cart-run", Payload: []byte(`{"run":"run"}`)})
	sc.Drain()
}

func TestChildThatHasDoneNothingIsNoReachedPivot(t *testing.T) {
	t.Parallel()
	withDeadline := shipsByChild()
	withDeadline.deadline = "30m"
	for name, c := range map[string]struct {
		setup
		stop func(*scene)
	}{
		"an operator": {shipsByChild(), func(sc *scene) { sc.act(cancel) }},
		"a ticket":    {shipsByChild(), (*scene).commitCancellation},
		"a deadline":  {withDeadline, func(*scene) {}},
	} {
		t.Run(name, func(t *testing.T) {
			sc := newScene(t, c.setup)
			sc.begin()
			c.stop(sc)
			sc.Advance(day)
			sc.ends("cancelled", "charge void")
		})
	}
}

func TestChildThatHasShippedIsAReachedPivot(t *testing.T) {
	t.Parallel()
	sc := newScene(t, shipsByChild())
	sc.begin()
	sc.Advance(90 * time.Minute)
	requireConflict(t, sc.try(cancel), "pivot_open")
	sc.commitCancellation()
	sc.Advance(day)
	sc.ends("completed", "charge ship reserve")
}

func TestKeptCancellationStopsAChildWhoseSendHasNotHappened(t *testing.T) {
	t.Parallel()
	s := shipsByChild()
	s.effects = map[string]string{"ship": honoursNoKeys + "\n" + hasLookup}
	sc := newScene(t, s)
	sc.Add(runTicket("earlier", "{}")) // a finished ticket proves the lookup
	sc.Advance(day)
	sc.will("ship", fails)
	sc.begin()
	sc.Advance(time.Hour + time.Second)
	sc.got("charge ship reserve charge ship")
	sc.commitCancellation()
	sc.waits("running", "", "")
	sc.Advance(day)
	sc.ends("cancelled", "charge ship reserve charge void")
}

func TestChildThatHasFailedWithNothingDoneIsNoReachedPivot(t *testing.T) {
	t.Parallel()
	s := shipsByChild()
	s.children[0].Steps = []workflow.Step{{Name: "approve", Signal: "payment", Timeout: "1h"}}
	sc := newScene(t, s)
	sc.begin()
	sc.Advance(day)
	sc.act(cancel)
	sc.act(goOn)
	sc.ends("cancelled", "charge void")
}
