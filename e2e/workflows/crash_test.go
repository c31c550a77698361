package workflows

import (
	"testing"

	"comanda/e2e/comandatest"
	"comanda/store/lab/testrun"
)

func TestCheckoutSurvivesEveryCrash(t *testing.T) {
	testrun.Slow(t, "a crash at every point")
	t.Parallel()
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		sc := openScene(t, setup{effects: map[string]string{"charge": asFunc}}, open)
		sc.begin()
		sc.ends("completed", "reserve charge ship")
		sc.sent("charge", `{"reservation":"reserve-1"}`)
	})
}

func TestRememberedRejectionSurvivesEveryCrash(t *testing.T) {
	testrun.Slow(t, "a crash at every point")
	t.Parallel()
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		sc := openScene(t, setup{others: asRememberingFunc}, open)
		sc.will("charge", refuses, refuses, refuses)
		sc.begin()
		sc.ends("rolled_back", "reserve free")
	})
}

// Without that setting, a crash around the refused request leaves that step in doubt, so a person must end it.
func TestRollbackSurvivesEveryCrash(t *testing.T) {
	testrun.Slow(t, "a crash at every point")
	t.Parallel()
	comandatest.CrashAtEveryPoint(t, func(t *testing.T, open func(comandatest.Options) *comandatest.Box) {
		sc := openScene(t, setup{}, open)
		sc.will("ship", refuses, refuses, refuses, refuses, refuses, refuses)
		sc.begin()
		if !sc.Run("run").State.Ended() {
			sc.did("reserve charge")
			sc.do("tickets", "resolve", sc.id("ship"), "--not-happened", "--reason", "test")
			sc.do("tickets", "discard", sc.id("ship"), "--reason", "declined")
		}
		sc.ends("rolled_back", "reserve charge void free")
		sc.sent("free", `{"reservation":"reserve-1"}`)
	})
}
