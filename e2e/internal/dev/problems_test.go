package dev_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"
)

// withProblems has a service that responds with the status in its path.
func withProblems(t *testing.T) *running {
	service := serve(t, func(w http.ResponseWriter, r *http.Request) {
		status, _ := strconv.Atoi(strings.Split(r.URL.Path, "/")[1])
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		if status < 300 {
			fmt.Fprintf(w, `{"id":"1","status":%q}`, map[int]string{200: "succeeded", 202: "pending"}[status])
			return
		}
		fmt.Fprint(w, `{"error":"boom"}`)
	})
	return start{settings: strings.ReplaceAll(`
[effect]
ok      = { url = "URL/200", key-ttl = "24h" }
slow    = { url = "URL/202", key-ttl = "24h", lookup-url = "URL/202/{key}" }
rejects = { url = "URL/422", key-ttl = "24h" }
throws  = { url = "URL/500", key-ttl = "24h" }
doubts  = { url = "URL/500" }
denies  = { url = "URL/401", key-ttl = "24h" }
early   = { url = "URL/425", key-ttl = "24h" }
[workflow]
undoing.step = [{ name = "a", effect = "ok", undo = "doubts" }, { name = "b", after = ["a"], effect = "rejects" }]
undone.step  = [{ name = "a", effect = "ok", undo = "ok" }, { name = "b", after = ["a"], effect = "rejects" }]
stuck.step   = [{ name = "a", effect = "ok" }, { name = "b", after = ["a"], effect = "rejects" }]
asks.step    = [{ name = "a", effect = "rejects", on-rejection = "wait" }]
doubt.step   = [{ name = "a", effect = "doubts" }]
typo.step    = [{ name = "a", effect = "ok", payload = '{ n: .input.totl }' }]
parent.step  = [{ name = "child", workflow = "asks" }]
throw.step   = [{ name = "a", effect = "throws" }]
paid.step    = [{ name = "a", effect = "ok", delay = "1d" }, { name = "pay", after = ["a"], signal = "pay" }]
later.step   = [{ name = "a", effect = "ok", delay = "1d" }, { name = "child", after = ["a"], workflow = "paid" }]
`, "URL", service)}.must(t)
}

// hasProblems takes one text for each problem, in any order: its kind, its key and a part of its detail.
func (d *running) hasProblems(wanted ...string) {
	d.t.Helper()
	text := d.post("/dev/drain")
	var response struct {
		Problems []struct{ Kind, Key, Detail string }
	}
	check(d.t, json.Unmarshal([]byte(text), &response))
	if response.Problems == nil || len(response.Problems) != len(wanted) {
		d.t.Errorf("want %d problems, got %s", len(wanted), text)
	}
	details := map[string]string{}
	for _, p := range response.Problems {
		details[p.Kind+" "+p.Key] = p.Detail
	}
	for _, want := range wanted {
		parts := strings.SplitN(want, " ", 3)
		if got := details[parts[0]+" "+parts[1]]; !strings.Contains(got, parts[2]) {
			d.t.Errorf("want %s, got %q", want, got)
		}
	}
}

func (d *running) signal(key, run, name string) {
	d.t.Helper()
	d.add("comanda.signal", key, fmt.Sprintf(`{"run":%q,"signal":%q,"data":{"of":%q}}`, run, name, key))
}

func (d *running) schedule(effect, key string) {
	d.t.Helper()
	const ticket = `{"effect_type":%q,"idempotency_key":%q,"aggregate_id":"a","payload":{},"not_before":%q}`
	d.call(http.MethodPost, "/api/tickets", fmt.Sprintf(ticket, effect, key, d.now().Add(48*time.Hour).Format(time.RFC3339)), 201)
}

func TestOrdinaryWaitsAndRollbacksAreNoProblems(t *testing.T) {
	t.Parallel()
	d := withProblems(t)
	for _, name := range []string{"undone", "slow", "paid", "later"} {
		d.add(name, name, "{}")
	}
	d.schedule("paid", "scheduled")
	d.signal("s1", "paid", "pay")
	d.signal("s2", "scheduled", "pay")
	d.signal("s3", "comanda.step:later:child:0", "pay")
	d.wants(runOf("undone"), "items.0.state", "rolled_back")
	d.hasProblems()
	d.post("/dev/advance?by=1m")
	d.hasProblems()
}

