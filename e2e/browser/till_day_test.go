//go:build integration

package browser

import (
	"fmt"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
)

// The barcodes of the day's articles.
const milkCode, breadCode, coffeeCode, unknownCode = "7501055300075", "7501000111206", "036000291452", "7509999999994"

// The day's users: one with the role operate, and one with the role cashier.
const owner, clerk, tillPassword = "ana", "eva", "a long day at the till"

// tillDay is a shop with one box, and a cashier whose browser reaches it by plain http under a network name.
type tillDay struct {
	*cashier
	shop   *prove.Proof
	server *harness.Child
}

// A day at the till, in Spanish, by keyboard and by touch. The owner only receives goods, adds an article and sets the
// rounding. Each scene says what it adds to the drawer; the closing expects the sum to the cent, and the shelves hold
// what was not sold.
func TestADayAtTheTill(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	for _, scene := range []func(){
		d.receiveGoods,
		d.putFloat,        // 500.00
		d.threeScans,      // 130.40
		d.unrulyScanner,   // 114.00
		d.priceChanges,    // by card
		d.twoTabs,         // 28.50
		d.killInMidSale,   // 45.50
		d.onAccount,       // 100.00
		d.byTouch,         // 77.00
		d.payDebt,         // 50.00
		d.takeBack,        // -65.70
		d.cashForWebOrder, // -40.00
		d.closeDrawer,     // -35.50, and 23.00 for a rounded sale
		d.restoredCart,
		d.notNow,
		d.overdueSales,
		d.overdueClosing,
		d.floatIsOffered,
		d.gramsForKilos,
		d.newCustomers,
		d.departments,
		d.twoWarnings,
		d.scanToLine,
	} {
		scene()
	}
	d.stayedHome(t, d.base)
}

func openTillDay(t *testing.T, serveFlags ...string) *tillDay {
	d := &tillDay{cashier: &cashier{browser: newBrowser(t), t: t}, shop: shoptest.OnFile(t, e2etest.BuiltProgram(t))}
	d.server = must(d.shop.Serve("", append(serveFlags, "--host", e2etest.NetworkName)...))(t)
	d.base = strings.Replace(d.server.URL, "127.0.0.1", e2etest.NetworkName, 1)
	for sku, article := range map[string]string{
		"LECHE": `"name":"Leche entera 1 L","price":"28.50","barcodes":["` + milkCode + `"]`,
		"PAN":   `"name":"Pan de caja","price":"45.50","barcodes":["` + breadCode + `"]`,
		"CAFE":  `"name":"Café molido 250 g","price":"56.40","tax_rate":"16","barcodes":["` + coffeeCode + `"]`,
		"JIT":   `"name":"Jitomate","price":"32.00","unit":"kilo","department":"Frutas y verduras"`,
		"FLOR":  `"name":"Flores <b>del día</b>"`,
		"200":   `"name":"Bolillo","price":"22.90"`,
	} {
		d.api(http.MethodPut, "/api/articles/"+sku, `{"currency":"MXN",`+article+`}`)
	}
	d.api(http.MethodPut, "/api/customers/CUS-7/credit", `{"limit":"200.00","currency":"MXN"}`)
	d.api(http.MethodPut, "/api/customers/CUS-7/account", `{"name":"Doña Lupe","mode":"account"}`)

	d.command("passwd", owner)
	d.command("passwd", clerk, "--role", "cashier")
	token := regexp.MustCompile(`comanda_\S+`).FindString(d.command("token", "add", "office", "--role", "operate"))
	sendToken := regexp.MustCompile(`comanda_\S+`).FindString(d.command("token", "add", "web", "--role", "send"))
	d.shop.Client.HTTP.Transport = bearing{d.shop.Client.HTTP.Transport.(*http.Transport), token, sendToken}
	d.sitAt(atCounter)
	d.logIn(owner)
	d.until(t, "a context that is not secure", `!isSecureContext && !crypto.randomUUID`)
	d.sees("dialog", "¿Qué caja es esta?")
	d.press("Caja 2" + kb.Enter)
	d.sees("#till-name", "caja 2")
	return d
}

// bearing sends a token with each request, since a shop with a cashier trusts no machine.
type bearing struct {
	*http.Transport
	token, sendToken string
}

func (b bearing) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+b.token)
	if r.URL.Path == "/webhooks/orders" {
		r.Header.Set("Authorization", "Bearer "+b.sendToken)
	}
	return b.Transport.RoundTrip(r)
}

