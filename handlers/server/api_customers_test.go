package server

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"comanda/handlers/shop/receipt"
	"comanda/handlers/shop/replay"
	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
	"comanda/store/views"
)

func unpaidOrder(id, customer, amount string) string {
	return strings.Replace(body("E"+id, id, amount, oneLine), `"CUS-7"`, `"`+customer+`","unpaid":true`, 1)
}

// newAccount is a rig in which CUS-7, Doña Lupe, has an account of 5,000.
func newAccount(t *testing.T, change ...func(*Options)) *rig {
	r := newRig(t, change...)
	r.setCredit("5000")
	r.put("/api/customers/CUS-7/account", `{"name":"Doña Lupe","mode":"account"}`).wants(200)
	return r
}

func (r *rig) owes(balance string) {
	r.t.Helper()
	r.get("/api/customers/CUS-7/account").wants(200, `"balance":"`+balance+`"`)
}

func (r *rig) pay(customer, body string) reply {
	return r.do("POST", "/api/customers/"+customer+"/payments", body, "Content-Type", "application/json")
}

func TestAccountGivesOneOfThree(t *testing.T) {
	yes := sourceFunc(func(context.Context, triage.CreditQuestion) (triage.Verdict, error) {
		return triage.Known(triage.Credit{OK: true, Source: triage.SourceRemote}), nil
	})
	for name, source := range map[string]triage.CreditSource{"book": nil, "remote": yes} {
		t.Run(name, func(t *testing.T) {
			r := newAccount(t, func(o *Options) { o.Credit = source })
			var tills sync.WaitGroup
			r.db.BetweenWrites(func() { // so that they share a commit
				for i := range 6 { // each order twice
					tills.Go(func() { r.post(unpaidOrder(fmt.Sprint(i%3), "CUS-7", "3000")).wants(200) })
				}
				for r.db.Queued() < 6 && !t.Failed() {
					runtime.Gosched()
				}
			})
			tills.Wait()
			r.owes("3000.00")
			r.post(body("E", "paid", "4000", oneLine)).wants(200, `"credit_ok":true`)
			r.post(unpaidOrder("rest", "CUS-7", "2000")).wants(200, `"credit_ok":true`)
			r.owes("5000.00")
			r.holds(5, 5, 3)
		})
	}
}

func TestAccountDeclinesWithoutMoney(t *testing.T) {
	r := newAccount(t)
	for range 2 {
		r.post(unpaidOrder("1", "CUS-7", "5000.01")).wants(200, `"credit_ok":false`, `"tickets":[]`)
	}
	r.post(strings.Replace(unpaidOrder("2", "CUS-7", "1"), "true", `"yes"`, 1)).wants(422, "/unpaid")
	r.get("/api/orders/1").wants(200, `"unpaid":true`)
	var story views.Story
	if err := r.db.View(t.Context(), func(tx *outbox.Tx) (err error) { story, err = views.In(tx).Story("1"); return err }); err != nil {
		t.Fatal(err)
	}
	if v, err := r.db.Backups.Verify(t.Context()); err != nil || v.Lost > 0 || receipt.Judge(story).Code != receipt.Declined {
		t.Errorf("%+v, %v, %+v", v, err, receipt.Judge(story))
	}
}

func TestAccountPaymentCountsOnce(t *testing.T) {
	r := newAccount(t)
	r.post(unpaidOrder("1", "CUS-7", "5000")).wants(200)
	const payment = `{"id":"R-1","amount":"1500","currency":"MXN"}`
	r.pay("dona%20LUPE", payment).wants(200, `"duplicate":false`)
	r.pay("CUS-7", `{"id":"R-1","amount":1500.0,"currency":"MXN"}`).wants(200, `"duplicate":true`)
	r.pay("CUS-7", `{"id":"R-1","amount":150,"currency":"MXN"}`).wants(409, "1500.00 MXN")
	r.put("/api/customers/CUS-8/credit", `{"limit":1,"currency":"MXN"}`).wants(200)
	r.pay("CUS-8", payment).wants(409)
	r.pay("lupe", payment).wants(404, "did you mean")
	for _, bad := range []string{`0,"currency":"MXN"`, `-1,"currency":"MXN"`, `1.001,"currency":"MXN"`, `1,"currency":"USD"`} {
		r.pay("CUS-7", `{"id":"R-2","amount":`+bad+`}`).wants(422)
	}
	r.owes("3500.00")
	r.post(unpaidOrder("2", "CUS-7", "1500")).wants(200, `"credit_ok":true`)
}

func TestAccountOrderIsSentAgainAsPaid(t *testing.T) {
	r := newAccount(t)
	r.post(unpaidOrder("1", "CUS-7", "3000")).wants(200)
	r.post(unpaidOrder("2", "CUS-7", "3000")).wants(200, `"credit_ok":false`)
	r.post(body("declined", "2", "3000", oneLine)).wants(200, `"differs":["unpaid"]`)
	r.post(body("less", "1", "30", oneLine)).wants(200, `"differs":["amount","unpaid"]`)
	r.owes("3000.00")
	for _, event := range []string{"paid", "again"} {
		r.post(body(event, "1", "3000", oneLine)).wants(200, `"differs":[]`)
		r.owes("0.00")
	}
}

