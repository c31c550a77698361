package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// The time that the gateway of BenchmarkRemote takes for a refund.
const gatewayTakes = 5 * time.Millisecond

func answerGateway(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	time.Sleep(gatewayTakes)
	w.Header().Set("Content-Type", "application/json")
	_, _ = io.WriteString(w, `{"id":"`+r.Header.Get("Idempotency-Key")+`","object":"refund","status":"succeeded"}`)
}

// Refunds a second to a gateway that takes 5 ms for each, without a limit of rate, each with the row of its attempt on
// disk before a byte leaves: by flags, by the preset for Stripe, and by a bare client that writes nothing down, in turns.
// The time runs from the first row of an attempt to the last answer that was written down.
func BenchmarkRemote(b *testing.B) {
	addr, dir := beside(b, "gateway"), b.TempDir()
	for name, text := range map[string]string{"token": "sk_test_1", "stripe.toml": "[refund]\npreset = 'stripe'\ntoken-file = 'token'\nurl = 'http://" + addr + "'"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
	}
	bare := load{addr: addr, request: refundRequest, wants: `{"id":"refund:`}
	for _, connections := range []int{4, 64} {
		n := min(20_000, 1000*connections)
		if testing.Short() {
			n /= 4
		}
		b.Run(fmt.Sprint("connections=", connections), func(b *testing.B) {
			figures := map[string][]float64{}
			for range b.N * min(3, rounds()) {
				flags := drainedTo(b, n, connections, "--refund-url", "http://"+addr+"/refunds")
				preset := drainedTo(b, n, connections, "--config", filepath.Join(dir, "stripe.toml"))
				_, took, err := bare.closed(b.Context(), connections, 0, n)
				if err != nil {
					b.Fatal(err)
				}
				for unit, value := range map[string]float64{"tickets/s": flags, "preset/s": preset, "preset/flags": preset / flags, "/ceiling": flags * took.Seconds() / float64(n)} {
					figures[unit] = append(figures[unit], value)
				}
			}
			for unit, values := range figures {
				b.ReportMetric(median(values), unit)
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// drainedTo is how many of n refunds a second a relay of its own, with a file of its own, brings to a gateway.
func drainedTo(b *testing.B, n, connections int, target ...string) float64 {
	b.Helper()
	p := onFile(b, builtProgram(b))
	if err := p.endAll(b.Context(), must(p.serve("", "--no-relay"))(b)); err != nil {
		b.Fatal(err)
	}
	if err := p.execOutside(b.Context(), strings.Replace(manyRefunds(n), `"MXN"`, `"MXN","refs":{"payment":"pi_1"}`, 1), int64(n)); err != nil {
		b.Fatal(err)
	}
	r := must(p.relay("relay", "", append(target, "--refund-rate", "0", "--refund-concurrency", strconv.Itoa(connections))...))(b)
	if err := p.untilDrained(b.Context()); err != nil {
		b.Fatal(err)
	}
	if err := p.endAll(b.Context(), r); err != nil {
		b.Fatal(err)
	}
	p.ask(b.Context(), `SELECT count(*) FROM ledger WHERE how = 'remote';`, strconv.Itoa(n))
	p.invariants(b.Context())
	if !p.ok() {
		b.Fatal("not every refund went out once")
	}
	took := must(p.query(b.Context(), `SELECT max(ended_at) - min(begun_at) FROM attempts;`))(b)
	ms := must(strconv.ParseFloat(took, 64))(b)
	return float64(n) / ms * 1000
}

// refundRequest is what the relay sends for the refund of the i-th order.
func refundRequest(i int) []byte {
	key := "refund:ORD-" + strconv.Itoa(i)
	body := fmt.Sprintf(`{"order_id":"ORD-%d","effect_type":"refund","effect_key":%q,"amount":2154.00,"currency":"MXN"}`, i, key)
	return fmt.Appendf(nil, "POST /refunds HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: application/json\r\nUser-Agent: comanda\r\nContent-Type: application/json\r\n"+
		"Idempotency-Key: %s\r\nContent-Length: %d\r\n\r\n%s", key, len(body), body)
}
