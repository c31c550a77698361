//go:build integration

package released

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
)

// oldShop is a shop with a till, accounts, Stripe, WooCommerce and Shopify. Each of its orders is of 1,000 pesos for five mugs.
type oldShop struct {
	*prove.Proof
	t       *testing.T
	vendors *oldVendors
	server  *harness.Child

	settings string // all but those of the gateway
	noRelay  bool   // the server sends no tickets
	restored bool   // the database is an adopted copy
	hasStaff bool   // every request needs a login

	flags []string // further ones for the server
	appDB string   // the database of the application beside it, if there is one
}

// oldMachine lets every machine open the shop's file.
const oldMachine = "counter"

func newOldShop(t *testing.T, p *prove.Proof, v *oldVendors) *oldShop {
	t.Helper()
	v.open(t)
	s := &oldShop{Proof: p, t: t, vendors: v, settings: oldSettings}
	s.write(filepath.Join(p.Dir, "secret"), e2etest.OldSecret)
	s.write(filepath.Join(p.Dir, "token"), "rk_made_up")
	return s
}

func (s *oldShop) write(path, text string) {
	s.t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

const (
	oldGateway  = "[refund]\npreset = 'stripe'\nurl = 'URL'\ntoken-file = 'token'\nlookup-grace = '0s'\nrate = '0'\n"
	oldSettings = `
[inventory]
url = 'URL/stock/take'
rate = '0'
[release]
url = 'URL/stock/release'
rate = '0'
[[source]]
name = 'stripe'
preset = 'stripe'
url = 'URL'
secret-file = 'secret'
token-file = 'token'
credit = false
[[source]]
name = 'woo'
preset = 'woocommerce'
secret-file = 'secret'
credit = false
with = { unpaid = 'cod' }
[[source]]
name = 'strict'
preset = 'woocommerce'
secret-file = 'secret'
unknown = 'review'
[[source]]
name = 'shopify'
preset = 'shopify'
secret-file = 'secret'
credit = false
payment-ids = true
with = { unpaid = 'Fiado', payment-attribute = 'payment' }
`
)

func (s *oldShop) writeSettings(gateway string) {
	s.t.Helper()
	s.write(s.Beside(".toml"), strings.ReplaceAll(gateway+s.settings, "URL", s.vendors.url))
}

// open starts the server. Without a gateway its refunds are simulated.
func (s *oldShop) open(gateway string) {
	s.t.Helper()
	s.writeSettings(gateway)
	flags := []string{"--machine", oldMachine, "--zone", "UTC", "--on-line-failure", "compensate"}
	flags = append(flags, s.flags...)
	if s.noRelay {
		flags = append(flags, "--no-relay")
	}
	s.server = must(s.Serve("", flags...))(s.t)
	if s.hasStaff {
		s.logIn()
	}
}

func (s *oldShop) close() {
	s.t.Helper()
	if err := s.EndAll(s.t.Context(), s.server); err != nil {
		s.t.Fatal(err)
	}
}

// run runs a command that has to succeed, and returns what it prints.
func (s *oldShop) run(words ...string) string {
	s.t.Helper()
	out, errs, code := e2etest.Run(s.t, []string{"COMANDA_DB=" + s.File, "COMANDA_MACHINE=" + oldMachine, "TZ=UTC"}, s.Exe, words...)
	if code != 0 {
		s.t.Fatalf("comanda %q exits with %d: %s%s", words, code, errs, out)
	}
	return out
}

// ask answers a query as another client.
func (s *oldShop) ask(query string) string {
	s.t.Helper()
	o := must(harness.OpenOutside(s.File))(s.t)
	defer o.Close()
	return must(o.Answer(s.t.Context(), query))(s.t)
}

// calm waits until every delivery is read, and every ticket has ended, is pending at its target, or waits for a paused one.
func (s *oldShop) calm() {
	s.t.Helper()
	if s.noRelay {
		return // no ticket will end
	}
	e2etest.Await(s.t, s.File, `SELECT (SELECT count(*) FROM deliveries WHERE state = 'waiting') + (SELECT count(*) FROM outbox WHERE status = 'processing'
		OR status = 'pending' AND accepted_at IS NULL AND NOT EXISTS (SELECT 1 FROM targets WHERE paused IS NOT NULL AND effect_type LIKE '%' || name || '%'))`, "0")
}

func (s *oldShop) get(path string) fields {
	s.t.Helper()
	res := must(s.Client.HTTP.Get(s.server.URL + path))(s.t)
	defer res.Body.Close()
	body := must(io.ReadAll(res.Body))(s.t)
	if res.StatusCode != http.StatusOK {
		s.t.Fatalf("GET %s: %d %s", path, res.StatusCode, body)
	}
	return s.object(body)
}

func (s *oldShop) post(path string, body fields) {
	s.t.Helper()
	s.send(http.MethodPost, path, body)
}

func (s *oldShop) send(method, path string, body fields) {
	s.t.Helper()
	a := must(s.Client.Do(s.t.Context(), method, s.server.URL+path, string(must(json.Marshal(body))(s.t))))(s.t)
	if a.Code/100 != 2 {
		s.t.Fatalf("%s %s %v: %s", method, path, body, a)
	}
	s.calm()
}

func (s *oldShop) hook(source string, doc fields) {
	s.t.Helper()
	s.deliver("/webhooks/"+source+"/orders", doc)
	s.calm()
}

func (s *oldShop) deliver(path string, doc fields) {
	s.t.Helper()
	res := must(s.Client.HTTP.Do(e2etest.SignedHook(s.t, s.server.URL+path, doc)))(s.t)
	res.Body.Close()
	if res.StatusCode != http.StatusOK {
		s.t.Fatalf("a webhook to %s is answered %d", path, res.StatusCode)
	}
}

// paymentOf is the intent by which an order was paid.
func paymentOf(order string) string { return "pi_" + order[strings.LastIndex(order, "/")+1:] }

// till sends an order in comanda's own format. RICH has credit, ANA an account, and POOR neither.
func (s *oldShop) till(order, customer string, changes ...fields) {
	s.t.Helper()
	body := fields{"event_id": "E-" + order, "order_id": order, "customer_id": customer, "amount": 1000, "currency": "MXN",
		"refs": fields{"payment": paymentOf(order), "gateway": "stripe"}, "line_items": []harness.Line{{SKU: "MUG", Quantity: 5}}}
	for _, change := range changes {
		maps.Copy(body, change)
	}
	maps.DeleteFunc(body, func(_ string, v any) bool { return v == nil })
	s.post("/webhooks/orders", body)
}

// part gives pesos back, with one mug into stock.
func (s *oldShop) part(order, id string, pesos int) {
	s.t.Helper()
	s.post("/api/orders/"+url.PathEscape(order)+"/refunds", fields{"id": id, "amount": fmt.Sprint(pesos, ".00"), "line_items": []harness.Line{{SKU: "MUG", Quantity: 1}}, "restock": true})
}

// act is a person's act on the newest refund ticket of an order.
func (s *oldShop) act(order, act string, flags ...string) {
	s.t.Helper()
	id := s.ask(`SELECT max(id) FROM outbox WHERE effect_type LIKE '%refund' AND aggregate_id = '` + order + `'`)
	s.run(append([]string{"tickets", act, id, "--reason", "seen to"}, flags...)...)
	s.calm()
}

// paused does something while a target is paused.
func (s *oldShop) paused(target string, do func()) {
	s.t.Helper()
	s.post("/api/targets/"+target+"/pause", fields{})
	do()
	s.post("/api/targets/"+target+"/resume", fields{})
}

func (s *oldShop) stripeEvent(id, kind string, object fields) {
	s.t.Helper()
	s.hook("stripe", fields{"id": id, "type": kind, "livemode": true, "created": time.Now().Unix() + 1, "data": fields{"object": object}})
}

// checkout is a sale by Stripe Checkout.
func (s *oldShop) checkout(order string) {
	s.t.Helper()
	id := strings.TrimPrefix(order, "stripe/")
	s.stripeEvent("evt_"+id, "checkout.session.completed", fields{"id": id, "object": "checkout.session", "mode": "payment", "payment_status": "paid",
		"customer": "cus_1", "amount_total": 100000, "currency": "mxn", "created": time.Now().Unix(), "payment_intent": paymentOf(order)})
}

// news has Stripe tell of each refund of an order, as it stands.
func (s *oldShop) news(order string) {
	s.t.Helper()
	for _, refund := range s.vendors.refundsOf(paymentOf(order)) {
		s.stripeEvent(fmt.Sprint("evt_", time.Now().UnixNano()), "refund.updated", refund)
	}
}

// web has a web shop tell of a new order, or of a change to one. The order's id begins with its source.
func (s *oldShop) web(order string, change fields) {
	s.t.Helper()
	source, id, _ := strings.Cut(order, "/")
	if s.vendors.Orders[order] == nil {
		s.vendors.Orders[order] = newWebOrder(source, id)
	}
	doc := s.vendors.Orders[order]
	maps.Copy(doc, change)
	doc["changed"] = fmt.Sprint(time.Now().UnixNano())
	s.hook(source, doc)
}

func newWebOrder(source, id string) fields {
	now := time.Now().UTC().Add(time.Second).Format("2006-01-02T15:04:05")
	if source == "shopify" {
		return fields{"id": id, "financial_status": "paid", "payment_gateway_names": []string{"Fiado"}, "customer": fields{"id": 7}, "total_price_set": priceSet(1000),
			"processed_at": now + "Z", "created_at": now + "Z", "line_items": []fields{{"sku": "MUG", "quantity": 5, "variant_id": 1, "product_id": 1}}}
	}
	return fields{"id": id, "status": "processing", "customer_id": 7, "total": "1000.00", "currency": "MXN", "refunds": []fields{}, "date_paid_gmt": now, "date_created_gmt": now,
		"payment_method": "stripe", "transaction_id": "ch_" + id, "line_items": []fields{{"sku": "MUG", "quantity": 5, "product_id": 1, "variation_id": 0}}}
}

func priceSet(pesos int) fields {
	return fields{"presentment_money": fields{"amount": fmt.Sprint(pesos, ".00"), "currency_code": "MXN"}}
}

// wooRefunds has WooCommerce tell of all refunds of an order so far.
func (s *oldShop) wooRefunds(order string, pesos ...int) {
	s.t.Helper()
	var all []fields
	for i, n := range pesos {
		all = append([]fields{{"id": fmt.Sprint(order[strings.Index(order, "/")+1:], "-", i+1), "reason": "", "total": fmt.Sprint(-n, ".00")}}, all...)
	}
	s.web(order, fields{"refunds": all})
}

// shopifyRefund has Shopify tell of an order's only refund.
func (s *oldShop) shopifyRefund(order, status string, pesos int) {
	s.t.Helper()
	id := order[strings.Index(order, "/")+1:]
	s.web(order, fields{"financial_status": status, "refunds": []fields{{"id": id + "-r", "transactions": []fields{
		{"id": id + "-t", "kind": "refund", "status": "success", "amount": fmt.Sprint(pesos, ".00"), "currency": "MXN"}}}}})
}
