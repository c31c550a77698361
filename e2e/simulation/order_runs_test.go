//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// orderRuns is a web shop whose orders are packed and shipped by runs, beside an application that shares the outbox.
type orderRuns struct {
	*service // of all effects
	orders   []*runOrder
	byID     map[string]*runOrder
	keys     map[string]bool // the idempotency keys that have arrived: true once carried out

	sharesKeys bool // the application's effect and the refunds go to one service, with one table of keys
}

// storedKey is an idempotency key as the service of an effect stores it.
func (s *orderRuns) storedKey(effect, key string) string {
	if effect == "mail" && !s.sharesKeys {
		return "mail/" + key
	}
	return key
}

// runOrder is an order, as its shop and the services know it.
type runOrder struct {
	order                    // for its id and story
	refused   bool           // its customer has no credit
	versions  []orderVersion // that comanda has acknowledged
	confirmed bool           // the operator has sent it in spite of its hold, or has sent its refund
	done      map[string]int // by effect
}

type orderVersion struct {
	house     int
	onHold    bool
	cancelled bool
	knownAt   time.Time
}

func (o *runOrder) latest() orderVersion { return o.versions[len(o.versions)-1] }

const shipDelay = 20 * time.Second

const orderRunSettings = `retry-budget = 4
retry-max = "1m"
rule = [{ on = "order.accepted", ticket = "fulfil" }]
workflow.fulfil.step = [
  { name = "pack", effect = "pack", undo = "unpack" },
  { name = "ship", effect = "ship", after = ["pack"], delay = %q, pivot = true }]
[[source]]
name = "web"
signature = "woocommerce"
secret-file = "secret"
payment-ids = true
credit = false
map = '''
if .cancelled then gone(.id; "cancelled") else
{ order_id: .id, customer_id: null, amount: "100.00", currency: "MXN", refs: { payment: .id }, on_hold, updated_at,
  shipping_address: { line1: "Calle \(.house)" }, line_items: [{ sku: "MUG", quantity: "1" }] } end'''
`

var orderRunSteps = []step{
	{"a web order changes during its run", 60, ordinary, (*walk).sellAndChange},
	{"an application takes a refund's key", 15, ordinary, (*walk).takeRefundKey},
	{"see to the orders' tickets", 25, ordinary, (*walk).seeToRunOrders},
	{"a second relay plans runs, or stops", 3, ordinary, (*walk).toggleRunRelay},
}

func (w *walk) openOrderRuns() {
	w.web = &orderRuns{byID: map[string]*runOrder{}, keys: map[string]bool{}, sharesKeys: w.seed%2 == 0}
	w.web.service = w.add(&service{name: "fulfilment", mishaps: plainMishaps, answer: w.answerForOrder})
}

func (w *walk) runOrderRuns() {
	text := fmt.Sprintf(orderRunSettings, shipDelay)
	for _, table := range []string{"refund", "effect.mail", "effect.pack", "effect.unpack", "effect.ship"} {
		url := w.web.url() + "/" + strings.TrimPrefix(table, "effect.")
		text += fmt.Sprintf("[%s]\nurl = %q\nkey-ttl = \"24h\"\ntimeout = \"5s\"\n", table, url)
		if chance(w.stream("lookup", table), 50) {
			text += fmt.Sprintf("lookup-url = \"%s?key={key}\"\n", url)
		}
	}
	w.runSteps(text, orderRunSteps, w.finishRunOrders)
}

func (w *walk) newRunOrder(id string) *runOrder {
	o := &runOrder{order: order{id: id}, done: map[string]int{}}
	w.web.orders = append(w.web.orders, o)
	w.web.byID[id] = o
	return o
}

// sellAndChange aims its changes at the moments in which a step is planned or sent.
func (w *walk) sellAndChange() bool {
	id := w.newID("W")
	o := w.newRunOrder("web/" + id)
	var v orderVersion
	w.sendVersion(o, id, v)
	for left := oneOf(w, 1, 2, 3); left > 0 && !v.cancelled; left-- {
		w.maybeDisturb(o)
		w.pass(oneOf(w, 0, 0, shipDelay/2, shipDelay) + w.upTo(oneOf(w, 400*time.Millisecond, 3*time.Second)))
		switch w.dice.IntN(3) {
		case 0:
			v.cancelled = true
		case 1:
			v.onHold = !v.onHold
		case 2:
			v.house++
		}
		w.sendVersion(o, id, v)
	}
	w.maybeDisturb(o)
	return true
}

