package cli

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/handlers/settings"
	"comanda/store/outbox"
)

const testSource = `[[source]]
name = "shop"
signature = "shopify"
secret-file = "shop.secret"
unknown = "review"
headers = ["X-Topic"]
map = '''
if $headers["x-topic"] == "news" then skip("news") elif .id == null then error("no id")
else {order_id: .id, customer_id: "7", amount, currency: "USD", deposit, total, refunds, line_items: [{sku: "A", quantity: "2"}]} end'''
[[source]]
name = "till"
signature = "none"
credit = false
ask = '"/orders/" + .id'
map = '$asked | {order_id: .id, customer_id: null, amount: "1.00", currency: "USD", line_items: []}'
url = "https://till.example"
token-file = "shop.secret"
[[source]]
name = "woo"
preset = "woocommerce"
secret-file = "shop.secret"
[[source]]
name = "n8n"
preset = "comanda"
secret-file = "shop.secret"
`

func testBench(t *testing.T) (b *bench, args func(string, ...string) []string) {
	t.Helper()
	dir := folder(t, "shop.toml", testSource+"[refund]\nurl = \"https://gateway.example\"\n")
	if err := os.WriteFile(filepath.Join(dir, "shop.secret"), []byte("a-secret-of-the-shop"), 0o600); err != nil {
		t.Fatal(err)
	}
	b = newBench()
	b.program.Preview = func(_ context.Context, to settings.TargetConfig, _ outbox.Outgoing) ([]byte, error) {
		return []byte("POST " + to.URL + " HTTP/1.1\r\nA: b\r\n\r\n{}"), nil
	}
	return b, func(name string, more ...string) []string {
		return append([]string{"source", "test", name, "--config", filepath.Join(dir, "shop.toml")}, more...)
	}
}

func TestSourceTest(t *testing.T) {
	const body = `{"id":"O1","amount":"5.00"}`
	h := hmac.New(sha256.New, []byte("a-secret-of-the-shop"))
	h.Write([]byte(body))
	signed := "X-Shopify-Hmac-SHA256: " + base64.StdEncoding.EncodeToString(h.Sum(nil))
	b, args := testBench(t)
	asked := filepath.Join(folder(t, "asked.json", `{"id":"T1"}`), "asked.json")
	for _, c := range []struct {
		body string
		args []string
		code int
		says []string
	}{
		{body, args("shop"), 0, []string{"signature  not checked: ", "shop/O1  customer shop/7  5.00 USD  2 × A", "no credit  POST https://gateway.example HTTP/1.1\n           A: b\n", "credit     nothing goes out: no [inventory]", "need attention", "\nnothing was sent\n"}},
		{body, args("shop", "--header", signed), 0, []string{"signature  good"}},
		{signed + "\n\n" + body, args("shop"), 0, []string{"signature  good"}},
		{body + " ", args("shop", "--header", signed), 0, []string{"signature  WRONG"}},
		{body, args("shop", "--header", "x-topic: news"), 0, []string{"skipped    news"}},
		{`{"id":"O1","amount":"5.00","deposit":"2","total":"4","refunds":[{"id":9,"key":"K","is":"done","amount":"1","line_items":[{"sku":"A","quantity":1}]},{"amount":"0.5"},{"gateway_id":"re_1"}]}`,
			args("shop"), 0, []string{"deposit    2.00 USD are paid, and 3.00 are on credit\n", "total      the order now costs 4.00 USD\n",
				"refund     1.00 USD  done, says the shop  the shop's id 9  comanda's key K  1 × A\n", "refunds    1.50 USD in all, without ids\n",
				"refund     an unreadable amount of USD  done, says the gateway  the gateway's id re_1\n"}},
		{`{"id":7,"status":"cancelled","currency":"USD","line_items":[],"refunds":[{"id":9,"total":"-1.00"}]}`, args("woo"), 0,
			[]string{"GET /wp-json/wc/v3/orders/7/refunds", "read without its answer", "gone       woo/7: cancelled", "refund     1.00 USD  reported", "what is left needs attention"}},
		{`{}`, args("shop"), 1, nil},
		{`{"id":"T1"}`, args("till"), 1, []string{"GET https://till.example/orders/T1"}},
		{`{"id":"T1"}`, args("till", "--asked", asked), 0, []string{"signature  none", "order      till/T1", "accepted   nothing goes out"}},
		{`{"event_id":"E1","order_id":"O1","customer_id":"7","amount":"5.00","currency":"USD","line_items":[{"sku":"A","quantity":2}]}`,
			args("n8n"), 0, []string{"order      n8n/O1  customer 7  5.00 USD  2 × A"}},
		{body, args("n8n"), 1, nil},
		{body, args("nobody"), 2, nil},
		{body, args("shop", "--header", "x"), 2, nil},
		{strings.Repeat(" ", mostBody+1), args("shop"), 2, nil},
	} {
		b.program.Stdin = strings.NewReader(c.body)
		if code := b.run(c.args...); code != c.code {
			t.Errorf("%.30s %q exits %d instead of %d: %s", c.body, c.args, code, c.code, b.err.String())
		}
		for _, says := range c.says {
			if !strings.Contains(b.out.String(), says) {
				t.Errorf("%.30s %q does not say %q:\n%s%s", c.body, c.args, says, b.out.String(), b.err.String())
			}
		}
	}
}
