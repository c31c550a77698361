//go:build integration

package released

import (
	"fmt"
	"net/http"

	"comanda/e2e/internal/e2etest"
)

// signalSettings are those of the shop of e1059ec3.
func signalSettings() string { return profitSettings + workflowSettings() + signalDefinitions }

const signalDefinitions = `
[workflow.purchase]
exclusive = 'queue'
step = [
  { name = 'reserve', effect = 'reserve', undo = 'free' },
  { name = 'payment', after = ['reserve'], signal = 'payment', timeout = '7d' },
  { name = 'ship', after = ['payment'], effect = 'ship', payload = '.steps', pivot = true },
]

[workflow.handover]
step = [
  { name = 'reserve', effect = 'reserve', undo = 'free' },
  { name = 'ship', after = ['reserve'], effect = 'ship', pivot = true },
  { name = 'receipt', after = ['ship'], signal = 'receipt', timeout = '1s' },
]

[workflow.parcel]
step = [
  { name = 'payment', signal = 'payment' },
  { name = 'ship', after = ['payment'], effect = 'ship', payload = '.input + .steps' },
]

[workflow.shipment]
step = [
  { name = 'parcels', workflow = 'parcel', each = '[{ parcel: 1 }, { parcel: 2 }]' },
  { name = 'invoice', after = ['parcels'], effect = 'ship', payload = '.steps' },
]

[workflow.subscription]
again = 'if .input.month < 3 then { month: (.input.month + 1) } else null end'
step = [
  { name = 'payment', signal = 'payment' },
  { name = 'ship', after = ['payment'], effect = 'ship', payload = '.input + .steps' },
]
`

// tradeWithSignals is the life of that shop. A run's aggregate says what the run stands for in the recording.
func (s *oldShop) tradeWithSignals() {
	s.open(oldGateway)
	s.run("credit", "set", "ANA", "50000", "MXN")
	s.run("credit", "mode", "account", "ANA")
	s.sellWithCosts()
	s.till("refunded", "POOR")
	s.noRelay = true // from here on no request waits for its tickets

	s.startRun("handover", "past-pivot")
	s.awaitRun("past-pivot", "failed", "")

	s.vendors.Steps.failOnce(map[string]int{"rerun ship": http.StatusUnprocessableEntity})
	s.startRun("purchase", "rerun")
	s.pay("rerun", "rejected")
	s.awaitRun("rerun", "rolled_back", "")
	s.rerun("rerun")

	for _, key := range []string{"waiting", "times-out", "exclusive"} {
		s.startRun("purchase", key)
	}
	s.run("runs", "start", "purchase", "--key", "queued", "--aggregate", "exclusive")
	s.awaitRows(`SELECT idempotency_key FROM runs_v WHERE queued = 1`, "queued")
	s.pay("queued", "before-step")
	s.pay("not-started", "before-run")

	s.startRun("shipment", "tree")
	s.awaitStates("tree", "running\nrunning\nrunning")
	s.pay(s.newestRunningKey("tree"), "one-child")
	s.awaitStates("tree", "running\nrunning\ncompleted")

	s.startRun("subscription", "chain", "--input", `{"month":1}`)
	s.pay("chain", "month-1")
	s.awaitStates("chain", "completed\nrunning")

	// The rerun, three more purchases, one child and the chain wait for a payment, and two payments are early.
	s.awaitRows(`SELECT count(*) FROM run_steps_v WHERE step = 'payment' AND status = 'waiting'`, "6")
	s.awaitRows(`SELECT count(*) FROM run_signals JOIN outbox ON id = ticket_id WHERE kept = 1 AND status = 'pending'`, "2")
	s.close()

	s.open(oldGateway)
	s.vendors.Steps.takeRequests() // only the later ones are recorded
}

// startRun starts a run whose key is also its aggregate.
func (s *oldShop) startRun(workflow, key string, flags ...string) {
	s.t.Helper()
	s.run(append([]string{"runs", "start", workflow, "--key", key, "--aggregate", key}, flags...)...)
}

// rerun previews and confirms the rerun of an aggregate's only run.
func (s *oldShop) rerun(aggregate string, flags ...string) {
	s.t.Helper()
	command := append([]string{"runs", "rerun", s.runID(aggregate), "--json"}, flags...)
	env := []string{"COMANDA_DB=" + s.File, "COMANDA_MACHINE=" + oldMachine}
	out, _, _ := e2etest.Run(s.t, env, s.Exe, command...) // a preview exits with 1
	preview := s.object([]byte(out))
	s.run(append(command, "--previewed", preview["previewed"].(string))...)
}

// pay sends the signal "payment" to a run, which need not have started.
func (s *oldShop) pay(runKey, payment string) {
	s.t.Helper()
	payload := fmt.Sprintf(`{"run":%q,"signal":"payment","data":%q}`, runKey, payment)
	s.execute(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('bank', 'comanda.signal', $1, $2)`,
		payload, "payment:"+payment)
}

func (s *oldShop) newestRunningKey(aggregate string) string {
	s.t.Helper()
	return s.ask(`SELECT idempotency_key FROM runs_v WHERE aggregate_id = '` + aggregate + `' AND state = 'running'
		ORDER BY id DESC LIMIT 1`)
}

// awaitStates takes a line for each run of the aggregate, oldest first.
func (s *oldShop) awaitStates(aggregate, states string) {
	s.t.Helper()
	s.awaitRows(`SELECT state FROM runs_v WHERE aggregate_id = '`+aggregate+`' ORDER BY id`, states)
}

func (s *oldShop) awaitRows(query, want string) {
	s.t.Helper()
	e2etest.Await(s.t, s.File, query, want)
}