// sendVersion repeats a webhook until it is acknowledged.
func (w *walk) sendVersion(o *runOrder, id string, v orderVersion) {
	body, err := json.Marshal(object{"id": id, "house": v.house, "on_hold": v.onHold, "cancelled": v.cancelled, "updated_at": time.Now()})
	check(err)
	a := w.box.hook("web", body)
	for a.status == 0 {
		w.box.start()
		a = w.box.hook("web", body)
	}
	w.must(a)
	v.knownAt = time.Now()
	o.versions = append(o.versions, v)
	w.tell(&o.order, "comanda acknowledges %s", body)
}

func (w *walk) maybeDisturb(o *runOrder) {
	switch w.dice.IntN(12) {
	case 0:
		w.tell(&o.order, "the box goes down")
		w.strikeWith(oneOf(w, func() { w.box.kill(true, true, 0) }, w.box.machine.CutPower))
	case 1:
		w.tell(&o.order, "the processes will be killed in a later write")
		w.box.kill(true, true, 1+w.dice.IntN(60))
	case 2, 3:
		w.web.flaky += oneOf(w, 1, 2, 5)
	}
}

// takeRefundKey has an order refused while the application's ticket is new, in flight or done.
func (w *walk) takeRefundKey() bool {
	o := w.newRunOrder(w.newID("R"))
	o.refused = true
	w.tell(&o.order, "the application inserts a mail under the key of its refund")
	_, err := w.box.insert(ticket{OrderID: o.id, Effect: "mail", Payload: "{}", Key: "refund:" + o.id})
	if err != nil {
		w.giveUpRun(refusesWork, "the application's INSERT: %v", err)
	}
	w.setLimit("poor", 0)
	for range oneOf(w, 1, 2) {
		w.pass(w.upTo(oneOf(w, time.Second, 2*time.Minute)))
		w.maybeDisturb(o)
		w.must(w.box.post("/webhooks/orders", object{"event_id": w.newID("E"), "order_id": o.id, "customer_id": "poor",
			"amount": 100, "currency": "MXN", "line_items": []object{{"sku": "MUG", "quantity": 1}}}))
	}
	return true
}

// seeToRunOrders has the operator ask the service about each stopped ticket, and send those that are still wanted.
func (w *walk) seeToRunOrders() bool {
	for _, t := range w.ticketsIn("review", "dead") {
		o := w.web.byID[t.OrderID]
		w.tell(&o.order, "the operator sees %s in %s: %s", t.Effect, t.Status, t.Detail)
		happened := w.web.keys[w.web.storedKey(t.Effect, t.WireKey)]
		if t.WireKey != "" {
			w.onJob(t, "resolve", object{"happened": happened, "reason": "asked"})
		}
		goesForward := !o.refused && t.Effect != "unpack"
		overridesHold := goesForward && o.latest().onHold
		switch {
		case happened:
		case goesForward && o.latest().cancelled: // comanda must roll it back unasked
		case overridesHold && w.chance(50):
		default:
			w.tell(&o.order, "the operator retries it")
			o.confirmed = o.confirmed || overridesHold || t.refund()
			w.onJob(t, "retry", object{"confirm": "send again"})
			w.maybeDisturb(o)
		}
	}
	for _, l := range items[listedRun](w.box, "/api/runs?") {
		if l.WaitsFor == "missing_result" { // a lookup or an operator has settled the step
			w.box.post(fmt.Sprint("/api/runs/", l.ID, "/supply"), object{"step": l.WaitsStep, "result": object{}})
		}
	}
	return true
}

func (w *walk) finishRunOrders() {
	for range 30 {
		w.seeToRunOrders()
		w.box.heal()
		w.web.flaky = 0
		w.pass(2 * time.Minute)
	}
	aside := items[object](w.box, "/api/deliveries?state=aside&")
	if len(aside) > 0 {
		w.giveUpRun(refusesWork, "a webhook is set aside: %v", aside[0])
	}
	for _, o := range w.web.orders {
		w.judgeRunOrder(o)
	}
	unfinished := those(items[listedRun](w.box, "/api/runs?"), listedRun.isUnfinished)
	if len(unfinished) > 0 {
		w.breaks(neverEnds, "these runs are left: %+v", unfinished)
	}
}