// command runs the program on the shop's file, and types the password if it is asked for.
func (d *tillDay) command(args ...string) string {
	d.t.Helper()
	cmd := exec.Command(d.shop.Exe, append(args, "--db", d.shop.File)...)
	cmd.Env, cmd.Stdin = harness.Scrubbed(), strings.NewReader(tillPassword+"\n")
	out, err := cmd.CombinedOutput()
	if err != nil {
		d.t.Fatalf("%v: %s", err, out)
	}
	return string(out)
}

// await is until for a page that is being replaced by the next.
func (d *tillDay) await(what, expression string) {
	d.t.Helper()
	(&person{browser: d.browser, t: d.t}).await(what, expression)
}

// logIn leads to the page Sell.
func (d *tillDay) logIn(user string) {
	d.t.Helper()
	d.must(d.t, chromedp.Navigate("about:blank"), network.ClearBrowserCookies())
	d.open(d.t, d.base+"/till")
	d.must(d.t, chromedp.SendKeys("#name", user), chromedp.SendKeys("#password", tillPassword+kb.Enter))
	d.await("the till of "+user, fmt.Sprintf(`document.querySelector("#till[data-ready], .till-dialog") && "operates" in till.dataset === %t`, user == owner))
}

func (d *tillDay) api(method, path, body string) {
	d.t.Helper()
	must(0, d.shop.Client.Call(d.t.Context(), method, d.server.URL+path, body, nil))(d.t)
}

// booked checks how many entries of a kind the journal has.
func (d *tillDay) booked(kind string, want int) {
	d.t.Helper()
	if n := must(d.shop.Query(d.t.Context(), fmt.Sprintf(`SELECT count(*) FROM till_journal WHERE kind = '%s'`, kind)))(d.t); n != fmt.Sprint(want) {
		d.t.Fatalf("%s entries of the kind %s, want %d", n, kind, want)
	}
}

// restart ends the server if it runs, and starts it at the same address with a crash plan, or without.
func (d *tillDay) restart(crash string) {
	d.t.Helper()
	if !d.server.HasDied() {
		must(0, d.server.EndGently(d.t.Context()))(d.t)
	}
	d.server = must(d.shop.Serve(crash, "--host", e2etest.NetworkName, "--addr", strings.TrimPrefix(d.server.URL, "http://")))(d.t)
}

func (d *tillDay) look(l screen, name string) {
	d.t.Helper()
	d.looksRight(d.t, l, "till-"+name)
}

// The owner receives the milk. A second scan is no quantity.
func (d *tillDay) receiveGoods() {
	asks := func(field, text string) {
		d.await(field+" and "+text, fmt.Sprintf(`document.activeElement.id === %q && document.body.innerText.includes(%q)`, field, text))
	}
	d.open(d.t, d.base+"/articles/stock?kind=received")
	asks("scan", "Recibir mercancía")
	d.scan(milkCode)
	asks("quantity", "Leche entera")
	d.scan("04963406")
	asks("quantity", "04963406 parece un código escaneado")
	d.press("24" + kb.Enter)
	asks("scan", "Hay 24")
}

func (d *tillDay) putFloat() {
	d.logIn(clerk)
	d.goTo("/till/drawer")
	d.sees("#state", "El cajón está cerrado")
	d.tabTo(d.t, "#float")
	d.press(kb.Enter + "500" + kb.F2)
	d.sees("#last", "Fondo de caja", "500.00")
}

// A cash sale of three articles takes three scans and two keys. The scanner is ahead of a slow box, and adds a zero to one code.
func (d *tillDay) threeScans() {
	d.goTo("/till")
	d.eval(d.t, `{ const real = fetch, held = new Promise(go => window.letGo = go); window.fetch = (path, init) => held.then(() => real(path, {...init, signal: null})) }; 0`, nil)
	d.keys = 0
	d.scan(milkCode, breadCode, "0"+coffeeCode)
	d.eval(d.t, `letGo()`, nil)
	d.hasTotal("130.40", 3)
	d.sees("#lines li", "Pan de caja", "Las existencias quedan en -1")
	d.payExactly()
	d.sees("#last", "Venta", "-1", "Cambio 0.00")
	d.booked("sale", 1)
	if d.keys != 2 {
		d.t.Errorf("the sale took %d keys", d.keys)
	}
	d.eval(d.t, `window.papers = [], window.print = () => papers.push(document.querySelector("#printed").textContent), 0`, nil)
	d.press(kb.F7)
	d.until(d.t, "one receipt on paper", `papers.length === 1 && [`+tabState+`.last.number, "Pan de caja", "130.40"].every(text => papers[0].includes(text))`)
}

