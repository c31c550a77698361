//go:build integration

package released

import (
	_ "embed"
	"net/http"
	"strings"
	"time"
)

//go:embed testdata/dbf2de4e/payment-guide.toml
var buyerGuide string

// limitSettings are those of the shop of dbf2de4e: its payment guide with the vendors here, and two more workflows.
func limitSettings() string {
	guide := strings.NewReplacer(
		`"http://127.0.0.1:8000/comanda/ended", token-file = "callback.token"`, `"URL/steps/ended"`,
		`"stripe.key"`, `"token", url = "URL", lookup-grace = "0s"`,
	).Replace(buyerGuide)
	return profitSettings + guide + stepEffects() + limitDefinitions
}

const limitDefinitions = `
[effect.notice]
url = 'URL/steps/notice'
delivery = 'at-least-once'

[workflow.export]
max-runs = 1
max-runs-by = '.input.customer'
step = [
  { name = 'payment', signal = 'payment' },
  { name = 'ship', after = ['payment'], effect = 'ship', payload = '.input + .steps' },
]

[workflow.payout]
step = [
  { name = 'reserve', effect = 'reserve' },
  { name = 'notice', after = ['reserve'], effect = 'notice' },
  { name = 'bank', after = ['reserve'], signal = 'payment', timeout = '7d' },
  { name = 'ship', after = ['bank'], effect = 'ship', payload = '.steps' },
]
`

// tradeWithLimits is the life of that shop. A run's aggregate says what the run stands for in the recording.
func (s *oldShop) tradeWithLimits() {
	s.open(oldGateway)
	s.run("credit", "set", "ANA", "50000", "MXN")
	s.run("credit", "mode", "account", "ANA")
	s.sellWithCosts()
	s.till("refunded", "POOR")
	s.noRelay = true // from here on no request waits for its tickets

	s.failPayouts("rerun-waits", "rerun-not-started")
	s.rerun("rerun-waits", "--keep-done")
	s.awaitRows(`SELECT count(*) FROM run_steps_v WHERE step = 'bank' AND status = 'waiting'`, "1")

	// A lookup is trusted only if it finds a finished ticket of its effect, so each effect gets one.
	s.startExport("shipped", "shipped", "ana")
	s.pay("shipped", "shipped")
	s.awaitStates("shipped", "completed")
	for _, cart := range []string{"bought", "buyer-pays", "buyer-leaves"} {
		s.openCheckout(cart)
	}
	s.payAndComeBack("bought")

	for _, key := range []string{"queue-1", "queue-2", "queue-3"} {
		s.startExport(key, "queue", "ana")
	}
	s.pay("queue-3", "while-queued")
	s.vendors.Steps.failOnce(map[string]int{"rejected ship": http.StatusUnprocessableEntity})
	s.startExport("rejected", "rejected", "eva")
	s.pay("rejected", "rejected")
	s.awaitRun("rejected", "running", "refused")
	s.startExport("behind-rejected", "behind-rejected", "eva")
	s.awaitRows(`SELECT idempotency_key, limit_value FROM runs_v WHERE queued = 1 ORDER BY id`,
		"queue-2 | ana\nqueue-3 | ana\nbehind-rejected | eva")
	s.awaitRows(`SELECT count(*) FROM run_signals JOIN outbox ON id = ticket_id WHERE kept = 1 AND status = 'pending'`, "1")
	s.close()

	s.open(oldGateway)
	s.rerun("rerun-not-started", "--keep-done") // without a relay, its ticket stays pending
	s.vendors.Steps.takeRequests()              // only the later ones are recorded
}

// failPayouts has some runs time out with their first two steps done.
func (s *oldShop) failPayouts(keys ...string) {
	for _, key := range keys {
		s.startRun("payout", key)
		s.awaitStep(key, "notice", "done")
	}
	s.close()
	s.endTimeoutsIn("bank", -time.Minute)
	s.openWithRelay()
	s.noRelay = true
	for _, key := range keys {
		s.awaitStates(key, "failed")
	}
}

// startExport returns when the run has its customer's place, or is queued for it.
func (s *oldShop) startExport(key, aggregate, customer string) {
	s.t.Helper()
	s.run("runs", "start", "export", "--key", key, "--aggregate", aggregate, "--input", `{"customer":"`+customer+`"}`)
	s.awaitRows(`SELECT limit_value FROM runs_v WHERE idempotency_key = '`+key+`'`, customer)
}

// openCheckout returns when the run waits for its buyer.
func (s *oldShop) openCheckout(cart string) {
	s.t.Helper()
	const input = `{"name":"Mug","amount":8000,"currency":"usd","back":"https://shop.example/back","ordered_at":1700000000}`
	s.startRun("checkout", cart, "--input", input)
	s.awaitRows(`SELECT status FROM run_steps_v WHERE step = 'buyer' AND run_key = '`+cart+`'`, "waiting")
}

// payAndComeBack returns when the application has been told of the payment.
func (s *oldShop) payAndComeBack(cart string) {
	s.t.Helper()
	s.vendors.Steps.paySession(cart)
	s.run("runs", "signal", "--key", cart, "back")
	s.awaitStep(cart, "order.ended", "done")
}
