package workflow

import (
	"slices"
	"strings"
	"testing"
)

// shipping returns a chain of charge, ship and mail, after change has edited it.
func shipping(change func(charge, ship, mail *Step)) Definition {
	steps := []Step{
		{Name: "charge", Effect: "charge", Payload: "1", Undo: "void", UndoPayload: "1"},
		{Name: "ship", Effect: "ship", Payload: "1", After: []string{"charge"}},
		{Name: "mail", Effect: "mail", Payload: "1", After: []string{"ship"}},
	}
	change(&steps[0], &steps[1], &steps[2])
	return Definition{Steps: steps}
}

var (
	withPivot    = shipping(func(_, ship, _ *Step) { ship.Pivot = true })
	withoutPivot = shipping(func(_, _, _ *Step) {})
)

func TestPivot(t *testing.T) {
	requested := Run{CancelRequested: true}
	rollingBack := Run{RollingBack: true}
	for _, c := range []planCase{
		{"a rejected pivot rolls back", withPivot, Run{}, "charge:done ship:refused", "rolling_back -ship"},
		{"a rejection behind it waits", withPivot, Run{}, "charge:done ship:done mail:refused", "running refused(mail)"},
		{"a discard behind it fails the run", withPivot, Run{}, "charge:done ship:done mail:discarded", "failed uncompensated(ship)"},
		{"a skipped one is not passed", withPivot, Run{}, "charge:done ship:skipped mail:discarded", "rolling_back +void1"},
		{"nor one without elements", withPivot, Run{}, "charge:done ship:empty mail:discarded", "rolling_back +void1"},

		{"one element is rejected, and one is done", withPivot, Run{}, "charge:done ship.0:refused ship.1:done", "running refused(ship)"},
		{"or in flight", withPivot, Run{}, "charge:done ship.0:refused ship.1:in_flight", "running"},
		{"or in doubt", withPivot, Run{}, "charge:done ship.0:refused ship.1:in_doubt", "running in_doubt(ship)"},
		{"or unsent", withPivot, Run{}, "charge:done ship.0:refused ship.1:unsent", "rolling_back -ship -ship"},

		{"a requested cancellation awaits it", withPivot, requested, "charge:done ship:in_flight", "running"},
		{"and lapses", withPivot, requested, "charge:done ship:done", "running +mail1"},
		{"or takes effect", withPivot, requested, "charge:done ship:parked", "rolling_back -ship"},
		{"and takes no queued rerun out of turn", withPivot, Run{CancelRequested: true, Queued: true}, "charge:done ship:done", "running"},

		{"an ending run withdraws its steps", withPivot, Run{Ending: true}, "charge:done ship:done mail:unsent", "running -mail"},
		{"and its undos", withoutPivot, Run{Ending: true}, "charge:done undo-charge:unsent", "running -charge"},
		{"and awaits a doubt", withPivot, Run{Ending: true}, "charge:done ship:done mail:in_doubt", "running in_doubt(mail)"},
		{"and then fails", withPivot, Run{Ending: true}, "charge:done ship:done", "failed uncompensated(ship)"},
		{"unless a lost database may have gone on", withPivot, Run{Ending: true, UnplannedInDoubt: true}, "charge:done ship:done", "running +mail1"},

		{"a late one stops the rollback", withPivot, rollingBack, "charge:done ship:done_late", "rolling_back late_pivot(ship)"},
		{"and its unsent undos", withPivot, rollingBack, "charge:done ship:done undo-charge:unsent", "rolling_back -charge"},
		{"and is reported after its end", withPivot, rollingBack, "charge:done ship:done undo-charge:done", "rolling_back late_pivot(ship)"},
		{"and lets the run go forward again", withPivot, Run{}, "charge:done ship:done_late", "running +mail1"},
	} {
		t.Run(c.name, c.check)
	}
}

