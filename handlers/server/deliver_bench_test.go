package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/source"
)

const benchedLines = `"line_items":[{"sku":"CF-ARA-500","quantity":12},{"sku":"CF-ROB-250","quantity":2},{"sku":"MOL-01","quantity":1}]`

// benchedShop takes orders as Shopify sends them, unsigned, since signatures have a benchmark of their own.
func benchedShop(b *testing.B) *rig {
	b.Helper()
	no := false
	c, err := source.Config{Name: "shop", Preset: "shopify", Signature: "none", Credit: &no}.Merged()
	if err != nil {
		b.Fatal(err)
	}
	s, err := inbox.OpenSource(c, nil)
	if err != nil {
		b.Fatal(err)
	}
	r := newClosedRig(b, func(o *Options) { o.Sources, o.Log = []*inbox.Source{s}, nil })
	if err := r.srv.Inbox().Start(b.Context()); err != nil {
		b.Fatal(err)
	}
	return r
}

// postMany has the server answer as many orders at once as there are connections on a busy day.
func postMany(b *testing.B, r *rig, path, answer string, bodies []string) {
	b.Helper()
	post := func(body string) error {
		w, req := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, path, strings.NewReader(body))
		req.Host, req.RemoteAddr = "127.0.0.1", "127.0.0.1:1" // nobody else may leave signatures out
		req.Header.Set("Content-Type", "application/json")
		r.srv.ServeHTTP(w, req)
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), answer) {
			return fmt.Errorf("answered %d %s", w.Code, w.Body)
		}
		return nil
	}
	var all errgroup.Group
	all.SetLimit(64)
	for _, body := range bodies {
		all.Go(func() error { return post(body) })
	}
	if err := all.Wait(); err != nil {
		b.Fatal(err)
	}
}

// The cost of an order of three lines from a shop's own system: its answer, and its decision later. Beside it one that
// /webhooks/orders decides before it answers. All without the network, 64 at once.
func BenchmarkDeliveries(b *testing.B) {
	r, plain := benchedShop(b), newClosedRig(b, func(o *Options) { o.Log = nil })
	paid := time.Now().Add(time.Hour).Format(time.RFC3339)
	var answers, decisions, beside time.Duration
	n := 0
	for b.Loop() {
		var shopify, own []string
		for range 512 {
			n++
			shopify = append(shopify, fmt.Sprintf(`{"id":%d,"financial_status":"paid","processed_at":%q,"customer":{"id":7},"total_price_set":{"presentment_money":{"amount":"2154.00","currency_code":"MXN"}},%s}`, n, paid, benchedLines))
			own = append(own, fmt.Sprintf(`{"event_id":"E-%d","order_id":"O-%[1]d","customer_id":"CUS-7","amount":2154.00,"currency":"MXN",%s}`, n, benchedLines))
		}
		began := time.Now()
		postMany(b, plain, "/webhooks/orders", "accepted", own)
		orders := time.Now()
		postMany(b, r, "/webhooks/shop/orders", statusReceived, shopify)
		accepted := time.Now()
		r.settle()
		beside, answers, decisions = beside+orders.Sub(began), answers+accepted.Sub(orders), decisions+time.Since(accepted)
	}
	for unit, d := range map[string]time.Duration{"µs/answer": answers, "µs/decision": decisions, "µs/beside": beside} {
		b.ReportMetric(float64(d.Microseconds())/float64(n), unit)
	}
	b.ReportMetric(0, "ns/op")
}

// How many webhooks a second 64 senders get acknowledged by a shop's source and by one with tickets, in turns. Both check Stripe's
// signature, and both lanes run. There is no network and no relay. "decided" also waits for the shop's lane to catch up.
func BenchmarkTicketWebhooks(b *testing.B) {
	const perTurn = 2048
	preset, err := source.Config{Name: "shop", Preset: "shopify", Credit: new(false)}.Merged()
	if err != nil {
		b.Fatal(err)
	}
	shop, hooks := runningRig(b, signedByStripe(b, preset)), runningRig(b, ticketSource(b, signalMap))
	paid := time.Now().Add(time.Hour).Format(time.RFC3339)
	var shopTook, decidedTook, hooksTook time.Duration
	n := 0
	for b.Loop() {
		var orders, payments []*http.Request
		for range perTurn {
			n++
			order := fmt.Sprintf(`{"id":%d,"financial_status":"paid","processed_at":%q,"customer":{"id":7},`+
				`"total_price_set":{"presentment_money":{"amount":"2154.00","currency_code":"MXN"}},%s}`, n, paid, benchedLines)
			orders = append(orders, stripeRequest("/webhooks/shop/orders", order, stripeSecret, time.Now()))
			payment := paymentEvent(fmt.Sprint("evt_", n), fmt.Sprint("pi_", n), 2154)
			payments = append(payments, stripeRequest("/webhooks/stripe", payment, stripeSecret, time.Now()))
		}
		began := time.Now()
		shopTook += acknowledgeAll(b, shop, orders)
		for shop.count(`SELECT count(*) FROM deliveries WHERE source = 'shop' AND state = 'waiting'`) > 0 {
			time.Sleep(10 * time.Millisecond)
		}
		decidedTook += time.Since(began)
		hooksTook += acknowledgeAll(b, hooks, payments)
	}
	added := hooks.count(`SELECT count(*) FROM outbox`)
	if added != int64(n) {
		b.Fatalf("%d tickets for %d webhooks", added, n)
	}
	b.ReportMetric(float64(n)/shopTook.Seconds(), "shop/s")
	b.ReportMetric(float64(n)/decidedTook.Seconds(), "shop-decided/s")
	b.ReportMetric(float64(n)/hooksTook.Seconds(), "tickets/s")
	b.ReportMetric(decidedTook.Seconds()/hooksTook.Seconds(), "ratio") // a source with tickets decides before it responds
	b.ReportMetric(0, "ns/op")
}

// runningRig has an inbox that runs, with a server's marks.
func runningRig(b *testing.B, s *inbox.Source) *rig {
	b.Helper()
	r := newClosedRig(b, func(o *Options) {
		holder, err := o.DB.NewHolder(b.Context(), 1)
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = holder.Close() })
		o.Sources, o.Marks, o.Log = []*inbox.Source{s}, holder, nil
	})
	if err := r.srv.Inbox().Start(b.Context()); err != nil {
		b.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { r.srv.Inbox().Run(b.Context()) })
	b.Cleanup(running.Wait)
	return r
}

func acknowledgeAll(b *testing.B, r *rig, requests []*http.Request) time.Duration {
	b.Helper()
	began := time.Now()
	var senders errgroup.Group
	senders.SetLimit(64)
	for _, req := range requests {
		senders.Go(func() error {
			a := r.serve(req)
			if a.status != http.StatusOK {
				return fmt.Errorf("answered %d %s", a.status, a.body)
			}
			return nil
		})
	}
	if err := senders.Wait(); err != nil {
		b.Fatal(err)
	}
	return time.Since(began)
}
