//go:build integration

package postgres

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

const bankToken = "0123456789abcdef0123456789abcdef"

const bankSettings = `
[[source]]
name        = "bank"
signature   = "token"
header      = "X-Token"
secret-file = '%s'
tickets     = ["checkout", "parent", "chain", "comanda.signal", "comanda.cancel"]
map         = 'ticket(.)'

[effect.ship]
url = '%s'
key-ttl = '24h'

[workflow.checkout]
deadline = "2h"
[[workflow.checkout.step]]
name    = "paid"
signal  = "payment"
timeout = "1h"
[[workflow.checkout.step]]
name   = "ship"
after  = ["paid"]
effect = "ship"
pivot  = true

[workflow.parent]
deadline = "2h"
[[workflow.parent.step]]
name     = "child"
workflow = "checkout"
pivot    = true

[workflow.chain]
again = 'if .input.isLast? then null else { isLast: true } end'
[[workflow.chain.step]]
name    = "paid"
signal  = "payment"
timeout = "1h"
`

// A server is killed just after it has acknowledged webhooks, and every timer is overdue when two relays start. The signals and the
// cancellation win, and the webhook that was set aside holds no timer.
func TestAcknowledgedWebhookBeatsTimersAfterAKill(t *testing.T) {
	testrun.Slow(t, "starts the built program")
	t.Run("SQLite", func(t *testing.T) {
		killAfterWebhooks(t, shoptest.OnFile(t, e2etest.BuiltProgram(t)))
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		pgtest.Long(t)
		killAfterWebhooks(t, shoptest.OnURL(t, e2etest.BuiltProgram(t), pgtest.URL(t)))
	})
}

func killAfterWebhooks(t *testing.T, p *prove.Proof) {
	carrier := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }))
	defer carrier.Close()
	settings := fmt.Sprintf(bankSettings, e2etest.FileWith(t, bankToken), carrier.URL)
	flags := []string{"--config", e2etest.FileWith(t, settings), "--shop", "none"}
	server := must(p.Serve("", flags...))(t)
	send := func(effectType, key, payload string) {
		body := fmt.Sprintf(`{"effect_type":%q,"idempotency_key":%q,"aggregate_id":%[2]q,"payload":%s}`, effectType, key, payload)
		req := must(http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+"/webhooks/bank", strings.NewReader(body)))(t)
		req.Header.Set("X-Token", bankToken)
		res := must(p.Client.HTTP.Do(req))(t)
		_ = res.Body.Close()
		if res.StatusCode != http.StatusOK {
			t.Fatalf("%s gets %s", body, res.Status)
		}
	}
	kill := func() {
		server.Kill()
		if err := server.WaitKilled(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	runs := map[string]string{"paid": "checkout", "stopped": "checkout", "unpaid": "checkout", "tree": "parent", "loop": "chain"}
	for key, workflow := range runs {
		send(workflow, key, "{}")
	}
	e2etest.Await(t, p.File, `SELECT count(*) FROM run_timers WHERE step = 'paid'`, "5")
	kill()

	db := must(harness.OpenOutside(p.File))(t)
	defer db.Close()
	child := harness.RowsText(must(db.Query(t.Context(), `SELECT idempotency_key FROM runs_v WHERE parent_id > 0`))(t))
	server = must(p.Serve("", append(flags, "--no-relay")...))(t)
	send("comanda.signal", "set-aside", `{"run":"unpaid","signal":"payment","misspelt":1}`)
	send("comanda.cancel", "stop", `{"run":"stopped"}`)
	for i, run := range []string{"paid", child, "loop"} {
		send("comanda.signal", fmt.Sprint("payment-", i), fmt.Sprintf(`{"run":%q,"signal":"payment"}`, run))
	}
	kill()

	must(db.Exec(t.Context(), `UPDATE run_timers SET due_at = due_at - 86400000`))(t)
	must(p.Serve("", flags...))(t)
	must(p.Serve("", flags...))(t)
	e2etest.Await(t, p.File, `SELECT aggregate_id, state FROM runs_v ORDER BY aggregate_id, id`,
		"loop | completed\nloop | running\npaid | completed\nstopped | cancelled\ntree | completed\ntree | completed\nunpaid | failed")
}