// An unknown scan leaves a warning, and neither a scan nor its Enter pays or empties the cart.
func (d *tillDay) unrulyScanner() {
	d.scan("3*"+milkCode, unknownCode+kb.Enter, milkCode+kb.Enter)
	d.hasTotal("114.00", 1)
	d.must(d.t, chromedp.Reload())
	d.hasTotal("114.00", 1)
	d.sees("#warnings", "Ningún artículo tiene el código «"+unknownCode)
	d.until(d.t, "no new article by a cashier", `!document.querySelector("#warnings").innerText.includes("Agregar")`)
	d.click(d.t, "#clear")
	d.sees("dialog", "carrito")
	d.scan(breadCode)
	d.sees("dialog .wrong", "No se tomó el código")
	d.press(kb.Escape)
	d.hasTotal("114.00", 1)
	d.look(atCounter, "sell")
	d.press(kb.F2)
	for _, code := range []string{breadCode, "200"} {
		d.sees("#payment")
		d.scan(code + kb.Enter)
		d.sees("#payment .wrong", code+" parece un código escaneado")
		d.sees("#outcome", "Efectivo 114.00", "Cambio 0.00")
	}
	d.press("150,5" + kb.Enter)
	d.sees("#payment", "Cambio 36.50", "Pulse F2")
	d.look(atCounter, "pay")
	d.booked("sale", 1)
	d.press(kb.F2)
	d.sees("#last", "Cambio 36.50")
}

// The unknown article is added in mid-sale. Then its price changes, and the cashier is asked before anything is booked.
func (d *tillDay) priceChanges() {
	d.logIn(owner)
	d.scan(unknownCode)
	d.sees("#warnings", "Agregar el artículo")
	d.tabTo(d.t, "#warnings button")
	d.press(kb.Enter)
	d.sees("#article")
	d.press("Miel" + kb.Enter + "180" + kb.Enter)
	d.hasTotal("180.00", 1)
	d.press(kb.F2 + kb.ArrowDown)
	d.sees("#outcome", "Tarjeta 180.00")
	d.api(http.MethodPut, "/api/articles/"+unknownCode, `{"name":"Miel","price":"195"}`)
	d.press(kb.F2)
	d.sees("#new-total", "El total ahora es 195.00, no 180.00")
	d.press(kb.F2)
	d.booked("sale", 2)
	d.press(kb.Enter)
	d.sees("#outcome", "Tarjeta 195.00")
	d.press(kb.F2)
	d.sees("#last", "Tarjeta 195.00")
}

// A tab that begins with a copy of another's storage, as a duplicated one does, has a cart of its own.
func (d *tillDay) twoTabs() {
	d.logIn(clerk)
	d.scan(breadCode)
	d.hasTotal("45.50", 1)
	opened := chromedp.WaitNewTarget(d.Context, func(i *target.Info) bool { return i.Type == "page" })
	d.must(d.t, chromedp.Evaluate(`void open("/till")`, nil, func(p *runtime.EvaluateParams) *runtime.EvaluateParams { return p.WithUserGesture(true) }))
	ctx, closeTab := chromedp.NewContext(d.Context, chromedp.WithTargetID(<-opened))
	second := &cashier{browser: newTab(d.t, ctx), t: d.t}
	second.sees("#till[data-ready]")
	second.hasTotal("0.00", 0)
	second.scan(milkCode)
	second.hasTotal("28.50", 1)
	second.payExactly()
	second.sees("#last", "28.50")
	second.stayedHome(d.t, d.base)
	closeTab()
	d.hasTotal("45.50", 1)
	d.booked("sale", 4)
}

// The box dies after it has booked a sale and before it answers. The page does not know, also after a reload, until it is told.
func (d *tillDay) killInMidSale() {
	d.restart("triage.after_commit")
	d.payExactly()
	must(0, d.server.WaitKilled(d.t.Context()))(d.t)
	d.sees("#unknown", "Aún no se sabe si se registró", "no responde")
	d.press(kb.Escape + kb.Escape + kb.F2)
	d.scan(milkCode)
	d.sees("#unknown")
	d.look(atCounter, "unknown")
	d.must(d.t, chromedp.Navigate("about:blank"))
	d.restart("")
	d.goTo("/till")
	d.sees("#last", "-5", "45.50")
	d.hasTotal("0.00", 0)
	d.booked("sale", 5)
}