func TestAccountOrderGetsNoRefundTicket(t *testing.T) {
	r := newAccount(t, func(o *Options) { o.LedgerTypes = map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund} })
	r.post(unpaidOrder("1", "CUS-7", "6000")).wants(200, `"credit_ok":false`)
	r.do("POST", "/api/tickets", `{"aggregate_id":"1","effect_type":"issue_refund","idempotency_key":"refund:1","payload":{"amount":1,"currency":"MXN"}}`,
		"Content-Type", "application/json").wants(409, "never paid")
}

// The mode chooses the check alone: whatever is delivered unpaid is owed.
func TestAccountModes(t *testing.T) {
	r := newAccount(t)
	for i, c := range [][4]string{{"order", "book", "true", "3000.00"}, {"account", "order", "true", "6000.00"},
		{"account", "book", "false", "6000.00"}, {"order", "book", "true", "9000.00"}} {
		r.put("/api/credit", `{"mode":"`+c[0]+`"}`).wants(200)
		r.put("/api/customers/CUS-7/account", `{"mode":"`+c[1]+`"}`).wants(200)
		r.post(unpaidOrder(fmt.Sprint(i), "CUS-7", "3000")).wants(200, `"credit_ok":`+c[2])
		r.owes(c[3])
	}
}

func TestAccountIsFoundByName(t *testing.T) {
	r := newAccount(t)
	first := unpaidOrder("1", "DON\u0303A  lupe", "10")
	r.post(first).wants(200, `"credit_ok":true`)
	r.post(strings.Replace(first, "E1", "again", 1)).wants(200, `"differs":[]`)
	r.post(unpaidOrder("2", "cus-7", "10")).wants(200, `"credit_ok":false`)
	r.put("/api/customers/CUS-8/account", `{"name":"Dona Lupe"}`).wants(200)
	r.post(unpaidOrder("3", "Doña Lupe", "10")).wants(200, `"credit_ok":false`)
	r.pay("dona%20lupe", `{"id":"1","amount":1,"currency":"MXN"}`).wants(409, "CUS-7", "CUS-8")
	r.get("/api/orders/3").wants(200, triage.SourceDoubt)
	r.put("/api/customers/CUS-8/account", `{"name":"CUS-7"}`).wants(200)
	r.post(unpaidOrder("4", "CUS-7", "10")).wants(200, `"credit_ok":true`)
	r.owes("20.00")
}

func TestAccountIsReplayedWithTheBalanceOfThen(t *testing.T) {
	r := newAccount(t)
	r.post(unpaidOrder("1", "dona lupe", "3000")).wants(200)
	r.post(unpaidOrder("2", "CUS-7", "3000")).wants(200)
	for _, c := range [][3]string{{"5000", "E1", "[]"}, {"5000", "E2", "[]"}, {"6000", "E2", "[it was declined; today its goods"}} {
		r.setCredit(c[0])
		got, err := new(replay.Today).Event(t.Context(), r.db, c[1])
		if err != nil || !strings.HasPrefix(fmt.Sprint(got.Differences), c[2]) {
			t.Errorf("%v: %v, %v", c, got.Differences, err)
		}
	}
}

func (a answered) customers() {
	const at, posting = "/api/customers/", `{"id":"1","amount":"1","currency":"MXN"}`
	a.do("PUT", "/api/credit", `{"mode":"order"}`, 200)
	a.do("PUT", "/api/credit", `{}`, 422)
	a.do("GET", "/api/credit", "", 200)
	a.do("PUT", at+"CUS-7/account", `{"name":"Ana"}`, 200)
	a.do("PUT", at+"CUS-8/account", `{"name":"ANA"}`, 200)
	a.do("PUT", at+"CUS-8/account", `{"mode":"x"}`, 422)
	a.do("PUT", at+"ana/account", `{"mode":"order"}`, 409)
	a.do("PUT", at+"ana/credit", `{"limit":"1","currency":"MXN"}`, 409)
	statuses := map[string]int{"CUS-7": 200, "nobody": 404, "ana": 409}
	for _, customer := range []string{"nobody", "ana", "CUS-7"} { // after CUS-7, the same posting for "ana" would be a repeat
		status := statuses[customer]
		for _, kind := range []string{"/payments", "/charges"} {
			a.do("POST", at+customer+kind, posting, status)
			a.do("POST", at+customer+kind, `{}`, 422)
		}
		a.do("POST", at+customer+"/payments/undo", `{"id":"1"}`, status)
		a.do("POST", at+customer+"/payments/undo", `{}`, 422)
		a.do("GET", at+customer+"/account", "", status)
		a.do("GET", at+customer+"/history", "", status)
	}
	a.do("GET", "/api/customers?q=an&limit=1", "", 200)
}
