package workflows

import (
	"testing"
	"time"

	"comanda/handlers/app"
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

// withMail is a checkout without a pivot, whose last step goes to the effect "recall".
func withMail(delay string) setup {
	return setup{steps: append(checkout(), workflow.Step{Name: "mail", Effect: "recall", After: []string{"ship"}, Delay: delay})}
}

func TestRejectedMailVoidsNoShippedOrder(t *testing.T) {
	t.Parallel()
	for act, want := range map[string]struct{ state, happened string }{
		store.RunContinue: {"rolled_back", "reserve charge ship void free"},
		store.RunEnd:      {"failed", "reserve charge ship"},
	} {
		sc := newScene(t, withMail(""))
		sc.will("recall", refuses)
		sc.begin()
		sc.Advance(day)
		sc.waits("rolling_back", workflow.WaitsIrreversible, "ship")
		sc.did("reserve charge ship")
		sc.act(store.RunAct{Do: act})
		sc.ends(want.state, want.happened)
	}

	sc := newScene(t, withMail(""))
	sc.will("ship", refuses)
	sc.begin()
	sc.ends("rolled_back", "reserve charge void free")
}

func TestFailureAsksAboutAPivotAtAnyDepth(t *testing.T) {
	t.Parallel()
	for when, asks := range map[string]bool{"true": true, "false": false} {
		sc := newScene(t, setup{
			steps: []app.Step{
				{Name: "box", Workflow: "box", Undo: "void", UndoPayload: ".input"},
				{Name: "bill", Effect: "charge", After: []string{"box"}, Pivot: true},
			},
			children: []app.Workflow{
				{Name: "box", Steps: []app.Step{{Name: "line", Workflow: "line", Undo: "recall"}}},
				{Name: "line", Steps: []app.Step{{Name: "ship", Effect: "ship", When: when, Pivot: true}}},
			},
		})
		sc.will("charge", refuses)
		sc.begin()
		if asks {
			sc.waits("rolling_back", workflow.WaitsIrreversible, "box")
			sc.did("ship")
		} else {
			sc.ends("rolled_back", "void")
		}
	}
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
