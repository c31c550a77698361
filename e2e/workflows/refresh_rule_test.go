package workflows

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

// approved is checkout with a wait for the signal "payment" before the shipment.
func approved() []workflow.Step {
	steps := checkout()
	steps[2].After = []string{"approval"}
	return append(steps, workflow.Step{Name: "approval", Signal: "payment", After: []string{"charge"}})
}

func TestRefreshGivesAWaitingRunTheWholeDeploy(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{steps: approved()})
	sc.begin()
	fixed := append(approved(), workflow.Step{Name: "survey", Effect: "recall", After: []string{"ship"}})
	fixed[1].FailWhen = "true" // the charge keeps its verdict
	fixed[2].Payload = `{postal_code: .input.total}`
	sc.deploy(setup{steps: fixed})
	sc.do("runs", "refresh", "--workflow", "checkout", "--yes")
	sc.pay("p1")
	sc.ends("completed", "reserve charge ship recall")
	sc.sent("ship", `{"postal_code":12}`)
}

func TestRefreshPlansAnUnsentStepAnew(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	check := workflow.Step{Name: "check", Effect: "recall"}
	for name, c := range map[string]struct {
		change func(charge *workflow.Step) []workflow.Step
		after  time.Duration // from the refresh, which comes 20 minutes into a delay of an hour
		want   string
	}{
		"another effect": {func(s *workflow.Step) []workflow.Step { s.Effect = "recall"; return nil }, 40 * time.Minute, "reserve recall ship"},
		"a longer delay": {func(s *workflow.Step) []workflow.Step { s.Delay = "2h"; return nil }, 100 * time.Minute, "reserve charge ship"},
		"no delay":       {func(s *workflow.Step) []workflow.Step { s.Delay = ""; return nil }, 0, "reserve charge ship"},
		"a false when":   {func(s *workflow.Step) []workflow.Step { s.When = "false"; return nil }, 0, "reserve ship"},
		"elements":       {func(s *workflow.Step) []workflow.Step { s.Each = "[1]"; return nil }, 40 * time.Minute, "reserve charge ship"},
		"a new dependency": {func(s *workflow.Step) []workflow.Step {
			s.After = []string{"reserve", "check"}
			return []workflow.Step{check}
		}, time.Hour, "reserve recall charge ship"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{steps: delayedCharge()})
			sc.begin()
			sc.Advance(20 * time.Minute)
			steps := delayedCharge()
			added := c.change(&steps[1])
			sc.deploy(setup{steps: append(steps, added...)})
			sc.do("runs", "refresh", "1")
			if c.after > 0 {
				sc.Advance(c.after - time.Minute)
				sc.Require("run", "running")
				sc.Advance(time.Minute)
			}
			sc.ends("completed", c.want)
		})
	}
}

func TestDroppedStepOutlastsPruning(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{steps: delayedCharge()})
	sc.begin()
	steps := append(delayedCharge(), workflow.Step{Name: "approval", Signal: "payment"})
	steps[1].After = []string{"reserve", "approval"}
	sc.deploy(setup{steps: steps})
	sc.do("runs", "refresh", "1")
	sc.Advance(200 * day)
	sc.command("prune", "--tickets-days", "40", "--trust-clock", "--yes")
	sc.pay("p1")
	sc.Advance(time.Hour)
	sc.ends("completed", "reserve charge ship")
}

func TestRefreshGivesARejectedUndoAnotherEffect(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	sc := newScene(t, setup{})
	sc.will("ship", refuses)
	sc.will("void", refuses)
	sc.begin()
	fixed := append(checkout()[:2], workflow.Step{Name: "new", Effect: "ship"})
	fixed[1].Undo = "recall"
	sc.deploy(setup{steps: fixed})
	sc.do("runs", "refresh", "1")
	sc.ends("rolled_back", "reserve charge recall free")
}

func TestRefreshRebuildsTheInputOfADelayedChild(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	with := func(payload string) setup {
		return setup{steps: []workflow.Step{{Name: "pack", Workflow: "parcel", Delay: "1h", Payload: payload}},
			children: []workflow.Definition{{Name: "parcel", Steps: []workflow.Step{{Name: "ship", Effect: "ship"}}}}}
	}
	sc := newScene(t, with(`"old"`))
	sc.begin()
	sc.deploy(with(`"new"`))
	sc.command("runs", "refresh", "1")
	sc.Stop()
	sc.Advance(2 * time.Hour) // so the child's ticket is due before the parent is planned
	sc.Start(sc.options(with(`"new"`)))
	sc.Drain()
	sc.sent("ship", `"new"`)
}

