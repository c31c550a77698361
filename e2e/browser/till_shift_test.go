//go:build integration

package browser

import (
	"net/http"
	"time"

	"github.com/chromedp/chromedp/kb"
)

// These scenes are a new shift at the end of TestADayAtTheTill.

// passFloatBy answers the offer of a float with Enter, which is no second Enter of the scanner.
func (d *tillDay) passFloatBy() {
	d.t.Helper()
	d.sees("#offer-float")
	const doubledWithin = 400 * time.Millisecond        // as in till.input.js
	time.Sleep(time.Until(d.at.Add(2 * doubledWithin))) // a key is dated back by its pace
	d.press(kb.Enter)
}

func (d *tillDay) emptyCart() {
	d.t.Helper()
	d.click(d.t, "#clear")
	d.sees("dialog", "carrito")
	d.click(d.t, "dialog .primary")
	d.hasTotal("0.00", 0)
}

// A payment of debt has opened the drawer, and its first sale still offers the float. A scan is no float, and is not lost.
func (d *tillDay) floatIsOffered() {
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"night","till":"caja 2","kind":"closing","amount":"0"}`)
	d.api(http.MethodPost, "/api/customers/CUS-7/charges", `{"id":"bread","amount":"5","currency":"MXN"}`)
	d.api(http.MethodPost, "/api/till/payments", `{"id":"early","till":"caja 2","customer_id":"CUS-7","amount":"5"}`)
	d.goTo("/till")
	d.scan(milkCode)
	d.sees("#offer-float")
	d.look(atCounter, "float")
	d.scan(breadCode)
	d.sees("#offer-float .wrong", "sigue después")
	d.press("300" + kb.Enter)
	d.sees("#offer-float .wrong", "Pulse F2")
	d.booked("float", 1)
	d.press(kb.F2)
	d.hasTotal("74.00", 2)
	d.booked("float", 2)
	d.press(kb.F2)
	d.sees("#payment")
	d.press(kb.ArrowDown + "50")
	d.sees("#split")
	d.press(kb.F4)
	d.sees("#outcome", "Efectivo 24.00", "Tarjeta 50.00")
	d.press(kb.F2)
	d.sees("#last", "Tarjeta 50.00")
}

func (d *tillDay) gramsForKilos() {
	d.scan("JIT")
	d.sees("#how-much")
	d.press("250" + kb.Enter)
	d.sees("#unusual", "250 kg de Jitomate por 8,000.00", "0.250")
	d.look(atCounter, "unusual")
	d.press(kb.Escape)
	d.sees("#how-much .wrong", "No se tomó")
	d.press("0.250" + kb.Enter)
	d.hasTotal("8.00", 1)
	d.scan("120*200")
	d.sees("#unusual", "muchas piezas")
	d.press(kb.F2)
	d.hasTotal("2,756.00", 2)
	d.scan("200") // one more is no new doubt
	d.hasTotal("2,778.90", 2)
	d.sees("#pieces", "Artículos: 122")
	d.emptyCart()
}

// The owner brings a customer from her notebook, and sets the limit for new ones. A cashier then adds one in mid-sale.
func (d *tillDay) newCustomers() {
	d.logIn(owner)
	d.goTo("/till/drawer")
	d.click(d.t, "#add-customer")
	d.sees("#new-customer")
	d.press("Don Beto" + kb.Enter + "500" + kb.Tab + "350")
	d.look(atCounter, "customer")
	d.press(kb.F2)
	d.sees("#added", "Don Beto", "Debe 350.00", "disponible 150.00")
	d.click(d.t, "#set-new-limit")
	d.press("100" + kb.Enter)
	d.sees("#usual-limit", "100.00")
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"gas","till":"caja 2","kind":"out","amount":"2500","note":"Gas"}`)
	d.goTo("/till/drawer")
	d.sees("#below-zero", "caja 2", "bajo cero")
	d.look(atCounter, "below-zero")
	d.sitAt(onPhone)
	d.open(d.t, d.base+"/cashiers")
	d.sees("#cashiers", clerk)
	d.look(onPhone, "cashiers")
	d.sitAt(atCounter)

	d.logIn(clerk)
	d.scan("4*" + milkCode)
	d.hasTotal("114.00", 1)
	d.press(kb.F2 + kb.ArrowUp)
	d.sees("#choose .marked")
	d.press("Ema")
	d.sees("#choose", "No se encontró")
	d.press(kb.F4)
	d.sees("#new-customer", "Su límite será de 100.00")
	d.press(kb.F2)
	d.sees("#payment", "Ema", "disponible 100.00", "Fiado 114.00")
	d.press("200")
	d.sees("#outcome", "no quedaría nada fiado")
	d.press(kb.Backspace)
	d.sees("#outcome", "Efectivo 20.00", "Fiado 94.00")
	d.press(kb.F2)
	d.sees("#last", "Fiado 94.00")
}

func (d *tillDay) departments() {
	d.sitAt(onPhone)
	d.goTo("/till")
	d.tap("#departments button", "Frutas")
	d.until(d.t, "one department's tiles", `tiles.children.length === 1 && tiles.innerText.includes("Jitomate")`)
	d.look(onPhone, "departments")
	d.tap("#departments button", "Todo")
	d.sees("#tiles", "Leche")
}

// A laptop's browser leaves about 650 of the screen's 768 lines to the page.
func (d *tillDay) twoWarnings() {
	laptop := screen{"laptop", 1366, 650, "light", "es-MX"}
	d.sitAt(atCounter)
	d.lookLike(d.t, laptop)
	d.goTo("/till")
	d.scan(milkCode, "7509999999901", "7509999999918")
	d.sees("#warnings", "7509999999901", "7509999999918")
	d.look(laptop, "sell")
	d.press(kb.F2)
	d.sees("#payment", "7509999999918", "Cambio")
	d.until(d.t, "the whole confirm button in sight", `(r => document.elementFromPoint(r.left + 9, r.bottom - 2)?.matches(".confirms"))(document.querySelector(".confirms").getBoundingClientRect())`)
	d.look(laptop, "pay")
	d.press(kb.F2)
	d.sees("#last", "28.50")
}
