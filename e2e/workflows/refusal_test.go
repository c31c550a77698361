package workflows

import (
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

var tokenRevoked = response{status: 200, body: `{"ok":false,"error":"token_revoked"}`}

func TestRefusedMessageIsADeadLetter(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{others: atLeastOnce})
	sc.willRespond("ship", tokenRevoked)
	sc.addFor("ship", "notice", "ana", `{}`)
	sc.Advance(time.Hour)
	sc.got("ship")
	story := sc.command("tickets", "show", sc.id("ship"))
	if sc.Tickets("ship")[0].Status != outbox.StatusDead || !strings.Contains(story, "token_revoked") {
		t.Fatalf("want a dead letter with the service's reason:\n%s", story)
	}
	sc.do("tickets", "retry", sc.id("ship"))
	sc.RequireDone("notice")
}

func TestRefusedStepHasFailedUnlessFailWhenJudges(t *testing.T) {
	testrun.Slow(t, "two databases")
	t.Parallel()
	play := func(failWhen string) *scene {
		steps := checkout()
		steps[2].FailWhen = failWhen
		sc := newScene(t, setup{steps: steps, effects: map[string]string{"ship": atLeastOnce}})
		sc.willRespond("ship", tokenRevoked)
		sc.begin()
		return sc
	}
	play("").ends("rolled_back", "reserve charge void free")
	play(`.result.error != "token_revoked"`).ends("completed", "reserve charge")
}

func TestOnEndIsNotToldOfAnUnpaidCharge(t *testing.T) {
	testrun.Slow(t, "a database for each workflow")
	t.Parallel()
	charge := workflow.Step{Name: "charge", Effect: "charge"}
	play := func(step workflow.Step, onEnd string) *scene {
		s := withDefaults("", step)
		s.onEnd = onEnd
		s.children = []workflow.Definition{{Name: "pay", Steps: []workflow.Step{charge}}}
		sc := newScene(t, s)
		sc.willRespond("charge", unpaidInData)
		sc.begin()
		return sc
	}
	play(charge, "").waits("completed", "", "")
	for _, step := range []workflow.Step{charge, {Name: "pay", Workflow: "pay"}} {
		sc := play(step, "ship")
		sc.isInReview("charge", "its data.status is unpaid")
		sc.got("charge")
	}
}

func TestPendingPaymentInAnEnvelopeIsPolled(t *testing.T) {
	t.Parallel()
	sc := newScene(t, withDefaults(hasLookup, workflow.Step{Name: "charge", Effect: "charge"},
		workflow.Step{Name: "ship", Effect: "ship", After: []string{"charge"}}))
	pending := response{status: 200, body: `{"id":"c1","status":"ok","payment":{"status":"PENDING"}}`}
	sc.willRespond("charge", pending)
	sc.willRespond("lookup", pending, pending, paid)
	sc.begin()
	sc.Advance(time.Hour)
	sc.got("charge lookup lookup lookup ship")
}

func TestResendAsksUnlessADuplicateDoesNoHarm(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{effects: map[string]string{"ship": atLeastOnce}})
	sc.addFor("charge", "charge:1", "ana", `{}`)
	sc.Drain()
	sc.addFor("ship", "notice:1", "ana", `{}`)
	sc.Drain()
	sc.refused("send again", "tickets", "resend", sc.id("charge"), sc.id("ship"), "--yes")
	sc.refused("takes the words", "tickets", "resend", sc.id("charge"), "--confirm", "yes")
	sc.Drain()
	sc.got("charge ship ship")
	sc.do("tickets", "resend", sc.id("charge"), "--confirm", "send again")
	sc.got("charge ship ship charge")
}
