//go:build integration && linux

package wine

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// call sends a request to a server, wants it to succeed, and returns the body of the response.
func (p *process) call(method, path, body string) string {
	p.t.Helper()
	response, text := e2etest.Ask(p.t, method, p.url+path, body, "Content-Type", "application/json")
	if response.StatusCode/100 != 2 {
		p.t.Fatalf("%s %s: %s %s\n%s", method, path, response.Status, text, p.output())
	}
	return text
}

// orderBody is the README's order under another id. Its customer has no credit, so it is refunded.
func orderBody(id string) string {
	return harness.OrderBody("EVT-"+id, id, "CUS-7", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12})
}

// giveNoCredit gives that customer a limit of 0, so that a real refund waits for nobody.
func (p *process) giveNoCredit() {
	p.t.Helper()
	p.call(http.MethodPut, "/api/customers/CUS-7/credit", `{"limit":"0","currency":"MXN"}`)
}

// order sends an order, and wants the status "accepted" or "duplicate".
func (p *process) order(id, status string) {
	p.t.Helper()
	mustContain(p.t, p.call(http.MethodPost, "/webhooks/orders", orderBody(id)), `"status":"`+status+`"`)
}

// tickets counts a server's tickets by their status.
func (p *process) tickets() map[string]int {
	p.t.Helper()
	var stats struct{ Outbox map[string]int }
	noError(p.t, json.Unmarshal([]byte(p.call(http.MethodGet, "/api/stats", "")), &stats))
	return stats.Outbox
}

// awaitTickets waits for as long as the count keeps changing.
func (p *process) awaitTickets(status string, want int) {
	p.t.Helper()
	wait := polling(func() string { return fmt.Sprintln(p.tickets(), p.output()) })
	count := p.tickets()[status]
	for count != want {
		before := count
		wait.Await(p.t, fmt.Sprint(want, " tickets to be ", status), func() bool {
			count = p.tickets()[status]
			return count != before
		})
	}
}

// polling is a wait that asks a server. It asks seldom, since under Wine all processes queue for one server of system calls.
func polling(seen func() string) testrun.Wait {
	wait := e2etest.Patiently(seen)
	wait.Every = 250 * time.Millisecond
	return wait
}
