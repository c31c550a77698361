//go:build integration

package browser

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"comanda/e2e/internal/e2etest"
)

// releasedTillPage holds the page Sell of the release a269e49b, in Spanish, for a shop in MXN: its <main> without the script
// tags, and time.js and the till's scripts in the order of those tags.
const releasedTillPage = "../released/testdata/a269e49b/till-page.json.gz"

// A till that stays open during an upgrade goes on selling with the released scripts. After a reload, today's scripts
// finish what those have stored. No sale is lost or booked twice.
func TestTillAcrossAnUpgrade(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"float","till":"caja 2","kind":"float","amount":"100"}`)

	// The released scripts park a cart, and sell another while the server restarts.
	d.openReleasedTill()
	d.scan(coffeeCode)
	d.hasTotal("56.40", 1)
	d.press(kb.F9)
	d.hasTotal("0.00", 0)
	d.scan(milkCode)
	d.hasTotal("28.50", 1)
	beforePayment := d.storedTab()
	d.payWhileServerDies("triage.after_commit")
	d.restart("")
	d.sees("#last", "-1", "28.50")
	d.booked("sale", 1)

	// Today's scripts take that cart for the same sale.
	d.restoreTab(beforePayment)
	d.payExactly()
	d.sees("#repeat", "-1")
	d.press(kb.Escape)
	d.booked("sale", 1)

	// They settle a sale that the released scripts have left without a response, whether or not it was booked.
	for i, crash := range []string{"triage.after_commit", "triage.before_commit"} {
		sales := 2 + i
		d.openReleasedTill()
		d.scan(breadCode)
		d.hasTotal("45.50", 1)
		d.payWhileServerDies(crash)
		d.must(t, chromedp.Navigate("about:blank"))
		d.restart("")
		d.must(t, chromedp.Navigate(d.base+"/till"))
		if crash == "triage.before_commit" { // the device has no copy of the act, so the cashier may have dropped it in another tab
			d.sees("#overdue", "Pan de caja", "45.50")
			d.booked("sale", sales-1)
			d.press(kb.F2)
		}
		d.sees("#till[data-ready]")
		d.sees("#last", fmt.Sprint("-", sales), "45.50")
		d.hasTotal("0.00", 0)
		d.booked("sale", sales)
	}

	// They sell the parked cart.
	d.press(kb.F9)
	d.hasTotal("56.40", 1)
	d.payExactly()
	d.sees("#last", "-4", "56.40")
	d.booked("sale", 4)
}

// openReleasedTill turns the tab into one that has loaded the page Sell from the released program.
func (d *tillDay) openReleasedTill() {
	d.t.Helper()
	var page struct {
		HTML    string
		Scripts []struct{ Text string }
	}
	err := json.Unmarshal(e2etest.Unpacked(d.t, releasedTillPage), &page)
	if err != nil {
		d.t.Fatal(err)
	}
	html := must(json.Marshal(page.HTML))(d.t)

	d.must(d.t, chromedp.Navigate(d.base+"/healthz")) // a document of the same origin, without scripts
	d.eval(d.t, fmt.Sprintf("document.body.innerHTML = %s, 0", html), nil)
	for _, script := range page.Scripts {
		d.eval(d.t, script.Text+"\n;0", nil)
	}
	d.sees("#till[data-ready]")
}

// payWhileServerDies pays for the cart, and leaves the page waiting for a server that has died at a crash point.
func (d *tillDay) payWhileServerDies(crash string) {
	d.t.Helper()
	d.restart(crash)
	d.payExactly()
	must(0, d.server.WaitKilled(d.t.Context()))(d.t)
	d.sees("#unknown", "no responde")
}
