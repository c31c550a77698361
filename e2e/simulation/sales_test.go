//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// newOrder is paid at Stripe. A till takes any of the shop's gateways.
func (w *walk) newOrder(door string, standing standing) *order {
	g := w.stripe.gateway
	if door == "till" {
		g = oneOf(w, w.settings.gateways...)
	}
	w.counts.add("order")
	o := &order{door: door, standing: standing, payment: g.take(len(w.byID)+1, w.dice.Uint64(), price), soldAt: time.Now(), beforeGateway: w.settings.noGateway,
		byID: map[string]*promise{}, pardoned: map[pardon]bool{}, sighted: map[string]bool{}}
	o.id = fmt.Sprint(map[string]string{"woo": "woo/", "stripe": "stripe/cs_", "kiosk": "kiosk/", "till": "T-"}[door], o.payment.n)
	o.mugCosts = []cents{w.till.articles[mug].cost.cents()}
	o.onlyLooksOld = w.looksOlderThanRestore(o)
	o.compared = o.onlyLooksOld
	o.payment.order, w.byID[o.id], w.orders = o, o, append(w.orders, o)
	return o
}

func (o *order) lines() []line {
	if o.soldOut {
		return []line{{"MUG", mugs}, {"GONE", 1}}
	}
	return []line{{"MUG", mugs}}
}

// plan says how the gateway will treat the next send of an order's.
func (w *walk) plan(o *order) plan {
	p, g := oneOf(w, succeeds, succeeds, succeeds, succeeds, succeeds, succeeds, succeeds, pends, pends, pends, rejects, rejects, rejects, loses, drops), o.payment.gateway
	if w.chance(20) {
		p = oneOf(w, cuts, cuts, breaks, breaks, kills, blacksOut, forgets, dawdles, keepsErr, hidesErr)
	}
	keepsErrors := g == w.stripe.gateway
	if w.calm || (p == forgets && !g.echoes) || ((p == keepsErr || p == hidesErr) && !keepsErrors) {
		p = succeeds
	}
	o.payment.plan, o.eventful, o.shaken = p, o.eventful || p == rejects, o.shaken || (p != succeeds && p != pends)
	return p
}

// sell is a paid order. Its letter meets the same fates as any other.
func (w *walk) sell() bool {
	door, customer := oneOf(w, "woo", "woo", "woo", "woo", "stripe", "till", "till", "till", "kiosk"), oneOf(w, goodCustomer, goodCustomer, goodCustomer, poorCustomer, newCustomer)
	if (door == "till" && customer == newCustomer) || door == "kiosk" {
		customer = goodCustomer
	}
	if w.days >= 365 && len(w.byID) == 0 { // a year must have a refund that waits for a gateway
		door, customer = "till", poorCustomer
	}
	name := fmt.Sprint("till", customer)
	known := door == "till" && customer == goodCustomer && w.gap == nil && !w.box.impaired() && w.chance(40)
	if known {
		name = w.newID("customer") + "x"
		w.setLimit(name, 5*price)
	}
	o := w.newOrder(door, map[int]standing{goodCustomer: accepted, poorCustomer: refused, newCustomer: held}[customer])
	o.soldOut = w.chance(7) && !w.settings.ownStock
	if o.standing == refused {
		o.oweAll()
	}
	if known {
		o.customer = name
	}
	w.tell(o, "sold %v at %s, %s; its refund will be %q", o.lines(), o.payment.gateway.vendor.name, o.standing, w.plan(o))
	switch door {
	case "till":
		w.write(o.payment, fromTill, "the till's order", o.atTill(w.newID("E"), name)).first = true
	case "stripe":
		w.stripe.checkout(o.payment, fmt.Sprint(customer), o.lines()).first = true
	default:
		if o.onDelivery = w.chance(20); o.onDelivery {
			w.tell(o, "it is to be paid on delivery")
		}
		w.shop.sell(&sale{payment: o.payment, collect: o.onDelivery, customer: customer, lines: o.lines(), kiosk: door == "kiosk", copies: w.chance(70) && !w.copiesNothing(o), names: door == "woo" && w.chance(30)}).first = true
	}
	return true
}

