package workflows

import (
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store"
)

func TestCancellationDuringAnOutageAsksBeforeItVoids(t *testing.T) {
	t.Parallel()
	for act, want := range map[string]struct{ state, happened string }{
		store.RunContinue: {"cancelled", "reserve charge ship void free"},
		store.RunEnd:      {"failed", "reserve charge ship"},
	} {
		sc := newScene(t, setup{})
		sc.will("ship", losesResponse)
		sc.begin()
		requireConflict(t, sc.try(store.RunAct{Do: store.RunEnd}), "not_asking")
		sc.act(cancel)
		sc.Advance(time.Hour)
		sc.waits("rolling_back", workflow.WaitsInDoubt, "ship")
		sc.got("reserve charge ship")
		sc.do("tickets", "resolve", sc.id("ship"), "--happened", "--reason", "test")
		sc.waits("rolling_back", workflow.WaitsIrreversible, "ship")
		sc.did("reserve charge ship")
		requireConflict(t, sc.try(cancel), "asks")

		sc.act(store.RunAct{Do: act})
		sc.ends(want.state, want.happened)
	}
}

func TestCancellationDoesNotAskAboutAStepThatWasDone(t *testing.T) {
	t.Parallel()
	mail := workflow.Step{Name: "mail", Effect: "recall", After: []string{"ship"}, Delay: "1h"}
	sc := newScene(t, setup{steps: append(checkout(), mail)})
	sc.begin()
	sc.act(cancel)
	sc.ends("cancelled", "reserve charge ship void free")
}

func TestCancelAfterARestoreVoidsNoShippedParcel(t *testing.T) {
	steps := checkout()
	steps[2].Pivot = true
	inEachMode(t, func(t *testing.T, settings string) {
		sc := restoredBeforeCharge(t, setup{steps: steps, others: settings}, goesOn)
		sc.act(cancel)
		sc.operate()
		sc.waits("rolling_back", workflow.WaitsLatePivot, "ship")
		sc.act(goOn)
		sc.ends("completed", "reserve charge ship")
	})
}
