package walk

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// gateway is a card gateway in Stripe's words. It honours keys, and never gives back more than a payment holds.
type gateway struct {
	world    *world
	payments map[string]*payment // by intent
	refunds  []*payout
	answers  map[string]reply // by key
	events   []object
	asked    func(orderID string, refund *payout) // for each new key, before the gateway decides
	kill     func()                               // the program
}

// payment is what a customer has paid, and all that has gone back of it in any way. Amounts are whole pesos.
type payment struct {
	n       int
	charged int
	lines   []object // of a sale by the gateway's own checkout
	sale    *sale    // at the web shop, if it was paid there
	payouts []*payout
	plan    plan   // for the next send
	onRead  func() // happens once, just after the next list of its refunds was made
}

func (p *payment) intent() string { return fmt.Sprint("pi_", p.n) }
func (p *payment) charge() string { return fmt.Sprint("ch_", p.n) }

// summed reports whether the payment's shop tells of refunds only by their sum.
func (p *payment) summed() bool { return p.sale != nil && p.sale.kiosk }

// plan is how the gateway treats a send.
type plan string

const (
	succeeds plan = ""
	pends    plan = "pending"
	rejects  plan = "rejected"
	loses    plan = "made, and its answer lost"
	drops    plan = "lost on its way"
	cuts     plan = "made, and the line goes down"
	breaks   plan = "lost as the line goes down"
	kills    plan = "made, and the program killed"
)

// payout is money that has gone back to a customer, or is on its way.
type payout struct {
	payment *payment
	id      string // the gateway's; "" for cash
	amount  int
	state   string // pending, succeeded or failed
	dispute bool
	key     string // of the program's send; "" if a person or a bank made it
	at      time.Time

	pays    *promise // nil for goodwill
	act     string   // the id of the act in which the staff told the program of it
	unknown excuse   // why the program can't know of it; "" once it can
	counted bool     // the program was told of it while it stood
	buried  bool     // the program was told that it has failed
}

func (r *payout) stands() bool { return r.state != "failed" }

// back adds up the payouts that stand and fit.
func (p *payment) back(fits func(*payout) bool) (sum int) {
	for _, r := range p.payouts {
		if r.stands() && fits(r) {
			sum += r.amount
		}
	}
	return sum
}

// holds is what the gateway can still give back.
func (p *payment) holds() int {
	return p.charged - p.back(func(r *payout) bool { return r.id != "" })
}

func (g *gateway) take(n, amount int) *payment {
	p := &payment{n: n, charged: amount}
	g.payments[p.intent()] = p
	return p
}

func (g *gateway) answer(r *http.Request, body []byte) reply {
	form := r.URL.Query()
	if r.Method == http.MethodPost {
		form, _ = url.ParseQuery(string(body))
	}
	p := g.payments[cmp.Or(form.Get("payment_intent"), strings.Replace(form.Get("charge"), "ch_", "pi_", 1))]
	switch id, one := strings.CutPrefix(r.URL.Path, "/v1/refunds/"); {
	case r.URL.Path == "/v1/events":
		newestFirst := append([]object{}, g.events...)
		slices.Reverse(newestFirst)
		return ok(object{"has_more": false, "data": newestFirst})
	case one:
		if i := slices.IndexFunc(g.refunds, func(r *payout) bool { return r.id == id }); i >= 0 {
			return ok(g.refunds[i].object())
		}
	case p != nil && r.Method == http.MethodGet:
		return g.list(p)
	case p != nil:
		return g.send(p, r.Header.Get("Idempotency-Key"), form)
	}
	return reply{status: 404, body: object{"error": object{"type": "invalid_request_error", "code": "resource_missing"}}}
}

func (g *gateway) list(p *payment) reply {
	rows := []object{}
	for _, r := range slices.Backward(p.payouts) {
		if r.id != "" && !r.dispute {
			rows = append(rows, r.object())
		}
	}
	if then := p.onRead; then != nil {
		p.onRead = nil
		then()
	}
	return ok(object{"object": "list", "has_more": false, "data": rows})
}