func TestCancellationAsks(t *testing.T) {
	cancelled := Run{RollingBack: true, Cancelled: true}
	repeatable := Run{RollingBack: true, Cancelled: true, AtLeastOnce: map[string]bool{"ship": true}}
	optional := shipping(func(_, ship, _ *Step) { ship.Optional = true })
	independent := shipping(func(_, ship, _ *Step) { ship.After = nil })
	laterPivot := shipping(func(_, _, mail *Step) { mail.Pivot = true })
	for _, c := range []planCase{
		{"about a step that was done since", withoutPivot, cancelled, "!charge:done ship:done", "rolling_back irreversible(ship)"},
		{"or an element", withoutPivot, cancelled, "!charge:done !ship.0:done ship.1:done", "rolling_back irreversible(ship)"},
		{"also after the undo", withoutPivot, cancelled, "!charge:done ship:done_late undo-charge:done", "rolling_back irreversible(ship)"},
		{"and behind a skipped pivot", withPivot, cancelled, "!charge:done ship:skipped mail:done", "rolling_back irreversible(mail)"},
		{"and about one beside the undo's step", independent, cancelled, "charge:done ship:done", "rolling_back irreversible(ship)"},
		{"and about an at-least-once one after it", withoutPivot, repeatable, "charge:done ship:done", "rolling_back irreversible(ship)"},
		{"not about an at-least-once one beside it", independent, repeatable, "charge:done ship:done", "rolling_back +void1"},
		{"not about one that the operator knew", withoutPivot, cancelled, "!charge:done !ship:done", "rolling_back +void1"},
		{"nor an optional one", optional, cancelled, "charge:done ship:done", "rolling_back +void1"},
		{"nor one before a pivot", laterPivot, cancelled, "charge:done ship:done", "rolling_back +void1"},
		{"nor with nothing to undo", withoutPivot, cancelled, "charge:skipped ship:done", "cancelled uncompensated(ship)"},
	} {
		t.Run(c.name, c.check)
	}
}

func TestFailureAsks(t *testing.T) {
	failed := Run{RollingBack: true}
	repeatable := Run{RollingBack: true, AtLeastOnce: map[string]bool{"ship": true}}
	belowFailure := repeatable
	belowFailure.Cancelled = true
	belowFailure.Parent = &Parent{IsStopping: true, HasFailed: true}
	with := func(change func(ship *Step)) Definition {
		return shipping(func(_, ship, _ *Step) { change(ship) })
	}
	signal := func(failWhen string) Definition {
		return with(func(s *Step) { *s = Step{Name: s.Name, After: s.After, Signal: "go", FailWhen: failWhen} })
	}
	shipsFirst := shipping(func(charge, ship, _ *Step) { charge.After, ship.After = []string{"ship"}, nil })
	const shipped = "charge:done ship:done mail:discarded"
	const asks = "rolling_back irreversible(ship)"
	const voids = "rolling_back +void1"
	for _, c := range []planCase{
		{"about a later step", withoutPivot, failed, shipped, asks},
		{"in the plan that begins the rollback", withoutPivot, Run{}, shipped, asks},
		{"about one beside it", with(func(s *Step) { s.After = nil }), failed, shipped, asks},
		{"about a done element of the failed step", withoutPivot, failed, "charge:done ship.0:done ship.1:discarded", asks},
		{"about a late success", withoutPivot, failed, "charge:done ship:done_late undo-charge:done", asks},
		{"about a signal", signal(""), failed, shipped, asks},
		{"not once the operator has answered", withoutPivot, failed, "!charge:done !ship:done mail:discarded", voids},
		{"not about an earlier step", shipsFirst, failed, shipped, voids},
		{"not with a pivot", shipping(func(_, _, mail *Step) { mail.Pivot = true }), failed, shipped, voids},
		{"even if that was skipped", shipping(func(_, _, mail *Step) { mail.Pivot = true }), failed, "charge:done ship:done mail:skipped", voids},
		{"not about an optional step", with(func(s *Step) { s.Optional = true }), failed, shipped, voids},
		{"nor a GET", with(func(s *Step) { s.ReadOnly = true }), failed, shipped, voids},
		{"nor an at-least-once step", withoutPivot, repeatable, shipped, voids},
		{"nor one of a child whose parent has failed", withoutPivot, belowFailure, shipped, voids},
		{"nor a checked signal", signal("false"), failed, shipped, voids},
		{"nor the step that fails by its result", with(func(s *Step) { s.FailWhen = "true" }), Run{}, "charge:done ship:done:1", voids},
	} {
		t.Run(c.name, c.check)
	}
}

