//go:build integration

package browser

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// The owner hands the till over while her pages are open in other tabs.
func TestPagesAfterAChangeOfCashier(t *testing.T) {
	t.Parallel()
	const clerksPIN = "2580"
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"f","till":"caja 2","kind":"float","amount":"100"}`)
	d.open(t, d.base+"/cashiers")
	form := "#user-" + clerk + ` form[action="/cashiers/pin"] `
	d.click(t, "#user-"+clerk+" summary")
	d.must(t, chromedp.SendKeys(form+"[name=pin]", clerksPIN), chromedp.SendKeys(form+"[name=yours]", tillPassword+kb.Enter))
	d.await("the saved PIN", `document.querySelector("#flash")`)

	// This tab can't ask the server, so it must learn of the change from the till's.
	reports, _ := d.openTab("/reports")
	reports.sees("main", "Ganancia")
	reports.eval(t, `window.fetch = () => Promise.reject(), XMLHttpRequest.prototype.send = () => {}, 0`, nil)

	// This one learns of it only by its own refresh.
	home, _ := d.openTab("/")
	home.eval(t, `window.fetch = () => Promise.reject(), Storage.prototype.getItem = () => null, 0`, nil)

	// This one shows the response to a form, which must not be sent again.
	refused, _ := d.openTab("/customers")
	refused.eval(t, `document.body.insertAdjacentHTML("beforeend", '<form id="empty" method="post" action="/customers"><input name="new" value="1"></form>'), empty.submit(), 0`, nil)
	refused.await("the refused form", `document.body.dataset.reloadAt`)
	refused.eval(t, `window.wasPosted = true`, nil)
	var posts atomic.Int32
	chromedp.ListenTarget(refused.Context, func(event any) {
		if e, is := event.(*network.EventRequestWillBeSent); is && e.Request.Method == http.MethodPost {
			posts.Add(1)
		}
	})

	d.must(t, page.BringToFront())
	d.open(t, d.base+"/reports")
	d.goTo("/till")
	d.scan(milkCode)
	d.hasTotal("28.50", 1)
	d.press(kb.F10)
	d.tap("#switch label", clerk)
	d.press(clerksPIN + kb.Enter)
	const cashiersTill = `document.querySelector("#till[data-ready]") && seller.innerText.includes("eva")`
	d.await("the cashier's till", cashiersTill)
	d.hasTotal("28.50", 1)

	const turnedAway = `document.querySelector("main.p-error") && !document.body.textContent.includes("Ganancia")`
	reports.await("no profit in the other tab", turnedAway)
	refused.await("no form's response", `!window.wasPosted && document.body.dataset.login === "cashier:eva"`)
	if posts.Load() > 0 {
		t.Error("the form was sent again")
	}
	d.eval(t, `history.back(), 0`, nil)
	d.await("no profit after Back", turnedAway)

	home.must(t, page.BringToFront())
	home.eval(t, `window.htmx && htmx.trigger("#page", "refresh"), 0`, nil)
	home.await("a working till in place of Home", cashiersTill)

	// A browser may keep a page in memory for the Back button. It is cleared before anything is asked.
	var left string
	home.eval(t, `localStorage.setItem("comanda.login", "operate:ana"), dispatchEvent(new PageTransitionEvent("pageshow", {persisted: true})), document.body.textContent`, &left)
	if left != "" {
		t.Errorf("a page that comes back under another login shows %q", left)
	}
}

// The login is ended elsewhere, while a sale is in doubt and another tab has a cart.
func TestTillAfterItsLoginHasEnded(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"f","till":"caja 2","kind":"float","amount":"100"}`)
	other, _ := d.openTab("/till")
	other.sees("#till[data-ready]")
	other.scan(breadCode)
	other.hasTotal("45.50", 1)

	d.must(t, page.BringToFront())
	d.scan(milkCode)
	d.hasTotal("28.50", 1)
	d.payWhileServerDies("triage.before_commit")
	d.command("passwd", owner)
	d.restart("")
	const atLogin = `location.pathname === "/login" && document.querySelector("#password")`
	d.await("the login", atLogin)
	other.await("the login in the other tab", atLogin)

	d.must(t, chromedp.SendKeys("#name", clerk), chromedp.SendKeys("#password", tillPassword+kb.Enter))
	d.sees("#last", "28.50")
	d.booked("sale", 1)
	other.must(t, page.BringToFront())
	other.goTo("/till")
	other.hasTotal("45.50", 1)

	other.click(t, "form.you button")
	d.await("the login after a logout in the other tab", atLogin)
}