// A sale above the limit is refused and keeps its cart. With a part that is paid now it goes through.
func (d *tillDay) onAccount() {
	d.press("molido")
	d.sees("#tiles .marked", "Café")
	d.press(kb.Enter)
	d.hasTotal("56.40", 1)
	d.press(strings.Repeat(kb.ArrowRight, 3))
	d.hasTotal("225.60", 1)
	d.press(kb.F2 + kb.ArrowUp)
	d.sees("#choose .marked", "Doña Lupe", "límite 200.00")
	d.press(kb.Enter)
	d.sees("#payment", "Paga ahora", "Fiado 225.60")
	d.press(kb.F2)
	d.sees("#payment .wrong", "A Doña Lupe solo le quedan 200.00 de crédito")
	d.booked("sale", 5)
	d.press("100")
	d.sees("#outcome", "Efectivo 100.00", "Fiado 125.60")
	d.look(atCounter, "mix")
	d.press(kb.F2)
	d.sees("#last", "Fiado 125.60")
}

// A sale without a key: by amount, with an open price, a discount and a free line, and parked in between.
func (d *tillDay) byTouch() {
	d.sitAt(onTablet)
	d.goTo("/till")
	d.tap("#tiles button", "Jitomate")
	d.tap("#how-much [name=amount]", "")
	d.tapNumber("20")
	d.tap(".primary", "")
	d.sees("#lines li", "0.625 kg × 32.00", "20.00")
	d.tap("#park", "")
	d.hasTotal("0.00", 0)
	d.tap("#parked button", "Jitomate")
	d.tap("#tiles button", "Flores <b>del día</b>")
	d.sees("#how-much", "Precio")
	d.tapNumber("60")
	d.tap(".primary", "")
	d.hasTotal("80.00", 2)
	d.look(onTablet, "sell")
	d.sitAt(onPhone)
	d.tap("#lines .what", "Flores")
	d.tap("#line [name=discount]", "")
	d.tapNumber("25")
	d.look(onPhone, "line")
	d.tap(".primary", "")
	d.hasTotal("65.00", 2)
	d.tap("#free-line", "")
	d.sees("#free")
	d.tapNumber("12")
	d.tap(".primary", "")
	d.hasTotal("77.00", 3)
	d.look(onPhone, "sell")
	d.tap("#pay", "")
	d.tap(".notes button", "100")
	d.sees("#outcome", "Cambio 23.00")
	d.look(onPhone, "pay")
	d.tap(".confirms", "")
	d.sees("#last", "Cambio 23.00")
}

// A double click on a payment of 50 books it once.
func (d *tillDay) payDebt() {
	d.sitAt(atCounter)
	d.goTo("/till/drawer")
	d.click(d.t, "#take-payment")
	d.sees("#choose .marked", "Debe 125.60")
	d.press(kb.Enter)
	d.sees("#act", "Abono de Doña Lupe")
	d.press("50")
	d.doubleClick(".confirms")
	d.sees("#last", "Abono", "50.00")
	d.booked("payment", 1)
}

// Goods that were sold on account come off the debt first. A sale that is cancelled can't come back twice.
func (d *tillDay) takeBack() {
	d.sitAt(onPhone)
	d.goTo("/till/return")
	d.sees("#found", "Ventas recientes", "Doña Lupe")
	d.look(onPhone, "found")
	d.tap("#found button", "77.00")
	d.tap("#back-lines li:nth-child(2) button", "+")
	d.sees("#outcome", "Devuelva en efectivo 45.00")
	d.look(onPhone, "return")

	d.sitAt(atCounter)
	d.goTo("/till/return?sale=" + must(d.shop.Query(d.t.Context(), `SELECT order_id FROM till_journal WHERE kind = 'sale' AND total = '77.00'`))(d.t))
	d.sees("#sale", "77.00")
	d.goTo("/till/return")
	d.scan(must(d.shop.Query(d.t.Context(), `SELECT series || n FROM till_journal WHERE kind = 'sale' AND total = '225.60'`))(d.t))
	d.sees("#sale", "225.60", "Doña Lupe")
	d.press(kb.ArrowDown + "5")
	d.sees("#outcome", "solo queda por devolver: 4")
	d.press(kb.Backspace + "1")
	d.sees("#outcome", "Se descuenta del adeudo 56.40")
	d.click(d.t, "#scan")
	d.scan(coffeeCode)
	d.sees("#outcome", "Se descuenta del adeudo 75.60", "Devuelva en efectivo 37.20")
	d.look(atCounter, "return")
	d.doubleClick("#book")
	d.sees("#last", "Devolución", "37.20")
	d.booked("return", 1)

	d.press("28.50" + kb.Enter)
	d.sees("#sale", "28.50")
	d.press(kb.F4)
	d.sees("#outcome", "Devuelva en efectivo 28.50")
	d.press(kb.F2)
	d.sees("#found button", "28.50", "Ya se devolvió todo")
}

