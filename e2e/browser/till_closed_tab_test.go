//go:build integration

package browser

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// The box dies in mid-sale, and the cashier closes the tab. The next one says what became of the sale.
func TestSaleOfAClosedTab(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"f","till":"caja 2","kind":"float","amount":"100"}`)
	sellAndCloseTab := func(crash, code, total string) {
		d.restart(crash)
		d.scan(code)
		d.hasTotal(total, 1)
		d.payExactly()
		must(0, d.server.WaitKilled(t.Context()))(t)
		d.sees("#unknown")
		d.restartWithoutTab()
	}

	sellAndCloseTab("triage.after_commit", milkCode, "28.50")
	d.sees("#adopted", "Se registró: Venta", "Leche entera", "28.50")
	d.press(kb.Escape)
	d.sees("#till[data-ready]")
	d.hasTotal("0.00", 0)

	sellAndCloseTab("triage.before_commit", breadCode, "45.50")
	d.sees("#overdue", "no se registró", "Pan de caja", "45.50")
	d.booked("sale", 1)
	d.press(kb.F2)
	d.sees("#last", "-2", "45.50")
	d.until(t, "no cart that a closing would report", `localStorage.getItem("comanda.till.watched") === "[]"`)
	d.booked("void", 0)
}

// restartWithoutTab starts the box again, and opens the page Sell as a new tab does.
func (d *tillDay) restartWithoutTab() {
	d.t.Helper()
	d.must(d.t, chromedp.Navigate("about:blank"))
	d.restart("")
	d.must(d.t, chromedp.Navigate(d.base+"/healthz"))
	d.eval(d.t, `sessionStorage.clear(), 0`, nil)
	d.open(d.t, d.base+"/till")
}
