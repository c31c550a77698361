//go:build integration

package browser

import (
	"fmt"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// These scenes follow the closing of TestADayAtTheTill, which has left eight sales.

// tabState is an expression for the state that the till keeps in a tab.
const tabState = `JSON.parse(sessionStorage.getItem("comanda.till.tab"))`

// storedTab returns the tab's state as JSON, as it is after the page was left.
func (d *tillDay) storedTab() (state string) {
	d.t.Helper()
	d.eval(d.t, `JSON.stringify({...`+tabState+`, holder: undefined})`, &state)
	return state
}

// restoreTab opens the page Sell with a state from storedTab.
func (d *tillDay) restoreTab(state string) {
	d.t.Helper()
	d.must(d.t, chromedp.Navigate(d.base+"/healthz")) // the till writes its state when it is left
	d.eval(d.t, `sessionStorage.setItem("comanda.till.tab", JSON.stringify(`+state+`)), 0`, nil)
	d.goTo("/till")
}

// A browser restores a tab as it was before its sale. The cart is booked once, whether it is the same or has grown.
func (d *tillDay) restoredCart() {
	d.sitAt(atCounter)
	d.goTo("/till")
	empty := d.storedTab()
	d.scan(milkCode)
	d.passFloatBy()
	d.hasTotal("28.50", 1)
	filled := d.storedTab()
	d.payExactly()
	d.sees("#last", "-9")

	d.restoreTab(filled)
	d.payExactly()
	d.sees("#repeat", "ya se había registrado", "-9")
	d.press(kb.Escape)
	d.hasTotal("0.00", 0)

	d.restoreTab(filled)
	d.scan(breadCode)
	d.hasTotal("74.00", 2)
	d.payExactly()
	d.sees("#not-booked", "-9", "1 × Leche entera 1 L 28.50")
	d.scan(milkCode)
	d.sees("#not-booked .wrong", "No se tomó el código")
	d.booked("sale", 9)
	d.press(kb.Escape)
	d.hasTotal("74.00", 2)
	d.payExactly()
	d.sees("#last", "-10", "74.00")

	d.restoreTab(empty)
	d.scan(milkCode)
	d.hasTotal("28.50", 1)
	d.payExactly()
	d.sees("#last", "-11")
}

// A box that has surely kept nothing refuses a sale. One that may have kept it is asked again.
func (d *tillDay) notNow() {
	diskFullOnce := func(maybeKept bool) {
		d.eval(d.t, fmt.Sprintf(`{ const real = fetch; window.fetch = async (path, init) => path !== "/api/till/sales" ? real(path, init) :
			(window.fetch = real, Response.json({type: "/problems/not-now", reason: "disk-full", maybe_kept: %t || undefined}, {status: 503})) }; 0`, maybeKept), nil)
	}
	d.scan(breadCode)
	d.hasTotal("45.50", 1)
	diskFullOnce(false)
	d.payExactly()
	d.sees("#payment .wrong", "El disco del equipo está lleno")
	d.booked("sale", 11)
	diskFullOnce(true)
	d.press(kb.F2)
	d.sees("#last", "-12")
}

// hoursPass ages the act whose answer the page waits for, while the box is off. The open page gets a later clock, and
// the next page an older act.
func (d *tillDay) hoursPass() {
	d.t.Helper()
	d.sees("#unknown", "no responde")
	d.eval(d.t, `{
		const hours = 5 * 3600e3, now = Date.now;
		Date.now = () => now() + hours;
		addEventListener("pagehide", () => {
			const state = `+tabState+`;
			if (state.pending) state.pending.at -= hours;
			sessionStorage.setItem("comanda.till.tab", JSON.stringify(state));
		});
	}; 0`, nil)
}

// Hours later, the page finds out by itself that a sale was booked. It books none without the cashier.
func (d *tillDay) overdueSales() {
	d.restart("triage.after_commit")
	d.scan(milkCode)
	d.hasTotal("28.50", 1)
	d.payExactly()
	must(0, d.server.WaitKilled(d.t.Context()))(d.t)
	d.hoursPass()
	d.restart("triage.before_commit")
	d.sees("#last", "-13")

	d.scan(breadCode)
	d.hasTotal("45.50", 1)
	d.payExactly()
	must(0, d.server.WaitKilled(d.t.Context()))(d.t)
	d.hoursPass()
	d.restart("")
	d.sees("#overdue", "no se registró", "Pan de caja", "45.50")
	d.must(d.t, chromedp.Reload())
	d.sees("#overdue")
	d.look(atCounter, "overdue")
	d.press(kb.Escape)
	d.sees("#not-booked", "ya no se envía")
	d.press(kb.Escape)
	d.hasTotal("45.50", 1)
	d.booked("sale", 13)

	d.press(kb.F2)
	d.sees("#outcome", "45.50")
	must(0, d.server.EndGently(d.t.Context()))(d.t)
	d.press(kb.F2)
	d.hoursPass()
	d.restart("")
	d.sees("#overdue")
	d.press(kb.F2)
	d.sees("#last", "-14")
}

// Yesterday's count does not close today's drawer.
func (d *tillDay) overdueClosing() {
	d.goTo("/till/drawer")
	d.click(d.t, "#close button")
	d.sees("#act", "Efectivo contado")
	must(0, d.server.EndGently(d.t.Context()))(d.t)
	d.press("100" + kb.Enter + "0" + kb.F2)
	d.hoursPass()
	d.must(d.t, chromedp.Navigate("about:blank"))
	d.restart("")
	d.open(d.t, d.base+"/till/drawer")
	d.sees("#not-booked", "Cuente el cajón de nuevo")
	d.booked("closing", 1)
}
