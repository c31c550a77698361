package app_test

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// serve responds to each request to an address by a function of its body.
func (d *runDesk) serve(address string, respond func(body string) (status int, response string)) {
	l, err := d.listen(address)
	if err != nil {
		d.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		d.mu.Lock()
		d.heard = append(d.heard, fmt.Sprintf("%s %s", body, req.Header["Traceparent"]))
		d.mu.Unlock()
		status, response := respond(string(body))
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, response)
	})}
	go func() { _ = server.Serve(l) }()
	d.Cleanup(func() { _ = l.Close() })
}

// addMany adds tickets whose payload has a word and their number.
func (d *runDesk) addMany(effectType, word string, n int) {
	for i := range n {
		const body = `{"aggregate_id":"%s-%d","effect_type":%q,"idempotency_key":"%[1]s:%[2]d","payload":{%[1]q:%[2]d}}`
		d.ask("POST", runDeskURL+"/api/tickets", fmt.Sprintf(body, word, i, effectType))
	}
	time.Sleep(time.Minute)
}

func (d *runDesk) lacks(got string, texts ...string) {
	d.Helper()
	for _, text := range texts {
		if strings.Contains(got, text) {
			d.Errorf("%q in:\n%s", text, got)
		}
	}
}

const payWorkflow = `
[effect.pay]
url = "http://127.0.0.1:9001/"
verbatim = true
rate = "0"
[[workflow.buy.step]]
name = "hold"
effect = "pay"
payload = '{hold: 1}'
undo = "pay"
undo-payload = '{free: 1}'
[[workflow.buy.step]]
name = "pay"
after = ["hold"]
effect = "pay"
`

func respondToPay(body string) (status int, response string) {
	switch {
	case strings.Contains(body, "slow"):
		time.Sleep(2 * time.Second)
	case strings.Contains(body, "bad"):
		return 400, `{"error":"<i>unknown field</i> for ana@example.com"}`
	case strings.Contains(body, "down"):
		return 503, `{"error":"quota used up"}`
	}
	return 200, `{"id":"1"}`
}

func TestMissedDeadlinesAreASpike(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "[workflow.buy]\ndeadline = '90s'\nstep = [{ name = 'paid', signal = 'payment' }]\n")
		defer d.stop()
		const spike = `comanda_failure_spike{target="buy"} 1`
		d.addMany("buy", "cancelled", 30)
		d.says(0, "runs cancel --workflow buy --yes", "this cancels 30 runs")
		d.addMany("buy", "late", 30)
		d.lacks(d.get("/metrics"), spike)
		time.Sleep(time.Minute)
		d.has(d.get("/metrics"), spike)
		d.has(d.get("/"), "The latest: deadline")
	})
}

const checkoutAtStripe = `
alert-url = "http://127.0.0.1:9000/"
[effect.open]
preset = "stripe-checkout"
url = "http://127.0.0.1:%d"
token-file = "stripe.key"
[[workflow.buy.step]]
name = "session"
effect = "open"
payload = '{ mode: "payment", metadata: .input }'
undo = "free"
`

// respondAsStripe opens a session only for a good order, and names no parameter when it refuses one.
func respondAsStripe(body string) (status int, response string) {
	if strings.Contains(body, "good") {
		return 200, `{"id":"cs_1","object":"checkout.session","status":"open"}`
	}
	return 400, `{"error":{"type":"invalid_request_error","message":"This account may not take live payments now."}}`
}

func TestThreeRejectionsWithoutASuccessAreAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const warning, spike = "3 of the last 3 tickets of open were rejected, and none has ever succeeded", `comanda_failure_spike{target="open"} 1`
		d := newRunDesk(t, "")
		defer func() { d.stop() }()
		d.write("stripe.key", "sk_test_123")
		d.serve("127.0.0.1:9000", func(string) (int, string) { return 204, "" })
		moveTo := func(port int) {
			d.stop()
			d.write("shop.toml", fmt.Sprintf(checkoutAtStripe, port))
			d.serve(fmt.Sprint("127.0.0.1:", port), respondAsStripe)
			d.stop = d.start("serve")
		}
		warns := func() {
			t.Helper()
			d.has(d.get("/"), warning, "may not take live payments")
			d.lacks(d.get("/"), "All is well")
			d.has(d.get("/metrics"), spike)
		}
		isQuiet := func() {
			t.Helper()
			d.has(d.get("/"), "All is well")
			d.lacks(d.get("/metrics"), spike)
		}
		moveTo(9001)
		d.addMany("buy", "first", 2)
		isQuiet()
		d.addMany("buy", "third", 1)
		warns()
		d.has(d.requests(), warning) // the alert

		d.addMany("buy", "good", 1)
		d.addMany("buy", "declined", 3)
		isQuiet()

		moveTo(9002) // neither the success nor the rejections of the old address count
		d.addMany("buy", "moved", 2)
		isQuiet()
		d.addMany("buy", "moved-third", 1)
		warns()
	})
}

