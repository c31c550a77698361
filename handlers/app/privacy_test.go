package app_test

import (
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/testrun"
)

func TestASecretPathIsSentToAndNeverShown(t *testing.T) {
	testrun.Slow(t, "parses many templates")
	synctest.Test(t, func(t *testing.T) {
		const path, base = "/services/k8Zq3Vn1Lw7R", "http://127.0.0.1:8080"
		r := newRig(t)
		settings := r.write("comanda.toml", "[effect.chat]\nurl = \"http://127.0.0.9:80"+path+"\"\n[refund]\nurl = \"http://127.0.0.9:80"+path+"\"\n"+
			"[[rule]]\non = \"refund.done\"\nticket = \"chat\"\n")
		r.standIn("127.0.0.9:80", `{"id":"1"}`)
		stop := r.start("serve", "--config", settings)
		r.refundedOrder(base, "A")
		time.Sleep(10 * time.Second)
		stop()
		if sent := strings.Count(r.requests(), path); sent != 2 {
			t.Fatalf("requests:\n%s\n%s", r.requests(), r.log.String())
		}
		// As an earlier release has noted the address, and an answer that repeats its path.
		const echo = `'404: Cannot POST ` + path + `'`
		r.exec(`UPDATE attempts SET detail = ` + echo + `; UPDATE outbox SET detail = ` + echo + `;
			INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at, detail, wire_key, wire_head)
			SELECT 'A', effect_type, payload, 'chat:again', 'dead', 1, detail, 'again', wire_head FROM outbox WHERE effect_type = 'chat';
			UPDATE targets SET url = 'http://127.0.0.9:80` + path + `', paused = 'operator', paused_at = 1, paused_why = ` + echo + `;
			INSERT INTO operator_log (at, who, action, subject, detail) VALUES (1, 'relay', 'target paused', 'chat', ` + echo + `)`)
		r.start("serve", "--config", settings)
		shown := map[string]string{"config check": r.command("config", "check", "--config", settings)}
		for _, page := range []string{"/", "/orders/A", "/orders/A/receipt", "/api/orders/A", "/api/targets", "/api/tickets", "/api/tickets/2", "/relay", "/attention",
			"/settings", "/graph", "/metrics", "/api/stats"} {
			shown[page] = r.ask("GET", base+page, "")
		}
		shown["the log"] = r.log.String()
		for where, text := range shown {
			if before, _, found := strings.Cut(text, "k8Zq"); found {
				t.Errorf("%s shows the path after %q", where, before[max(0, len(before)-120):])
			}
		}
		if !strings.Contains(shown["/api/orders/A"], "Cannot POST /…") {
			t.Error("the rest of the detail is gone too")
		}
	})
}

func TestReversingCharactersReachNoTerminal(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	const name = "a\u202eb"
	r := newRig(t)
	r.command("token", "add", "t", "--role", "metrics")
	r.command("articles", "import", r.write("list.csv", "sku,name,price\nA,x,1.00\n"), "--yes", "--currency", "MXN")
	r.exec(`UPDATE articles SET name = '` + name + `'`)
	var credit struct {
		ID string `json:"customer_id"`
	}
	asJSON := r.command("credit", "set", name, "1", "MXN", "--json")
	if err := json.Unmarshal([]byte(asJSON), &credit); err != nil || credit.ID != name {
		t.Errorf("JSON has lost its value: %s (%v)", asJSON, err)
	}
	for _, text := range []string{asJSON, r.command("credit", "list"), r.command("sql", "SELECT name FROM articles")} {
		if strings.Contains(text, name) || !strings.Contains(text, `a\u202eb`) {
			t.Errorf("%q", text)
		}
	}
	if csv := r.command("articles", "export"); !strings.Contains(csv, name) {
		t.Errorf("CSV has lost its value: %q", csv)
	}
}
