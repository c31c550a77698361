//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// stripe adds to its gateway what the stand-in lacks: sales by its own checkout, disputes, and the list of its events.
type stripe struct {
	*gateway
	events []event
}

type event struct {
	ID      string
	Created int64
	letter  *letter
}

// listPage is the length of the vendors' pages. It is short, so that lists have several.
const listPage = 7

func (s *stripe) open(g *gateway) {
	s.gateway = g
	g.service.answer = func(r *http.Request, body []byte, m mishap) reply {
		session, isSession := strings.CutPrefix(r.URL.Path, "/v1/checkout/sessions/cs_")
		switch {
		case !isSession && r.URL.Path != "/v1/events":
			return g.respond(r, body, m)
		case g.world.down:
			return reply{mishap: errs}
		case m != "":
			return reply{mishap: pick(g.dice, plainMishaps...)}
		case isSession:
			g.world.stirred = true
			return ok(object{"has_more": false, "data": g.payments["pi_"+strings.TrimSuffix(session, "/line_items")].lines})
		}
		return s.page(r)
	}
}

// list adds a webhook to the events, which are kept for 30 days.
func (s *stripe) list(l *letter) {
	e := event{letter: l}
	_ = json.Unmarshal(l.body, &e)
	for len(s.events) > 0 && e.Created-s.events[0].Created > 30*24*3600 {
		s.events = s.events[1:]
	}
	s.events = append(s.events, e)
}

// page has the newest events first.
func (s *stripe) page(r *http.Request) reply {
	since, _ := strconv.ParseInt(r.URL.Query().Get("created[gte]"), 10, 64)
	rest, rows := s.events, []json.RawMessage{}
	if after := r.URL.Query().Get("starting_after"); after != "" {
		rest = rest[:max(0, slices.IndexFunc(rest, func(e event) bool { return e.ID == after }))]
	}
	var letters []*letter
	for ; len(rest) > 0 && rest[len(rest)-1].Created >= since && len(rows) < listPage; rest = rest[:len(rest)-1] {
		l := rest[len(rest)-1].letter
		rows, letters = append(rows, l.body), append(letters, l)
	}
	more := len(rest) > 0 && rest[len(rest)-1].Created >= since
	a := ok(object{"has_more": more, "data": rows})
	a.given = s.world.listing("stripe", letters, !more)
	return a
}

func (s *stripe) event(p *payment, kind string, thing object) *letter {
	l := s.world.write(p, "stripe", fmt.Sprint(kind, " ", thing["id"]),
		object{"id": fmt.Sprint("evt_", thing["id"], kind), "type": kind, "livemode": true, "created": s.clock.now().Unix(), "data": object{"object": thing}})
	s.list(l)
	return l
}

// checkout is a sale by Stripe's own page.
func (s *stripe) checkout(p *payment, customer string, lines []line) *letter {
	for _, l := range lines {
		p.lines = append(p.lines, object{"quantity": l.Quantity, "price": object{"id": l.SKU, "product": "prod"}})
	}
	return s.event(p, "checkout.session.completed", object{"id": fmt.Sprint("cs_", p.n), "object": "checkout.session", "mode": "payment", "payment_status": "paid",
		"customer": customer, "amount_total": p.charged * 100, "currency": "mxn", "created": s.clock.now().Unix(), "payment_intent": p.id})
}

func (s *stripe) openDispute(p *payment, amount int) {
	r := &payout{payment: p, id: fmt.Sprint("du_", p.n, "_", len(p.payouts)), amount: amount, state: pending, dispute: true, at: time.Now()}
	p.payouts = append(p.payouts, r)
	s.tellOfDispute("charge.dispute.created", r)
}

func (s *stripe) tellOfDispute(kind string, r *payout) {
	status := map[state]string{pending: "needs_response", succeeded: "lost", failed: "won"}[r.state]
	s.event(r.payment, kind, object{"id": r.id, "object": "dispute", "amount": r.amount * 100, "currency": "mxn", "status": status, "created": s.clock.at(r.at).Unix(),
		"payment_intent": r.payment.id, "charge": otherName(r.payment.id), "metadata": object{}})
}
