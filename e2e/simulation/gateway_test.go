//go:build integration

package simulation

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"path"
	"slices"
	"time"

	"comanda/e2e/world/standin"
)

// gateway keeps the books behind a vendor's stand-in. It honours keys for as long as the vendor does, and never gives
// back more than a payment holds.
type gateway struct {
	*vendor
	*service
	world    *world
	speech   standin.Gateway
	routes   *http.ServeMux
	payments map[string]*payment // by each of their names
	refunds  []*payout
	byID     map[string]*payout
	keys     map[string]keyed
	triedAt  map[string]time.Time // first, by the key in a request's header

	garblesFor             time.Duration // from its next read on, its lists make no sense for so long
	garbledAt, garbledTill time.Time

	asked  func(p *payment, refund *payout) // for each new key, before the gateway decides
	strike func(plan)                       // carries out the plans that hit the box
	call   call
}

// call is the request that is being answered.
type call struct {
	*http.Request
	body   []byte
	answer standin.Answer
	mishap mishap  // meets its answer
	made   *payout // the new refund that its answer tells of
}

// keyed is the first answer to a key.
type keyed struct {
	made   standin.Made
	refund *payout
	body   []byte
	at     time.Time
}

// payment is what a customer has paid, and all that has gone back of it in any way. Amounts are whole pesos.
type payment struct {
	gateway *gateway
	order   *order
	n       int
	id      string
	charged int
	lines   []object // of a sale by Stripe's own checkout
	sale    *sale    // at the web shop, if it was paid there
	payouts []*payout
	plan    plan   // for the next send
	onRead  func() // happens once, just after the next list of its refunds was made

	lot     uint64         // names its streams. Its number would not do: one order more or less changes all later ones.
	dice    *rand.Rand     // for the mishaps of its sends
	written map[string]int // how many letters about it each source has written

	readAt   time.Time // of that list, until the next send
	readUpTo int       // how many payouts there were then
	waived   bool      // the staff have let a refund go although that list was garbled
	refused  []*payout // the sends that the gateway has turned down at once
}

// summed reports whether the payment's shop tells of refunds only by their sum.
func (p *payment) summed() bool { return p.sale != nil && p.sale.kiosk }

// plan is how a gateway treats a send.
type plan string

const (
	succeeds  plan = "made"
	pends     plan = "pending"
	rejects   plan = "rejected"
	loses     plan = "made, and its answer lost"
	drops     plan = "lost on its way"
	cuts      plan = "made, and the line goes down"
	breaks    plan = "lost as the line goes down"
	kills     plan = "made, and the program killed"
	blacksOut plan = "made, and the power cut"
	forgets   plan = "made, and its answer and its key lost"
	dawdles   plan = "made after the program has stopped waiting"
	keepsErr  plan = "answered by an error that is kept"
	hidesErr  plan = "made, and answered by an error that is kept"
)

var allPlans = []plan{succeeds, pends, rejects, loses, drops, cuts, breaks, kills, blacksOut, forgets, dawdles, keepsErr, hidesErr}

// state is how far a payout has come.
type state = standin.State

const (
	pending   = standin.Pending
	succeeded = standin.Done
	failed    = standin.Failed
)

// payout is money that has gone back to a customer, or is on its way.
type payout struct {
	payment  *payment
	id       string // the gateway's; "" for cash
	amount   int
	state    state
	dispute  bool
	key      string // of the program's send; "" if a person or a bank made it
	ticket   string // the key of that send's ticket
	at       time.Time
	shownAt  time.Time // the gateway lists it from then on
	effect   standin.Effect
	wasMade  bool // it has succeeded, whatever followed
	evidence      // of the program's send

	pendingAgain bool // the gateway lists it so since it has succeeded. It counts as paid until it fails.

	pays    *promise  // nil for goodwill
	act     string    // the id of the act in which the staff told the program of it
	secret  bool      // it is cash that no system knows of
	toldAt  time.Time // when a webhook or a list first brought it, or its record
	counted bool      // the program was told of it while it stood
	noticed bool      // the staff have seen in the dashboard that it has failed
	buried  bool      // the program was told that it has failed
}

func (r *payout) stands() bool { return r.state != failed }

func (r *payout) asEffect() standin.Effect {
	r.effect.State = r.state
	if r.pendingAgain && r.stands() {
		r.effect.State = pending
	}
	return r.effect
}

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

func newGateway(w *world, v *vendor) *gateway {
	g := &gateway{vendor: v, world: w, speech: v.standIn(), routes: http.NewServeMux(),
		payments: map[string]*payment{}, byID: map[string]*payout{}, keys: map[string]keyed{}, triedAt: map[string]time.Time{}}
	g.service = w.add(&service{name: v.name, mishaps: allMishaps, answer: g.respond})
	for pattern, route := range g.speech.Routes() {
		g.routes.HandleFunc(pattern, func(_ http.ResponseWriter, r *http.Request) {
			g.call.answer = route(&standin.Call{Request: r, Books: g, Raw: g.call.body, Now: g.clock.now(), Currency: "MXN"})
		})
	}
	return g
}

