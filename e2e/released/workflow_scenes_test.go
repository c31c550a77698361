//go:build integration

package released

import (
	"fmt"
	"net/http"

	"comanda/e2e/internal/e2etest"
)

// workflowSettings are what the shop of 6acd0954 has beyond profitSettings. Here too no step honours keys, so the age of the
// recording does not matter.
func workflowSettings() string { return stepEffects() + workflowDefinitions }

// stepEffects are the settings of the effects at the stepService.
func stepEffects() string {
	const effect = "[effect.%[1]s]\nurl = 'URL/steps/%[1]s'\nkey-ttl = '0s'\nrate = '0'\n"
	// After a restore every remaining step is looked up.
	const lookup = "lookup-url = 'URL/steps?key={key}'\nlookup-grace = '0s'\n"

	settings := fmt.Sprintf(effect, "charge") // without a lookup, a send in doubt waits for an operator
	for _, name := range []string{"reserve", "free", "void", "ship", "survey"} {
		settings += fmt.Sprintf(effect, name) + lookup
	}
	return settings
}

const workflowDefinitions = `
[[workflow.checkout.step]]
name = 'reserve'
effect = 'reserve'
each = '.input.items'
undo = 'free'
undo-payload = '{ reservation: .result.id, sku: .item.sku }'
[[workflow.checkout.step]]
name = 'charge'
after = ['reserve']
effect = 'charge'
payload = '{ amount: .input.total, reservations: [.steps.reserve[].id] }'
undo = 'void'
[[workflow.checkout.step]]
name = 'ship'
after = ['charge']
effect = 'ship'
payload = '{ charge: .steps.charge.id }'
[[workflow.checkout.step]]
name = 'survey'
after = ['ship']
effect = 'survey'
when = '.input.survey'
delay = '7d'
payload = '{ parcel: .steps.ship.id }'

[[workflow.followup.step]]
name = 'survey'
effect = 'survey'
delay = '7d'
[[workflow.followup.step]]
name = 'gift'
after = ['survey']
effect = 'ship'
[[rule]]
on = 'order.accepted'
ticket = 'followup'

[[periodic]]
name = 'nightly'
cron = '0 3 * * *'
ticket = 'report'
[effect.report]
url = 'URL/mails'
delivery = 'at-least-once'
`

// tradeWithWorkflows is the life of that shop. A run's aggregate says where the run stands in the recording.
func (s *oldShop) tradeWithWorkflows() {
	s.open(oldGateway)
	s.run("credit", "set", "ANA", "50000", "MXN")
	s.run("credit", "mode", "account", "ANA")
	s.sellWithCosts()
	s.till("refunded", "POOR")
	s.hireStaff()
	s.vendors.Steps.failOnce(map[string]int{
		"rolled-back ship":  http.StatusUnprocessableEntity,
		"rolling-back ship": http.StatusUnprocessableEntity,
		"in-doubt charge":   http.StatusInternalServerError,
	})

	s.noRelay = true // from here on no request waits for its tickets

	// A lookup is trusted only if it finds a finished ticket of its effect, so each effect gets one.
	s.post("/api/tickets", checkoutTicket("rolled-back", false))
	s.post("/api/tickets", checkoutTicket("completed", true))
	s.awaitStep("completed", "survey", "pending")
	s.run("tickets", "retry", s.ask(`SELECT id FROM outbox WHERE effect_type = 'survey'`)) // ends the delay
	s.awaitRun("completed", "completed", "")
	s.awaitRun("rolled-back", "rolled_back", "")

	s.run("targets", "pause", "void") // stops each rollback at its first undo
	s.till("by-rule", "ANA", onCredit)
	s.awaitStep("by-rule", "survey", "pending")
	for _, cart := range []string{"in-doubt", "rolling-back"} {
		s.post("/api/tickets", checkoutTicket(cart, false))
	}
	for _, cart := range []string{"sleeping", "cancelled-one-undo", "cancelled-no-undo"} {
		s.post("/api/tickets", checkoutTicket(cart, true))
		s.awaitStep(cart, "survey", "pending")
	}
	s.run("runs", "cancel", s.runID("cancelled-one-undo"))
	s.awaitStep("cancelled-one-undo", "void", "pending")
	s.awaitStep("rolling-back", "void", "pending")
	s.awaitRun("in-doubt", "running", "in_doubt")
	s.close()

	s.open(oldGateway)
	s.run("runs", "cancel", s.runID("cancelled-no-undo")) // without a relay, its rollback is not planned
	s.vendors.Steps.takeRequests()                        // only the later ones are recorded
}

// checkoutTicket starts a run, which sleeps before its last step if it has a survey. It has only one item, since the requests
// for several would have no fixed order.
func checkoutTicket(cart string, hasSurvey bool) fields {
	input := fields{"items": []fields{{"sku": "MUG"}}, "total": 200, "survey": hasSurvey}
	return fields{"aggregate_id": cart, "effect_type": "checkout", "idempotency_key": "checkout:" + cart, "payload": input}
}

func (s *oldShop) runID(aggregate string) string {
	s.t.Helper()
	return s.ask(`SELECT id FROM runs_v WHERE aggregate_id = '` + aggregate + `'`)
}

func (s *oldShop) awaitRun(aggregate, state, waitsFor string) {
	s.t.Helper()
	e2etest.Await(s.t, s.File, `SELECT state, waits_for FROM runs_v WHERE aggregate_id = '`+aggregate+`'`, state+" | "+waitsFor)
}

func (s *oldShop) awaitStep(aggregate, effect, status string) {
	s.t.Helper()
	e2etest.Await(s.t, s.File, `SELECT status FROM outbox WHERE aggregate_id = '`+aggregate+`' AND effect_type = '`+effect+`'`, status)
}
