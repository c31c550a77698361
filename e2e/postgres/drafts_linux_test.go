//go:build integration

package postgres

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

// standInNumber matches a number that stands for one of a draft's first hundred sequence numbers.
var standInNumber = regexp.MustCompile(`(^|\D)[4-7]\d{12}0000\d\d(\D|$)`)

func wantNoStandIn(t *testing.T, where, text string) {
	if at := standInNumber.FindStringIndex(text); at != nil {
		t.Errorf("a draft's stand-in has got into %s: %s", where, text[max(0, at[0]-200):at[1]])
	}
}

// A shop that uses rules, articles, accounts and limits holds the lock across no round trip of its daily work, and
// once its targets have answered, PostgreSQL refuses none of its drafts. No stand-in is answered, sent or stored.
func TestPostgresDailyWorkIsOptimistic(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := pgtest.URL(t)
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		wantNoStandIn(t, "a request", fmt.Sprint(r.Header, string(body)))
		_, _ = io.WriteString(w, `{"id":"1","status":"succeeded"}`)
	}))
	t.Cleanup(service.Close)
	line := pgtest.Proxy(t, url)
	line.Delay(time.Millisecond) // a nearer server settles refunds under the lock
	tr := newTrade(t, line.URL())
	settings := tradeSettings + fmt.Sprintf("[effect-defaults]\nkey-ttl = '24h'\n[effect.mail]\nurl = %q\n[effect.courier]\nurl = %q\n", service.URL+"/mail", service.URL+"/courier")
	for moment, ticket := range map[string]string{"refund.decided": "mail", "refund.done": "mail", "inventory.done": "mail", "order.accepted": "courier", "order.cancelled": "courier"} {
		settings += fmt.Sprintf("[[rule]]\non = %q\nticket = %q\n", moment, ticket)
	}
	tr.do(os.WriteFile(tr.Beside(".toml"), []byte(settings), 0o600))
	// A rate that holds a refund back is noted in the target's row, which outdates the drafts that have read it.
	server := must(tr.Serve("", "--refund-url", service.URL, "--refund-key-ttl", "24h", "--refund-rate", "0", "--refund-limit", "100000 MXN/day"))(t)
	call := func(method, path, body string) {
		a := must(tr.Client.Do(t.Context(), method, server.URL+path, body))(t)
		wantNoStandIn(t, path, a.Text)
		if a.Code/100 != 2 {
			t.Fatalf("%s: %d %s", path, a.Code, a.Text)
		}
	}
	call(http.MethodPut, "/api/credit", `{"mode":"account"}`)
	call(http.MethodPut, "/api/articles/CF-ARA-500", `{"name":"Coffee","price":"99.90","currency":"MXN"}`)
	for _, customer := range []string{"CUS-7", "till/CUS-7"} {
		tr.do(tr.Client.Credit(t.Context(), server.URL, customer, "10000.00"))
	}
	tr.do(tr.Client.Credit(t.Context(), server.URL, "POOR", "0"))
	hook := func(h prove.Hook) {
		res := must(tr.Client.HTTP.Do(must(h.Request(t.Context(), server.URL))(t)))(t)
		res.Body.Close()
		if res.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s", h.Body, res.Status)
		}
	}
	counts := func() string {
		return fmt.Sprintf("%s", regexp.MustCompile(`drafts_total\{outcome="(locked|refused)"\} \d+`).FindAll(e2etest.Fetched(t, server, "/metrics"), -1))
	}
	before := counts()
	for n := range 3 {
		order := func(id, customer, more string) {
			id = fmt.Sprint(id, n)
			call(http.MethodPost, "/webhooks/orders", "{"+more+harness.OrderBody(id, id, customer, "10.00", harness.Line{SKU: "CF-ARA-500", Quantity: 1}, harness.Line{SKU: "OTHER", Quantity: 2})[1:])
		}
		for _, act := range []struct {
			name string
			do   func()
		}{
			{"an order", func() { order("paid", "CUS-7", "") }},
			{"its repeat", func() { order("paid", "CUS-7", "") }},
			{"an order on account", func() { order("owed", "CUS-7", `"unpaid":true,`) }},
			{"a refund", func() { order("poor", "POOR", "") }},
			{"a shop's order", func() { hook(prove.TillOrder(n)) }},
			{"its cancellation", func() { hook(prove.TillHook(n, `"gone":"cancelled"`)) }},
			{"a sale", func() {
				call(http.MethodPost, "/api/till/sales", fmt.Sprintf(`{"id":"s%d","line_items":[{"sku":"CF-ARA-500","quantity":"1"}],"payments":[{"way":"cash"}]}`, n))
			}},
			{"a ticket", func() {
				call(http.MethodPost, "/api/tickets", fmt.Sprintf(`{"aggregate_id":"user","effect_type":"mail","idempotency_key":"k%d","payload":{}}`, n))
			}},
			{"a refund of an application's order", func() {
				call(http.MethodPost, "/api/tickets", fmt.Sprintf(`{"aggregate_id":"app%d","effect_type":"issue_refund","idempotency_key":"refund:app%[1]d","payload":{"amount":5,"currency":"MXN"}}`, n))
			}},
		} {
			act.do()
			tr.await("the end of "+act.name, func() bool {
				return must(pglab.Ask(t.Context(), url, `SELECT EXISTS (SELECT FROM deliveries WHERE state = 'waiting')
					OR EXISTS (SELECT FROM outbox WHERE status <> 'done')`))(t) == "f"
			})
			now := counts()
			if (n > 0 && now != before) || !strings.Contains(now, `"locked"} 0`) {
				t.Errorf("%s has changed %s into %s", act.name, before, now)
			}
			before = now
		}
	}
	rows := must(pglab.Ask(t.Context(), url, `SELECT string_agg(format('SELECT %1$L || t::text FROM %1$I AS t', tablename), ' UNION ALL ')
		FROM pg_tables WHERE schemaname = current_schema() AND tablename <> 'commits'`))(t) // whose tokens are random
	wantNoStandIn(t, "a row", must(pglab.Ask(t.Context(), url, `SELECT string_agg(line, ' ') FROM (`+rows+`) AS every (line)`))(t))
}
