package workflows

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/runs"
)

// shippingPlaces has the step ship at each place of a tree that is beside the child of payBesideShip.
func shippingPlaces() map[string]setup {
	ship := workflow.Step{Name: "ship", Effect: "ship", Delay: "1m"}
	receipt := workflow.Step{Name: "receipt", Signal: "bank", After: []string{"ship"}}
	inChild := func(box workflow.Step, more ...workflow.Definition) setup {
		s := payBesideShip(box)
		s.children = append(s.children, more...)
		return s
	}
	box := workflow.Step{Name: "box", Workflow: "box"}
	coveredBox := workflow.Step{Name: "box", Workflow: "box", Undo: "recall"}
	pivot := ship
	pivot.Pivot = true

	grandparent := payBesideShip(ship)
	grandparent.steps[0].Workflow = "bill"
	grandparent.children = append(grandparent.children, workflow.Definition{Name: "bill", Steps: []workflow.Step{{Name: "pay", Workflow: "pay", Undo: "free"}}})
	return map[string]setup{
		"the parent":        payBesideShip(ship),
		"the grandparent":   grandparent,
		"a sibling":         inChild(box, workflow.Definition{Name: "box", Steps: []workflow.Step{ship, receipt}}),
		"a sibling's pivot": inChild(coveredBox, workflow.Definition{Name: "box", Steps: []workflow.Step{pivot, receipt}}),
		"a sibling's child": inChild(box, workflow.Definition{Name: "box", Steps: []workflow.Step{{Name: "line", Workflow: "line"}}},
			workflow.Definition{Name: "line", Steps: []workflow.Step{ship, receipt}}),
	}
}

// failBesideDoubt has the child fail while the parcel is in doubt.
func failBesideDoubt(t *testing.T, s setup, ship reply) *scene {
	t.Helper()
	s.others = honoursNoKeys
	sc := newScene(t, s)
	sc.will("ship", ship)
	sc.will("reserve", refuses)
	sc.begin()
	sc.Advance(day)
	sc.got("charge ship reserve")
	sc.hasRuns(0, "waits_for = 'irreversible'")
	return sc
}

func (sc *scene) continuePay() {
	sc.t.Helper()
	sc.hasRuns(1, "workflow = 'pay' AND waits_for = 'irreversible'")
	sc.do("runs", "continue", sc.id("pay"))
}

func TestNoUndoLeavesBesideARequestInDoubt(t *testing.T) {
	t.Parallel()
	for place, s := range shippingPlaces() {
		t.Run(place, func(t *testing.T) {
			t.Parallel()
			sc := failBesideDoubt(t, s, losesResponse)
			sc.do("tickets", "resolve", sc.id("ship"), "--happened", "--reason", "test")
			sc.did("charge ship")
			sc.continuePay()
			sc.did("charge ship void")
		})
	}
}

func TestAnswerAboutOneStepCoversNoLaterOne(t *testing.T) {
	t.Parallel()
	s := payBesideShip(workflow.Step{Name: "label", Effect: "recall"})
	s.steps = append(s.steps, workflow.Step{Name: "ship", Effect: "ship", After: []string{"label"}, Delay: "2h"})
	s.others = honoursNoKeys
	sc := newScene(t, s)
	sc.will("ship", losesResponse)
	sc.will("reserve", refuses)
	sc.begin()
	sc.Advance(day)
	sc.continuePay() // it has asked about the label, and the parcel is in doubt
	sc.do("tickets", "resolve", sc.id("ship"), "--happened", "--reason", "test")
	sc.prints("checkout/ship is done and has no undo", "runs", "show", sc.id("pay"))
	sc.continuePay()
	sc.hasRuns(1, "workflow = 'pay' AND state = 'rolled_back'")
}

// At the backup the parcel has no ticket yet.
func TestNoUndoLeavesBesideAParcelOfALostDatabase(t *testing.T) {
	t.Parallel()
	for _, cancelled := range []string{"checkout", "pay"} {
		s := payBesideShip(workflow.Step{Name: "pack", Effect: "recall", Undo: "free"})
		s.steps = append(s.steps, workflow.Step{Name: "ship", Effect: "ship", After: []string{"pack"}})
		s.effects = map[string]string{"ship": honoursNoKeys}
		sc := newScene(t, s)
		sc.command("targets", "pause", "recall")
		sc.begin()
		backup := sc.backup()
		sc.do("targets", "resume", "recall")
		sc.did("charge recall ship")
		sc.restore(backup, s)
		sc.do("targets", "resume", "recall")
		sc.do("runs", "cancel", sc.id(cancelled), "--yes")
		sc.Advance(10 * time.Minute)
		sc.did("charge recall ship")
	}
}