// A web order gets cash for a part, and one that was refused gets its whole refund in cash.
func (d *tillDay) cashForWebOrder() {
	d.api(http.MethodPost, "/api/relay/pause", "")
	d.api(http.MethodPost, "/webhooks/orders", harness.OrderBody("EVT-1", "WEB-1", "CUS-7", "57.00", harness.Line{SKU: "LECHE", Quantity: 2}))
	d.api(http.MethodPost, "/webhooks/orders", harness.OrderBody("EVT-2", "WEB-2", "CUS-9", "11.50", harness.Line{SKU: "X", Quantity: 1}))
	d.scan("WEB-2")
	d.sees("#back", "Pedido en línea", "reembolso pendiente de 11.50", "Devuelva en efectivo 11.50")
	d.press(kb.F2)
	d.sees("#last", "-R3")
	d.api(http.MethodPost, "/api/relay/resume", "")
	must(0, d.shop.UntilDrained(d.t.Context()))(d.t)
	d.scan("WEB-1")
	d.sees("#sale", "WEB-1")
	d.scan(milkCode)
	d.tabTo(d.t, "[name=total]")
	d.press("28,50")
	d.sees("#outcome", "Devuelva en efectivo 28.50")
	d.look(atCounter, "web")
	d.press(kb.F2)
	d.sees("#last", "-R4")
}

func (d *tillDay) closeDrawer() {
	d.logIn(owner)
	d.goTo("/till/drawer")
	d.click(d.t, "#set-rounding")
	d.press("0.50" + kb.Enter)
	d.sees("#step", "0.50")
	d.logIn(clerk)
	d.scan("200")
	d.hasTotal("22.90", 1)
	d.payExactly()
	d.sees("#last", "Redondeo 0.10", "Efectivo 23.00")

	d.goTo("/till/drawer")
	d.click(d.t, "#out")
	d.press("35.50" + kb.F2)
	d.sees("#act .wrong", "Llene «Motivo»")
	d.press("Hielo" + kb.F2)
	d.sees("#acts", "Hielo")
	d.click(d.t, "#close button")
	d.sees("#act", "Efectivo contado")
	const expected = "927.20"
	d.until(d.t, "no expected sum before the count", `!document.body.textContent.includes("`+expected+`")`)
	d.press(expected + kb.Enter + "0" + kb.F2)
	d.sees("#unusual", "¿Contó "+expected+"?")
	d.press(kb.F2)
	d.sees("#last", "Efectivo esperado "+expected, "Diferencia 0.00")
	d.sees("#closings", "-Z1", clerk, "Cuadra", "195.00")
	d.look(atCounter, "drawer")
	d.sitAt(onPhone)
	d.look(onPhone, "drawer")

	must(0, d.shop.UntilDrained(d.t.Context()))(d.t)
	const shelves = `SELECT group_concat(sku || ' ' || stock, ', ') FROM (SELECT * FROM articles WHERE sku IN ('CAFE', 'JIT', 'LECHE') ORDER BY sku)`
	if got := must(d.shop.Query(d.t.Context(), shelves))(d.t); got != "CAFE -3, JIT -0.625, LECHE 18" {
		d.t.Errorf("the shelves hold %s", got)
	}
}

// scanToLine logs the time from a scanner's Enter to its line in the page.
func (d *tillDay) scanToLine() {
	d.sitAt(atCounter)
	d.goTo("/till")
	d.eval(d.t, `window.took = []; addEventListener("keydown", e => e.key === "Enter" && (window.entered = performance.now()), true);
		new MutationObserver(() => took.push(performance.now() - entered)).observe(document.querySelector("#lines"), {childList: true})`, nil)
	const scans = 15
	for n := range scans {
		d.scan(milkCode)
		d.sees("#lines li", fmt.Sprint(n+1, " × 28.50"))
	}
	var took []float64
	d.eval(d.t, `took`, &took)
	slices.Sort(took)
	d.t.Logf("from scan to line: %.1f ms at the median of %d", took[len(took)/2], len(took))
}
