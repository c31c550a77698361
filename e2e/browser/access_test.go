//go:build integration

package browser

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// A person logs in from the network, acts, ends another login, loses the own one while a page is open, and leaves, in a
// real browser; the pages are clean in both languages.
func TestLoginInABrowser(t *testing.T) {
	testrun.Long(t, "a browser walk")
	t.Parallel()
	addr, inside := e2etest.OwnNetwork(t)
	if !inside {
		return
	}
	b := newBrowser(t)
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve("", "--addr", addr, "--no-relay", "--admin-password-file", e2etest.PasswordFile(t)))(t)
	clean := func(what string) {
		t.Helper()
		for _, l := range looksAt {
			b.lookLike(t, l)
			b.must(t, chromedp.Reload(), chromedp.WaitReady("footer"))
			if found := b.violations(t); len(found) > 0 {
				t.Errorf("%s, %s: %s", what, l.name, strings.Join(found, "\n  "))
			}
			var wide bool
			b.eval(t, fmt.Sprintf("document.documentElement.scrollWidth > %d", l.width), &wide)
			if wide {
				t.Errorf("%s, %s: scrolls sideways", what, l.name)
			}
		}
		b.lookLike(t, looksAt[0])
		b.must(t, chromedp.Reload(), chromedp.WaitReady("footer"))
	}
	login := func(password string) {
		t.Helper()
		b.must(t, chromedp.WaitVisible("#password"), chromedp.SetValue("#name", "admin"), chromedp.SendKeys("#password", password))
		b.click(t, "main button.primary")
	}
	b.must(t, chromedp.Navigate(s.URL+"/relay"), chromedp.WaitVisible("#password"))
	clean("the login")
	login("wrong password")
	b.must(t, chromedp.WaitVisible("#wrong"))
	login(e2etest.OperatorPassword)
	b.until(t, "the page that was asked for", `location.pathname === "/relay" && !!document.querySelector("form.you")`)
	b.click(t, `form[action="/relay"] button`)
	b.click(t, `.p-pause button[value=pause]`)
	b.until(t, "the act in the log", `document.body.innerText.includes("admin (")`)

	elsewhere, _ := e2etest.Ask(t, "POST", s.URL+"/login", "name=admin&password="+strings.ReplaceAll(e2etest.OperatorPassword, " ", "+"), "Content-Type", "application/x-www-form-urlencoded", "User-Agent", "another browser")
	other, _, _ := strings.Cut(elsewhere.Header.Get("Set-Cookie"), ";")
	b.must(t, chromedp.Navigate(s.URL+"/sessions"), chromedp.WaitReady("footer"))
	b.until(t, "both logins", `document.querySelectorAll('form[action="/sessions"] button[name=id]').length === 2`)
	clean("the sessions")
	b.click(t, `tr:has([lang=""]) form[action="/sessions"] button[name=id]`) // the newest stands first
	b.until(t, "one login", `document.querySelectorAll('form[action="/sessions"] button[name=id]').length === 1`)
	if res, _ := e2etest.Ask(t, "GET", s.URL+"/api/stats", "", "Cookie", other); res.StatusCode != 401 {
		t.Errorf("the login that was ended: %d", res.StatusCode)
	}

	b.must(t, chromedp.Navigate(s.URL+"/orders"), chromedp.WaitReady("footer"))
	b.until(t, "the stream", `document.querySelector("#livestate").className === "live"`)
	if out, errs, code := e2etest.Run(t, nil, p.Exe, "passwd", "--db", p.File, "--password-file", e2etest.PasswordFile(t)); code != 0 {
		t.Fatalf("passwd exits %d: %s%s", code, out, errs)
	}
	b.until(t, "the login, led there by the end of the session", `location.pathname === "/login" && location.search === "?next=%2Forders"`)
	login(e2etest.OperatorPassword)
	b.until(t, "the orders again", `location.pathname === "/orders"`)
	b.click(t, "form.you button")
	b.until(t, "the login after leaving", `location.pathname === "/login"`)
	b.must(t, chromedp.Navigate(s.URL+"/orders"), chromedp.WaitVisible("#password"))
	var left []*network.Cookie
	b.must(t, chromedp.ActionFunc(func(ctx context.Context) (err error) { left, err = network.GetCookies().Do(ctx); return err }))
	for _, c := range left {
		if strings.Contains(c.Name, "session") {
			t.Errorf("a cookie stays: %+v", c)
		}
	}
	if len(b.complaints) > 0 {
		t.Errorf("the browser complains: %q", b.complaints)
	}
}