func TestWaitingRunIsOneProblem(t *testing.T) {
	t.Parallel()
	d := withProblems(t)
	for _, name := range []string{"stuck", "doubt", "typo", "parent", "undoing"} {
		d.add(name, name, "{}")
	}
	d.hasProblems("waiting_run stuck b (effect rejects): refused: 422", "waiting_run doubt a (effect doubts): in_doubt", "waiting_run typo totl",
		"waiting_run comanda.step:parent:child:0 boom", "waiting_run undoing before that, b (effect rejects): rejected (422): boom")
}

func TestDeadLettersAreProblems(t *testing.T) {
	t.Parallel()
	d := withProblems(t)
	d.add("rejects", "dead", "{}")
	d.add("doubts", "review", "{}")
	d.add("comanda.cancel", "cancel", `{"run":"nobody"}`)
	d.hasProblems("dead_letter dead boom", "dead_letter review 500", `dead_letter cancel "nobody": no run`)
	for i := range 21 {
		d.add("rejects", strconv.Itoa(i), "{}")
	}
	if n := strings.Count(d.post("/dev/advance?by=1s"), `"dead_letter"`); n != 20 {
		t.Errorf("it lists %d dead letters", n)
	}
}

func TestBadRowsAreProblems(t *testing.T) {
	t.Parallel()
	a, s := newApplication(t)
	_, err := a.db.Exec(`CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY, aggregate_id, effect_type, payload, idempotency_key, not_before)`)
	check(t, err)
	d := s.must(t)
	_, err = a.db.Exec(`INSERT INTO comanda_outbox VALUES (1, 'a', 'later', '{', 'bad', NULL), (2, 'b', 'latre', '{}', 'typo', NULL),
		(3, 'c', 'latre', '{}', 'scheduled', $1)`, d.now().Add(time.Hour).UnixMilli())
	check(t, err)
	d.hasProblems("dead_letter bad row 1 of comanda_outbox", `dead_letter typo did you mean "later"`, `dead_letter scheduled workflow "latre"`)
}

func TestUntakenSignalsAreProblems(t *testing.T) {
	t.Parallel()
	d := withProblems(t)
	d.add("paid", "ended", "{}")
	d.add("comanda.cancel", "cancel", `{"run":"ended"}`)
	d.add("paid", "run", "{}")
	d.signal("first", "run", "pay")
	d.signal("second", "run", "pay")
	d.signal("name", "run", "pya")
	d.signal("late", "ended", "pay")
	d.signal("key", "rnu", "pay")
	d.signal("child", "comanda.step:rnu:child:0", "pay")
	d.hasProblems("untaken_signal second has a signal already", `untaken_signal name "pya"`, "untaken_signal late any more",
		`untaken_signal key "rnu": no run`, "untaken_signal child no run")
}

func TestFailingTicketsAreProblems(t *testing.T) {
	t.Parallel()
	d := withProblems(t)
	for _, name := range []string{"throw", "denies", "early"} {
		d.add(name, name, "{}")
	}
	d.call(http.MethodPost, "/api/targets/ok/pause", `{"reason":"a test"}`, 200)
	d.add("ok", "paused", "{}")
	d.schedule("ok", "scheduled")
	d.hasProblems("failing_ticket comanda.step:throw:a:0 boom", "failing_ticket denies 401", "failing_ticket early 425", "failing_ticket paused ok is paused")
}

func TestTicketsBehindAnOpenBreakerAreProblems(t *testing.T) {
	t.Parallel()
	closed := httptest.NewServer(nil)
	closed.Close()
	d := start{settings: fmt.Sprintf("[effect.gone]\nurl = %q", closed.URL)}.must(t)
	for i := range 12 {
		d.add("gone", strconv.Itoa(i), "{}")
	}
	text := d.post("/dev/drain")
	if strings.Count(text, `"failing_ticket"`) != 12 || !strings.Contains(text, "circuit breaker") || !strings.Contains(text, "send of gone has failed") {
		t.Error(text)
	}
}