func (o *order) atTill(event, customer string) object {
	return object{"event_id": event, "order_id": o.id, "customer_id": customer, "amount": decimal(price), "currency": "MXN",
		"refs": object{"payment": o.payment.id, "gateway": o.payment.gateway.vendor.name}, "line_items": o.lines()}
}

func (w *walk) decide() bool {
	o := w.order(func(o *order) bool { return o.standing == held && o.listed.OrderID != "" })
	if o != nil {
		w.decideOn(o, oneOf(w, "accept", "refund"))
	}
	return o != nil
}

func (w *walk) decideOn(o *order, choice string) {
	w.tell(o, "the staff choose %s; its refund will be %q", choice, w.plan(o))
	o.standing = accepted
	if choice == "refund" {
		o.standing = refused
		o.oweAll()
	}
	w.must(w.box.post("/api/orders/decide", object{"orders": []string{o.id}, "choice": choice}))
	var story struct{ Order *struct{ Decision string } }
	w.box.get(o.path(""), &story)
	if story.Order == nil {
		w.tell(o, "the program refuses that")
		o.standing, o.whole = held, nil
	}
}

// secondDoor is a till that reports a sale of the shop as its own. Neither goods nor money may follow, with credit or without.
func (w *walk) secondDoor() bool {
	first := w.order(func(o *order) bool { return o.door != "till" && o.standing == accepted && (!o.onDelivery || w.told(o)) })
	if first == nil || w.settings.noGateway {
		return false
	}
	o := w.newOrder("till", held)
	o.twin, o.payment, first.twinned = true, first.payment, true
	w.tell(o, "it names the payment of %s", first.id)
	w.tell(first, "the till sends %s with this order's payment", o.id)
	body := o.atTill(w.newID("E"), fmt.Sprint("till", oneOf(w, goodCustomer, poorCustomer)))
	if first.door == "woo" {
		body["refs"] = object{"payment": otherName(first.payment.id), "gateway": "stripe"}
	}
	w.must(w.box.post("/webhooks/orders", body))
	return true
}

// stranger is an order that names a payment and has no credit. It comes unsigned through a proxy, or else from the till for
// a customer without a limit. No refund may follow.
func (w *walk) stranger() bool {
	if w.settings.noGateway {
		return false
	}
	o := w.newOrder("till", held)
	o.twin = true
	if len(w.byID)%3 == 0 {
		w.tell(o, "the till sends it for a customer without a limit")
		w.must(w.box.post("/webhooks/orders", o.atTill(w.newID("E"), "stranger")))
		return true
	}
	w.tell(o, "a stranger sends it, unsigned")
	body, _ := json.Marshal(o.atTill(w.newID("E"), fmt.Sprint("till", poorCustomer)))
	w.must(w.box.request(http.MethodPost, "/webhooks/orders", body, map[string]string{"X-Forwarded-For": "192.0.2.7"}))
	return true
}

// payTwice is a kiosk's order with two payments. The staff give the second back, and the first stands.
func (w *walk) payTwice() bool {
	if w.offline {
		return false
	}
	first, second := w.newOrder("kiosk", accepted), w.newOrder("kiosk", held)
	second.id = first.id + "~2"
	w.byID[second.id] = second
	for _, o := range []*order{first, second} {
		w.tell(o, "the kiosk's order %d is paid by %s", first.payment.n, o.payment.id)
		body, _ := json.Marshal(object{"id": first.payment.n, "total": decimal(price), "payment": o.payment.id, "lines": o.lines()})
		for !w.box.hook("kiosk", body).taken() {
			w.pass(time.Minute)
		}
		for o.acknowledged = true; !w.rest(); {
			w.pass(time.Hour)
		}
		w.look(o)
	}
	w.decideOn(second, "refund")
	return true
}

const cancelledWithMoney = "the shop has cancelled the order"

func (w *walk) cancelAtShop() bool {
	o := w.order(func(o *order) bool { return o.door == "woo" && o.standing != held && !o.payment.sale.cancelled })
	if o == nil {
		return false
	}
	o.eventful = true
	if o.standing == accepted && o.whole == nil && o.free() > 0 {
		o.mustAsk = cancelledWithMoney
	}
	w.tell(o, "the shop cancels it, and says nothing of the money")
	o.payment.sale.cancelled = true
	w.shop.change(o.payment.sale)
	return true
}