func (g *gateway) take(n int, lot uint64, amount int) *payment {
	p := &payment{gateway: g, n: n, id: fmt.Sprintf(g.vendor.payment, n), charged: amount, plan: succeeds,
		lot: lot, dice: g.world.stream("payment", lot), written: map[string]int{}}
	g.payments[p.id], g.payments[otherName(p.id)] = p, p
	return p
}

// unheard takes the answer to a path that no route has.
type unheard struct{ http.ResponseWriter }

func (unheard) Header() http.Header         { return http.Header{} }
func (unheard) WriteHeader(int)             {}
func (unheard) Write(p []byte) (int, error) { return len(p), nil }

func (g *gateway) respond(r *http.Request, body []byte, m mishap) reply {
	if key := r.Header.Get("Idempotency-Key"); key != "" {
		g.triedAt[key] = g.firstTry(key)
	}
	if g.world.down {
		return reply{mishap: errs}
	}
	if r.Method == http.MethodGet && g.garbles() {
		m = pick(g.dice, garbles, portal, strays)
	}
	if m != "" {
		return reply{mishap: m, body: object{"id": "cut short"}}
	}
	g.call = call{Request: r, body: body, answer: g.speech.Refusal(standin.NotFound)}
	g.routes.ServeHTTP(unheard{}, r)
	c := g.call
	a := reply{status: c.answer.Status, header: c.answer.Header, body: c.answer.Body, mishap: c.mishap}
	document, isObject := a.body.(object)
	if isObject && r.Method == http.MethodPost {
		a.body = g.clock.refund(document)
	}
	if c.made != nil {
		c.made.dated = g.dates && g.clock.flaw != undatedRefund
		a.given = func() { c.made.respondedAt = time.Now() }
	}
	return a
}

// firstTry is when a key was first sent. It is now for one that is not known.
func (g *gateway) firstTry(key string) time.Time { return cmp.Or(g.triedAt[key], time.Now()) }

// garbles reports whether a read gets an answer that makes no sense.
func (g *gateway) garbles() bool {
	if g.garblesFor > 0 {
		g.garbledAt, g.garbledTill, g.garblesFor = time.Now(), time.Now().Add(g.garblesFor), 0
	}
	return time.Now().Before(g.garbledTill)
}

// garbledLong reports whether its lists have lately made no sense for an hour.
func (g *gateway) garbledLong() bool {
	return g.garbledTill.Sub(g.garbledAt) >= time.Hour && time.Since(g.garbledTill) < patience
}

// turnedDown reports whether the gateway has rejected a ticket's refund, or has let it fail.
func (p *payment) turnedDown(t ticket) bool {
	ofTicket := func(r *payout) bool { return r.ticket == t.Key }
	return slices.ContainsFunc(p.refused, ofTicket) || slices.ContainsFunc(p.payouts, func(r *payout) bool { return ofTicket(r) && !r.stands() })
}

// Grant is part of standin.Books.
func (g *gateway) Grant() (string, int) { return "granted", int(g.speech.Rules().TokenTTL.Seconds()) }

// Find is part of standin.Books. Of all payments it lists only the newest refunds, or the one that the path names.
func (g *gateway) Find(_, subject string) (all []standin.Effect) {
	among := g.refunds[max(0, len(g.refunds)-100):]
	if one := g.byID[path.Base(g.call.URL.Path)]; one != nil {
		among, g.world.stirred = []*payout{one}, g.world.stirred || one.state != pending
	} else if p := g.payments[subject]; p != nil {
		among = p.payouts
		defer p.read()
	}
	for _, r := range among {
		if r.id != "" && !r.dispute && !time.Now().Before(r.shownAt) && (subject == "" || subject == r.effect.Subject) {
			all = append(all, r.asEffect())
		}
	}
	return all
}

func (p *payment) read() {
	if !p.readAt.Equal(time.Now()) { // Stripe's stand-in asks by both names
		p.readAt, p.readUpTo = time.Now(), len(p.payouts)
	}
	if then := p.onRead; then != nil {
		p.onRead = nil
		then()
	}
}

