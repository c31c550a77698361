//go:build integration

package browser

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
)

// newcomer is an owner with a phone in Spanish, who counts each field that is filled in and each tap.
type newcomer struct {
	*cashier
	moves int
}

var ownersPhone = screen{"owner", 390, 844, "light", "es-MX"}

// newNewcomer opens the first page of the server at base.
func newNewcomer(t *testing.T, b *browser, base string) *newcomer {
	n := &newcomer{cashier: &cashier{browser: b, t: t, base: base}}
	n.sitAt(ownersPhone)
	n.must(t, emulation.SetTimezoneOverride("America/Mexico_City"))
	n.open(t, base+"/")
	return n
}

func (n *newcomer) touch(selector, text string) {
	n.t.Helper()
	n.moves++
	n.tap(selector, text)
}

// fill takes pairs of a visible field's name and its text.
func (n *newcomer) fill(pairs ...string) {
	n.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		n.moves++
		n.must(n.t, chromedp.SendKeys(fmt.Sprintf("main [name=%q]", pairs[i]), pairs[i+1], chromedp.ByQuery))
	}
}

// arrives waits for the page with a heading, and checks how it looks.
func (n *newcomer) arrives(heading, name string) {
	n.t.Helper()
	n.sees("h1", heading)
	n.until(n.t, "the whole page", `document.readyState === "complete"`)
	n.looksRight(n.t, ownersPhone, name)
}

// begins takes a way of the welcome page, and makes the first user. The shop's name may be "".
func (n *newcomer) begins(way, shop string) {
	n.t.Helper()
	n.arrives("bienvenida", "welcome")
	n.moves = 0
	n.touch(".ways a", way)
	n.arrives("Su usuario", "owner")
	n.until(n.t, "the browser's proposals", `["region", "zone", "currency"].map(name => document.querySelector("main form").elements[name].value).join() === "es-MX,America/Mexico_City,MXN"`)
	n.fill("name", "Ana", "password", e2etest.NewcomersPassword, "again", e2etest.NewcomersPassword)
	if shop != "" {
		n.fill("shop", shop)
	}
	n.touch("main button", "Crear")
	n.sees("#flash", "Ya entró como ana")
}

func (n *newcomer) tookAtMost(most int, to string) {
	n.t.Helper()
	n.t.Logf("%d fields and taps to %s", n.moves, to)
	if n.moves > most {
		n.t.Errorf("that is more than %d", most)
	}
}

// sellsFirstArticle goes from the welcome page to the first sale.
func (n *newcomer) sellsFirstArticle() {
	n.t.Helper()
	n.begins("Vender en este mostrador", "La Esquina")
	n.arrives("su primer artículo", "first-article")
	n.fill("name", "Café de olla", "price", "35")
	n.touch("main button.primary", "")
	n.touch("dialog button.primary", "") // the till's proposed name
	n.touch("#tiles button", "Café de olla")
	n.touch("#offer-float button", "Sin fondo")
	n.hasTotal("35.00", 1)
	n.touch("#pay", "")
	n.sees("#payment")
	n.touch("button.primary", "")
	n.sees("#last", "Venta")
	n.tookAtMost(14, "the first sale")
}

func TestFirstSaleFromTheWelcomePage(t *testing.T) {
	t.Parallel()
	b, p := newBrowser(t), shoptest.OnMigrated(t)
	n := newNewcomer(t, b, must(p.Serve(""))(t).URL)
	n.sellsFirstArticle()
	n.open(t, n.base+"/")
	n.sees("main", "35.00", "Falta por configurar", "respaldo", "Reciba alertas")
	n.until(t, "a list that does not repeat the warning on backups", `document.querySelectorAll("#left li").length === 1`)
	n.looksRight(t, ownersPhone, "left")
	n.touch("#left li:last-child button", "No hace falta")
	n.sees("#flash", "Ya no está en la lista")
	n.until(t, "a shorter list", `document.querySelectorAll("#left li").length === 0`)
	n.stayedHome(t, n.base)
}

// standInShopify gives a token for the client secret shpss_1. It lists one order once the source in file has gone live.
// The list may be read at any time, and an order that is found during the trial would be held.
func standInShopify(t *testing.T, file string) string {
	isLive := func() bool {
		live, err := prove.AskOnce(file, `SELECT count(live_at) FROM sources`)
		if err != nil {
			t.Error(err)
		}
		return live == "1"
	}
	shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		answer := `{"orders":[],"disputes":[],"data":{}}`
		w.Header().Set("Content-Type", "application/json")
		_, secret, _ := r.BasicAuth()
		switch {
		case r.URL.Path == "/admin/oauth/access_token" && (secret == "shpss_1" || strings.Contains(string(body), "shpss_1")):
			answer = `{"access_token":"shpat_1","expires_in":86399}`
		case r.Header.Get("X-Shopify-Access-Token") != "shpat_1":
			w.WriteHeader(http.StatusUnauthorized)
		case strings.HasSuffix(r.URL.Path, "/orders.json") && isLive():
			answer = fmt.Sprintf(`{"orders":[{"id":7,"name":"#1001","financial_status":"paid","processed_at":%q,"customer":{"id":1,"first_name":"Lupe"},
				"total_price_set":{"presentment_money":{"amount":"258.00","currency_code":"MXN"}},"line_items":[{"sku":"CAFE","quantity":2}]}]}`,
				time.Now().Add(time.Second).Format(time.RFC3339))
		}
		_, _ = io.WriteString(w, answer)
	}))
	t.Cleanup(shop.Close)
	return shop.URL
}

// The count includes the gateway, the question about the stock, the limit and the end of the trial, so the order is a decided one.
func TestFirstOrderFromTheWelcomePage(t *testing.T) {
	t.Parallel()
	b, p := newBrowser(t), shoptest.OnMigrated(t)
	shop := standInShopify(t, p.File)
	n := newNewcomer(t, b, must(p.Serve(""))(t).URL)
	n.begins("Conectar mi tienda en línea", "")
	n.arrives("Conecte su tienda", "shops")
	n.touch(".ways a", "Shopify")
	n.sees("h2", "Shopify")
	n.arrives("Conecte su tienda", "shop")
	n.fill("url", shop, "client-id", "id", "client", "shpss_1", "yours", e2etest.NewcomersPassword)
	n.touch("#f-unknown label", "Aceptarlos dentro del límite")
	n.touch("main button.primary", "")
	n.arrives("Conecte su pasarela", "gateway")
	n.sees("#flash", "La prueba funcionó", "ya llegan solos")
	n.fill("yours", e2etest.NewcomersPassword)
	n.touch("main button.primary", "")
	n.arrives("quién lleva las existencias", "stock")
	n.touch("#later", "") // a shop without a counter needs no answer for its first order
	n.arrives("tope", "limit")
	n.fill("amount", "5,000", "yours", e2etest.NewcomersPassword)
	n.touch("main button.primary", "")
	n.arrives("Termine la prueba", "trial")
	n.sees("#flash", "5,000.00")
	n.fill("yours", e2etest.NewcomersPassword)
	n.touch("main button.primary", "")
	n.arrives("respaldo", "backups")
	n.touch("nav a", "Pedidos")
	n.sees("main", "#1001", "Lupe", "258.00")
	n.tookAtMost(21, "the first order")
	if decided := must(p.Query(t.Context(), `SELECT count(*) FROM orders`))(t); decided != "1" {
		t.Errorf("%s orders were decided", decided)
	}
	n.open(t, n.base+"/welcome/alerts")
	n.arrives("Reciba alertas", "alerts")
	n.stayedHome(t, n.base)
}
