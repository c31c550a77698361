package workflows

import (
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
)

func TestRememberedRejectionNeedsNoOperator(t *testing.T) {
	t.Parallel()
	for _, settings := range []string{remembersRefusals, asRememberingFunc} {
		sc := newScene(t, setup{others: settings})
		sc.will("charge", fails, refuses)
		sc.begin()
		sc.Advance(time.Minute)
		sc.ends("rolled_back", "reserve free")
	}
}

func TestRejectionInDoubtStopsAndNamesTheSetting(t *testing.T) {
	t.Parallel()
	for settings, want := range map[string]struct{ requests, advice string }{
		"":     {"reserve charge charge charge", remembersRefusals},
		asFunc: {"reserve charge charge", "RemembersRejections"},
	} {
		sc := newScene(t, setup{others: settings})
		sc.will("charge", losesResponse, refuses, refuses, refuses)
		sc.begin()
		sc.Advance(time.Hour)
		sc.waits("running", workflow.WaitsInDoubt, "charge")
		sc.got(want.requests)
		shown := sc.command("runs", "show", "--key", "run")
		if !strings.Contains(shown, want.advice) {
			t.Errorf("no %q in:\n%s", want.advice, shown)
		}
	}
}

// The planner is stalled, so the step's backoff ends before it is abandoned.
func TestRollbackNeitherAwaitsNorRepeatsAnOptionalMail(t *testing.T) {
	t.Parallel()
	mail := workflow.Step{Name: "mail", Effect: "recall", After: []string{"reserve"}, Optional: true}
	s := setup{steps: append(delayedCharge(), mail), effects: map[string]string{"recall": atLeastOnce}}
	sc := newScene(t, s)
	sc.will("recall", fails)
	sc.begin()
	check(t, sc.try(cancel))
	sc.stallPlanner()
	sc.Advance(time.Minute)
	sc.resumePlanner(s)
	sc.ends("cancelled", "reserve free")
	sc.got("reserve recall free")

	var inDoubt int
	check(t, sc.DB().QueryRow(`SELECT count(*) FROM attempts WHERE outcome = 'unknown' AND closed_seq = 0`).Scan(&inDoubt))
	status := sc.Tickets("recall")[0].Status
	if inDoubt != 1 || status != "discarded" {
		t.Errorf("the mail is %s, with %d sends in doubt", status, inDoubt)
	}
}