func (g *gateway) send(p *payment, key string, form url.Values) reply {
	if first, known := g.answers[key]; known {
		first.replayed = true
		return first
	}
	plan := p.plan
	if p.plan, p.onRead = succeeds, nil; plan == cuts || plan == breaks {
		g.world.down = true
	}
	if plan == drops || plan == breaks {
		return busy
	}
	cents, _ := strconv.Atoi(form.Get("amount"))
	r := &payout{amount: cents / 100, state: "succeeded", key: form.Get("metadata[comanda]")}
	g.asked(form.Get("metadata[order]"), r)
	refuse := func(why string) reply {
		return reply{status: 400, body: object{"error": object{"type": "invalid_request_error", "message": why}}}
	}
	switch {
	case r.amount > p.holds():
		g.answers[key] = refuse("more than the unrefunded amount")
	case plan == rejects:
		g.answers[key] = refuse("the account lacks funds")
	case plan == pends:
		r.state = "pending"
		fallthrough
	default:
		g.answers[key] = ok(g.refund(p, r).object())
	}
	if plan == kills {
		g.kill()
	}
	if plan == kills || plan == loses || plan == cuts {
		return busy
	}
	return g.answers[key]
}

// refund makes a refund, and tells the program and the shop's plug-in of it.
func (g *gateway) refund(p *payment, r *payout) *payout {
	r.payment, r.id, r.at = p, fmt.Sprint("re_", len(g.refunds)), time.Now()
	g.refunds, p.payouts = append(g.refunds, r), append(p.payouts, r)
	g.tell("refund.created", r)
	return r
}

func (g *gateway) openDispute(p *payment, amount int) {
	r := &payout{payment: p, id: fmt.Sprint("du_", len(g.events)), amount: amount, state: "pending", dispute: true, at: time.Now()}
	p.payouts = append(p.payouts, r)
	g.tell("charge.dispute.created", r)
}

// end gives a refund or a dispute its next state. A dispute succeeds for the customer.
func (g *gateway) end(r *payout, state string) {
	r.state = state
	switch {
	case r.dispute:
		g.tell("charge.dispute.closed", r)
	case state == "failed":
		g.tell("refund.failed", r)
	default:
		g.tell("refund.updated", r)
	}
}

func (g *gateway) tell(kind string, r *payout) {
	g.event(r.payment, kind, r.object())
	if s := r.payment.sale; s != nil && s.copies && !r.dispute {
		g.world.write(r.payment, "", "", nil).copies = r
	}
}

func (g *gateway) event(p *payment, kind string, thing object) {
	e := object{"id": fmt.Sprint("evt_", len(g.events)), "type": kind, "livemode": true, "created": time.Now().Unix() + 1, "data": object{"object": thing}}
	g.events = append(g.events, e)
	g.world.write(p, "stripe", fmt.Sprint(kind, " ", thing["id"]), e)
}

// checkout is a sale by the gateway's own page.
func (g *gateway) checkout(p *payment, customer string, lines []line) {
	for _, l := range lines {
		p.lines = append(p.lines, object{"quantity": l.Quantity, "price": object{"id": l.SKU, "product": "prod"}})
	}
	g.event(p, "checkout.session.completed", object{"id": fmt.Sprint("cs_", p.n), "object": "checkout.session", "mode": "payment", "payment_status": "paid",
		"customer": customer, "amount_total": p.charged * 100, "currency": "mxn", "created": time.Now().Unix(), "payment_intent": p.intent()})
}

func (r *payout) object() object {
	o := object{"id": r.id, "object": "refund", "amount": r.amount * 100, "currency": "mxn", "status": r.state, "created": r.at.Unix(),
		"payment_intent": r.payment.intent(), "charge": r.payment.charge(), "metadata": object{}}
	if r.key != "" {
		o["metadata"] = object{"comanda": r.key}
	}
	if r.dispute {
		o["object"], o["status"] = "dispute", map[string]string{"pending": "needs_response", "succeeded": "lost", "failed": "won"}[r.state]
	}
	return o
}
