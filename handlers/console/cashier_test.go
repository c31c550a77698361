package console

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/store/lab/testrun"
)

// The owner makes the first cashier at the machine itself, and the cashier finds nothing but the till.
func TestFirstCashier(t *testing.T) {
	testrun.Slow(t, "hashes passwords")
	t.Parallel()
	s := newShop(t, func(o *Options) {
		o.Settings = []page.Setting{{Name: "--require-login", Value: "false", Origin: "default"}}
	})
	s.bury(s.decide("ORD-1"), "rejected: 422")
	with := func(cookies ...string) func(*http.Request) {
		return func(r *http.Request) { r.Header.Set("Cookie", strings.Join(cookies, "; ")) }
	}
	change := func(do, name, role, session string) (flash string) {
		seen := s.count(`SELECT coalesce(max(changed_at), 0) FROM accounts WHERE name = '` + name + `'`)
		p := s.do("POST", "/settings/accounts", url.Values{"do": {do}, "name": {name}, "role": {role}, "seen": {fmt.Sprint(seen)},
			"password": {goodPassword}, "again": {goodPassword}, "yours": {goodPassword}}, with(session)).wants(303)
		flash, _, _ = strings.Cut(p.header.Get("Set-Cookie"), ";")
		return flash
	}
	s.do("GET", "/sessions", nil, with(change("add", "eva", "cashier", ""))).wants(200, "Add such a user for yourself first")
	s.do("POST", "/settings/tokens", url.Values{"name": {"tablet"}, "role": {"cashier"}}).wants(303)
	change("add", "ana", "operate", "")
	s.do("GET", "/login", nil, with(change("add", "eva", "cashier", ""))).wants(200, "This is the first cashier", "comanda passwd NAME").never("--addr")
	s.get("/sessions").wants(303)

	p := s.do("POST", "/login", url.Values{"name": {"Eva "}, "password": {goodPassword}, "next": {"/orders"}}).wants(303)
	if to := p.header.Get("Location"); to != "/till" {
		t.Errorf("a cashier lands on %s", to)
	}
	eva, _, _ := strings.Cut(p.header.Get("Set-Cookie"), ";")
	p = s.do("GET", "/orders", nil, with(eva)).wants(403, "A cashier may use the till", "Log out")
	p.never("/events")
	p.never("(1)")
	for _, link := range regexp.MustCompile(`(?:href|action)="(/[^"?#]*)`).FindAllStringSubmatch(p.body, -1) {
		if !slices.Contains([]string{"/till", "/language", "/logout", "/manual/sell"}, link[1]) && !strings.HasPrefix(link[1], "/static/") {
			t.Errorf("a cashier's frame leads to %s", link[1])
		}
	}
	if count := p.header.Get("Comanda-Needs"); count != "" {
		t.Errorf("a cashier is told the count %s", count)
	}
	s.do("POST", "/logout", url.Values{}, with(eva)).wants(303)
	s.get("/").wants(303)

	ana := s.login("ana")
	s.do("GET", "/relay", nil, with(ana)).wants(200, "the login at this machine")
	for _, do := range []string{"remove", "role"} {
		s.do("GET", "/sessions", nil, with(ana, change(do, "ana", "cashier", ana))).wants(200, "Nothing was changed: a shop with a cashier")
	}
	s.do("GET", "/sessions", nil, with(ana, change("remove", "eva", "", ana))).wants(200, "needs a login too")
	s.get("/").wants(303)
}

// The counter's page makes cashiers alone, whatever its form says, and only beside an owner.
func TestCashiersPage(t *testing.T) {
	testrun.Slow(t, "hashes passwords")
	t.Parallel()
	s := newShop(t)
	s.get("/till").wants(200, `href="/cashiers"`)
	s.get("/cashiers").wants(200, `href="/sessions#accounts"`).never(`value="add"`)
	add := func(path, name string) {
		form := url.Values{"do": {"add"}, "name": {name}, "role": {"operate"}, "password": {goodPassword}, "again": {goodPassword}, "yours": {goodPassword}}
		s.do("POST", path, form).wants(303)
	}
	add("/settings/accounts", "ana")
	s.get("/cashiers").wants(200, "There is no cashier yet", `value="add"`)
	add("/cashiers", "eva")
	if n := s.count(`SELECT count(*) FROM accounts WHERE name = 'eva' AND role = 'cashier'`); n != 1 {
		t.Fatal("eva is no cashier")
	}
	login := s.do("POST", "/login", url.Values{"name": {"ana"}, "password": {goodPassword}}).wants(303)
	session, _, _ := strings.Cut(login.header.Get("Set-Cookie"), ";")
	s.do("GET", "/cashiers", nil, func(r *http.Request) { r.Header.Set("Cookie", session) }).wants(200, "Remove the user eva").never(`name="name" value="ana"`)
}
