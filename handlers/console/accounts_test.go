package console

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
)

func TestLastOperatorStays(t *testing.T) {
	testrun.Slow(t, "hashes many passwords")
	t.Parallel()
	s := newShop(t, func(o *Options) { o.Settings = []page.Setting{{Name: "--admin-password-file", Value: "p"}} })
	for _, step := range []struct{ do, name, role, says string }{
		{"add", "ana", "operate", "ana can log in"},
		{"remove", "ana", "", "needs one user"},
		{"role", "ana", "view", "needs one user"},
		{"add", "ana", "view", "in the list already"},
		{"add", "admin", "view", "--admin-password-file"},
		{"add", "luis", "operate", "luis can log in"},
		{"role", "ana", "view", "is saved"},
		{"remove", "luis", "", "needs one user"},
		{"password", "luis", "", "has a new password"},
		{"remove", "ana", "", "can't log in any more"},
		{"remove", "ana", "", "has changed since"},
	} {
		seen := s.count(`SELECT coalesce(max(changed_at), 0) FROM accounts WHERE name = '` + step.name + `'`)
		p := s.do("POST", "/settings/accounts", url.Values{"do": {step.do}, "name": {step.name}, "role": {step.role}, "seen": {fmt.Sprint(seen)},
			"password": {goodPassword}, "again": {goodPassword}, "yours": {goodPassword}}).wants(303)
		s.do("GET", "/sessions", nil, func(r *http.Request) { r.Header.Set("Cookie", p.header.Get("Set-Cookie")) }).wants(200, step.says)
	}
	s.login("luis")
}

func TestTokenIsShownOnce(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine+oldGateway, "")
	form := url.Values{"name": {"board"}, "role": {"view"}}
	token := regexp.MustCompile(`comanda_\w{52}`).FindString(s.do("POST", "/settings/tokens", form).wants(200).body)
	s.do("POST", "/settings/tokens", form).wants(303)
	s.get("/sessions").wants(200, "board").never(token)
	viewer := func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+token) }
	s.do("GET", "/settings", nil, viewer).wants(200).never("old.example")
	s.do("GET", editRefund, nil, viewer).wants(403)
}

// A page clears itself when its login has ended. The first cashier's token closes localhost, and must still be copied.
func TestTokenStaysOnThePageThatEndsItsLogin(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.do("POST", "/settings/accounts", url.Values{"do": {"add"}, "name": {"ana"}, "role": {"operate"}, "seen": {"0"},
		"password": {goodPassword}, "again": {goodPassword}}).wants(303)
	add := func(role string) response {
		return s.do("POST", "/settings/tokens", url.Values{"name": {role}, "role": {role}, "yours": {goodPassword}})
	}
	add("view").wants(200, "comanda_", `data-login="operate:"`, `data-reload-at="/sessions"`)
	add("cashier").wants(200, "comanda_").never("data-login")
	s.do("GET", "/login/current", nil, func(r *http.Request) { r.Header.Set("HX-Request", "true") }).wants(401)
}

func TestAccessChangesNeedTheVisitorsPassword(t *testing.T) {
	testrun.Slow(t, "hashes many passwords")
	t.Parallel()
	s := newShop(t)
	form := func(do, name, yours string) url.Values {
		seen := s.count(`SELECT coalesce(max(changed_at), 0) FROM accounts WHERE name = '` + name + `'`)
		return url.Values{"do": {do}, "name": {name}, "role": {"operate"}, "seen": {fmt.Sprint(seen)}, "password": {goodPassword}, "again": {goodPassword}, "yours": {yours}}
	}
	s.do("POST", "/settings/accounts", form("add", "ana", ""))
	cookie := s.login("ana")
	ana := func(r *http.Request) { away(r); r.Header.Set("Cookie", cookie) }
	s.do("GET", "/sessions", nil, ana).wants(200, `name="yours"`)
	s.do("POST", "/settings/tokens", form("", "t", ""), ana).wants(303)
	token := regexp.MustCompile(`comanda_\w{52}`).FindString(s.do("POST", "/settings/tokens", form("", "t", goodPassword), ana).wants(200).body)
	s.do("POST", "/settings/accounts", form("add", "eva", ""), func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+token) }).wants(403)
	for _, step := range []struct {
		do, name, yours string
		accounts        int64
	}{{"add", "admin", "wrong", 1}, {"add", "admin", goodPassword, 2}, {"remove", "admin", goodPassword, 2}, {"remove", "ana", goodPassword, 1}} {
		s.do("POST", "/settings/accounts", form(step.do, step.name, step.yours), ana).wants(303)
		if n := s.count(`SELECT count(*) FROM accounts`); n != step.accounts {
			t.Fatalf("%+v leaves %d accounts", step, n)
		}
	}
}

