package workflows

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

var (
	declinedAtTop   = response{status: 200, body: `{"id":"c1","status":"declined"}`}
	declinedPayment = response{status: 200, body: `{"payment":{"id":"c1","status":"declined"}}`}
	unknownIn201    = response{status: 201, body: `{"id":"c1","status":"insufficient_funds"}`}
	unpaidInData    = response{status: 200, body: `{"data":{"id":"c1","status":"unpaid"}}`}
	notPaid         = response{status: 200, body: `{"id":"c1","paid":false}`}
	merelyAccepted  = response{status: 202, body: `{"id":"c1"}`}
	paid            = response{status: 200, body: `{"id":"c1","status":"paid"}`}
)

// withDefaults is an application whose charge has only a URL and further settings.
func withDefaults(settings string, steps ...workflow.Step) setup {
	return setup{steps: steps, effects: map[string]string{"charge": leftOut},
		settings: "[effect.charge]\nurl = 'https://services.example/charge'\n" + settings}
}

func signedEffect(t *testing.T) string {
	file := filepath.Join(t.TempDir(), "sign.secret")
	secret := base64.StdEncoding.EncodeToString([]byte(strings.Repeat("0123456789abcdef", 2)))
	check(t, os.WriteFile(file, []byte("whsec_"+secret), 0o600))
	return fmt.Sprintf("secret-file = '%s'", file)
}

func TestOnlyAChargeThatHasSucceededIsShipped(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	const isShipped = ""
	for name, c := range map[string]struct {
		settings string
		charge   workflow.Step
		response response
		reason   string
	}{
		"signed":               {signedEffect(t), workflow.Step{Undo: "void"}, declinedAtTop, "its status is declined"},
		"nested":               {"", workflow.Step{}, declinedPayment, "its status is declined"},
		"nested, with an undo": {"", workflow.Step{Undo: "void"}, declinedPayment, "its status is declined"},
		"nested, optional":     {"", workflow.Step{Optional: true}, declinedPayment, "its status is declined"},
		"nested, as usual":     {`answer = '"as usual"'`, workflow.Step{}, declinedPayment, "its status is declined"},
		"nested, fail-when":    {"", workflow.Step{FailWhen: "false"}, declinedPayment, isShipped},
		"envelope":             {"", workflow.Step{}, unpaidInData, "its data.status is unpaid"},
		"envelope, as usual":   {`answer = '"as usual"'`, workflow.Step{}, unpaidInData, "its data.status is unpaid"},
		"envelope, fail-when":  {"", workflow.Step{FailWhen: "false"}, unpaidInData, isShipped},
		"envelope, listed":     {"success-words = ['unpaid']", workflow.Step{}, unpaidInData, isShipped},
		"envelope, no money":   {"unknown-states = 'done'", workflow.Step{}, unpaidInData, isShipped},
		"not paid":             {"", workflow.Step{}, notPaid, "as if it were paid"},
		"unknown word":         {"", workflow.Step{Undo: "void"}, unknownIn201, "its status is insufficient_funds"},
		"created":              {"", workflow.Step{}, response{status: 201, body: `{"id":"c1","status":"created"}`}, isShipped},
		"paid":                 {"", workflow.Step{}, paid, isShipped},
		"shipped":              {"accept = 'json'", workflow.Step{}, response{status: 200, body: `{"status":"SHIPPED"}`}, isShipped},
		"202":                  {"", workflow.Step{}, merelyAccepted, "on-202 in [effect.charge]"},
		"202, fail-when":       {"", workflow.Step{FailWhen: "false"}, merelyAccepted, "other steps depend on this one"},
		"queued":               {"", workflow.Step{}, response{status: 200, body: `{"status":"queued"}`}, "its status is queued"},
		"queued, listed":       {"success-words = ['queued']", workflow.Step{}, response{status: 202, body: `{"status":"queued"}`}, isShipped},
		"202, written":         {"on-202 = 'done'", workflow.Step{}, merelyAccepted, isShipped},
		"202, any":             {"accept = 'any'", workflow.Step{}, merelyAccepted, isShipped},
		"202, at-least-once":   {atLeastOnce, workflow.Step{}, merelyAccepted, isShipped},
	} {
		t.Run(name, func(t *testing.T) {
			c.charge.Name, c.charge.Effect = "charge", "charge"
			sc := newScene(t, withDefaults(c.settings, c.charge, workflow.Step{Name: "ship", Effect: "ship", After: []string{"charge"}, Pivot: true}))
			sc.willRespond("charge", c.response)
			sc.begin()
			sc.Advance(time.Hour)
			if c.reason == isShipped {
				sc.ends("completed", "ship")
				return
			}
			sc.got("charge")
			sc.isInReview("charge", c.reason)
		})
	}
}

