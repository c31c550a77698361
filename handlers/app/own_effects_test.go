package app_test

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/effects"
	"comanda/handlers/app"
	"comanda/relay/config"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// application is a running server beside a service, which answers as the path says: /204, or /200/TEXT.
type application struct {
	*rig
	bodies []string
}

// ownTable is the table of an effect whose service gives an answer.
func ownTable(header, answer string, more ...string) string {
	if !regexp.MustCompile(`key-ttl|at-least-once`).MatchString(strings.Join(more, "\n")) {
		more = append([]string{"key-ttl = '24h'"}, more...)
	}
	return fmt.Sprintf("[effect.%s]\nurl = 'http://service.example/%s'\ninsecure-http = true\n%s\n", header, answer, strings.Join(more, "\n"))
}

func inApplication(t *testing.T, settings string, test func(*application)) {
	testrun.Slow(t, "starts a server")
	pgtest.FileOnly(t, "the rig's file")
	file := storetest.File(t, "app.db")
	synctest.Test(t, func(t *testing.T) {
		a := &application{rig: newRig(t)}
		a.db, a.dir = file, filepath.Dir(file)
		l, err := a.listen("service.example:80")
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = http.Serve(l, a) }()
		t.Cleanup(func() { _ = l.Close() })
		a.start("serve", "--config", a.write("app.toml", settings))
		test(a)
	})
}

func (a *application) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	a.mu.Lock()
	defer a.mu.Unlock()
	if r.Method == http.MethodPost {
		a.bodies = append(a.bodies, string(body))
	}
	var status int
	_, _ = fmt.Sscanf(r.URL.Path, "/%d", &status)
	w.WriteHeader(status)
	if parts := strings.Split(r.URL.Path, "/"); len(parts) > 2 {
		fmt.Fprintf(w, `{"status":%q}`, parts[2])
	}
}

