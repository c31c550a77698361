package workflows

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/queue"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

func TestRollbackIsFinal(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{})
	sc.will("charge", refuses)
	sc.begin()
	sc.ends("rolled_back", "reserve free")
	sc.sent("free", `{"reservation":"reserve-1"}`)
	if status := sc.Tickets("charge")[0].Status; status != outbox.StatusDiscarded {
		t.Errorf("the refused step is %s, so it asks for attention", status)
	}

	sc.refused("stays so", "tickets", "retry", sc.id("charge"))
	sc.refused("belongs to a run", "tickets", "resend", sc.id("reserve"))
	sc.refused("belongs to a run", "tickets", "resend", sc.id("free"))
	sc.refused("belongs to a run", "tickets", "resend", sc.id("checkout"))
	sc.byFilter("tickets", "retry", "--all")
	sc.Advance(day)
	sc.got("reserve charge free")
}

// Between a refusal and the next plan the step is dead, like a ticket that may be retried.
func TestRefusalIsFinalBeforeItsRunIsPlanned(t *testing.T) {
	t.Parallel()
	optional := withoutUndos(checkout())
	optional[1].Optional = true
	for name, c := range map[string]struct {
		steps           []workflow.Step
		state, requests string
	}{
		"with an undo": {checkout(), "rolled_back", "reserve charge free"},
		"optional":     {optional, "completed", "reserve charge ship"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := setup{steps: c.steps}
			sc := newScene(t, s)
			sc.will("charge", refuses)
			sc.during["charge"] = sc.stallPlanner
			sc.begin()
			sc.refused("refusal is final", "tickets", "retry", sc.id("charge"))
			sc.byFilter("tickets", "retry", "--status", "dead")

			sc.resumePlanner(s)
			sc.Require("run", c.state)
			sc.got(c.requests)
		})
	}
}

func TestFailedUndoHoldsThoseBehindIt(t *testing.T) {
	t.Parallel()
	for act, happened := range map[string]string{"retry": "reserve charge void free", "discard": "reserve charge free"} {
		t.Run(act, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{})
			sc.will("ship", refuses)
			sc.will("void", refuses)
			sc.begin()
			sc.waits("rolling_back", workflow.WaitsRefused, "charge")
			sc.did("reserve charge")
			requireConflict(t, sc.try(cancel), "rolling_back")

			sc.byFilter("tickets", act, "--all", "--reason", "test")
			sc.Drain()
			sc.ends("rolled_back", happened)
			if got := sc.Run("run").Incomplete; got != (act == "discard") {
				t.Errorf("incomplete is %t", got)
			}
		})
	}
}

func requireConflict(t *testing.T, err error, code string) {
	t.Helper()
	var conflict *runs.RunConflict
	if !errors.As(err, &conflict) || conflict.Code != code {
		t.Fatalf("got %v, want the conflict %s", err, code)
	}
}

func TestWithoutAnUndoAFailureHoldsOnlyItsSuccessors(t *testing.T) {
	t.Parallel()
	for act, want := range map[string]struct{ state, happened string }{
		"retry":   {"completed", "reserve charge ship recall"},
		"discard": {"failed", "reserve recall"},
	} {
		t.Run(act, func(t *testing.T) {
			t.Parallel()
			other := workflow.Step{Name: "other", Effect: "recall", Delay: "1h"}
			sc := newScene(t, setup{steps: append(withoutUndos(checkout()), other)})
			sc.will("charge", refuses)
			sc.begin()
			sc.waits("running", workflow.WaitsRefused, "charge")

			sc.do("tickets", act, sc.id("charge"), "--reason", "test")
			sc.Advance(time.Hour - time.Second)
			sc.waits("running", "", "")
			sc.Advance(time.Second)
			sc.ends(want.state, want.happened)
		})
	}
}

func delayedCharge() []workflow.Step {
	steps := checkout()
	steps[1].Delay = "1h"
	return steps
}

func TestCancelWithdrawsAPlannedStep(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{steps: delayedCharge()})
	sc.begin()
	sc.act(cancel)
	sc.ends("cancelled", "reserve free")
	sc.Advance(day)
	sc.got("reserve free")
	requireConflict(t, sc.try(cancel), "ended")
}

// A lane may claim the step before the planner has withdrawn it.
func TestCancelStopsAStepAtTheGate(t *testing.T) {
	t.Parallel()
	s := setup{steps: delayedCharge()}
	sc := newScene(t, s)
	sc.begin()
	check(t, sc.try(cancel))
	sc.stallPlanner()
	sc.Advance(2 * time.Hour)
	sc.got("reserve")
	sc.refused("rollback is final", "tickets", "retry", sc.id("charge"))

	sc.resumePlanner(s)
	sc.ends("cancelled", "reserve free")
}

func TestCancelAwaitsAStepInFlight(t *testing.T) {
	t.Parallel()
	for name, r := range map[string]reply{"that succeeds": succeeds, "whose response is lost": losesResponse} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{})
			sc.will("charge", r)
			var err error
			sc.during["charge"] = func() { err = sc.try(cancel) }
			sc.begin()
			check(t, err)
			sc.Advance(time.Minute)
			sc.ends("cancelled", "reserve charge void free")
		})
	}
}

// A function outlasts its lease while its process can't renew that, a person takes it for failed, and it succeeds after the rollback.
func TestLateSuccessIsCompensated(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setup{others: asFunc}
		sc := newScene(t, s)
		opt := sc.options(s)
		opt.Queue.Tasks[2] = sc.asFunc("charge", queue.EffectOptions{RetryBudget: 1})
		sc.Stop()
		sc.Start(opt)
		second, err := secondRelay(t, sc.file, sc.Box, opt, nil)
		check(t, err)
		pass := func() {
			_, passErr := second.RunOnce(context.Background())
			err = errors.Join(err, passErr)
		}
		command := func(args ...string) {
			_, commandErr := sc.Command(args...)
			err = errors.Join(err, commandErr)
		}
		_, err = sc.DB().Exec(`CREATE TRIGGER no_renewal BEFORE UPDATE OF claimed_at ON outbox WHEN OLD.status = NEW.status
			BEGIN SELECT RAISE(IGNORE); END`)
		check(t, err)
		sc.during["charge"] = func() {
			pass()
			time.Sleep(3 * time.Minute)
			pass()
			const charge = "3" // after the run's own ticket and reserve
			command("tickets", "resolve", charge, "--not-happened", "--reason", "test")
			command("tickets", "discard", charge, "--reason", "test")
			pass()
		}
		sc.begin()
		check(t, err)
		sc.ends("rolled_back", "reserve charge free void")
	})
}