func TestWarningOfAFunctionThatNeverSucceedsLastsADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const warning = "none has ever succeeded"
		d := newRunDesk(t, "")
		d.addMany("checkout", "declined", 3)
		d.stop()
		time.Sleep(24*time.Hour - 2*time.Minute)
		defer d.start("serve")()
		d.has(d.get("/"), warning)
		time.Sleep(2 * time.Minute)
		d.lacks(d.get("/"), warning)

		d.addMany("checkout", "good", 1)
		d.addMany("checkout", "declined-later", 3)
		d.lacks(d.get("/"), warning)
	})
}

func TestMissedSlotsAreLoggedAndCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "[[periodic]]\nname = 'tick'\ncron = '@every 1m'\nticket = 'later'\noverlap = 'skip'\n")
		time.Sleep(90 * time.Second)
		d.lacks(d.get("/metrics")+d.log.String(), "missed_total", "were missed")
		d.stop()
		time.Sleep(5 * time.Minute)
		defer d.start("serve")()
		time.Sleep(time.Second)
		d.has(d.log.String(), `"periodic slots were missed, and get no ticket" name=tick missed=4 `)
		d.has(d.get("/metrics"), `comanda_periodic_slots_missed_total{name="tick",reason="downtime"} 4`+"\n",
			`comanda_periodic_slots_missed_total{name="tick",reason="overlap"} 1`+"\n")
	})
}

func TestHomeTellsWhatGetsWorse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, payWorkflow+"[[periodic]]\nname = 'tick'\ncron = '@every 1m'\nticket = 'free'\n")
		defer d.stop()
		d.serve("127.0.0.1:9001", respondToPay)
		d.addMany("buy", "good", 12)
		d.addMany("buy", "bad-card", 1)
		d.lacks(d.get("/"), "rolled back or failed", "were rejected", "has risen")

		d.addMany("pay", "slow", 20)
		d.has(d.get("/"), "The median latency of pay has risen", `href="/trend?name=pay"`)
		d.has(d.get("/trend?name=pay"), "47 in all", "Succeeded: 46", "Rejected: 1", "p95: ≈1.9\u00a0s", "closed", "&lt;i&gt;unknown field")

		d.addMany("buy", "bad", 30)
		d.has(d.get("/"), "runs of buy rolled back or failed", "unknown field‹/i› for •••")
		d.lacks(d.get("/"), "All is well", "ana@")
		d.has(d.get("/metrics"), `comanda_failure_spike{target="buy"} 1`, "comanda_run_duration_seconds_count")
		for _, span := range []string{"hour", "day", "week"} {
			d.has(d.get("/trend?name=buy&span="+span), "Succeeded: 12", "Rolled back: 31", "<b>pay</b>: rejected (HTTP 400)")
		}
		d.has(d.get("/trends"), "/search?q=comanda.periodic%3Atick", `datetime="2091-03-04T12:05:00.000Z"`)
		d.lacks(d.get("/trends")+d.get("/trend?name=pay")+d.get("/trend?name=buy")+d.get("/runs"), "<i>")

		d.addMany("pay", "down", 8)
		d.has(d.get("/attention"), "circuit breaker open", "quota used up")
		d.lacks(d.get("/attention")+d.get("/"), "out of reach", "check the connection")
		d.says(0, "targets list", "offline", "503")
		d.lacks(d.get("/relay"), "ticket added")
		d.has(d.get("/relay?log=all"), "ticket added")
	})
}

func TestRerunByFilterHappensOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "")
		defer d.stop()
		d.begin("checkout", "declined-early", "{}")
		d.begin("checkout", "declined-late", "{}")
		d.lacks(d.says(0, "runs list --since 90s", "declined-late", "charge: rejected"), "declined-early")
		d.lacks(d.get("/api/runs?until=90s")+d.get("/runs?until=90s"), "declined-late")

		const rerun = "runs rerun --state rolled_back --since 90s"
		preview := d.says(1, rerun, "happens again: 1 done and undone")
		time.Sleep(time.Second)
		d.begin("checkout", "declined-unseen", "{}")
		for range 2 { // the new run is rolled back too, and so matches the filter
			d.says(0, rerun+regexp.MustCompile(` --previewed \S+`).FindString(preview))
			time.Sleep(time.Minute)
		}
		d.wantRows("SELECT aggregate_id FROM runs_v WHERE idempotency_key LIKE 'comanda.rerun:%'", "declined-late")
	})
}

