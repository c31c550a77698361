package server

import (
	"strings"
	"testing"

	"comanda/store/doctor"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func (r *rig) undoPayment(customer, id string) reply {
	return r.do("POST", "/api/customers/"+customer+"/payments/undo", `{"id":"`+id+`"}`, "Content-Type", "application/json")
}

func paymentFor(id, amount, order string) string {
	return `{"id":"` + id + `","amount":"` + amount + `","currency":"MXN","order_id":"` + order + `"}`
}

// took checks the takings of all time, and that the doctor's invariants hold.
func (r *rig) took(want string) {
	r.t.Helper()
	var totals views.Totals
	err := r.db.View(r.t.Context(), func(tx *outbox.Tx) (err error) {
		totals, err = views.In(tx).Totals(0, tx.Now()+24*60*60*1000)
		return err
	})
	if err != nil || len(totals.ByCurrency) != 1 || totals.ByCurrency[0].Takings != want {
		r.t.Errorf("the takings are %+v (%v), want %s", totals.ByCurrency, err, want)
	}
	for _, text := range doctor.Invariants() {
		if a, err := r.db.QueryWhole(r.t.Context(), text); err != nil || len(a.Rows) > 0 {
			r.t.Errorf("%v, %v from %.80s", a.Rows, err, text)
		}
	}
}

func TestPaymentNamesItsOrder(t *testing.T) {
	r := newAccount(t)
	r.post(unpaidOrder("1", "CUS-7", "1000")).wants(200)
	r.post(unpaidOrder("2", "CUS-7", "1000")).wants(200)
	r.pay("CUS-7", paymentFor("R-1", "400", "2")).wants(200, `"order_id":"2"`, `"duplicate":false`)
	r.pay("CUS-7", paymentFor("R-1", "400", "2")).wants(200, `"duplicate":true`)
	r.pay("CUS-7", paymentFor("R-1", "400", "1")).wants(409, "id-reused")
	r.owes("1600.00")
	r.stands("1", "0.00", "1000.00")
	r.stands("2", "400.00", "600.00")
	r.post(body("paid", "2", "1000", oneLine)).wants(200, `"differs":[]`)
	r.owes("1000.00")
	r.took("1000.00")

	r.undoPayment("CUS-7", "R-1").wants(200, `"order_id":""`)
	r.stands("1", "0.00", "1000.00")
	r.stands("2", "1000.00", "0.00")
	r.owes("1400.00")
	r.took("600.00")
}

// stands checks how much of an order is paid, and how much is owed.
func (r *rig) stands(order, paid, owes string) {
	r.t.Helper()
	r.update(func(tx *outbox.Tx) error {
		s, err := shop.In(tx).Statement(order)
		if s.Paid.String() != paid || s.Owes.String() != owes {
			r.t.Errorf("%s has %s paid and %s owed, want %s and %s", order, s.Paid, s.Owes, paid, owes)
		}
		return err
	})
}

func TestAnOrderThatIsPaidTakesNoPayment(t *testing.T) {
	r := newAccount(t)
	r.post(unpaidOrder("1", "CUS-7", "1000")).wants(200)
	r.pay("CUS-7", paymentFor("R-1", "400", "")).wants(200)
	r.post(body("paid", "1", "1000", oneLine)).wants(200, `"differs":[]`)
	r.pay("CUS-7", paymentFor("R-2", "1", "1")).wants(409, "nothing is open")
	r.owes("0.00")
	r.took("1000.00")
}

func TestPaymentForAnOrderThatDoesNotOweIt(t *testing.T) {
	r := newAccount(t)
	r.put("/api/customers/CUS-7/credit", `{"limit":1,"currency":"USD"}`).wants(200)
	r.put("/api/customers/CUS-8/credit", `{"limit":5000,"currency":"MXN"}`).wants(200)
	r.post(unpaidOrder("open", "CUS-7", "1000")).wants(200)
	r.post(unpaidOrder("theirs", "CUS-8", "1000")).wants(200)
	r.post(unpaidOrder("declined", "CUS-7", "9000")).wants(200)
	r.post(body("E", "paid", "1000", oneLine)).wants(200)
	for _, order := range []string{"theirs", "declined", "paid", "none"} {
		r.pay("CUS-7", paymentFor("R-1", "1", order)).wants(409, "not-owed", "is not on the account")
	}
	r.pay("CUS-7", paymentFor("R-1", "1000.01", "open")).wants(409, "only 1000.00 MXN is open")
	r.pay("CUS-7", strings.Replace(paymentFor("R-1", "1", "open"), "MXN", "USD", 1)).wants(409, "is owed in MXN")
	r.do("POST", "/api/customers/CUS-7/charges", paymentFor("R-1", "1", "open"), "Content-Type", "application/json").wants(422, "only a payment")
	r.owes("1000.00")
	r.pay("CUS-7", paymentFor("R-1", "1000", "open")).wants(200)
	r.pay("CUS-7", paymentFor("R-2", "1", "open")).wants(409, "nothing is open")
	r.took("2000.00")
}

func TestPaymentIsTakenBackOnce(t *testing.T) {
	for _, order := range []string{"", "1"} {
		r := newAccount(t)
		r.put("/api/customers/CUS-8/credit", `{"limit":1,"currency":"MXN"}`).wants(200)
		r.post(unpaidOrder("1", "CUS-7", "1000")).wants(200)
		r.pay("CUS-7", paymentFor("R-1", "400", order)).wants(200)
		r.pay("CUS-7", paymentFor("R-2", "50", order)).wants(200)
		r.took("450.00")
		r.stands("1", "450.00", "550.00")
		r.undoPayment("CUS-8", "R-1").wants(404, "no such payment")
		r.undoPayment("CUS-7", "R-3").wants(404, "no such payment")
		r.undoPayment("CUS-7", "R-1").wants(200, `"takes_back":"R-1"`, `"duplicate":false`)
		r.undoPayment("dona%20lupe", "R-1").wants(200, `"takes_back":"R-1"`, `"duplicate":true`)
		r.pay("CUS-7", paymentFor("R-1", "400", order)).wants(200, `"duplicate":true`)
		r.owes("950.00")
		r.took("50.00")
		r.stands("1", "50.00", "950.00")
		r.get("/api/customers/CUS-7/history").wants(200, `"amount":"-400.00"`, `"amount":"400.00"`)
	}
}

// The console of older releases undid a payment by a charge with the id ID-undo.
func TestPaymentThatAChargeUndidIsNotTakenBackAgain(t *testing.T) {
	r := newAccount(t)
	r.pay("CUS-7", paymentFor("R-1", "400", "")).wants(200)
	r.do("POST", "/api/customers/CUS-7/charges", paymentFor("R-1-undo", "400", ""), "Content-Type", "application/json").wants(200)
	r.undoPayment("CUS-7", "R-1").wants(200, `"duplicate":true`)
	r.owes("0.00")
}

func TestRepeatedPaymentOutlivesANamesake(t *testing.T) {
	r := newAccount(t)
	const name, payment = "Dona%20Lupe", `{"id":"R-1","amount":"400","currency":"MXN"}`
	r.pay(name, payment).wants(200, `"duplicate":false`)
	r.undoPayment(name, "R-1").wants(200, `"duplicate":false`)
	r.put("/api/customers/CUS-8/account", `{"name":"Doña Lupe"}`).wants(200)
	r.pay(name, payment).wants(200, `"duplicate":true`, "CUS-7")
	r.undoPayment(name, "R-1").wants(200, `"duplicate":true`)
	r.pay(name, strings.Replace(payment, "R-1", "R-2", 1)).wants(409)
}
