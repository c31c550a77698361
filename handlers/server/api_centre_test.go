package server

import (
	"crypto/sha256"
	"strings"
	"testing"

	"comanda/handlers/server/httpjson"
	"comanda/store/centre"
	"comanda/store/outbox"
)

const sampleReport = `{"effect_key":"k","number":1,"orders":[{"order_id":"sur:O","amount":"10.00","currency":"MXN","decided_at":1800000000000,
"state":"waits_gateway","accepted":false,"line_items":[{"sku":"A","quantity":2}],"refunds":[{"key":"r","amount":"10.00","currency":"MXN","outcome":"waiting","at":1800000000000}]}]}`

func (a answered) centre() {
	t := a.r.t
	for _, name := range []string{"norte", "sur"} {
		err := a.r.srv.opt.DB.Update(t.Context(), func(tx *outbox.Tx) error {
			_, err := centre.In(tx).AddBox(name, sha256.Sum256([]byte("comanda_"+name)), "test")
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	report := func(body string, status int) {
		t.Helper()
		a.do("POST", centre.ReportsPath, body, status, "Content-Type", "application/json", "Authorization", "Bearer comanda_norte")
	}
	a.do("POST", centre.ReportsPath, sampleReport, 401)
	a.do("POST", centre.ReportsPath, sampleReport, 415, "Authorization", "Bearer comanda_norte")
	report(strings.Repeat(" ", httpjson.MaxBody+1), 413)
	for good, bad := range map[string]string{"{": "[", `"10.00"`: `"-1"`, "sur:O": `\u0000`, "MXN": "", "waits_gateway": "new", `"waiting"`: `"delivered"`, `"number":1`: `"number":0`} {
		report(strings.Replace(sampleReport, good, bad, 1), 400)
	}
	report(sampleReport, 200)
	for path, want := range map[string]string{"/orders": `"norte:sur:O"`, "/orders?box=sur": `"items":[]`, "/orders?order_id=sur:O": `"box":"norte"`,
		"/orders?state=waits_gateway&box=norte": `"sku":"A"`, "/orders?box=%00": `"items":[]`, "?period=month&date=2027-01-15": `"net":"10.00"`} {
		if got := a.do("GET", "/api/centre"+path, "", 200); !strings.Contains(got.body, want) {
			t.Errorf("%s lacks %s: %s", path, want, got.body)
		}
	}
	a.do("GET", "/api/centre?period=year", "", 400)
	a.do("GET", "/api/centre/orders?state=new", "", 400)
	a.do("GET", "/api/centre/orders", "", 401, "Authorization", "Bearer comanda_norte")
}

func TestCentreOnlyRecords(t *testing.T) {
	a := answered{fullRig(t), map[string]bool{}}
	a.centre()
	a.do("POST", "/webhooks/orders", `{"event_id":"E","order_id":"norte:sur:O","customer_id":"C","amount":10,"currency":"MXN","line_items":[{"sku":"A","quantity":2}]}`, 422)
	a.do("POST", "/api/tickets", `{"aggregate_id":"norte:sur:O","effect_type":"issue_refund","payload":{"amount":10.00,"currency":"MXN"},"idempotency_key":"refund:norte%3Asur%3AO"}`, 409)
	a.do("POST", "/api/orders/norte:sur:O/refunds", `{"id":"1","amount":"1.00"}`, 404)
	for _, table := range []string{"events", "orders", "outbox", "ledger", "credit_entries"} {
		if a.r.count(`SELECT count(*) FROM `+table) != 0 {
			t.Errorf("%s has rows", table)
		}
	}
}
