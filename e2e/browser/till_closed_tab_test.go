//go:build integration

package browser

import (
	"net/http"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// The box dies in mid-sale, and the cashier closes the tab. The next one says what became of the sale.
func TestSaleOfAClosedTab(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"f","till":"caja 2","kind":"float","amount":"100"}`)
	sellAndCloseTab := func(crash, code, total string) {
		d.scan(code)
		d.hasTotal(total, 1)
		d.payWhileServerDies(crash)
		d.restartWithoutTab()
	}

	sellAndCloseTab("triage.after_commit", milkCode, "28.50")
	d.scan(milkCode) // at once, while the page still waits for the closed tab to answer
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

// The cashier closes the tab, and enters the sale again in one that was open already.
func TestSaleOfAClosedTabInAnOpenTill(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"f","till":"caja 2","kind":"float","amount":"100"}`)
	sellAndCloseOtherTab := func(crash string) {
		other, closeTab := d.openTab("/till")
		other.sees("#till[data-ready]")
		other.scan(milkCode)
		other.hasTotal("28.50", 1)
		other.payWhileServerDies(crash)
		closeTab()
		d.server = other.server
		d.restart("")
		d.must(t, page.BringToFront())
	}

	// It is told without any key, and the tab's own cart stays.
	d.scan(breadCode)
	d.hasTotal("45.50", 1)
	sellAndCloseOtherTab("triage.after_commit")
	d.sees("#adopted", "Se registró: Venta", "Leche entera", "28.50")
	d.press(kb.Escape)
	d.hasTotal("45.50", 1)
	d.payExactly()
	d.sees("#last", "45.50")

	// It is told before a payment, also if the page has not looked yet.
	d.eval(t, `for (let id = setInterval(() => {}); id > 0; id--) clearInterval(id);
		addEventListener("visibilitychange", (e) => e.stopPropagation(), true); 0`, nil)
	d.scan(milkCode)
	d.hasTotal("28.50", 1)
	sellAndCloseOtherTab("triage.after_commit")
	d.payExactly()
	d.sees("#adopted", "Leche entera")
	d.press(kb.Escape)
	d.sees("#payment .wrong", "aún no se registró")
	d.booked("sale", 3)
	d.stayedHome(t, d.base)
}

// openTab opens a further tab of the same browser.
func (d *tillDay) openTab(path string) (other *tillDay, closeTab func()) {
	d.t.Helper()
	ctx, closeTab := chromedp.NewContext(d.Context)
	d.t.Cleanup(closeTab)
	other = &tillDay{cashier: &cashier{browser: newTab(d.t, ctx), t: d.t, base: d.base}, shop: d.shop, server: d.server}
	other.sitAt(atCounter)
	other.open(d.t, d.base+path)
	return other, closeTab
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
