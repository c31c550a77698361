//go:build integration

package browser

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// The owner sets two PINs and hands the till over. The cashier needs her for a low price, and for a delivery.
func TestSwitchAndApproval(t *testing.T) {
	t.Parallel()
	const ownersPIN, clerksPIN = "80417395", "2580"
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"float","till":"caja 2","kind":"float","amount":"500"}`)
	d.api(http.MethodPut, "/api/till/rights", `{"user":"eva","max_discount":"10","granted":["price"]}`)
	for user, pin := range map[string]string{owner: ownersPIN, clerk: clerksPIN} {
		form := "#user-" + user + ` form[action="/cashiers/pin"] `
		d.open(t, d.base+"/cashiers")
		d.click(t, "#user-"+user+" summary")
		d.look(atCounter, "pins-"+user)
		d.must(t, chromedp.SendKeys(form+"[name=pin]", pin), chromedp.SendKeys(form+"[name=yours]", tillPassword+kb.Enter))
		d.await("the saved PIN", `document.querySelector("#flash")?.innerText.includes("Se guardó el PIN")`)
	}

	d.sitAt(onPhone)
	d.goTo("/till")
	d.look(onPhone, "seller")
	d.sitAt(atCounter)
	d.goTo("/till")
	d.sees("#seller", owner)
	d.look(atCounter, "seller")
	d.press(kb.F10)
	d.tap("#switch label", clerk)
	d.press("1357" + kb.Enter)
	d.sees("#switch .wrong", "no es el PIN de eva", "9")
	d.look(atCounter, "switch")
	d.tapNumber(clerksPIN)
	d.tap("#switch .primary", "Tomar la caja")
	d.await("the cashier's till", `document.querySelector("#till[data-ready]:not([data-operates])") && seller.innerText.includes("eva")`)

	d.scan(milkCode)
	d.hasTotal("28.50", 1)
	d.press(kb.F4)
	d.sees("#line")
	d.press(kb.Tab + "20" + kb.Enter)
	d.hasTotal("20.00", 1)
	d.press(kb.F2)
	d.sees("#payment")
	d.press(kb.F2)
	d.sees("#approval", "eva pide: Descontar más del 10 %", "a 20.00 en vez de 28.50")
	d.look(atCounter, "approval")
	d.press(kb.Escape)
	d.sees("#payment .wrong", "rebasa sus permisos")
	d.booked("sale", 0)
	d.press(kb.F2)
	d.sees("#approval")
	d.press(ownersPIN + kb.Enter)
	d.sees("#last", "20.00")

	d.sitAt(onPhone)
	d.goTo("/till/receive")
	d.scan(milkCode)
	d.sees("#how-many", "Leche")
	d.press("24" + kb.Enter)
	d.sees("#delivery", "Leche", "24")
	d.look(onPhone, "receive")
	d.press(kb.F2)
	d.sees("#act")
	d.press(kb.F2)
	d.sees("#approval", "Recibir mercancía", "Leche entera 1 L 24")
	d.look(onPhone, "approval")
	d.press(ownersPIN + kb.Enter)
	d.sees("#last", "Mercancía recibida")
	var number string
	d.eval(t, `JSON.parse(sessionStorage["comanda.till.tab"]).last.number`, &number)
	d.open(t, d.base+"/till/paper/"+number+"?lang=es")
	d.sees("main", "Autorizó ana", "Leche entera 1 L 24")

	const approved = `SELECT count(*) FROM till_journal WHERE who = 'eva' AND approver = 'ana'`
	if n := must(d.shop.Query(t.Context(), approved))(t); n != "2" {
		t.Errorf("%s entries have both names, want 2", n)
	}
	if d.isTrue(t, `JSON.stringify([localStorage, sessionStorage]).includes("`+ownersPIN+`")`) {
		t.Error("the browser has stored the PIN")
	}
}
