//go:build integration

package released

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"path/filepath"

	"comanda/e2e/internal/e2etest"
)

// The staff of the shop of 6acd0954 are the users owner and eva, who is a cashier.
const (
	staffPassword = "a made-up password for tests"
	ownerPIN      = "2580"
	cashierPIN    = "739154"
)

// hireStaff gives the till a printer, and adds the users with their PINs and rights.
func (s *oldShop) hireStaff() {
	e2etest.SetUpPrinter(s.t, s.server.URL, "1", e2etest.NewPrinter(s.t).Address)
	password := filepath.Join(s.Dir, "password")
	s.write(password, staffPassword)
	s.run("passwd", "owner", "--password-file", password)
	s.run("passwd", "eva", "--role", "cashier", "--password-file", password)
	s.hasStaff = true
	s.logIn()
	s.submit("/cashiers/pin", url.Values{"user": {"owner"}, "pin": {ownerPIN}, "yours": {staffPassword}})
	s.submit("/cashiers/pin", url.Values{"user": {"eva"}, "pin": {cashierPIN}, "yours": {staffPassword}})
	s.send(http.MethodPut, "/api/till/rights", fields{"user": "eva", "max_discount": "10", "granted": []string{"return"}})
}

// logIn gives the shop's client a session of the owner.
func (s *oldShop) logIn() {
	s.t.Helper()
	s.Client.HTTP.Jar = must(cookiejar.New(nil))(s.t)
	s.submit("/login", url.Values{"name": {"owner"}, "password": {staffPassword}})
}

// submit posts a form of the console.
func (s *oldShop) submit(path string, form url.Values) {
	s.t.Helper()
	res := must(s.Client.HTTP.PostForm(s.server.URL+path, form))(s.t)
	res.Body.Close()
	if res.StatusCode != http.StatusOK {
		s.t.Fatalf("POST %s: %s", path, res.Status)
	}
}

func (s *oldShop) staffAnswers() fields {
	s.t.Helper()
	return fields{
		"staff":    s.get("/api/till/staff"),
		"rights":   s.get("/api/till/rights"),
		"printer":  s.get("/api/till/printer?till=1"),
		"printers": s.ask(`SELECT till, address, line_width, cuts, drawer_pin FROM till_printers`),
	}
}

func (s *oldShop) checkPINs() {
	for _, try := range []struct {
		user, pin string
		want      int
	}{
		{"eva", ownerPIN, http.StatusConflict},
		{"eva", cashierPIN, http.StatusOK},
		{"owner", ownerPIN, http.StatusOK},
	} {
		body := fmt.Sprintf(`{"name":%q,"pin":%q}`, try.user, try.pin)
		res := must(s.Client.Do(s.t.Context(), http.MethodPost, s.server.URL+"/api/till/switch", body))(s.t)
		if res.Code != try.want {
			s.t.Errorf("the switch %s gets %s, want %d", body, res, try.want)
		}
	}
}

// checkPrinter wants the receipt of a new sale. It leaves the drawer out, which opens within five seconds or not at all.
func (s *oldShop) checkPrinter() {
	printer := e2etest.NewPrinter(s.t)
	s.execute(`UPDATE till_printers SET address = $1`, printer.Address) // the recorded port may be another program's by now
	s.post("/api/till/sales?paper=1", fields{
		"id":         "printed",
		"line_items": []fields{{"sku": "TEA", "quantity": "1"}},
		"payments":   []fields{{"way": "cash", "amount": "50.00"}},
	})
	e2etest.Patiently(nil).Await(s.t, "the receipt", func() bool { return printer.Count("Tea") > 0 })
}