// add posts a ticket of user-7, gives it time to go out, and returns the answer's status and body.
func (a *application) add(effect, key, payload string) string {
	req, _ := http.NewRequest("POST", here+"/api/tickets",
		strings.NewReader(fmt.Sprintf(`{"aggregate_id":"user-7","effect_type":%q,"idempotency_key":%q,"payload": %s }`, effect, key, payload)))
	req.Header.Set("Content-Type", "application/json")
	res, err := (&http.Transport{DialContext: a.dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		a.Fatal(err)
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	time.Sleep(time.Second)
	return fmt.Sprint(res.StatusCode, " ", string(text))
}

func (a *application) has(text string, wants ...string) {
	a.Helper()
	for _, want := range wants {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
			a.Errorf("%q is not in\n%.3000s", want, text)
		}
	}
}

func (a *application) sent(want ...string) {
	a.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(a.bodies, want) {
		a.Errorf("the service got\n%q, want\n%q", a.bodies, want)
	}
	a.bodies = nil
}

func (a *application) ticket(id int) string { return a.command("tickets", "show", fmt.Sprint(id)) }

func TestOwnEffectsAnswers(t *testing.T) {
	cases := []struct{ table, want string }{
		{ownTable("e1", "204"), "1: done"},
		{ownTable("e2", "202"), "2: done"},
		{ownTable("e3", "202", "lookup-url = 'http://service.example/200/processing/{key}'"), "accepted there, and not finished"},
		{ownTable("e4", "202", "lookup-url = 'http://service.example/200/delivered/{key}'"), "4: done"},
		{ownTable("e5", "200/parked"), "add it to success-words in [effect.e5]"},
		{ownTable("e6", "202/queued", "success-words = ['queued']", "on-202 = 'pending'"), "6: done"},
		{ownTable("e7", "200/sent", "accept = 'json'"), "7: review"},
		{ownTable("e8", "422"), "8: dead"},
		{ownTable("e9", "422", "accept = 'json'", "key-ttl = '0s'"), "9: review"},
		{ownTable("e10", "400", "accept = 'any'"), "10: dead"},
	}
	var settings string
	for _, c := range cases {
		settings += c.table
	}
	inApplication(t, settings, func(a *application) {
		var want []string
		for i := range cases {
			name := fmt.Sprint("e", i+1)
			a.has(a.add(name, name, "{}"), "201 ")
			want = append(want, fmt.Sprintf(`{"order_id":"user-7","effect_type":%q,"effect_key":%[1]q}`, name))
		}
		time.Sleep(time.Minute)
		for i, c := range cases {
			a.has(a.ticket(i+1), c.want)
		}
		a.sent(want...)
	})
}

func TestPayloadIsTheApplications(t *testing.T) {
	settings := ownTable("raw", "204", "verbatim = true") + ownTable("mail", "204") +
		ownTable("mapped", "204", "send = '{key, at, order_id, refs, amount_text, of: $aggregate_id, effect_key}'")
	inApplication(t, settings, func(a *application) {
		for i, payload := range []string{"{ \"b\": 1.10,\n\t\"a\": \"\\u00e9<\", \"b\": 2 }", `[ 1, {"order_id": 2} ]`, `12e0`, `null`, `false`} {
			a.has(a.add("raw", fmt.Sprint("api:", i), payload), "201 ")
			a.has(a.add("raw", fmt.Sprint("api:", i), payload), "200 ")
			a.has(a.add("raw", fmt.Sprint("api:", i), `[]`), "409 ")
			a.exec(fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('user-7', 'raw', ' %s ', 'sql:%d')`, payload, i))
			time.Sleep(time.Minute)
			a.sent(payload, " "+payload+" ")
		}
		a.has(a.add("raw", "text", `" \"hello\"\n"`), "201 ")
		a.has(a.add("raw", "no text", `"hello"`), "400 ", "to send a string")
		a.has(a.add("mail", "list", `[1]`), "400 ", "verbatim = true")
		a.add("mail", "m", `{"order_id": 424242}`)
		a.add("mapped", "p", `{"key":"K","at":1,"order_id":2,"refs":{"n":3,"deep":[4]},"amount":"5","currency":"MXN","amount_text":"five"}`)
		a.sent(" \"hello\"\n", `{"effect_type":"mail","effect_key":"m","order_id":424242}`,
			`{"amount_text":"five","at":1,"effect_key":"p","key":"K","of":"user-7","order_id":2,"refs":{"deep":[4],"n":3}}`)

		const frozen = `{"order_id":"user-7"}` // by an earlier release, which replaced the payload's
		for _, effect := range []string{"mail", "raw"} {
			a.exec(fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, wire_key, wire_body, wire_head)
				VALUES ('user-7', '%s', '{"order_id":1}', 'old:%[1]s', 'old_%[1]s', CAST('%s' AS BLOB),
				(SELECT json_object('method', 'POST', 'for', url) FROM targets WHERE name = '%[1]s'))`,
				effect, frozen))
		}
		time.Sleep(time.Minute)
		a.sent(frozen, frozen)

		a.add("raw", "personal", `["ana@example.com"]`)
		a.command("forget", "user-7", "--yes")
		if left := a.command("sql", "SELECT payload FROM outbox"); strings.Contains(left, "ana@") {
			t.Errorf("forget has left\n%s", left)
		}
	})
}