func (d *runDesk) rerun(id string, previewSays ...string) {
	d.Helper()
	preview := d.says(1, "runs rerun "+id, previewSays...)
	d.says(0, "runs rerun "+id+regexp.MustCompile(` --previewed \S+`).FindString(preview))
	time.Sleep(time.Minute)
}

func TestRerunThatARestoreHasLostDoesNotPayAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "[effect.pay]\nurl = 'http://127.0.0.1:9001/'\nkey-ttl = '0s'\n[[workflow.buy.step]]\nname = 'pay'\neffect = 'pay'\n")
		d.serve("127.0.0.1:9001", respondToPay)
		id := d.begin("buy", "A", "{}")
		d.says(0, "targets list", "at-most-once")
		backup := filepath.Join(d.dir, "copy.db")
		d.command("backup", backup)
		d.rerun(id+" --no-keep-done", "HAPPENS TWICE")
		paid := d.requests()
		d.stop()
		d.command("restore", backup)
		defer d.start("serve")()
		d.says(0, "restore --caught-up")
		d.rerun(id+" --no-keep-done", "the lost database may have rerun")
		d.says(0, "runs list --waiting", "needs attention: restored")
		d.says(0, "runs continue 3")
		time.Sleep(time.Minute)
		d.says(0, "runs list --waiting", "in_doubt at pay")
		if d.requests() != paid {
			t.Errorf("the service has got %s", d.requests())
		}
	})
}

func TestRerunRefusesAStaleInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "[workflow.sync]\nexclusive = 'latest'\non-end = 'free'\n[[workflow.sync.step]]\nname = 'a'\neffect = 'charge'\n")
		defer d.stop()
		older := d.begin("sync", "A", "{}")
		d.says(1, "runs rerun --no-keep-done "+older, "on-end of sync")
		d.ask("POST", runDeskURL+"/api/tickets", `{"aggregate_id":"A","effect_type":"sync","idempotency_key":"newer","payload":{}}`)
		d.says(1, "runs rerun "+older, "has taken its place")

		forgotten := d.begin("checkout", "ana", `{"email":"ana@example.com","amount":5}`)
		d.says(0, "forget ana --yes")
		d.says(1, "runs rerun "+forgotten, "its customer was forgotten")
	})
}

func TestTraceparentReachesEveryRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, payWorkflow+"[[workflow.outer.step]]\nname = 'child'\nworkflow = 'buy'\nundo = 'pay'\n")
		d.serve("127.0.0.1:9001", respondToPay)
		const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
		const ticket = `{"aggregate_id":"A","effect_type":"outer","idempotency_key":"k","payload":{"bad":1}}`
		req, _ := http.NewRequest("POST", runDeskURL+"/api/tickets", strings.NewReader(ticket))
		req.Header = http.Header{"Content-Type": {"application/json"}, "Traceparent": {traceparent}}
		res, err := (&http.Transport{DialContext: d.dial, DisableKeepAlives: true}).RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		res.Body.Close()
		time.Sleep(time.Minute)
		d.exec(`INSERT INTO outbox (aggregate_id, effect_type, idempotency_key, payload, traceparent)
			VALUES ('B', 'pay', 'b', '{"column":1}', '` + traceparent + `'), ('C', 'pay', 'c', '{"malformed":1}', 'a' || char(10) || 'b')`)
		time.Sleep(time.Minute)
		d.stop()
		for _, word := range []string{"hold", "bad", "free", "column"} {
			d.has(d.requests(), fmt.Sprintf(`{%q:1} [%s]`, word, traceparent))
		}
		d.has(d.requests(), `{"malformed":1} []`)
		d.has(d.log.String(), `"run ended" run=2 workflow=buy`, "run=2 workflow=buy step=hold undo=true", "trace_id=4bf92f35")
	})
}

func TestSignalsWithoutRunAndOldRunsShow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, "")
		defer d.stop()
		const warning = "1 signal has had no run"
		d.ask("POST", runDeskURL+"/api/tickets",
			`{"aggregate_id":"ana","effect_type":"comanda.signal","idempotency_key":"p1","payload":{"run":"later-ana","signal":"payment"}}`)
		d.begin("later", "ana", "{}")
		d.has(d.get("/metrics"), "comanda_signals_without_run 1\n", `comanda_runs_oldest_unfinished_seconds{workflow="checkout"} 0`+"\n")
		d.lacks(d.get("/metrics"), `comanda_runs_oldest_unfinished_seconds{workflow="later"} 0`+"\n")
		d.lacks(d.get("/"), warning)

		time.Sleep(5 * time.Minute)
		d.has(d.get("/"), warning)
		d.lacks(d.get("/"), "All is well")
		d.has(d.get("/rail?status=pending&type=comanda.signal"), "it is kept")
	})
}