// lowerTotal edits a paid order, which gives nothing back.
// Until the program has heard of a collection, it could not tell the edit from one before it.
func (w *walk) lowerTotal() bool {
	o := w.order(func(o *order) bool {
		return o.door == "woo" && o.standing != held && o.payment.sale.lowered == 0 && (!o.onDelivery || w.told(o))
	})
	if o != nil {
		o.eventful, o.payment.sale.lowered = true, 150
		w.tell(o, "the shop lowers the total by 150")
		w.shop.change(o.payment.sale)
	}
	return o != nil
}

func (w *walk) sellOnCredit() bool {
	o := w.newOrder("till", accepted)
	o.account, o.deposit, o.soldOut = oneOf(w, w.accounts...), oneOf(w, 0, 0, 300), w.chance(10) && !w.settings.ownStock
	o.account.orders, o.payment.charged = append(o.account.orders, o), o.deposit
	w.tell(o, "sold %v on credit to %s, with a deposit of %d; its refund will be %q", o.lines(), o.account.id, o.deposit, w.plan(o))
	body := o.atTill(w.newID("E"), o.account.id)
	body["unpaid"] = true
	if o.deposit > 0 {
		body["deposit"] = decimal(o.deposit)
	}
	w.must(w.box.post("/webhooks/orders", body))
	o.acknowledged = true
	return true
}

func (w *walk) tellAccount(a *account, format string, args ...any) {
	for _, o := range a.orders {
		w.tell(o, format, args...)
	}
}

func (w *walk) debtor() *order {
	return w.order(func(o *order) bool { return o.onCredit() && o.account.open()[o] > 0 })
}

// payInstalment notes each payment twice, which counts once.
func (w *walk) payInstalment() bool {
	o := w.debtor()
	if o == nil {
		return false
	}
	i := &instalment{id: w.newID("P"), amount: min(o.account.open()[o], oneOf(w, 100, 400))}
	body := object{"id": i.id, "amount": decimal(i.amount), "currency": "MXN"}
	if w.chance(50) {
		i.order, body["order_id"] = o, o.id
	}
	a := w.box.post("/api/customers/"+o.account.id+"/payments", body)
	w.tellAccount(o.account, "the customer pays %v: %d", body, a.status)
	if a.taken() {
		w.must(w.box.post("/api/customers/"+o.account.id+"/payments", body))
		o.account.instalments = append(o.account.instalments, i)
	}
	return a.taken()
}

func (w *walk) takeInstalmentBack() bool {
	a := oneOf(w, w.accounts...)
	i := oneOf(w, those(a.instalments, func(i *instalment) bool { return i.id != "" })...)
	if i == nil || slices.ContainsFunc(a.orders, func(o *order) bool { return o.paidUp }) {
		return false
	}
	answer := w.box.post("/api/customers/"+a.id+"/payments/undo", object{"id": i.id})
	w.tellAccount(a, "the payment %s was a mistake: %d", i.id, answer.status)
	if answer.taken() {
		a.instalments = those(a.instalments, func(other *instalment) bool { return other != i })
	}
	return answer.taken()
}

// payUp has the customer pay what is open on an order. From then on the gateway holds all its money.
func (w *walk) payUp() bool {
	o := w.debtor()
	if o == nil || o.whole != nil || o.soldOut || o.account.inFavour() {
		return false
	}
	if len(o.account.orders) > 1 && slices.ContainsFunc(o.account.instalments, func(i *instalment) bool { return i.order == nil }) {
		o.eventful = true // an instalment may have been meant for another order
	}
	rest := &instalment{amount: o.account.open()[o], order: o}
	o.account.instalments = append(o.account.instalments, rest)
	o.paidUp, o.payment.charged = true, price-o.offDebt()
	w.tellAccount(o.account, "the customer pays the last %d of %s, and the till reports it as paid", rest.amount, o.id)
	w.must(w.box.post("/webhooks/orders", o.atTill(w.newID("E"), o.account.id)))
	return true
}
