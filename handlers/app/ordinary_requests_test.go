package app_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/store/lab/testrun"
)

func TestOrdinaryRequestsOnTheWire(t *testing.T) {
	testrun.Slow(t, "starts a server")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.write("client", "id\nsecret\n")
		r.write("shop.toml", `
[effect-defaults]
token-env = "API_KEY"
send = '{ never: "in a GET" }'
[effect.read]
url = "http://127.0.0.1:9000/users/{id}?key=query-secret&q={.q}"
method = "GET"
auth = "Authorization: Token"
[effect.capture]
url = "http://127.0.0.1:9000/capture"
send = 'null'
client-file = "client"
token-url = "/token"
scope = "pay read"
`)
		r.env.Environ = []string{openLocalhost, "API_KEY=env-secret\n"}
		l, err := r.listen("127.0.0.1:9000")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		go func() {
			_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
				body, _ := io.ReadAll(req.Body)
				r.mu.Lock()
				defer r.mu.Unlock()
				hasKey := req.Header.Get("Idempotency-Key") != ""
				r.heard = append(r.heard, fmt.Sprintf("%s %s %q %q key=%t <%s>",
					req.Method, req.RequestURI, req.Header.Get("Authorization"), req.Header.Get("Content-Type"), hasKey, body))
				if len(r.heard) == 1 { // so the request is sent as it was frozen
					w.WriteHeader(http.StatusInternalServerError)
				}
				fmt.Fprint(w, `{"access_token":"issued"}`)
			}))
		}()
		r.start("serve")
		for _, effect := range []string{"read", "capture"} {
			const ticket = `{"aggregate_id":"a","effect_type":%q,"idempotency_key":%[1]q,"payload":{"id":"a b","q":"x&y"}}`
			r.ask("POST", here+"/api/tickets", fmt.Sprintf(ticket, effect))
			time.Sleep(time.Minute)
		}

		const read = `GET /users/a%20b?key=query-secret&q=x%26y "Token env-secret" "" key=false <>`
		got := r.requests()
		if strings.Count(got, read) != 2 {
			t.Errorf("want %s twice in\n%s", read, got)
		}
		wantWords(t, r.requests(), "scope=pay+read", `POST /capture "Bearer issued" "" key=true <>`)
		r.wantRows("SELECT DISTINCT status FROM outbox", "done")
		stored := r.command("sql", "SELECT wire_head, detail FROM outbox")
		if strings.Contains(stored, "-secret") {
			t.Errorf("a secret is stored:\n%s", stored)
		}
	})
}

func TestConfigCheckOfOrdinaryRequests(t *testing.T) {
	const effect = "[effect.call]\nurl = 'https://a.example/{order_id}'\n"
	const refund = "[refund]\nurl = 'https://a.example/'\n"
	for table, want := range map[string]string{
		effect: "{order_id} in its address is the ticket's aggregate",

		effect + "method = 'GET'\nsend = '{a: 1}'":       "a GET has no body",
		effect + "method = 'GET'\nlookup-url = '/{key}'": "is never in doubt: leave lookup-url out",
		effect + "reject-statuses = [409, 429]":          "except 401, 408, 425 and 429, not 429",
		effect + "auth = 'Authorization: Token sk_live'": "or that name with a scheme",
		effect + "token-env = 'sk_live'":                 "token-env must be the name of an environment variable",
		effect + "token-env = 'UNSET'":                   "variable UNSET, which is not set",
		effect + "token-env = 'A'\ntoken-file = 'a'":     "give only one of them",
		effect + "scope = 'pay'":                         "add client-file and token-url",

		refund + "method = 'GET'":                         "only an [effect.NAME] can be a GET",
		refund + "reject-statuses = [409]":                "only an [effect.NAME] can have reject-statuses",
		refund + "path = '/refunds?payment={payment}'":    "a placeholder in its query",
		"[effect.call]\nurl = 'https://{.host}.example/'": "no ticket may choose",
	} {
		r := newRig(t)
		r.write("shop.toml", table)
		var out bytes.Buffer
		r.env.Stdout = &out
		app.Main(t.Context(), []string{"config", "check", "--db", r.db}, r.env)
		if !strings.Contains(out.String(), want) || strings.Contains(out.String(), "sk_live") {
			t.Errorf("for\n%s\nwant %q and no token in\n%s%s", table, want, &out, r.log.String())
		}
	}
}
