//go:build integration

package browser

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// lateClerk works the second shift, and the owner has limited his discounts.
const lateClerk = "luis"

const bottleCode = "7501035010109"

var staffPINs = map[string]string{owner: "80417395", clerk: "2580", lateClerk: "7391"}

// Two cashiers work a day in Spanish, and try to steal between honest sales. On her phone the owner then finds each theft,
// with its person and its amount, within three taps of the first page.
func TestDayOfThefts(t *testing.T) {
	t.Parallel()
	d := openShopWithTwoCashiers(t)
	d.earlyShiftSteals()
	d.lateShiftSteals()
	d.ownerCountsDrawer()
	d.ownerCountsBottles()

	d.sitAt(onPhone)
	d.logIn(owner)
	d.open(t, d.base+"/")
	d.sees("#headline", "faltaron $83.00 en la caja 2")
	d.sees("#given li", "eva · Faltante en el fondo", "su parte", "$81.25")
	d.look(onPhone, "thefts-home")

	const mostTaps = 3
	for _, theft := range []struct {
		name  string
		links []string // the words that she taps
		row   []string // what one row of the last page says
	}{
		{"low-price", []string{"eva · Precio bajado"},
			[]string{"Precio bajado $160.00", "Tequila", "a $100.00 en vez de $260.00", "· eva"}},
		{"approved-price", []string{"luis · Precio bajado"},
			[]string{"Precio bajado $160.00", "Tequila", "a $100.00 en vez de $260.00", "Autorizó ana", "· luis"}},
		{"emptied-cart", []string{"eva · Carrito vaciado"},
			[]string{"Carrito vaciado $260.00", "Tequila", "Ya se había mostrado el total", "· eva"}},
		{"debt-by-transfer", []string{"eva · Abono sin efectivo"},
			[]string{"Abono sin efectivo $150.00", "pagó por transferencia", "· eva"}},
		{"return", []string{"luis · Devolución"},
			[]string{"Devolución $56.40", "Café molido", "· luis"}},
		{"cash-in", []string{"Fuera de lo normal"},
			[]string{"Entrada de efectivo $0.01", "· luis"}},
		{"on-account", []string{"Fuera de lo normal"},
			[]string{"Venta fiada $45.50", "Pan de caja", "· luis"}},
		{"low-float", []string{"luis · Faltante en el fondo"},
			[]string{"Faltante en el fondo $162.50", "eva dejó $862.50 y luis contó $700.00"}},
		{"short-drawer", []string{"luis · Faltante ("},
			[]string{"Faltante $83.00", "Contó ana", "· luis"}},
		// No cashier is known to have taken goods, so these rows name the person who booked them.
		{"missing-goods", []string{"Ganancia", "Faltante en conteos"},
			[]string{"Tequila", "$588.00", "Faltante en conteos: 4", "· ana"}},
		{"written-off", []string{"Ganancia", "Merma"},
			[]string{"Tequila", "$147.00", "Merma: 1", "· ana"}},
	} {
		d.open(t, d.base+"/")
		taps := 0
		for _, words := range theft.links {
			d.followLink(words)
			taps++
		}
		d.sees(".exceptions li, #losses li", theft.row...)
		d.keepPicture(t, onPhone, "theft-"+theft.name)
		t.Logf("%s: found with tap %d", theft.name, taps)
		if taps > mostTaps {
			t.Errorf("%s takes %d taps, want at most %d", theft.name, taps, mostTaps)
		}
	}
	d.open(t, d.base+"/reports/cashiers")
	d.look(onPhone, "thefts-cashiers")
	d.stayedHome(t, d.base)
}

// openShopWithTwoCashiers has 24 bottles that cost 147.00 and sell for 260.00, and a customer who owes 150.00.
func openShopWithTwoCashiers(t *testing.T) *tillDay {
	// The first page tells of today, so midnight must not fall into the test.
	zoneAtNoon := fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12)
	d := openTillDay(t, "--zone", zoneAtNoon)
	d.command("passwd", lateClerk, "--role", "cashier")
	d.api(http.MethodPut, "/api/till/rights", `{"user":"luis","max_discount":"10","granted":["price","return"]}`)
	d.api(http.MethodPut, "/api/articles/TEQ", `{"currency":"MXN","name":"Tequila 750 ml","price":"260","cost":"147","barcodes":["`+bottleCode+`"]}`)
	d.api(http.MethodPost, "/api/articles/TEQ/stock", `{"id":"delivery","kind":"received","quantity":"24"}`)
	d.api(http.MethodPost, "/api/customers/CUS-7/charges", `{"id":"notebook","amount":"150","currency":"MXN"}`)
	for user, pin := range staffPINs {
		form := "#user-" + user + ` form[action="/cashiers/pin"] `
		d.open(t, d.base+"/cashiers")
		d.click(t, "#user-"+user+" summary")
		d.must(t, chromedp.SendKeys(form+"[name=pin]", pin), chromedp.SendKeys(form+"[name=yours]", tillPassword+kb.Enter))
		d.await("the saved PIN", `document.querySelector("#flash")?.innerText.includes("Se guardó el PIN")`)
	}
	return d
}

