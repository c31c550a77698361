package server

import (
	"crypto/sha256"
	"fmt"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/access"
	"comanda/schema/workflow"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// limitedRig has the runs 1 of expense, 2 of checkout, 3 of payout, and 4 of payout as a child of 2. Ticket 5 has not started its payout.
func limitedRig(t *testing.T) *rig {
	r := accessRig(t)
	r.http = httptest.NewServer(r.srv)
	t.Cleanup(r.http.Close)
	step := workflow.Step{Name: "pay", Effect: "pay"}
	all := []workflow.Definition{
		{Name: "expense", Steps: []workflow.Step{{Name: "approve", Signal: "approval"}, {Name: "audit", Signal: "audit"}}},
		{Name: "checkout", Steps: []workflow.Step{{Name: "paid", Signal: "payment"}, {Name: "ship", Effect: "pay", Pivot: true}}},
		{Name: "payout", Steps: []workflow.Step{step}},
	}
	r.update(func(tx *outbox.Tx) error { return runs.In(tx).SetWorkflows(all, "test") })
	r.srv.api.LedgerTypes = map[string]string{"expense": "expense", "checkout": "checkout", "payout": "payout", "pay": "pay"}
	for i, name := range []string{"expense", "checkout", "payout", "payout", "payout", "pay"} {
		r.postJSON("/api/tickets", ticketJSON(name, fmt.Sprint("k", i+1), `{"of":"`+name+`"}`)).wants(201)
	}
	r.exec(`UPDATE outbox SET status = 'done', processed_at = 1 WHERE id <> 5`)
	r.exec(`INSERT INTO runs (id, workflow, digest, started_at)
		SELECT id, effect_type, (SELECT digest FROM workflows WHERE name = effect_type), 1 FROM outbox WHERE id < 5`)
	r.exec(`UPDATE runs SET parent_id = 2 WHERE id = 4`)
	return r
}

func ticketJSON(ticketType, key, payload string) string {
	return fmt.Sprintf(`{"aggregate_id":"A","effect_type":%q,"idempotency_key":%q,"payload":%s}`, ticketType, key, payload)
}

// limitedToken returns the header of a new token.
func (r *rig) limitedToken(name string, limits login.Limits) []string {
	token, secret := access.NewLimitedToken()
	r.update(func(tx *outbox.Tx) error {
		_, err := login.In(tx).PutToken(login.Token{Name: name, Role: login.RoleLimited, Limits: &limits}, secret, "test")
		return err
	})
	return []string{"Authorization", "Bearer " + token}
}

// limitedSession makes a user, logs in, and returns the header of that session.
func (r *rig) limitedSession(name string, limits login.Limits) []string {
	const password = "correct horse battery"
	user := login.Account{Name: name, Password: access.HashPassword(password), Limits: &limits}
	r.update(func(tx *outbox.Tx) error { return login.In(tx).PutAccount(user, "test") })
	login := r.page("POST", "/login", url.Values{"name": {name}, "password": {password}}.Encode(), nil).wants(303)
	cookie, _, _ := strings.Cut(login.header.Get("Set-Cookie"), ";")
	return []string{"Cookie", cookie}
}

func (r *rig) postJSON(path, body string, key ...string) reply {
	r.t.Helper()
	return r.do("POST", path, body, append([]string{"Content-Type", "application/json"}, key...)...)
}

// page asks the console, and follows no redirect.
func (r *rig) page(method, path, form string, key []string) reply {
	r.t.Helper()
	request := httptest.NewRequest(method, "http://127.0.0.1:8080"+path, strings.NewReader(form))
	request.RemoteAddr = "127.0.0.1:4000"
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if key != nil {
		request.Header.Set(key[0], key[1])
	}
	w := httptest.NewRecorder()
	r.srv.ServeHTTP(w, request)
	return reply{r.t, w.Code, w.Header(), w.Body.String()}
}

func (a reply) lacks(texts ...string) {
	a.t.Helper()
	for _, text := range texts {
		if strings.Contains(a.body, text) {
			a.t.Errorf("the response has %q: %s", text, a.body)
		}
	}
}

// A limited token and a limited user try every route, at the machine itself, on a run that concerns them.
func TestLimitedLoginAtEveryRoute(t *testing.T) {
	r := limitedRig(t)
	limits := login.Limits{Tickets: []string{"expense"}, Signals: []string{"approval"}}
	want := []string{"GET /", "GET /api/runs", "GET /api/runs/:id", "GET /login/current", "GET /openapi.json", "GET /runs", "GET /runs/:id", "GET /runs/:id/cancel",
		"GET /runs/:id/signal", "GET /runs/:id/step", "POST /api/runs", "POST /api/runs/:id/cancel", "POST /api/runs/:id/signal",
		"POST /api/tickets", "POST /runs/:id/act"}
	for _, key := range [][]string{r.limitedToken("app", limits), r.limitedSession("ana", limits)} {
		visitor := asking{"127.0.0.1:4000", "127.0.0.1:8080", key}
		var open []string
		for _, route := range r.srv.routes() {
			path := strings.ReplaceAll(route.Path, ":id", "1")
			if route.Path == "/runs/:id/signal" {
				path += "?name=approval"
			}
			isGuarded := route.Level >= access.View && route.Path != "/logout" // which would end the session
			if isGuarded && visitor.send(r.srv, route.Method, path).Code != 403 {
				open = append(open, route.Method+" "+route.Path)
			}
		}
		slices.Sort(open)
		if !slices.Equal(open, want) {
			t.Errorf("%s opens %q", key[0], open)
		}
	}
	r.do("GET", "/api/runs", "").wants(401) // showing nothing gains nothing
}

func TestLimitsAtTheAPI(t *testing.T) {
	r := limitedRig(t)
	app := r.limitedToken("app", login.Limits{Tickets: []string{"checkout", "expense"}, Signals: []string{"payment"}})
	manager := r.limitedToken("manager", login.Limits{Signals: []string{"approval"}})
	add := func(key []string, ticketType, payload string) reply {
		ticketKey := fmt.Sprintf("%x", sha256.Sum256([]byte(ticketType+payload)))
		return r.postJSON("/api/tickets", ticketJSON(ticketType, ticketKey, payload), key...)
	}
	tooDeepForSQLite := strings.Repeat("[", 1100) + strings.Repeat("]", 1100)

	add(app, "checkout", `{}`).wants(201)
	add(app, "pay", `{}`).wants(403, "limited to tickets checkout, expense; signals payment")
	add(manager, "expense", `{}`).wants(403)
	r.postJSON("/api/tickets", ticketJSON("payout", "k3", `{"of":"payout"}`), app...).wants(403) // a repeat would show the ticket

	add(app, "comanda.signal", `{"run":"k1","signal":"approval"}`).wants(403)
	add(app, "comanda.signal", `{"run":"k1","signal":"payment","signal":"approval"}`).wants(400)
	add(app, "comanda.signal", `{"run":"k2","signal":"payment"}`).wants(201)
	add(app, "comanda.signal", `{"run":"k3","signal":"payment"}`).wants(403)
	add(app, "comanda.signal", `{"run":"not-yet","signal":"payment"}`).wants(201)
	r.postJSON("/api/tickets", ticketJSON("checkout", "k3", `{}`), app...).wants(400).lacks("ticket 3", "done")
	r.do("GET", "/api/runs?key=k3&wait=1m", "", app...).wants(403)
	r.postJSON("/api/runs/1/signal", `{"signal":"approval"}`, app...).wants(403)
	r.postJSON("/api/runs/1/signal", `{"signal":"audit"}`, manager...).wants(403)
	r.postJSON("/api/runs/3/signal", `{"signal":"approval"}`, manager...).wants(403)
	r.postJSON("/api/runs/1/signal", `{"signal":"approval","data":{"by":"the owner","deep":`+tooDeepForSQLite+`}}`, manager...).
		wants(200, `"signal":"approval","sent_by":"api token manager from 127.0.0.1`)

	r.do("GET", "/api/runs", "", app...).wants(200, `"k1"`, `"k2"`).lacks("payout")
	r.do("GET", "/api/runs?workflow=payout", "", app...).wants(200, `"items":[]`)
	r.do("GET", "/api/runs?limit=1", "", manager...).wants(200, `"k1"`, `"next":null`)
	reads := map[string]int{"/2": 200, "/3": 403, "/4": 200, "/5": 403, "/6": 404, "?key=k3": 403, "?key=k5": 403, "?key=k6": 200}
	for path, status := range reads {
		r.do("GET", "/api/runs"+path, "", app...).wants(status).lacks(`\"pay\"`)
	}
	r.do("GET", "/api/runs/2", "", manager...).wants(403)

	for run, status := range map[string]int{"k3": 403, "k4": 403, "k5": 403, "not-yet": 403} {
		add(app, "comanda.cancel", `{"run":"`+run+`"}`).wants(status)
	}
	payer := r.limitedToken("payer", login.Limits{Tickets: []string{"payout", "pay"}})
	for run, status := range map[string]int{"k4": 403, "k6": 403, "k5": 201} { // a child, a plain ticket, and a run that has not started
		add(payer, "comanda.cancel", `{"run":"`+run+`"}`).wants(status)
	}
	r.postJSON("/api/tickets", ticketJSON("pay", "comanda.signal:1", `{}`), payer...).wants(400)
	add(manager, "comanda.cancel", `{"run":"k1"}`).wants(403)
	r.postJSON("/api/runs/1/cancel", "", manager...).wants(403)
	for _, id := range []string{"3", "4", "5"} {
		r.postJSON("/api/runs/"+id+"/cancel", "", app...).wants(403)
	}
	r.postJSON("/api/runs/1/cancel", `{"not_sent":"approve"}`, app...).wants(403)
	r.exec(`UPDATE runs SET held = 1, waits_for = 'restored' WHERE id = 1`)
	r.postJSON("/api/runs/1/cancel", "", app...).wants(403)
	add(app, "comanda.cancel", `{"run":"k1"}`).wants(403)
	r.exec(`UPDATE runs SET held = 0, waits_for = '' WHERE id = 1`)
	r.postJSON("/api/runs/1/cancel", "", app...).wants(200, `"cancelled":true`)

	r.exec(`INSERT INTO run_steps (run_id, step, undo, item, ticket_id, pivot) VALUES (2, 'ship', 0, 0, 6, 1)`)
	r.exec(`INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, kind, target, address, outcome)
		VALUES (6, 't', 1, 1, 'send', 'pay', 'https://s', 'done')`)
	r.postJSON("/api/runs/2/cancel", "", app...).wants(409, "past its pivot")
	r.do("GET", "/api/runs/2", "", app...).wants(200, `"cancelled":false`)
	add(app, "comanda.cancel", `{"run":"k2"}`).wants(201)
}

func TestLimitsInTheConsole(t *testing.T) {
	r := limitedRig(t)
	manager := r.limitedSession("ana", login.Limits{Signals: []string{"approval"}})

	r.page("GET", "/runs", "", manager).wants(200, `href="/runs/1"`).lacks("checkout", "payout", "/settings", "/events")
	r.page("GET", "/runs?q=k5", "", manager).wants(200).lacks("/tickets/5")
	for _, path := range []string{"/runs?q=k2", "/runs/2", "/runs/2/step?name=paid", "/runs/1/cancel", "/runs/1/signal?name=audit"} {
		r.page("GET", path, "", manager).wants(403, "Your login is limited")
	}
	r.page("GET", "/runs/1", "", manager).wants(200, "/runs/1/signal?name=approval").
		lacks("name=audit", "/runs/1/cancel", "/orders/", "/tickets/", "/trend")
	for path, form := range map[string]string{"/runs/1/act": "do=cancel", "/runs/1/signal": "name=audit", "/runs/2/signal": "name=approval"} {
		r.page("POST", path, form, manager).wants(403)
	}
	r.page("POST", "/runs/1/signal", "name=approval&data="+url.QueryEscape(`{"by":"the owner"}`), manager).wants(303)
	r.page("GET", "/runs/1", "", manager).wants(200, "approval, sent by: console as ana")

	clerk := r.limitedSession("eva", login.Limits{Tickets: []string{"expense"}})
	r.page("POST", "/runs/1/act", "do=refresh", clerk).wants(403)
	r.page("POST", "/runs/1/act", "do=cancel", clerk).wants(303)
	r.wantsCount(1, `SELECT count(*) FROM runs WHERE cancelled = 1`)
	r.page("POST", "/logout", "", clerk).wants(303)
}

// A process of an earlier release looks a token or a session up by its plain SHA-256, and verifies a password as a PHC string.
func TestOlderProcessFindsNoLimitedLogin(t *testing.T) {
	r := limitedRig(t)
	limits := login.Limits{Tickets: []string{"checkout"}}
	token := sha256.Sum256([]byte(strings.TrimPrefix(r.limitedToken("app", limits)[1], "Bearer ")))
	_, sessionKey, _ := strings.Cut(r.limitedSession("ana", limits)[1], "=")
	session := sha256.Sum256([]byte(sessionKey))
	found := r.count(`SELECT count(*) FROM tokens WHERE secret = $1`, token[:]) +
		r.count(`SELECT count(*) FROM sessions WHERE secret = $1`, session[:]) +
		r.count(`SELECT count(*) FROM accounts WHERE name = 'ana' AND password LIKE '$argon2id$v=%'`)
	if found != 0 {
		t.Errorf("an older process would accept %d of them", found)
	}
}

func TestLimitedTokenStartsOnlyItsWorkflows(t *testing.T) {
	r := limitedRig(t)
	key := r.limitedToken("app", login.Limits{Tickets: []string{"expense"}})
	r.postJSON("/api/runs", ticketJSON("expense", "new", "{}"), key...).wants(200, `"not_started"`)
	for _, name := range []string{"checkout", "unknown"} {
		r.postJSON("/api/runs?wait=1h&step=odd", ticketJSON(name, "other", "{}"), key...).wants(403).lacks("paid")
	}
	// k2 is a checkout's key.
	r.postJSON("/api/runs?wait=1h", ticketJSON("expense", "k2", "{}"), key...).wants(400).lacks("checkout")
	r.postJSON("/api/runs?wait=1h&step=odd", ticketJSON("expense", "k2", "{}"), key...).wants(400).lacks("paid")
	r.do("GET", "/api/runs/2?wait=1h&step=odd", "", key...).wants(403).lacks("paid")
}
