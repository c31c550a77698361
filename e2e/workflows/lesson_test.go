package workflows

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/store/enqueue"
)

// The lesson's four tests, on the settings of the manual.
func TestLessonAsAWorkflow(t *testing.T) {
	const threeMovements = "inventory-movements inventory-movements inventory-movements"
	for name, c := range map[string]struct {
		hasCredit      bool
		webhooks       int
		crashAfterSend int // the credit check is the first
		want           string
		requests       int
	}{
		"A: the happy path":           {webhooks: 1, want: "refunds", requests: 1},
		"B: the duplicate webhook":    {webhooks: 2, want: "refunds", requests: 1},
		"C: the crash":                {webhooks: 1, crashAfterSend: 2, want: "refunds", requests: 2},
		"D: a crash between articles": {hasCredit: true, webhooks: 1, crashAfterSend: 3, want: threeMovements, requests: 4},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sc := &scene{t: t, services: newServices()}
			mux := http.NewServeMux()
			mux.Handle("/", sc.services)
			mux.HandleFunc("/credit", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"credit_ok":%v}`, c.hasCredit) })
			sc.Box = comandatest.Open(t, comandatest.Options{Settings: settingsInManual(t, "lesson", "The graph as a workflow"), Services: mux})
			if c.crashAfterSend > 0 {
				sc.CrashAt("effect.after_send", c.crashAfterSend)
			}
			for range c.webhooks {
				order := `{"amount":2154.00,"line_items":[{"sku":"CF-ARA-500"},{"sku":"TE-CHM-100"},{"sku":"CF-DEC-250"}]}`
				sc.Add(enqueue.Ticket{Type: "lesson.order-triage", Key: "run", AggregateID: "ORD-2041", Payload: []byte(order)})
				sc.Advance(time.Hour)
			}
			sc.ends("completed", c.want)
			if len(sc.requests) != c.requests {
				t.Errorf("the requests are %q, want %d", sc.requests, c.requests)
			}
		})
	}
}
