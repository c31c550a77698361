//go:build integration

package released

import (
	"fmt"
	"net/http"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
)

// profitSettings are those of the shop of a269e49b, which keeps its own stock. The first line ends the table [refund].
// No target honours keys, so a send with an unknown outcome is looked up however old the recording is.
const profitSettings = `key-ttl = '0s'
[effect.user.created]
url = 'URL/mails'
lookup-url = 'URL/mails?key={key}'
lookup-grace = '0s'
key-ttl = '0s'
rate = '0'
[[source]]
name = 'kiosk'
signature = 'woocommerce'
secret-file = 'secret'
credit = false
payment-ids = true
map = '''
if .status == "cancelled" then gone({ order_id: .id, is: "cancelled", why: "at the kiosk", updated_at }) else
{ order_id: .id, customer_id: null, amount: "1000.00", total, currency, paid_at: (.date_paid_gmt + "Z"), updated_at,
  refs: { payment: ("pi_" + .id), gateway: "stripe" }, line_items } end'''
`

// tradeForProfit is the life of that shop. The id of an order or a user says what became of it.
func (s *oldShop) tradeForProfit() {
	s.open(oldGateway)
	for _, customer := range []string{"RICH", "ANA"} {
		s.run("credit", "set", customer, "50000", "MXN")
	}
	s.run("credit", "mode", "account", "ANA")
	s.sellWithCosts()
	s.pruneKeys()
	s.till("debt", "ANA", onCredit)
	s.till("part-pending", "RICH")
	s.till("unmatched", "RICH", fields{"line_items": []harness.Line{{SKU: "UNKNOWN", Quantity: 1}}})
	s.version("kiosk/edited", 1, 5)
	s.version("kiosk/edited", 3, 3)
	s.version("kiosk/cancelled", 1, 5)
	s.web("kiosk/cancelled", fields{"status": "cancelled"})
	s.leaveInFlight()
}

// sellWithCosts sells two mugs that cost 80 and two that cost 110, each pair with a tea that has no cost. One of the first
// mugs comes back.
func (s *oldShop) sellWithCosts() {
	s.send(http.MethodPut, "/api/articles/MUG", fields{"name": "Mug", "price": "200.00", "currency": "MXN", "tax_rate": "25", "cost": "80.00", "department": "Kitchen"})
	s.send(http.MethodPut, "/api/articles/TEA", fields{"name": "Tea", "price": "50.00", "currency": "MXN", "untracked": true})
	cart := []fields{{"sku": "MUG", "quantity": "2"}, {"sku": "TEA", "quantity": "1"}}
	cash := []fields{{"way": "cash", "amount": "450.00"}}
	s.post("/api/till/sales", fields{"id": "old-cost", "line_items": cart, "payments": cash})
	s.post("/api/articles/MUG/stock", fields{"id": "delivery-1", "kind": "received", "quantity": "100", "cost": "110.00"})
	s.post("/api/till/sales", fields{"id": "new-cost", "line_items": cart, "payments": cash})
	first := s.ask(`SELECT substr(min(order_id), 6) FROM till_journal WHERE kind = 'sale'`)
	s.post("/api/till/returns", fields{"id": "return-1", "sale": first, "line_items": []fields{{"line": 1, "quantity": "1"}}, "restock": true})
}

// version has the kiosk tell that an order has so many mugs. Version n is dated n seconds after the order's creation.
func (s *oldShop) version(order string, n, mugs int) {
	s.t.Helper()
	created := time.Now().UTC()
	if known := s.vendors.Orders[order]; known != nil {
		created = must(time.Parse(time.RFC3339, fmt.Sprint(known["date_created_gmt"], "Z")))(s.t)
	}
	total := fmt.Sprint(mugs*200, ".00")
	s.web(order, fields{
		"updated_at": created.Add(time.Duration(n) * time.Second).Format(time.RFC3339),
		"total":      total,
		"line_items": []fields{{"sku": "MUG", "quantity": mugs, "price": "200.00", "total": total, "tax": fmt.Sprint(mugs*40, ".00")}},
	})
}

// welcomeTicket is a ticket of the application's own effect, for the API.
func welcomeTicket(user string) fields {
	return fields{"aggregate_id": user, "effect_type": "user.created", "idempotency_key": "welcome:" + user, "payload": fields{"user": user}}
}

// insertWelcome adds that ticket as an application does, and returns the number of new rows.
func (s *oldShop) insertWelcome(user string) int64 {
	s.t.Helper()
	return s.execute(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ($1, 'user.created', $2, $3)
		ON CONFLICT (idempotency_key) DO NOTHING`, user, fmt.Sprintf(`{"user":%q}`, user), "welcome:"+user)
}

// execute runs a statement as another client, and returns how many rows it changed.
func (s *oldShop) execute(statement string, args ...any) int64 {
	s.t.Helper()
	o := must(harness.OpenOutside(s.File))(s.t)
	defer o.Close()
	return must(o.Exec(s.t.Context(), statement, args...))(s.t)
}

func (s *oldShop) pruneKeys() {
	s.paused("user.created", func() {
		s.post("/api/tickets", welcomeTicket("pruned-discarded"))
		s.run("tickets", "discard", "--reason", "bad address", s.ask(`SELECT id FROM outbox WHERE aggregate_id = 'pruned-discarded'`))
	})
	for _, id := range []string{"pruned", "kept"} { // pruning keeps each target's newest success
		s.post("/api/tickets", welcomeTicket(id))
		s.till("refund-"+id, "POOR")
	}
	s.run("prune", "--yes", "--hurry", "--bodies-days", "0", "--tickets-days", "0")
}

// leaveInFlight kills the server during three sends, of which two have taken effect. A server without a relay then adds
// tickets that stay pending.
func (s *oldShop) leaveInFlight() {
	s.vendors.hang.Store(true)
	s.noRelay = true // from here on no request waits for its tickets
	s.till("refund-sent", "POOR")
	s.post("/api/tickets", welcomeTicket("sent"))
	s.post("/api/tickets", welcomeTicket("lost"))
	e2etest.Patiently(nil).Await(s.t, "three sends", func() bool { return s.vendors.hanging.Load() == 3 })
	s.server.Kill()
	if err := s.server.WaitKilled(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	s.vendors.loseMail("lost")

	s.open(oldGateway)
	s.till("refund-pending", "POOR")
	s.till("stock-pending", "RICH")
	s.part("part-pending", "R-1", 300)
	s.post("/api/tickets", welcomeTicket("pending"))
	s.insertWelcome("inserted")
}