func TestRollbackAbandonsOnlyAStepThatCannotMatter(t *testing.T) {
	run := Run{RollingBack: true, AtLeastOnce: map[string]bool{"ship": true}}
	restored := run
	restored.UnplannedInDoubt = true
	optional := shipping(func(_, ship, _ *Step) { ship.Optional = true })
	withUndo := shipping(func(_, ship, _ *Step) { ship.Optional, ship.Undo = true, "recall" })
	const inDoubt = "charge:done ship:in_doubt"
	const waits = "rolling_back in_doubt(ship)"
	for _, c := range []planCase{
		{"in doubt", optional, run, inDoubt, "rolling_back +void1 abandon-ship"},
		{"in flight", optional, run, "charge:done ship:in_flight undo-charge:done", "rolled_back abandon-ship"},
		{"once", optional, run, "charge:done ship:abandoned undo-charge:done", "rolled_back"},
		{"not in the default mode", optional, Run{RollingBack: true}, inDoubt, waits},
		{"not a required one", withoutPivot, run, inDoubt, waits},
		{"not one with an undo", withUndo, run, inDoubt, waits},
		{"not one whose successor a lost database may have sent", optional, restored, inDoubt, waits},
	} {
		t.Run(c.name, c.check)
	}
}

func TestStepsAroundAPivot(t *testing.T) {
	for want, change := range map[string]func(charge, ship, mail *Step){
		"ship: a pivot can't be undone":     func(_, ship, _ *Step) { ship.Undo = "recall" },
		"ship: a pivot can't be optional":   func(_, ship, _ *Step) { ship.Optional = true },
		"mail: it comes after the pivot":    func(_, _, mail *Step) { mail.Undo = "unsay" },
		"mail: it could fail beside":        func(_, _, mail *Step) { mail.After = nil },
		"charge: it has an undo, and could": func(charge, ship, _ *Step) { charge.Optional, ship.After = true, nil },
		"valid: an optional step beside it": func(_, _, mail *Step) { mail.After, mail.Optional = nil, true },
		"valid: a second pivot beside it":   func(_, ship, mail *Step) { mail.After, mail.Pivot = ship.After, true },
	} {
		d := shipping(change)
		d.Steps[1].Pivot = true
		_, problems := Compile(d)
		if strings.HasPrefix(want, "valid") && len(problems) == 0 {
			continue
		}
		if len(problems) != 1 || !strings.Contains(problems[0].Says, want) {
			t.Errorf("got %v, want %q", problems, want)
		}
	}
}

func TestPersonalDataIsFollowedThroughARun(t *testing.T) {
	after := []string{"label", "count"}
	w, problems := Compile(Definition{Steps: []Step{
		{Name: "label", Effect: "e", Payload: `.input.address.city`, Undo: "e", UndoPayload: `.result`},
		{Name: "count", Effect: "e", Payload: `.input.total`, Undo: "e"},
		{Name: "whole", Effect: "e"},
		{Name: "elements", Effect: "e", Each: `[.input.address]`},
		{Name: "echo", Effect: "e", After: after, Payload: `.steps.label`},
		{Name: "plain", Effect: "e", After: after, Payload: `.steps.count`},
	}})
	if problems != nil {
		t.Fatal(problems)
	}
	for rollingBack, want := range map[bool][]string{false: {"whole", "elements", "echo"}, true: {"count", "label"}} {
		run := Run{Input: `{"address":{}}`, PrivateMembers: []string{"address"}, Effects: map[string]bool{"e": true},
			Tickets: ticketsFrom("label:done:1 count:done:1"), RollingBack: rollingBack}
		var private []string
		for _, ticket := range w.Plan(t.Context(), run).Add {
			if ticket.Private {
				private = append(private, ticket.Step)
			}
		}
		if !slices.Equal(private, want) {
			t.Errorf("the private tickets are those of %v, want %v", private, want)
		}
	}
}

func TestRejectedStepIsRebuiltBeforeItsRetry(t *testing.T) {
	w, _ := Compile(oneStep(Step{}))
	run := Run{Input: `{"address":2}`, PrivateMembers: []string{"address"}, Effects: map[string]bool{"only": true}, Tickets: ticketsFrom("only:refused")}
	rebuilt := w.Plan(t.Context(), run).Rebuild
	if len(rebuilt) != 1 || rebuilt[0].Payload != run.Input {
		t.Errorf("the plan rebuilds %+v", rebuilt)
	}
}
