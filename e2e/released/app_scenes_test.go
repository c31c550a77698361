//go:build integration

package released

import (
	_ "embed"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/db"
)

//go:embed testdata/4f3bb9bc/payment-guide.toml
var paymentGuide string

// appSettings are those of the shop of 4f3bb9bc: its payment guide, with the addresses and secrets of the vendors here.
// The shop's own services get a lookup in place of keys, so that the age of the recording does not matter.
func appSettings() string {
	const lookup = "%[1]s.key-ttl = '0s'\n%[1]s.lookup-url = 'URL/steps?key={key}'\n%[1]s.lookup-grace = '0s'\n"
	effects := "[effect]\n"
	for _, name := range []string{"stock.reserve", "stock.free", "parcel.ship"} {
		effects += fmt.Sprintf(lookup, name)
	}
	return profitSettings + strings.NewReplacer(
		"[effect]\n", effects,
		"http://127.0.0.1:8025", "URL/steps",
		`"stripe.key"`, `"token", url = "URL", lookup-grace = "0s"`,
		`"stripe.secret"`, `"secret"`,
	).Replace(paymentGuide)
}

// oldApp is what the application beside that shop keeps. No backup of comanda has it.
type oldApp struct {
	Token string // a limited one
	File  []byte // its SQLite file; nil if the shop is on PostgreSQL
}

// tradeWithApp is the life of that shop. A cart or a row's key says what it stands for in the recording.
func (s *oldShop) tradeWithApp() {
	isOnFile := !db.IsURL(s.File)
	s.appDB = s.File
	if isOnFile {
		s.createAppFile("skipped-1", "skipped-2")
	}
	s.open(oldGateway)
	if isOnFile {
		s.run("app-db", "start", "--rows", "new")
		s.addRows("read-1", "read-2")
		s.awaitRows(`SELECT status FROM outbox WHERE idempotency_key LIKE 'read-%'`, "done\ndone")
	}
	s.run("credit", "set", "ANA", "50000", "MXN")
	s.run("credit", "mode", "account", "ANA")
	s.sellWithCosts()
	s.till("refunded", "POOR")
	s.hireStaff()
	added := s.object([]byte(s.run("token", "add", "app", "--tickets", "checkout", "--signals", "approval", "--json")))
	s.vendors.App.Token = added["token"].(string)
	s.noRelay = true // from here on no request waits for its tickets

	// A lookup is trusted only if it finds a finished ticket of its effect, so each effect gets one.
	for _, cart := range []string{"shipped", "cancelled", "waiting", "times-out"} {
		s.startCheckout(cart)
	}
	s.payAtStripe("shipped")
	s.awaitStates("shipped", "completed")
	s.run("runs", "cancel", s.runID("cancelled"))
	s.awaitStates("cancelled", "cancelled")
	s.payAtStripe("cancelled")
	s.awaitStep("cancelled", "stripe.refund", "done")
	s.close()

	s.wantCredits(buildWallet(s.t, releasedSource()), "called for ana\nana done\ncalled for blocked\nblocked dead\n", "ana", "blocked")
	if isOnFile {
		s.vendors.App.File = must(os.ReadFile(s.appDB))(s.t)
	}
	s.open(oldGateway)
	s.vendors.Steps.takeRequests() // only the later ones are recorded
}

// createAppFile gives the application a table with rows, and has the server read it.
func (s *oldShop) createAppFile(keys ...string) {
	s.appDB = filepath.Join(s.Dir, "app.db")
	s.flags = []string{"--app-db", s.appDB}
	s.executeInApp(`CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY AUTOINCREMENT,
		aggregate_id TEXT NOT NULL, effect_type TEXT NOT NULL, payload TEXT NOT NULL, idempotency_key TEXT NOT NULL)`)
	s.addRows(keys...)
}

func (s *oldShop) addRows(keys ...string) {
	s.t.Helper()
	for _, key := range keys {
		s.executeInApp(`INSERT INTO comanda_outbox (aggregate_id, effect_type, payload, idempotency_key)
			VALUES ($1, 'parcel.ship', '{"sku":"MUG"}', $1)`, key)
	}
}

func (s *oldShop) executeInApp(statement string, args ...any) {
	s.t.Helper()
	o := must(harness.OpenOutside(s.appDB))(s.t)
	defer o.Close()
	must(o.Exec(s.t.Context(), statement, args...))(s.t)
}

// askAsApp makes a request with the limited token.
func (s *oldShop) askAsApp(want int, method, path, body string) {
	s.t.Helper()
	res, text := e2etest.Ask(s.t, method, s.server.URL+path, body,
		"Authorization", "Bearer "+s.vendors.App.Token, "Content-Type", "application/json")
	if res.StatusCode != want {
		s.t.Fatalf("%s %s %s with the limited token: %d, want %d: %s", method, path, body, res.StatusCode, want, text)
	}
}

// startCheckout returns when the run waits for its payment.
func (s *oldShop) startCheckout(cart string) {
	s.t.Helper()
	const ticket = `{"effect_type":"checkout","idempotency_key":"checkout:%[1]s","aggregate_id":%[1]q,
		"payload":{"cart":%[1]q,"amount":8000,"currency":"USD"}}`
	s.askAsApp(http.StatusCreated, http.MethodPost, "/api/tickets", fmt.Sprintf(ticket, cart))
	s.awaitRows(`SELECT status FROM run_steps_v WHERE step = 'paid' AND run_key = 'checkout:`+cart+`'`, "waiting")
}

// payAtStripe sends Stripe's event of a cart's payment. Each call for a cart sends the same event.
func (s *oldShop) payAtStripe(cart string) {
	s.t.Helper()
	metadata := fields{"app": "my-shop", "run": "checkout:" + cart, "cart": cart}
	payment := fields{"id": paymentOf(cart), "amount": 8000, "currency": "usd", "metadata": metadata}
	s.deliver("/webhooks/stripe", fields{"id": "evt_" + cart, "type": "payment_intent.succeeded", "data": fields{"object": payment}})
}
