package workflows

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

// sleepingCheckout charges after three days, when no service remembers a key from before the restore.
func sleepingCheckout() []workflow.Step {
	steps := checkout()
	steps[1].Delay = "72h"
	return steps
}

func TestStepsBehindADelayAreCertainlyUnsent(t *testing.T) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
	restored := func(t *testing.T, s setup, gap time.Duration) *scene {
		t.Parallel()
		sc := newScene(t, s)
		sc.begin()
		file := sc.backup()
		sc.Advance(gap)
		sc.restore(file, s)
		sc.do("restore", "--caught-up")
		sc.act(goOn)
		return sc
	}
	plain := setup{steps: sleepingCheckout()}
	t.Run("the run completes", func(t *testing.T) {
		sc := restored(t, plain, 0)
		sc.Advance(4 * day)
		sc.ends("completed", "reserve charge ship")
	})
	t.Run("so is their undo, but not an earlier step's", func(t *testing.T) {
		sc := restored(t, plain, 0)
		sc.will("ship", refuses)
		sc.Advance(4 * day)
		sc.waits("rolling_back", workflow.WaitsInDoubt, "reserve")
		sc.got("charge ship void")
	})
	t.Run("unless the delay has ended in the gap", func(t *testing.T) {
		sc := restored(t, plain, 4*day)
		sc.do("tickets", "resolve", sc.id("charge"), "--happened", "--reason", "test")
		sc.waits("running", workflow.WaitsInDoubt, "ship")
		sc.got("")
	})
	t.Run("or their service honours no keys", func(t *testing.T) {
		sc := restored(t, setup{steps: sleepingCheckout(), effects: map[string]string{"ship": honoursNoKeys}}, 0)
		sc.Advance(4 * day)
		sc.waits("running", workflow.WaitsInDoubt, "ship")
	})
	t.Run("or a second restore has lost them", func(t *testing.T) {
		sc := restored(t, plain, 0)
		file := sc.backup()
		sc.Advance(4 * day)
		sc.restore(file, plain)
		sc.act(goOn)
		sc.operate()
		sc.ends("completed", "reserve charge ship")
		sc.got("")
	})
}

func TestDelayThatOutlastsTheGapEndsTheDoubt(t *testing.T) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
	sleeping := setup{steps: withoutUndos(sleepingCheckout())}
	prompt := setup{steps: withoutUndos(checkout())}
	// The backup has the run before its first step.
	restored := func(before setup) *scene {
		sc := newScene(t, before)
		sc.command("targets", "pause", "reserve")
		sc.begin()
		sc.command("targets", "resume", "reserve")
		file := sc.backup()
		sc.Drain()
		sc.restore(file, sleeping)
		sc.do("restore", "--caught-up")
		return sc
	}
	sc := restored(sleeping)
	sc.do("runs", "continue", "--restored", "--yes")
	sc.Advance(4 * day)
	sc.ends("completed", "reserve charge ship")

	t.Log("the lost run had no delay, and this one is refreshed")
	sc = restored(prompt)
	sc.act(refresh)
	sc.act(goOn)
	sc.Advance(4 * day)
	sc.waits("running", workflow.WaitsInDoubt, "charge")

	t.Log("the lost database has started it under a deploy that was lost too")
	sc = newScene(t, sleeping)
	file := sc.backup()
	sc.deploy(prompt)
	sc.begin()
	sc.restore(file, sleeping)
	sc.begin()
	sc.do("restore", "--caught-up")
	sc.Advance(4 * day)
	sc.waits("running", workflow.WaitsInDoubt, "charge")
}

func TestRefreshKeepsTheKeysOfARunInDoubt(t *testing.T) {
	testrun.Slow(t, "a backup and a restore")
	t.Parallel()
	s := setup{steps: checkout()}
	s.steps[2].Each = `["a", "b"]`
	sc := restoredBeforeCharge(t, s, goesOn)
	s.steps[2].Each = `["c", "a", "b"]`
	sc.deploy(s)
	sc.refused("a lost database may have begun step ship, and its key each has changed", "runs", "refresh", "1")
}

func TestContinueRepeatsStepsWhileTheirKeysAreRemembered(t *testing.T) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
	catchUp, goOnAll := []string{"restore", "--caught-up"}, []string{"runs", "continue", "--restored", "--yes"}
	for _, commands := range [][2][]string{{catchUp, goOnAll}, {goOnAll, catchUp}} {
		sc := restoredBeforeCharge(t, setup{}, goesOn)
		sc.do(commands[0]...)
		sc.do(commands[1]...)
		sc.Advance(time.Hour)
		sc.ends("completed", "reserve charge ship")
	}

	sc := restoredBeforeCharge(t, setup{}, goesOn)
	sc.do(catchUp...)
	sc.Advance(day)
	sc.do(goOnAll...)
	sc.waits("running", workflow.WaitsInDoubt, "charge")
	sc.got("")
}

func TestSlotFromBeforeARestoreIsInDoubt(t *testing.T) {
	testrun.Slow(t, "backups and restores")
	t.Parallel()
	for _, ticket := range []string{"reserve", "checkout"} {
		s := setup{steps: withoutUndos(checkout()), others: honoursNoKeys, settings: "[[periodic]]\nname = 'fee'\ncron = '@every 24h'\nticket = '" + ticket + "'\n"}
		sc := newScene(t, s)
		sc.Advance(sc.Now().Truncate(day).Add(day + time.Hour).Sub(sc.Now())) // far from a slot
		file := sc.backup()
		sc.Advance(day)
		sc.restore(file, s)
		sc.do("restore", "--caught-up") // before the relay's first pass
		sc.got("")
		sc.Advance(day)
		if len(sc.requests) == 0 {
			t.Errorf("%s: the next slot was not sent", ticket)
		}
	}
}