func TestOnlyASentStepOfAChainCounts(t *testing.T) {
	t.Parallel()
	for when, asks := range map[string]int{"false": 0, ".input.n == null": 1} {
		s := payBesideShip(workflow.Step{Name: "poll", Workflow: "poll"})
		s.effects = map[string]string{"recall": atLeastOnce}
		s.children = append(s.children, workflow.Definition{Name: "poll", Again: "{n: 1}", Steps: []workflow.Step{
			{Name: "look", Effect: "recall", Delay: "25m"}, {Name: "ship", Effect: "ship", After: []string{"look"}, When: when}}})
		sc := newScene(t, s)
		sc.will("reserve", refuses)
		sc.begin()
		sc.Advance(70 * time.Minute)
		sc.hasRuns(asks, "workflow = 'pay' AND waits_for = 'irreversible'")
		sc.hasRuns(1-asks, "workflow = 'pay' AND state = 'rolled_back'")
	}
}

func TestUndoFollowsARequestThatHasNotHappened(t *testing.T) {
	t.Parallel()
	sc := failBesideDoubt(t, shippingPlaces()["a sibling"], fails)
	sc.do("tickets", "resolve", sc.id("ship"), "--not-happened", "--reason", "test")
	sc.did("charge void") // with no time passed
	sc.hasRuns(0, "waits_for = 'irreversible'")
}

func TestUndoAwaitsARequestThatIsRetried(t *testing.T) {
	t.Parallel()
	s := payBesideShip(workflow.Step{Name: "ship", Effect: "ship", Delay: "1h"})
	s.effects = map[string]string{"ship": "retry-base = '1h'\nretry-max = '1h'"}
	s.children[0].Steps[1].Delay = "3601s"
	sc := newScene(t, s)
	sc.will("ship", losesResponse)
	sc.will("reserve", refuses)
	sc.begin()
	sc.Advance(day)
	sc.got("charge ship reserve ship")
	sc.continuePay()
	sc.did("charge ship void")
}

// The operator has seen the charge, and has not seen the parcel.
func TestPreviewedCancellationDoesNotAnswerForARequestInDoubt(t *testing.T) {
	t.Parallel()
	s := shippingPlaces()["the parent"]
	s.others = honoursNoKeys
	sc := newScene(t, s)
	sc.will("ship", losesResponse)
	sc.begin()
	sc.Advance(2 * time.Minute)
	sc.act(runs.RunAction{Do: runs.RunCancel, DoneSteps: []string{"pay/charge"}})
	sc.Advance(time.Hour)
	sc.do("tickets", "resolve", sc.id("ship"), "--happened", "--reason", "test")
	sc.did("charge ship")
	sc.continuePay()
	sc.did("charge ship void")
}

func TestOnlyAnIrreversibleRequestHoldsAnUndo(t *testing.T) {
	t.Parallel()
	ship := workflow.Step{Name: "ship", Effect: "ship", Delay: "1m"}
	undone, optional := ship, ship
	undone.Undo, optional.Optional = "recall", true
	for name, step := range map[string]workflow.Step{"one with an undo": undone, "an optional one": optional} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := payBesideShip(step)
			s.others = honoursNoKeys
			sc := newScene(t, s)
			sc.will("ship", losesResponse)
			sc.will("reserve", refuses)
			sc.begin()
			sc.Advance(day)
			sc.did("charge ship void")
		})
	}
}

func TestQueuedSiblingHoldsNoUndo(t *testing.T) {
	t.Parallel()
	s := payBesideShip(workflow.Step{Name: "box", Workflow: "box"})
	box := []workflow.Step{{Name: "receipt", Signal: "bank"}, {Name: "ship", Effect: "ship", After: []string{"receipt"}}}
	s.children = append(s.children, workflow.Definition{Name: "box", Steps: box, MaxRuns: 1})
	sc := newScene(t, s)
	first := runTicket("first", "{}")
	first.Type = "box"
	sc.Add(first)
	sc.will("reserve", refuses)
	sc.begin()
	sc.hasRuns(1, "workflow = 'box' AND queued")
	sc.Advance(day)
	sc.ends("rolled_back", "charge void")
}

func TestPlannedUndoAsksAboutAStepThatIsDoneMeanwhile(t *testing.T) {
	t.Parallel()
	s := payBesideShip(workflow.Step{Name: "ship", Effect: "ship", Delay: "90m"})
	pay := &s.children[0]
	pay.Steps[0].After = []string{"gift"}
	pay.Steps = append(pay.Steps, workflow.Step{Name: "gift", Effect: "free", Undo: "recall"})
	sc := newScene(t, s)
	sc.will("reserve", refuses)
	sc.command("targets", "pause", "recall")
	sc.begin()
	sc.Advance(2 * time.Hour)
	sc.did("free charge void ship")
	sc.do("targets", "resume", "recall")
	sc.did("free charge void ship")
	sc.continuePay()
	sc.ends("rolled_back", "free charge void ship recall")
}
