//go:build linux

package kits

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"comanda/e2e/internal/e2etest"
)

// In these cases comanda sends the requests.

func testOperatorRetries(t *testing.T, r *rig) {
	r.exec(t, "INSERT INTO accounts VALUES ('shelf', 0)")
	r.order(t, add("write", "retried", object{"account": "shelf", "amount": -1}))
	r.awaitTicket(t, "retried", "dead")
	r.wantWrites(t, "retried", 0)

	r.exec(t, "UPDATE accounts SET balance = 5 WHERE name = 'shelf'")
	r.command(t, "tickets", "retry", ask(t, r.ownRows, "SELECT id FROM outbox WHERE idempotency_key = 'retried'"))
	r.awaitTicket(t, "retried", "done")
	r.wantWrites(t, "retried", 1)
	await(t, r.appRows, "4", "SELECT balance FROM accounts WHERE name = 'shelf'")
	await(t, r.appRows, "done\nrejected", "SELECT state FROM comanda_calls WHERE key LIKE '%retried%' ORDER BY state")
}

// loseResponses lets the calls run whose keys have a part. A catch-all page replaces their responses, and that of the first lookup.
// A 5xx to so many tickets would count as an outage, which leads to no lookup.
func (r *rig) loseResponses(part string) {
	app := r.app
	var lookups atomic.Int64
	r.intercept(func(w http.ResponseWriter, sent request) bool {
		if !strings.Contains(sent.Key, part) || sent.Action == "lookup" && lookups.Add(1) > 1 {
			return false
		}
		app.send(sent)
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"ok":true}`)
		return true
	})
}

// wantJSON compares numbers by their digits, and ignores the order of members.
func wantJSON(t *testing.T, what, got, want string) {
	t.Helper()
	normal := func(text string) string {
		var value any
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		if decoder.Decode(&value) != nil {
			return text
		}
		return string(encode(value))
	}
	if normal(got) != normal(want) {
		t.Errorf("%s is %.300s, want %.300s", what, got, want)
	}
}

// exact has what a careless parser or column would change.
const exact = `{"text":"a\u0000ñ😀\"%s$1","large":12345678901234567890123,"odd":-9007199254740993,"price":19.99,"rate":0.1}`

// Whatever a function returns is its step's result, also if only a lookup learns it.
func testResults(t *testing.T, r *rig) {
	values := []string{
		"", `null`, `"declined"`, `""`, `false`, `0`, `[1,"two"]`, `{}`, `{"status":"declined"}`, `{"error":"none"}`, `{"data":{"status":"pending"}}`,
		`{"id":1,"ID":2}`, exact, `"` + strings.Repeat("x", 64<<10-2) + `"`,
	}
	r.loseResponses("lost-")
	for _, way := range []struct{ prefix, workflow string }{{"sent-", "plain"}, {"lost-", "short"}} {
		for i, value := range values {
			// The application's own route would round numbers, so a function starts the run.
			input := object{}
			if value != "" {
				input["value"] = json.RawMessage(value)
			}
			key := fmt.Sprint(way.prefix, i)
			r.app.call("start-"+key, object{"tickets": []object{start(way.workflow, key, input)}}).want(t, 200, "done", "")
		}
	}
	r.order(t, start("short", "lost-rejection", object{"end": "reject"}))
	for _, prefix := range []string{"sent-", "lost-"} {
		for i, value := range values {
			key := fmt.Sprint(prefix, i)
			r.awaitRun(t, key, "completed")
			wantJSON(t, "the result of "+key, r.result(t, key), cmp.Or(value, "null"))
			r.wantWrites(t, key, 1)
		}
	}
	r.awaitRun(t, "lost-rejection", "rolled_back")
	r.wantWrites(t, "lost-rejection", 0)
}

// A number reaches the application's row with all its digits, or the call fails and says why.
func testExactValues(t *testing.T, r *rig) {
	const longDecimal = "0.12345678901234567890123"
	for _, number := range []string{"98765432109876543210987", "9007199254740993", "1234.56", longDecimal} {
		key, payload := "number-"+number, object{"note": json.Number(number)}
		got := r.app.call("add-"+key, object{"tickets": []object{add("write", key, payload)}})
		if number == longDecimal && r.argv[0] == "node" {
			got.want(t, 500, "", "send it as a string")
			r.wantWrites(t, "add-"+key, 0)
			continue
		}
		got.want(t, 200, "done", "")
		r.awaitTicket(t, key, "done")
		r.wantWrites(t, number, 1)
	}
}

func testMissingFunction(t *testing.T, r *rig) {
	r.app.signed(callOf("new", "missing", nil)).want(t, 425, "", "no function new")
	var calls atomic.Int64
	r.intercept(func(_ http.ResponseWriter, sent request) bool {
		if sent.Action == "call" && strings.Contains(sent.Key, "early") {
			calls.Add(1)
		}
		return false
	})
	r.order(t, add("new", "early", nil))
	e2etest.Patiently(func() string { return fmt.Sprint(calls.Load()) }).Await(t, "twice the retry budget", func() bool { return calls.Load() >= 4 })
	r.deploy(t, "FUNCTIONS=write undo brief new")
	r.awaitTicket(t, "early", "done")
	r.wantWrites(t, "early", 1)
}

// A response without the kit's mark decides nothing, so each ticket is done only once the route is back.
func testForeignResponses(t *testing.T, r *rig) {
	pages := []struct {
		status     int
		kind, body string
	}{
		{200, "text/html", "<!doctype html><title>Shop</title>"}, {200, "text/plain", "OK"}, {200, "", ""}, {204, "", ""},
		{200, "application/json", `{"ok":true,"status":"done"}`}, {200, "application/json", `[]`},
		{400, "text/plain", "Bad Request"}, {400, "application/json", `{"error":"invalid body"}`}, {400, "", ""},
		{422, "application/json", `{"detail":"invalid body"}`}, {413, "application/json", `{"error":"too large"}`},
	}
	for i, page := range pages {
		t.Run(fmt.Sprint(page.status, " ", page.body), func(t *testing.T) {
			key := fmt.Sprint("foreign-", i, "-")
			var calls atomic.Int64
			r.intercept(func(w http.ResponseWriter, sent request) bool {
				if !strings.Contains(sent.Key, key) || calls.Add(1) > 1 {
					return false
				}
				w.Header().Set("Content-Type", page.kind)
				w.WriteHeader(page.status)
				_, _ = io.WriteString(w, page.body)
				return true
			})
			r.order(t, start("undone", key, nil))
			r.awaitRun(t, key, "completed")
			r.wantWrites(t, key, 1)
		})
	}
}

// A proxy gives up on the calls of a run, and delivers them after the run's cancellation.
func testLateRequest(t *testing.T, r *rig) {
	for _, c := range []struct {
		workflow       string
		held           int // calls, of which later ones get through
		status, writes int
		outcome        string
	}{{"plain", 1000, 503, 0, ""}, {"undone", 1, 200, 1, "done"}} {
		key := "late-" + c.workflow
		held, cancelled := make(chan request, c.held), make(chan struct{})
		var calls atomic.Int64
		r.intercept(func(w http.ResponseWriter, sent request) bool {
			if sent.Action != "call" || !strings.Contains(sent.Key, key) || calls.Add(1) > int64(c.held) {
				return false
			}
			held <- sent
			select {
			case <-cancelled:
			case <-t.Context().Done():
			}
			w.WriteHeader(http.StatusGatewayTimeout)
			return true
		})
		r.order(t, start(c.workflow, key, nil))
		first := receive(t, held, "the call")
		r.order(t, cancel(key))
		close(cancelled)
		r.awaitRun(t, key, "cancelled")

		r.app.send(first).want(t, c.status, c.outcome, "")
		for len(held) > 0 {
			r.app.send(<-held).want(t, c.status, c.outcome, "")
		}
		r.wantWrites(t, key, c.writes)
		r.wantWrites(t, key+"-undo", c.writes)
	}
}

func testTickets(t *testing.T, r *rig) {
	r.order(t, start("paid", "to-pay", nil), start("paid", "to-cancel", nil))
	await(t, r.appRows, "2", "SELECT count(*) FROM writes WHERE note IN ('to-pay', 'to-cancel')")
	tickets := []object{add("write", "added", nil), start("plain", "started", nil), pay("to-pay"), cancel("to-cancel")}

	r.app.visit("/order", object{"note": "caller", "tickets": tickets, "end": "throw"}).want(t, 500, "", "")
	r.app.call("rejected-caller", object{"tickets": tickets, "end": "reject"}).want(t, 422, "rejected", "")
	r.wantWrites(t, "caller", 0)
	// Only a key that the rollbacks have freed is added.
	wantJSON(t, "added", r.app.visit("/order", object{"note": "caller", "tickets": tickets}).body, "[true,true,true,true]")
	wantJSON(t, "added again", r.app.visit("/order", object{"note": "again", "tickets": tickets}).body, "[false,false,false,false]")

	r.awaitTicket(t, "added", "done")
	r.awaitRun(t, "started", "completed")
	r.awaitRun(t, "to-pay", "completed")
	r.awaitRun(t, "to-cancel", "cancelled")
	for _, note := range []string{"caller", "added", "started", "to-pay", "to-cancel", "to-cancel-undo"} {
		r.wantWrites(t, note, 1)
	}
}

func testWaiting(t *testing.T, r *rig) {
	const long, short = 50_000, 200
	wait := func(run, step string, ms int) string {
		return r.app.visit("/wait", object{"run": run, "step": step, "ms": ms}).body
	}
	r.order(t, start("paid", "awaited", object{"value": object{"id": 7}}), start("paid", "refused", object{"end": "reject"}),
		start("plain", "stuck", object{"end": "reject"}), start("plain", "empty", nil), start("undone", "hidden", nil))

	wantJSON(t, "a step", wait("awaited", "write", long), `{"value":{"id":7}}`)
	wantJSON(t, "a step that returns nothing", wait("empty", "write", long), `{"value":null}`)
	wantJSON(t, "a run's timeout", wait("awaited", "", short), `{"last":"running"}`)
	wantJSON(t, "a step's timeout", wait("awaited", "payment", short), `{"last":"running"}`)
	wantJSON(t, "an unknown run", wait("unknown", "", short), `{"last":"unseen"}`)
	wantJSON(t, "a rejected run", wait("refused", "", long), `{"value":"rolled_back"}`)
	// These waits have more time than the test, so they must end by themselves.
	wantJSON(t, "a rejected step", wait("refused", "write", 10*long), `{"last":"rolled_back"}`)
	wantJSON(t, "a run that needs an operator", wait("stuck", "", 10*long), `{"last":"running"}`)
	r.awaitRun(t, "hidden", "completed")
	if got := wait("hidden", "", short); !strings.Contains(got, "403") {
		t.Errorf("a run beyond the token's limits gives %s, want a 403", got)
	}

	awaitRequests := func(more int64) {
		want := r.apiRequests.Load() + more
		e2etest.Patiently(nil).Await(t, "the application to ask", func() bool { return r.apiRequests.Load() >= want })
	}
	ended := inBackground(func() string { return wait("awaited", "", long) })
	r.killComanda(t)
	awaitRequests(2)
	r.serve(t)
	r.order(t, pay("awaited"))
	wantJSON(t, "a run across a restart", <-ended, `{"value":"completed"}`)
}

// An external function's ticket is repeated under one key, and waits for an operator if it never gets an outcome.
func testExternalTicket(t *testing.T, r *rig) {
	keys := make(chan string, 100)
	r.atPoints(func(v visit) {
		if v.note == "unsent" {
			keys <- v.key
		}
	})
	r.order(t, add("external", "unsent", object{"end": "throw"}))
	if first, second := receive(t, keys, "the function"), receive(t, keys, "its repeat"); first != second {
		t.Errorf("the function has got the keys %s and %s", first, second)
	}
	r.awaitTicket(t, "unsent", "review")
}