func TestRefreshMovesTimersFromTheirBeginnings(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	withTimeout := func(length string) setup {
		steps := approved()
		steps[3].Timeout = length
		return setup{steps: steps}
	}
	withDeadline := func(length string) setup { return setup{steps: approved(), deadline: length} }
	for name, c := range map[string]struct {
		own, todays setup
		want        string // after five hours
	}{
		"a first timeout":   {withTimeout(""), withTimeout("5h"), "rolled_back"},
		"a longer timeout":  {withTimeout("3h"), withTimeout("5h"), "rolled_back"},
		"no timeout":        {withTimeout("3h"), withTimeout(""), "running"},
		"a first deadline":  {withDeadline(""), withDeadline("5h"), "cancelled"},
		"a longer deadline": {withDeadline("3h"), withDeadline("5h"), "cancelled"},
		"no deadline":       {withDeadline("3h"), withDeadline(""), "running"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, c.own)
			sc.begin()
			sc.Advance(2 * time.Hour)
			sc.deploy(c.todays)
			sc.do("runs", "refresh", "1")
			sc.Advance(3*time.Hour - time.Minute)
			sc.Require("run", "running")
			sc.Advance(time.Minute)
			sc.Require("run", c.want)
		})
	}
}

func TestRefreshCorrectsAFaultyResult(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	with := func(result string) setup {
		steps := checkout()
		steps[0].Result = result
		return setup{steps: steps}
	}
	sc := newScene(t, with("{id: .result.typo}"))
	sc.begin()
	sc.waits("running", workflow.WaitsMissingResult, "reserve")
	sc.deploy(with("{id: .result.id}"))
	sc.do("runs", "refresh", "1")
	sc.act(supply("reserve", `{"id":"reserve-1"}`))
	sc.ends("completed", "reserve charge ship")
}

func TestChildMustFitItsParentsStep(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	with := func(parentUndo, childUndo string) setup {
		child := []workflow.Step{{Name: "paid", Signal: "payment"}, {Name: "ship", Effect: "ship", After: []string{"paid"}, Undo: childUndo}}
		return setup{steps: []workflow.Step{{Name: "pack", Workflow: "parcel", Undo: parentUndo}}, children: []workflow.Definition{{Name: "parcel", Steps: child}}}
	}
	sc := newScene(t, with("", ""))
	sc.begin()
	sc.deploy(with("recall", "recall"))
	sc.refused("does not fit its parent's step", "runs", "refresh", "2")
	sc.command("runs", "refresh", "1", "2", "--yes") // the parent comes first
}

func TestRefreshGivesAnUnsentStepItsOnRejection(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	with := func(onRejection, payload string) setup {
		s := withShipment(payload)
		s.steps[2].OnRejection = onRejection
		return s
	}
	sc := newScene(t, with("", `"old"`))
	sc.command("targets", "pause", "ship")
	sc.begin()
	sc.deploy(with("wait", `"wrong"`))
	sc.do("runs", "refresh", "1")
	sc.will("ship", refuses)
	sc.do("targets", "resume", "ship")
	sc.waits("running", workflow.WaitsRefused, "ship")

	sc.deploy(with("", `"right"`))
	sc.refused("would now fail the run", "runs", "refresh", "1")
	sc.deploy(with("wait", `"right"`))
	sc.do("runs", "refresh", "1")
	sc.do("tickets", "retry", sc.id("ship"))
	sc.ends("completed", "reserve charge ship")
	sc.sent("ship", `"right"`)
}

func TestRestoredStepGetsItsNewPayloadOnceALookupHasFoundNothing(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := setup{steps: checkout(), others: hasLookup + "\n" + remembersRefusals}
	sc := newScene(t, s)
	sc.Add(runTicket("other", `{}`)) // by whose charge the lookup is tested
	sc.Drain()
	sc.command("targets", "pause", "charge")
	sc.begin()
	sc.command("targets", "resume", "charge")
	sc.restore(sc.backup(), s)
	s.steps[1].Payload = `"new"`
	sc.deploy(s)
	sc.act(refresh)
	sc.do("restore", "--caught-up")
	sc.Advance(time.Hour) // past the lookup's grace
	sc.act(goOn)
	sc.Advance(time.Hour)
	sc.ends("completed", "reserve charge ship reserve charge ship")
	sc.sent("charge", `"new"`)
}