func TestTypesWithDots(t *testing.T) {
	settings := ownTable("user.created", "204") + ownTable(`"user.deleted"`, "204") + ownTable(`"invoice"`, "204") + ownTable(`"invoice.paid"`, "204") +
		"[refund]\nurl = 'http://service.example/200/done'\ninsecure-http = true\n[[rule]]\non = 'refund.done'\nticket = 'invoice.paid'\n"
	inApplication(t, settings, func(a *application) {
		a.command("targets", "pause", "invoice", "--reason", "a test")
		a.ask("POST", here+"/api/targets/user.deleted/pause", `{"reason":"a test"}`)
		a.add("user.created", "user.created:7", `{}`)
		a.add("user.deleted", "user.deleted:7", `{}`)
		a.refundedOrder(here, "ORD-1")
		a.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('user-7', 'refund', '{}', 'named like a target')`)
		time.Sleep(time.Minute)
		a.has(a.command("sql", "SELECT effect_type || '=' || status FROM outbox"), "user.created=done", "user.deleted=pending", "invoice.paid=done", " refund=review")
		a.has(a.command("sql", "SELECT effect_type || '=' || how FROM ledger"), "user.created=remote", "invoice.paid=remote")
		a.has(a.ask("GET", here+"/metrics", ""), `target="user.created"`)
		a.has(a.ask("GET", here+"/relay", ""), "Pause user.created")
		a.has(a.ask("GET", here+"/api/tickets?effect_type=user.created", ""), "user.created:7")
		a.has(a.add("refund.done", "r", `{}`), "400 ", "are comanda's own")
		a.command("targets", "local", "user.created", "--i-know")
	})
}

// Neither an effect of the settings nor one of several gateways has flags.
func TestAdviceNamesTheTable(t *testing.T) {
	testrun.Slow(t, "starts a server")
	synctest.Test(t, func(t *testing.T) {
		a := &application{rig: newRig(t)}
		a.start("serve", "--config", a.write("first.toml", ownTable("mail", "204")))()
		for settings, want := range map[string]string{
			"[effect.mail]\nurl = 'http://service.example/'": "insecure-http in [effect.mail]",
			"[[refund]]\nserves = ['a']\nurl = 'http://service.example/'\n[[refund]]\nserves = ['b']\nurl = 'https://service.example/'": "insecure-http in the [[refund]] of a",
		} {
			var said strings.Builder
			env := a.env
			env.Stderr = &said
			app.Main(t.Context(), []string{"serve", "--db", a.db, "--config", a.write("next.toml", settings)}, env)
			a.has(said.String(), want)
		}
	})
}

func TestEffectInCodeWithDots(t *testing.T) {
	testrun.Slow(t, "starts a server")
	synctest.Test(t, func(t *testing.T) {
		a := &application{rig: newRig(t)}
		a.standIn("service.example:80", "thanks")
		a.env.Effects = config.Effects{"inventory.low": effects.Configured{Name: "inventory.low"}}
		if code := app.Main(t.Context(), []string{"serve", "--db", a.db}, a.env); code != 2 {
			t.Errorf("a built-in prefix ends with %d", code)
		}
		a.env.Effects = config.Effects{"user.created": effects.Configured{Name: "user.created"}}
		a.env.Environ = []string{"COMANDA_USER_CREATED_URL=http://service.example/in"}
		a.start("serve", "--user.created-insecure-http")
		a.add("user.created", "k", `{}`)
		a.has(a.ticket(1)+a.requests(), "1: done", "service.example /in")
	})
}

func TestAggregateIsNoOrder(t *testing.T) {
	// Those that are about the shop, or use the word in another sense.
	shops := regexp.MustCompile(`(?i)in the order in which|first order|sample order|no order has come|[/?&;"=. #]orders?[-_/.="?]|_order|order_|class="[^"]*"|<pre>SELECT.*`)
	inApplication(t, ownTable("done", "204")+ownTable("stuck", "200/parked")+ownTable("waits", "202", "on-202 = 'pending'"), func(a *application) {
		for _, effect := range []string{"done", "stuck", "waits"} {
			a.add(effect, effect, `{}`)
		}
		shown := map[string]string{"tickets show": a.ticket(2), "order show": a.command("order", "show", "user-7"), "receipt": a.command("receipt", "user-7"),
			"tickets list": a.command("tickets", "list")}
		for _, path := range []string{"/attention", "/rail", "/tickets/2", "/orders/user-7", "/orders/user-7/receipt", "/rail/confirm?do=resolve&id=2"} {
			page := a.ask("GET", here+path, "")
			shown[path] = page[strings.Index(page, "<main"):strings.Index(page, "</main>")] + page[strings.Index(page, "<title"):strings.Index(page, "</title>")]
		}
		for what, text := range shown {
			if said := regexp.MustCompile(`(?i).{0,60}\borders?\b.{0,60}`).FindAllString(shops.ReplaceAllString(text, ""), -1); said != nil {
				t.Errorf("%s says %q", what, said)
			}
		}
		a.has(a.ask("GET", here+"/", ""), "1 ticket can&#39;t go on", "1 ticket is pending")

		a.order(here, "user-7")
		a.has(a.ticket(2), "order user-7")
		a.has(a.ask("GET", here+"/tickets/2", ""), "<dt>Order</dt>")
	})
}