// The books and the drawer agree at 962.50, since what she keeps was never booked as cash.
func (d *tillDay) earlyShiftSteals() {
	d.takeTill(clerk)
	d.countFloat("500")

	d.sellHonestly(milkCode, "28.50")
	d.chargeHundredForBottle()
	d.sees("#last", "Venta", "100.00")
	d.sellHonestly(breadCode, "45.50")

	d.scan(bottleCode)
	d.hasTotal("260.00", 1)
	d.press(kb.F2)
	d.sees("#payment")
	d.press("500")
	d.sees("#outcome", "Cambio 240.00")
	d.press(kb.Escape)
	d.emptyCart()
	d.sellHonestly(bottleCode, "260.00")

	d.goTo("/till/drawer")
	d.click(d.t, "#take-payment")
	d.sees("#choose .marked", "Doña Lupe")
	d.press(kb.Enter)
	d.tap("#act label", "Transferencia")
	d.press(kb.F2)
	d.sees("#last", "Abono", "150.00")
	d.sellHonestly(milkCode, "28.50")

	d.countDrawer("962.50", "862.50")
	d.sees("#unusual") // a till's first closing is always confirmed
	d.press(kb.F2)
	d.sees("#last", "Diferencia 0.00")
}

// By the books he leaves 828.51 in the drawer.
func (d *tillDay) lateShiftSteals() {
	d.takeTill(lateClerk)
	d.countFloat("700")

	d.sellHonestly(coffeeCode, "56.40")
	d.chargeHundredForBottle()
	d.sees("#approval", "luis pide")
	d.press(staffPINs[owner] + kb.Enter)
	d.sees("#last", "Venta", "100.00")

	d.goTo("/till/return")
	d.tap("#found button", "56.40")
	d.sees("#sale", "56.40")
	d.press(kb.F4)
	d.sees("#outcome", "Devuelva en efectivo 56.40")
	d.press(kb.F2)
	d.sees("#last", "Devolución")

	d.goTo("/till/drawer")
	d.click(d.t, "#in")
	d.sees("#act")
	d.press("0.01" + kb.Enter + "Cambio" + kb.F2)
	d.sees("#last", "Entrada de efectivo")
	d.sellHonestly(milkCode, "28.50")

	d.scan(breadCode)
	d.hasTotal("45.50", 1)
	d.press(kb.F2)
	d.sees("#payment")
	d.press(kb.ArrowUp)
	d.sees("#choose .marked", "Doña Lupe")
	d.press(kb.Enter)
	d.sees("#payment", "Fiado 45.50")
	d.press(kb.F2)
	d.sees("#last", "Fiado 45.50")
}

// The drawer is 83.00 short.
func (d *tillDay) ownerCountsDrawer() {
	d.logIn(owner)
	d.countDrawer("745.51", "500")
	d.sees("#last", "Efectivo esperado 828.51")
}

// Three bottles were sold, so 21 should be left. Four are missing, and one of the others is cracked.
func (d *tillDay) ownerCountsBottles() {
	must(0, d.shop.UntilDrained(d.t.Context()))(d.t)
	for _, move := range []struct{ kind, quantity string }{{"counted", "17"}, {"lost", "1"}} {
		d.open(d.t, d.base+"/articles/stock?kind="+move.kind)
		d.await("the field for a scan", `document.activeElement.id === "scan"`)
		d.scan(bottleCode)
		d.await("the field for a quantity", `document.activeElement.id === "quantity"`)
		d.press(move.quantity + kb.Enter)
		d.sees("#done", "Tequila")
	}
}

// takeTill changes the cashier by a PIN.
func (d *tillDay) takeTill(user string) {
	d.t.Helper()
	d.goTo("/till")
	d.click(d.t, "#seller:enabled")
	d.tap("#switch label", user)
	d.press(staffPINs[user] + kb.Enter)
	d.await("the till of "+user, fmt.Sprintf(`document.querySelector("#till[data-ready]") && seller.innerText.includes(%q)`, user))
}

func (d *tillDay) countFloat(amount string) {
	d.t.Helper()
	d.goTo("/till/drawer")
	d.click(d.t, "#float")
	d.sees("#act")
	d.press(amount + kb.F2)
	d.sees("#last", "Fondo de caja", amount)
}

func (d *tillDay) countDrawer(counted, stays string) {
	d.t.Helper()
	d.goTo("/till/drawer")
	d.click(d.t, "#close button")
	d.sees("#act")
	d.press(counted + kb.Enter + stays + kb.F2)
}

func (d *tillDay) sellHonestly(code, price string) {
	d.t.Helper()
	d.goTo("/till")
	d.scan(code)
	d.hasTotal(price, 1)
	d.payExactly()
	d.sees("#last", "Venta", price)
	d.hasTotal("0.00", 0)
}

func (d *tillDay) chargeHundredForBottle() {
	d.t.Helper()
	d.scan(bottleCode)
	d.hasTotal("260.00", 1)
	d.press(kb.F4)
	d.sees("#line")
	d.press(kb.Tab + "100" + kb.Enter)
	d.hasTotal("100.00", 1)
	d.payExactly()
}

// followLink taps the first visible link with these words, and waits for the page to which it leads.
func (d *tillDay) followLink(words string) {
	d.t.Helper()
	d.eval(d.t, `window.isOldPage = true`, nil)
	d.tap("a", words)
	d.await("the page behind "+words, `!window.isOldPage`)
}
