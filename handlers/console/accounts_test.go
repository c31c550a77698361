package console

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"testing"
)

func TestLastOperatorStays(t *testing.T) {
	t.Parallel()
	s := newShop(t, func(o *Options) { o.Settings = []Setting{{Name: "--admin-password-file", Value: "p"}} })
	for _, step := range []struct{ do, name, role, says string }{
		{"add", "ana", "operate", "ana can log in"},
		{"remove", "ana", "", "needs one account"},
		{"role", "ana", "view", "needs one account"},
		{"add", "ana", "view", "in the list already"},
		{"add", "admin", "view", "--admin-password-file"},
		{"add", "luis", "operate", "luis can log in"},
		{"role", "ana", "view", "is saved"},
		{"remove", "luis", "", "needs one account"},
		{"password", "luis", "", "has a new password"},
		{"remove", "ana", "", "can't log in any more"},
		{"remove", "ana", "", "has changed since"},
	} {
		seen := s.count(`SELECT coalesce(max(changed_at), 0) FROM accounts WHERE name = '` + step.name + `'`)
		p := s.do("POST", "/settings/accounts", url.Values{"do": {step.do}, "name": {step.name}, "role": {step.role}, "seen": {fmt.Sprint(seen)},
			"password": {goodPassword}, "again": {goodPassword}}).wants(303)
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