// Make is part of standin.Books.
func (g *gateway) Make(key string, e standin.Effect) standin.Made {
	p := g.payments[e.Subject]
	if p == nil {
		return standin.Made{Refused: standin.NotFound}
	}
	g.world.stirred = true
	if first, known := g.keys[key]; known && time.Since(first.at) < g.speech.Rules().KeyTTL {
		return g.replay(first)
	}
	plan := p.plan
	g.world.counts.add("send: " + string(plan))
	p.plan, p.onRead = succeeds, nil
	if plan == cuts || plan == breaks {
		g.world.down = true
	}
	if plan == drops || plan == breaks {
		g.call.mishap = pick(p.dice, slices.Concat(plainMishaps, lies)...)
		return standin.Made{Refused: standin.Broken}
	}
	r := &payout{amount: g.pesosOf(e), state: succeeded, key: key, effect: e}
	g.asked(p, r)
	made := g.decide(p, r, plan)
	if made.Refused == 0 {
		g.call.made = r
	}
	g.keys[key] = (keyed{made, r, g.call.body, time.Now()})
	if plan == forgets {
		delete(g.keys, key)
	}
	switch plan {
	case kills, blacksOut:
		g.strike(plan)
		g.call.mishap = resets
	case loses, cuts, forgets:
		g.call.mishap = pick(p.dice, slices.Concat(plainMishaps, lies)...)
	case dawdles:
		g.call.mishap, r.shownAt = hangs, time.Now().Add(dawdlesFor)
	}
	return made
}

// dawdlesFor is longer than any timeout that the settings draw, and shorter than any grace of a look-up.
const dawdlesFor = 25 * time.Second

func (g *gateway) decide(p *payment, r *payout, plan plan) standin.Made {
	rules, refusal := g.speech.Rules(), standin.Cause(0)
	switch {
	case plan == keepsErr:
		return standin.Made{Refused: standin.Broken}
	case r.amount > p.holds():
		refusal = standin.Refunded
	case plan == rejects:
		refusal = standin.Declined
	}
	if refusal != 0 && !rules.RefusesLater {
		p.refused = append(p.refused, r)
		return standin.Made{Refused: refusal}
	}
	if plan == pends || rules.StartsPending {
		r.state = pending
	}
	made := standin.Made{Effect: g.refund(p, r).asEffect()}
	g.world.counts.add(refundMade)
	switch {
	case refusal != 0:
		g.end(r, failed)
	case plan == hidesErr:
		made.Refused = standin.Broken
	}
	if r.state == pending && plan != pends {
		g.end(r, succeeded)
	}
	return made
}

func (g *gateway) replay(first keyed) standin.Made {
	rules, made := g.speech.Rules(), first.made
	switch {
	case time.Now().Before(first.refund.shownAt):
		return standin.Made{Refused: standin.InFlight}
	case !bytes.Equal(first.body, g.call.body) && !rules.IgnoresBody:
		return standin.Made{Refused: standin.KeyReused}
	case rules.ReplaysNewest && made.Refused == 0:
		made.State = first.refund.state
	}
	g.world.counts.add("a key is replayed")
	made.Replayed = true
	return made
}

// refund makes a refund, and tells of it.
func (g *gateway) refund(p *payment, r *payout) *payout {
	if r.key == "" {
		r.effect = g.speech.(standin.Dashboard).ByHand(standin.HandRefund{Payment: p.id, Amount: decimal(r.amount), Currency: "MXN"})
	}
	r.effect.ID, r.effect.At, r.effect.Fields = int64(len(g.refunds)+1), g.clock.now(), maps.Clone(r.effect.Fields)
	if g.vendor.name == "stripe" { // its refunds name both charge and intent
		r.effect.Fields["payment_intent"] = p.id
	}
	r.payment, r.id, r.at, r.wasMade = p, g.refundID(r.effect), time.Now(), r.state == succeeded
	g.refunds, p.payouts, g.byID[r.id] = append(g.refunds, r), append(p.payouts, r), r
	g.tell(r, "")
	return r
}

// end gives a refund or a dispute its next state. A dispute succeeds for the customer.
func (g *gateway) end(r *payout, next state) {
	before := r.state
	r.state, r.wasMade = next, r.wasMade || next == succeeded
	if r.dispute {
		g.world.stripe.tellOfDispute("charge.dispute.closed", r)
	} else {
		g.tell(r, before)
	}
}

// tell writes the letters about a refund's state.
func (g *gateway) tell(r *payout, before state) {
	var body []byte
	if g.source != byMouth {
		_, body, _ = g.speech.(standin.Notifier).Webhook(r.asEffect(), before, standin.Endpoint{Secret: hexSecret}, g.clock.now())
		if body == nil {
			return
		}
	}
	l := g.world.write(r.payment, g.source, fmt.Sprint(r.id, " is ", r.state), json.RawMessage(body))
	l.payout, l.state = r, r.state
	if g.source == "stripe" {
		g.world.stripe.list(l)
	}
	if s := r.payment.sale; s != nil && s.copies {
		g.world.write(r.payment, toPlugIn, "", nil).payout = r
	}
}
