//go:build integration

package browser

import (
	"fmt"
	"html/template"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
)

// tillPage sends an order at the press of its button, by the manual's script, and shows the last answer.
var tillPage = template.Must(template.New("").Parse(`<!doctype html><title>till</title><button id="sell">sell</button><p id="says"></p>
<script>{{.Script}}
const send = till({{.Address}}, {{.Token}}, (order, answer, done) => { says.textContent = order.order_id + ' ' + answer.status + ' ' + done })
sell.onclick = () => send({ order_id: 'TILL-1', customer_id: 'CUS-7', amount: '2154.00', currency: 'MXN', line_items: [{ sku: 'CF-ARA-500', quantity: 12 }] })
</script>`))

// An order from a till's own page arrives once, though the server is killed before it answers and the page is loaded
// again meanwhile. Orders need a signature here, and the page has none.
func TestTillInABrowser(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	token, errs, code := e2etest.Run(t, nil, p.Exe, "token", "add", "till", "--role", "send", "--db", p.File)
	if code != 0 {
		t.Fatalf("token add exits %d: %s", code, errs)
	}
	secret := filepath.Join(t.TempDir(), "shop.secret")
	if err := os.WriteFile(secret, []byte("whsec_"+strings.Repeat("A", 43)+"=\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	script := string(must(os.ReadFile("../../handlers/manual/till.js"))(t))
	var address string
	page := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fill := map[string]any{"Script": template.JS(script), "Address": address, "Token": strings.TrimSpace(token)}
		if err := tillPage.Execute(w, fill); err != nil {
			t.Error(err)
		}
	}))
	defer page.Close()
	settings := []string{"--allow-origin", page.URL, "--webhook-secret-file", secret}
	s := must(p.Serve("triage.after_commit", settings...))(t)
	address = s.URL + "/webhooks/orders"

	b.must(t, chromedp.Navigate(page.URL), chromedp.Click("#sell"))
	if err := s.WaitKilled(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.until(t, "a try without an answer", `says.textContent == 'TILL-1 0 false'`)
	b.must(t, chromedp.Reload())
	must(p.Serve("", append(settings, "--addr", strings.TrimPrefix(s.URL, "http://"))...))(t)
	b.until(t, "the answer", `says.textContent == 'TILL-1 duplicate true'`)
	var left int
	b.eval(t, `localStorage.length`, &left)
	if left != 0 {
		t.Errorf("%d orders are left in the browser", left)
	}
	for _, table := range []string{"events", "orders", "outbox"} {
		if n := must(p.Query(t.Context(), fmt.Sprintf(`SELECT count(*) FROM %s`, table)))(t); n != "1" {
			t.Errorf("%s holds %s rows", table, n)
		}
	}
}
