package console

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"comanda/handlers/access"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
)

func TestOwnerSetsPINsAndRights(t *testing.T) {
	testrun.Slow(t, "hashes passwords")
	t.Parallel()
	s := newShop(t)
	password := access.HashPassword(goodPassword)
	s.update(func(tx *outbox.Tx) error {
		return login.In(tx).SetAccount("ana", login.RoleOperate, password, "test")
	})
	s.update(func(tx *outbox.Tx) error {
		return login.In(tx).SetAccount("eva", login.RoleCashier, password, "test")
	})
	session := s.login("ana")
	asAna := func(cookies ...string) func(*http.Request) {
		return func(r *http.Request) { r.Header.Set("Cookie", strings.Join(append(cookies, session), "; ")) }
	}
	// send returns the page that follows a form.
	send := func(path string, form url.Values) response {
		flash, _, _ := strings.Cut(s.do("POST", path, form, asAna()).wants(303).header.Get("Set-Cookie"), ";")
		return s.do("GET", "/cashiers", nil, asAna(flash))
	}
	setPIN := func(pin, yours string) response {
		return send("/cashiers/pin", url.Values{"user": {"ana"}, "pin": {pin}, "yours": {yours}})
	}

	send("/cashiers/rights", url.Values{"user": {"eva"}, "max_discount": {"mucho"}}).wants(200, "from 0 to 100", "Discount up to 100 %")
	send("/cashiers/rights", url.Values{"user": {"eva"}, "max_discount": {"7,5"}, "granted": {"return", "receive"}}).
		wants(200, "Discount up to 7.5 % · Take goods back · Receive a delivery<", "No owner has a PIN that works")

	for _, bad := range []string{"258", "258025802", "25a0", "0000", "3456", "7890", "4321"} {
		setPIN(bad, goodPassword).wants(200, "A PIN has 4 to 8 digits")
	}
	setPIN("2580", "not her password")
	if n := s.count(`SELECT count(*) FROM accounts WHERE pin <> ''`); n != 0 {
		t.Fatal("a PIN was set without the password")
	}
	setPIN("2580", goodPassword).wants(200, "The PIN of ana is saved").never("No owner has a PIN that works")
	s.do("GET", "/till", nil, asAna()).wants(200, `id="seller"`, "<bdi>ana</bdi>")

	for range 10 {
		s.update(func(tx *outbox.Tx) error {
			_, err := login.In(tx).ChargePIN("ana", true)
			return err
		})
	}
	s.do("GET", "/", nil, asAna()).wants(200, "PIN of ana is locked", `href="/cashiers"`)
	send("/cashiers/pin", url.Values{"user": {"ana"}, "do": {"remove"}, "yours": {goodPassword}}).wants(200, "ana has no PIN any more")
	s.do("GET", "/", nil, asAna()).wants(200).never("PIN of ana is locked")
}
