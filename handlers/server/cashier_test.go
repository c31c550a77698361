package server

import (
	"crypto/sha256"
	"os"
	"slices"
	"strings"
	"testing"

	"comanda/handlers/access"
	"comanda/store/centre"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
)

const cashierToken = "comanda_CASHIER"

// cashiersRoutes are all the routes that need a login and let a cashier in.
var cashiersRoutes = []string{
	"GET /login/current", "POST /logout", "GET /manual/sell", "GET /till/paper/:id", "GET /till/account/:id", "GET /settings/logo",
	"GET /till", "GET /till/return", "GET /till/drawer", "GET /api/till/customers", "GET /api/till/sales",
	"GET /api/till/printer", "POST /api/till/print-jobs", "GET /api/till/print-jobs/:id",
	"GET /api/till", "GET /api/till/journal", "GET /api/till/journal/:id", "GET /api/articles", "GET /api/articles/:id",
	"GET /till/receive", "POST /api/till/deliveries", "GET /api/till/staff", "POST /api/till/switch", "POST /api/till/approvals",
	"POST /api/till/sales", "POST /api/till/returns", "POST /api/till/payments", "POST /api/till/drawer", "POST /api/till/voids",
	"GET /api/till/tiles", "POST /api/till/customers",
}

// hire makes an owner, and a cashier with a token and a session.
func (r *rig) hire() {
	r.t.Helper()
	r.update(func(tx *outbox.Tx) error {
		const password = "$argon2id$"
		if err := login.In(tx).SetAccount("owner", login.RoleOperate, password, "test"); err != nil {
			return err
		}
		if err := login.In(tx).SetAccount("eva", login.RoleCashier, password, "test"); err != nil {
			return err
		}
		if _, err := login.In(tx).PutToken(login.Token{Name: "tablet", Role: login.RoleCashier}, sha256.Sum256([]byte(cashierToken)), "test"); err != nil {
			return err
		}
		_, err := login.In(tx).BeginSession(login.NewSession{Secret: sha256.Sum256([]byte("cashier-session")), Account: "eva", Password: password, Who: "test"})
		return err
	})
}

// A cashier tries every route of the server, at the machine itself, and gets into those of the list alone.
func TestCashierAtEveryRoute(t *testing.T) {
	r := accessRig(t)
	r.hire()
	var got []string
	for _, route := range r.srv.routes() {
		name, path := route.Method+" "+route.Path, strings.ReplaceAll(route.Path, ":id", "1")
		if route.Level == access.Open || route.Level == access.Webhook { // no login counts there
			continue
		}
		for _, key := range [][]string{bearer(cashierToken), {"Cookie", "comanda_session=cashier-session"}} {
			if name == "POST /logout" && key[0] == "Cookie" {
				continue // it would end the session
			}
			w := asking{"127.0.0.1:4000", "localhost:8080", key}.send(r.srv, route.Method, path)
			refused := w.Code == 403 || (path == "/" && w.Header().Get("Location") == "/till")
			if refused == slices.Contains(cashiersRoutes, name) || w.Code == 401 {
				t.Errorf("%s with %s: %d", name, key[0], w.Code)
			}
		}
		got = append(got, name)
	}
	for _, name := range cashiersRoutes {
		if !slices.Contains(got, name) {
			t.Errorf("%s is no route", name)
		}
	}
}

func TestCashierSendsNoOrder(t *testing.T) {
	r := tillRig(t, senderWith(t, "", shopSecret))
	r.hire()
	r.fromPage(tillPage, "/webhooks/orders", contractBody, bearer(cashierToken)...).problem(401, "unsigned")
	r.do("POST", "/webhooks/orders", contractBody, "Content-Type", "application/json", "Cookie", "comanda_session=cashier-session").problem(401, "unsigned")
	r.do("POST", centre.ReportsPath, "{}", bearer(cashierToken)...).wants(401)
	r.holds(0, 0, 0)
}

// A cashier overrules the owner's choice in a running server, and removing the last one opens nothing.
func TestCashierSwitchesLoginOn(t *testing.T) {
	r := newRig(t)
	open := func(tx *outbox.Tx) error {
		return login.In(tx).ChooseLocalLogin(login.LocalLoginOptional, "test")
	}
	r.update(open)
	r.get("/api/stats").wants(200)
	r.hire()
	r.get("/api/stats").problem(401, access.LoginRequired)
	r.get("/healthz").wants(200)
	r.update(func(tx *outbox.Tx) error { _, err := login.In(tx).RemoveAccount("eva", "test"); return err })
	r.get("/api/stats").problem(401, access.LoginRequired)
	r.update(func(tx *outbox.Tx) error { _, err := login.In(tx).RevokeToken("tablet", "test"); return err })
	r.get("/api/stats").problem(401, access.LoginRequired)
	r.update(open)
	r.get("/api/stats").wants(200)
}

// The schema of an order is served without the database, so only the gate can refuse it.
func TestCashierHoldsWhileTheFileIsAway(t *testing.T) {
	testrun.OnlyOn(t, "unix", "to rename a file that SQLite has open")
	pgtest.FileOnly(t, "its path")
	for hired, want := range map[bool]int{false: 200, true: 401} {
		r := newRig(t)
		if hired {
			r.hire()
			r.do("GET", "/api/till", "", bearer(cashierToken)...).wants(200)
		}
		if err := os.Rename(r.db.Path(), r.db.Path()+".gone"); err != nil {
			t.Fatal(err)
		}
		r.get("/schemas/order.json").wants(want)
	}
}
