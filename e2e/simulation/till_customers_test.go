//go:build integration

package simulation

import (
	"encoding/json"
	"net/http"
	"slices"
)

// The customers who have an account at the tills.

func (w *walk) newCustomerName() string { return w.newID("regular") + "x" }

// openAccount adds a customer to the model.
func (w *walk) openAccount(name string, limit, oldDebt cents) {
	w.till.customers = append(slices.Clip(w.till.customers), name)
	w.till.deeds = append(w.till.deeds, &deed{kind: "account", customer: name, limit: limit, debt: oldDebt})
}

func (w *walk) newRegular() {
	name := w.newCustomerName()
	w.setLimit(name, accountLimit)
	w.must(w.box.send(http.MethodPut, "/api/customers/"+name+"/account", object{"mode": "account"}))
	w.openAccount(name, accountLimit*peso, 0)
}

func (w *walk) judgeCustomer(name string) {
	var said struct {
		Credit [1]struct{ Limit, Balance cents }
	}
	if !w.box.get("/api/customers/"+name+"/account", &said) {
		w.tillFault(lostAcknowledged, "%s has no account", name)
	}
	owes, _ := w.till.debts(name)
	f := figures{}
	f.same("the balance", said.Credit[0].Balance, owes)
	f.same("the limit", said.Credit[0].Limit, w.till.limitOf(name))
	w.tillAgrees(name, f)
}

// addCustomer has no id to repeat, so a second try finds the name taken. It must book nothing.
func (w *walk) addCustomer(body object, login map[string]string, limit, oldDebt cents) {
	name := w.newCustomerName()
	body["name"] = name
	text, _ := json.Marshal(body)
	first, a := w.insist("/api/till/customers", text, login, 40)
	triedBefore := first.repeated || a.repeated
	switch {
	case first.taken() && a.taken():
		w.tillFault(doubled, "%s is added twice", name)
	case triedBefore && a.refusesAs("name_taken"):
		w.counts.add(string(customerTwice))
	case !a.taken():
		w.tillFault(refusesWork, "the new customer %s gets %v", name, a)
	}
	w.openAccount(name, limit, oldDebt)
	w.judgeCustomer(name)
	w.sellTo(name, true)
}

// ownerAddsCustomer may enter an old debt that is above the limit.
func (w *walk) ownerAddsCustomer() bool {
	limit, oldDebt := oneOf(w, 100*peso, 400*peso, 600*peso), oneOf(w, 0, w.drawPrice(), 4*w.drawPrice())
	body := object{"limit": limit}
	if oldDebt > 0 {
		body["debt"], body["note"] = oldDebt, "from the notebook"
	}
	w.note(oldDebtEntered, oldDebt > 0)
	w.addCustomer(body, nil, limit, oldDebt)
	return true
}

// cashierAddsCustomer may follow a new limit for such customers, which changes nobody else's. The cashier sends the name alone.
func (w *walk) cashierAddsCustomer() bool {
	if w.chance(60) {
		w.till.newLimit = oneOf(w, 0, 150*peso, 300*peso, 500*peso)
		w.tellTill("the limit for new customers is %v", w.till.newLimit)
		w.must(w.box.send(http.MethodPut, "/api/till/new-customers", object{"limit": w.till.newLimit}))
	}
	w.addCustomer(object{}, w.loginAt("door"), w.till.newLimit, 0)
	return true
}

// payInAdvance is a transfer that the owner notes, since a till takes no more than is owed.
func (w *walk) payInAdvance() bool {
	name := oneOf(w, w.till.regulars()...)
	owes, _ := w.till.debts(name)
	amount := max(0, owes) + oneOf(w, 30*peso, 100*peso, 300*peso)
	text, _ := json.Marshal(object{"id": w.newID("P"), "amount": amount, "currency": "MXN"})
	_, a := w.insist("/api/customers/"+name+"/payments", text, nil, 20)
	w.must(a)
	w.till.deeds = append(w.till.deeds, &deed{kind: "advance", customer: name, total: amount})
	w.judgeCustomer(name)
	w.sellTo(name, true)
	return true
}

// forgetRegular must refuse a customer who has a balance. The sales of a forgotten one can still come back.
func (w *walk) forgetRegular() bool {
	name := oneOf(w, w.till.regulars()...)
	owes, _ := w.till.debts(name)
	said, done := w.box.run("forget", name, "--yes")
	w.tellTill("the owner forgets %s: %.200q", name, said)
	if done && owes != 0 {
		w.tillFault(lostAcknowledged, "%s is forgotten with a balance of %v", name, owes)
	}
	if done {
		w.till.forgotten = append(slices.Clip(w.till.forgotten), name)
	}
	if owes == 0 {
		w.till.customers = those(w.till.customers, func(other string) bool { return other != name })
		w.newRegular()
	}
	return true
}