func (sc *scene) isInReview(effect, reason string) {
	sc.t.Helper()
	story := strings.Join(strings.Fields(sc.command("tickets", "show", sc.id(effect))), " ")
	if sc.Tickets(effect)[0].Status != outbox.StatusReview || !strings.Contains(story, reason) {
		sc.t.Fatalf("want %s in review for %q:\n%s", effect, reason, story)
	}
	mayNotBeDone := strings.Contains(story, "may mean that it has failed") || strings.Contains(story, "may not have finished") ||
		strings.Contains(story, "as if it were paid")
	if mayNotBeDone && strings.Contains(story, "at-least-once") {
		sc.t.Errorf("the ticket advises a setting that would take the response for a success:\n%s", story)
	}
}

func TestResponsesToAPlainTicket(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	for r, want := range map[response]string{
		declinedPayment: outbox.StatusReview,
		paid:            outbox.StatusDone,
		unpaidInData:    outbox.StatusDone,
		unknownIn201:    outbox.StatusDone,
		merelyAccepted:  outbox.StatusDone,
	} {
		sc := newScene(t, withDefaults(""))
		sc.willRespond("charge", r)
		sc.Add(enqueue.Ticket{Type: "charge", Key: "charge:1", AggregateID: "cart", Payload: []byte(`{}`)})
		sc.Drain()
		if got := sc.Tickets("charge")[0].Status; got != want {
			t.Errorf("after %v the ticket is %s, want %s", r, got, want)
		}
	}
}

func TestResponsesToAnUndo(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	for r, want := range map[response]string{
		declinedPayment: "rolling_back",
		paid:            "rolling_back",
		unknownIn201:    "rolling_back",
		merelyAccepted:  "rolled_back",
	} {
		steps := checkout()
		steps[1].FailWhen = "false" // it judges the charge, and not its undo
		sc := newScene(t, setup{steps: steps})
		sc.will("ship", refuses)
		sc.willRespond("void", r)
		sc.begin()
		if got := sc.Run("run").State; string(got) != want {
			t.Errorf("after %v the run is %s, want %s", r, got, want)
		}
	}
}

func TestLookupIsReadLikeTheResponse(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	hidden := response{status: 200, body: `{"id":"c1","status":"succeeded","payment":{"status":"declined"}}`}
	for _, c := range []struct {
		failWhen string
		found    response
		want     workflow.WaitCause
	}{{"", hidden, workflow.WaitsInDoubt}, {"false", hidden, ""}, {"", paid, ""}} {
		sc := newScene(t, withDefaults(hasLookup+"\nlookup-result = '.body'", workflow.Step{Name: "charge", Effect: "charge", FailWhen: c.failWhen}))
		sc.willRespond("charge", merelyAccepted)
		sc.willRespond("lookup", c.found)
		sc.begin()
		sc.Advance(time.Hour)
		if c.want == "" {
			sc.waits("completed", "", "")
		} else {
			sc.waits("running", c.want, "charge")
		}
	}
}

func TestLastStepOfAChildHasTheDependentsOfItsParent(t *testing.T) {
	testrun.Slow(t, "a database for each kind of response")
	t.Parallel()
	pay := workflow.Step{Name: "pay", Workflow: "pay"}
	open := func(steps ...workflow.Step) *scene {
		s := withDefaults("", steps...)
		s.children = []workflow.Definition{{Name: "pay", Steps: []workflow.Step{{Name: "inner", Workflow: "capture"}}},
			{Name: "capture", Steps: []workflow.Step{{Name: "charge", Effect: "charge"}}}}
		sc := newScene(t, s)
		sc.willRespond("charge", merelyAccepted)
		sc.begin()
		return sc
	}
	open(pay).waits("completed", "", "")

	sc := open(pay, workflow.Step{Name: "ship", Effect: "ship", After: []string{"pay"}})
	sc.isInReview("charge", "other steps depend on this one")
	sc.got("charge")
}
