package app_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// The shop has a gateway and asks for a login. Its owner makes tokens in the console.
func TestOnlyATrustedSendersOrderIsRefundedUnasked(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.standIn("gateway.example:80", `{"id":"re_1"}`)
		flags := []string{"--require-login", "--webhook-addr", "127.0.0.1:8081", "--refund-url", "http://gateway.example/refunds", "--refund-insecure-http"}
		o.addUser("ana", theirPhrase)
		o.serve(flags...)
		o.command("credit", "set", "nobody", "0", "MXN")
		o.post("/login", "name=ana&password="+url.QueryEscape(theirPhrase))
		o.get("/?try").has("200").lacks("curl -sS")
		newToken := func(fields string) string {
			return regexp.MustCompile(`comanda_\w+`).FindString(o.post("/settings/tokens", "role=send&"+fields+yours).text)
		}
		public, trusted := newToken("name=page"), newToken("name=server&no_hold=1")
		client := http.Client{Transport: &http.Transport{DialContext: o.dial, DisableKeepAlives: true}}
		order := func(id, address string, want int) {
			o.Helper()
			text := strings.ReplaceAll(`{"event_id":"ID","order_id":"ID","customer_id":"nobody","amount":"5.00","currency":"MXN","line_items":[{"sku":"A","quantity":1}]}`, "ID", id)
			res, err := client.Post("http://"+address+"/webhooks/orders", "application/json", strings.NewReader(text))
			if err != nil {
				o.Fatal(err)
			}
			res.Body.Close()
			if res.StatusCode != want {
				o.Errorf("%s: %s, want %d", id, res.Status, want)
			}
		}
		order("stranger", "127.0.0.1:8080", 401)
		order("tunnel", "127.0.0.1:8081", 401)
		order("public", "send:"+public+"@127.0.0.1:8080", 200)
		order("trusted", "send:"+trusted+"@127.0.0.1:8081", 200)
		o.command("token", "revoke", "server")
		order("revoked", "send:"+trusted+"@127.0.0.1:8081", 401)
		o.stop()
		o.serve(append(flags, "--insecure")...)
		order("insecure", "127.0.0.1:8081", 200)

		const waiting = "SELECT 'waiting: ' || group_concat(aggregate_id, ' ' ORDER BY id) || '.' FROM outbox WHERE status = 'review'"
		shown{o.tillShop, "the tickets", o.command("sql", waiting)}.has("waiting: public insecure.")
	})
}
