package workflows

import (
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
)

// Without remembers-refusals, a refusal says nothing about an earlier send, whatever the effect's mode. Here that send has charged the card.
func TestRefusalAfterADoubtCompensatesNothing(t *testing.T) {
	t.Parallel()
	for name, settings := range map[string]string{"function": asFunc, "at-least-once function": asAtLeastOnceFunc, "at-least-once": atLeastOnce, "exactly-once": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{effects: map[string]string{"charge": settings}})
			sc.will("charge", losesResponse, refuses, refuses, refuses, refuses)
			sc.begin()
			sc.Advance(time.Hour)
			sc.waits("running", workflow.WaitsInDoubt, "charge")

			sc.refused("resolve it first", "tickets", "discard", sc.id("charge"), "--reason", "test")
			sc.Drain()
			sc.did("reserve charge")

			sc.do("tickets", "resolve", sc.id("charge"), "--happened", "--reason", "test")
			sc.ends("completed", "reserve charge ship")
		})
	}
}

func TestStepThatDidNotHappenWaitsForARetryOrADiscard(t *testing.T) {
	t.Parallel()
	for act, want := range map[string]struct{ state, happened string }{
		"retry":   {"completed", "reserve charge ship"},
		"discard": {"rolled_back", "reserve free"},
	} {
		t.Run(act, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{others: atLeastOnce})
			sc.will("charge", fails, refuses)
			sc.begin()
			sc.Advance(time.Minute)
			sc.waits("running", workflow.WaitsInDoubt, "charge")

			sc.do("tickets", "resolve", sc.id("charge"), "--not-happened", "--reason", "test")
			sc.waits("running", workflow.WaitsParked, "charge")
			sc.did("reserve")

			sc.do("tickets", act, sc.id("charge"), "--reason", "test")
			sc.ends(want.state, want.happened)
		})
	}
}

// Any other ticket of an own effect may be given up while it is being retried.
func TestStepInItsBackoffCannotBeDiscarded(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{others: atLeastOnce})
	sc.will("charge", losesResponse)
	sc.begin()
	sc.refused("resolve it first", "tickets", "discard", sc.id("charge"), "--reason", "test")
	sc.byFilter("tickets", "discard", "--all", "--reason", "test")
	sc.Advance(time.Minute)
	sc.ends("completed", "reserve charge ship")
}

// "Send again" allows a second send. It does not say that the first had no effect.
func TestConfirmedRetryKeepsTheDoubt(t *testing.T) {
	t.Parallel()
	for name, settings := range map[string]string{"function": asFunc, "HTTP": honoursNoKeys} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := newScene(t, setup{effects: map[string]string{"charge": settings}})
			sc.will("charge", losesResponse, refuses, refuses)
			sc.begin()
			sc.Advance(time.Minute)
			sc.waits("running", workflow.WaitsInDoubt, "charge")

			sc.refused("resolve it first", "tickets", "retry", sc.id("charge"), "--confirm", "send again")
			sc.byFilter("tickets", "retry", "--all", "--confirm", "send again")
			sc.Drain()
			sc.did("reserve charge")
			sc.waits("running", workflow.WaitsInDoubt, "charge")
		})
	}
}

func TestRollbackAwaitsABranchInDoubt(t *testing.T) {
	t.Parallel()
	steps := checkout()
	steps[2].After = []string{"reserve"}
	sc := newScene(t, setup{steps: steps, others: honoursNoKeys})
	sc.will("charge", losesResponse)
	sc.will("ship", refuses)
	sc.begin()
	sc.waits("rolling_back", workflow.WaitsInDoubt, "charge")
	sc.did("reserve charge")

	sc.refused("rollback is final", "tickets", "retry", sc.id("charge"), "--confirm", "send again")
	sc.do("tickets", "resolve", sc.id("charge"), "--happened", "--reason", "test")
	sc.ends("rolled_back", "reserve charge void free")
}

func TestUndoThatSaysVoidedIsDone(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{})
	sc.will("ship", refuses)
	sc.will("void", saysVoided)
	sc.begin()
	sc.ends("rolled_back", "reserve charge void free")
}

func TestUndoThatSaysCancelledHasNotFailed(t *testing.T) {
	t.Parallel()
	rollBack := func(settings string) *scene {
		sc := newScene(t, setup{effects: map[string]string{"void": settings}})
		sc.will("ship", refuses)
		sc.willRespond("void", response{status: 200, body: `{"id":"v1","status":"cancelled"}`})
		sc.begin()
		return sc
	}
	sc := rollBack("")
	sc.waits("rolling_back", workflow.WaitsInDoubt, "charge")
	if shown := sc.command("runs", "show", "--key", "run"); !strings.Contains(shown, "success-words") {
		t.Errorf("the run does not name the setting that helps:\n%s", shown)
	}
	rollBack(`success-words = ["cancelled"]`).waits("rolled_back", "", "")
}

func TestAdviceForAParkedStepCanBeFollowed(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{})
	sc.will("charge", saysVoided) // a failure at the service, which leaves the ticket in review
	sc.begin()
	sc.waits("running", workflow.WaitsParked, "charge")
	want := "comanda tickets retry " + sc.id("charge") + " --confirm 'send again'"
	if shown := sc.command("runs", "show", "--key", "run"); !strings.Contains(shown, want) {
		t.Fatalf("no %q in:\n%s", want, shown)
	}
	sc.do("tickets", "retry", sc.id("charge"), "--confirm", "send again")
	sc.Require("run", "completed")
}
