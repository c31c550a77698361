//go:build integration

package bench

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
)

// benchedShop is the web shop of proof sources without its API.
const benchedShop = `[[source]]
name        = "shop"
preset      = "shopify"
secret-file = "webhook-secret"
credit      = false
`

// newBenchShop starts a server without a relay, whose orders are a web shop's webhooks.
func newBenchShop(b *testing.B, exe string) *benchServer {
	p := shoptest.OnFile(b, exe)
	for name, text := range map[string]string{"test.toml": benchedShop, "webhook-secret": prove.HookSecret} {
		must(0, os.WriteFile(filepath.Join(p.Dir, name), []byte(text), 0o600))(b)
	}
	s := newBenchServer(b, p, "--no-relay")
	s.load.request, s.load.wants = webRequest(time.Now().Add(time.Minute).Format(time.RFC3339)), `"received"`
	return s
}

// webRequest is the request of a web shop's paid order with three lines, signed as Shopify does.
func webRequest(paidAt string) func(i int) []byte {
	return func(i int) []byte {
		line := `{"id":%d,"sku":"%s","quantity":%d,"current_quantity":%[3]d,"variant_id":808950810,"product_id":632910392,"price":"199.00","title":"Coffee"}`
		lines := fmt.Sprintf(line, 1, "CF-ARA-500", 12) + "," + fmt.Sprintf(line, 2, "CF-ROB-250", 2) + "," + fmt.Sprintf(line, 3, "MOL-01", 1)
		body := fmt.Sprintf(`{"id":%d,"financial_status":"paid","test":false,"cancelled_at":null,"created_at":%q,"processed_at":%[2]q,"customer":{"id":7,"email":"a@shop.example"},`+
			`"total_price_set":{"presentment_money":{"amount":"2154.00","currency_code":"MXN"}},"payment_gateway_names":["cards"],"refunds":[],"line_items":[%s]}`, i, paidAt, lines)
		mac := hmac.New(sha256.New, []byte(prove.HookSecret))
		mac.Write([]byte(body))
		return fmt.Appendf(nil, "POST /webhooks/shop/orders HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nX-Shopify-Topic: orders/paid\r\nX-Shopify-Webhook-Id: %d\r\n"+
			"X-Shopify-Hmac-SHA256: %s\r\nContent-Length: %d\r\n\r\n%s", i, base64.StdEncoding.EncodeToString(mac.Sum(nil)), len(body), body)
	}
}

// How fast a web shop's webhooks are answered, and how soon after the first one all are decided.
func BenchmarkWebhooks(b *testing.B) {
	for _, l := range benchLoads {
		b.Run(fmt.Sprint(l.senders), func(b *testing.B) {
			inTurns(b, 7, func(exe string) turn {
				s, n := newBenchShop(b, exe), scaled(2*l.burst)
				return func() []figure {
					began := time.Now()
					t, rate := s.send(l.senders, n)
					awaitRow(b, s.sql, 5*time.Millisecond, `SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM deliveries WHERE state = 'waiting')`)
					return []figure{{"webhooks acknowledged per second, " + l.name, rate}, {"p99 latency of webhooks, " + l.name + ", ms", t.at(0.99)},
						{"max latency of webhooks, " + l.name + ", ms", t.at(1)}, {"webhooks decided per second, " + l.name, float64(n) / time.Since(began).Seconds()}}
				}
			})
		})
	}
	b.Run("lone", func(b *testing.B) {
		inTurns(b, 3, func(exe string) turn {
			s := newBenchShop(b, exe)
			send := s.sender()
			return func() []figure {
				var decided []float64
				for range scaled(50) {
					time.Sleep(lonePause)
					began := send()
					awaitRow(b, s.sql, lookEvery, `SELECT 1 FROM orders WHERE order_id = $1`, fmt.Sprint("shop/", s.sent-1))
					decided = append(decided, ms(time.Since(began)))
				}
				return []figure{{"latency from an isolated webhook to its decision, ms", median(decided)}}
			}
		})
	})
}
