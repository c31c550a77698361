//go:build integration

package bench

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
)

// How fast one relay process carries out 30,000 simulated tickets, its start and its log included.
func BenchmarkDrain(b *testing.B) {
	n := max(prove.Portion, scaled(30_000))
	inTurns(b, 9, func(exe string) turn {
		return func() []figure {
			p := shoptest.OnFile(b, exe)
			must(0, p.MakeFile(b.Context()))(b)
			must(0, prove.PutBurst(b.Context(), p, n))(b)
			return []figure{{"simulated tickets per second", float64(n) / drainAll(b, p, n).Seconds()}}
		}
	})
}

// How fast refunds go to a gateway that takes 5 ms for each, by the preset for Stripe and without a limit of rate.
func BenchmarkRemote(b *testing.B) {
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // a broken request shows in the ledger
		time.Sleep(5 * time.Millisecond)
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"id":%q,"object":"refund","status":"succeeded"}`, r.Header.Get("Idempotency-Key"))
	}))
	defer gateway.Close()
	settings := stripeSettings(b, gateway.URL)
	for _, l := range []struct{ connections, refunds int }{{4, scaled(500)}, {64, scaled(2000)}} {
		inTurns(b, 3, func(exe string) turn {
			return func() []figure {
				p := shoptest.OnFile(b, exe)
				must(0, p.MakeFile(b.Context()))(b)
				must(0, p.ExecOutside(b.Context(), strings.Replace(e2etest.ManyRefunds(l.refunds), `"MXN"`, `"MXN","refs":{"payment":"pi_1"}`, 1), int64(l.refunds)))(b)
				drainAll(b, p, l.refunds, "--config", settings, "--refund-rate", "0", "--refund-concurrency", strconv.Itoa(l.connections))
				client := must(harness.OpenOutside(p.File))(b) // the store would not open an older build's file
				spent := must(client.Answer(b.Context(), `SELECT (max(ended_at) - min(begun_at)) / 1000.0 FROM attempts;`))(b)
				must(0, client.Close())(b)
				return []figure{{fmt.Sprintf("refunds per second to a gateway, %d connections", l.connections), float64(l.refunds) / must(strconv.ParseFloat(spent, 64))(b)}}
			}
		})
	}
}

// stripeSettings writes the settings of a shop that refunds by the preset for Stripe, and returns their path.
func stripeSettings(b *testing.B, url string) string {
	dir := b.TempDir()
	for name, text := range map[string]string{"token": "sk_test_1", "stripe.toml": "[refund]\npreset = 'stripe'\ntoken-file = 'token'\nurl = '" + url + "'"} {
		must(0, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))(b)
	}
	return filepath.Join(dir, "stripe.toml")
}

// What the refund of an order costs, from its webhook to its ledger row: unlike a ticket without an order, it has a book,
// a read of the payment's list and the gate. The gateway answers at once, so that the time is the program's.
func BenchmarkRefunds(b *testing.B) {
	var lists, sends atomic.Int64
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // a broken request shows in the ledger
		w.Header().Set("Content-Type", "application/json")
		if r.Method == http.MethodGet {
			lists.Add(1)
			fmt.Fprint(w, `{"object":"list","data":[],"has_more":false}`)
			return
		}
		fmt.Fprintf(w, `{"id":"re_%d","object":"refund","status":"succeeded"}`, sends.Add(1))
	}))
	defer gateway.Close()
	settings := stripeSettings(b, gateway.URL)
	const senders = 4
	n := scaled(256)
	inTurns(b, 15, func(exe string) turn {
		s := newBenchServer(b, shoptest.OnFile(b, exe), "--config", settings, "--refund-rate", "0")
		must(0, s.Client.Credit(b.Context(), s.server.URL, "CUS-8", "0"))(b)
		s.load.request, s.load.wants = refundedOrderRequest, `"decision":"refund"`
		return func() []figure {
			lists.Store(0)
			sentBefore, processor, began := sends.Load(), processorMs(b, s.server.PID), time.Now()
			s.send(senders, n)
			awaitDone(b, s.sql, s.sent)
			spent := time.Since(began)
			s.awaitIndex()
			sent := sends.Load() - sentBefore
			if sent != int64(n) || lists.Load() < sent {
				b.Fatalf("%d refunds made %d sends and %d reads of a list", n, sent, lists.Load())
			}
			return []figure{{"orders refunded at a gateway per second", float64(n) / spent.Seconds()},
				{"CPU time per refunded order, ms", (processorMs(b, s.server.PID) - processor) / float64(n)}}
		}
	})
}

// refundedOrderRequest is the request of a paid order whose customer has a limit of 0, so that it is refunded.
func refundedOrderRequest(i int) []byte {
	body := fmt.Sprintf(`{"event_id":"EVT-%d","order_id":"ORD-%[1]d","customer_id":"CUS-8","amount":"300.00","currency":"MXN",`+
		`"refs":{"payment":"pi_%[1]d","gateway":"stripe"},"line_items":[{"sku":"CF-ARA-500","quantity":2}]}`, i)
	return fmt.Appendf(nil, "POST /webhooks/orders HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}

// drainAll returns how long a relay takes for the n tickets of a file. Each must be done once afterwards.
func drainAll(b *testing.B, p *prove.Proof, n int, args ...string) time.Duration {
	client := must(harness.OpenOutside(p.File))(b)
	began := time.Now()
	relay := must(p.Relay("relay", "", args...))(b)
	awaitDone(b, client, n)
	spent := time.Since(began)
	awaitRow(b, client, time.Second, `SELECT 1 WHERE (SELECT count(*) FROM outbox AS o JOIN ledger AS l ON l.effect_key = o.idempotency_key WHERE o.status = 'done') = $1`, n)
	must(0, client.Close())(b)
	must(0, p.EndAll(b.Context(), relay))(b)
	if p.Exe == e2etest.BuiltProgram(b) { // another build's file may have another schema
		p.Invariants(b.Context())
	}
	if !p.OK() {
		b.Fatal("not every ticket is done once")
	}
	return spent
}