func TestLimitedUserKeepsTheLimits(t *testing.T) {
	testrun.Slow(t, "hashes many passwords")
	t.Parallel()
	s := newShop(t)
	form := func(do, name string) url.Values {
		seen := s.count(`SELECT coalesce(max(changed_at), 0) FROM accounts WHERE name = '` + name + `'`)
		return url.Values{"do": {do}, "name": {name}, "role": {"operate"}, "seen": {fmt.Sprint(seen)},
			"password": {goodPassword}, "again": {goodPassword}, "yours": {goodPassword}}
	}
	s.do("POST", "/settings/accounts", form("add", "ana"))
	cookie := s.login("ana")
	ana := func(r *http.Request) { away(r); r.Header.Set("Cookie", cookie) }
	s.update(func(tx *outbox.Tx) error {
		return login.In(tx).PutAccount(login.Account{Name: "eva", Password: "$argon2id$old", Limits: &login.Limits{Signals: []string{"approval"}}}, "test")
	})
	for _, do := range []string{"password", "role"} {
		s.do("POST", "/settings/accounts", form(do, "eva"), ana).wants(303)
		p := s.do("GET", "/sessions", nil, ana).wants(200, "signals approval", "a user or a token is limited")
		n := strings.Count(p.body, `value="role"`)
		if n != 1 {
			t.Errorf("after %s, %d users' roles can be changed", do, n)
		}
	}
	s.login("eva")
	s.do("POST", "/settings/accounts", form("remove", "eva"), ana).wants(303)
	s.do("GET", "/sessions", nil, ana).wants(200).never("signals approval")
}

// A change that ends the visitor's own login is told on the login page.
func TestLoginPageSaysWhyTheLoginEnded(t *testing.T) {
	testrun.Slow(t, "hashes many passwords")
	t.Parallel()
	s := newShop(t)
	s.account("ana", login.RoleOperate)
	s.account("luis", login.RoleOperate)
	for _, step := range []struct{ path, do, says string }{
		{"/settings/accounts", "password", "ana has a new password, and must log in again."},
		{"/sessions", "", "That access has ended."},
		{"/settings/accounts", "remove", "ana can't log in any more."},
	} {
		session := s.login("ana")
		form := url.Values{"do": {step.do}, "name": {"ana"}, "password": {goodPassword}, "again": {goodPassword}, "yours": {goodPassword}}
		form.Set("seen", fmt.Sprint(s.count(`SELECT changed_at FROM accounts WHERE name = 'ana'`)))
		form.Set("id", fmt.Sprint(s.count(`SELECT max(id) FROM sessions`)))
		p := s.do("POST", step.path, form, keyed(session)).wants(303)
		flash, _, _ := strings.Cut(p.header.Get("Set-Cookie"), ";")
		browser := keyed(session + "; " + flash)
		p = s.do("GET", p.header.Get("Location"), nil, browser).wants(303)
		s.do("GET", p.header.Get("Location"), nil, browser).wants(200, `action="/login"`, step.says)
	}
}
