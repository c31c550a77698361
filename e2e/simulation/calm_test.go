//go:build integration

package simulation

import (
	"fmt"
	"net/http"
	"slices"
	"time"
)

// Customers at the shop and at the gateway: one with credit, one with too little, and one whose orders are held.
const (
	goodCustomer = iota + 1
	poorCustomer
	newCustomer
)

func (w *walk) setLimit(customer string, amount int) {
	w.must(w.box.send(http.MethodPut, "/api/customers/"+customer+"/credit", object{"limit": decimal(amount), "currency": "MXN"}))
}

func (w *walk) setCustomersLimits() {
	for _, source := range []string{"woo%2F", "stripe%2F", "till"} {
		w.setLimit(fmt.Sprint(source, goodCustomer), 5*price)
		w.setLimit(fmt.Sprint(source, poorCustomer), 1)
	}
}

func (w *walk) openShop() {
	defer w.turn("opening")()
	w.restart()
	w.setCustomersLimits()
	w.openAccounts()
	w.openTills()
	if w.staffed {
		w.hireStaff()
	}
	w.awaitGoLive()
	w.rest()
}

func (w *walk) openAccounts() {
	w.accounts = nil
	for range 2 {
		id := w.newID("debtor")
		w.setLimit(id, 1000*price)
		w.must(w.box.send(http.MethodPut, "/api/customers/"+id+"/account", object{"mode": oneOf(w, "account", "order")}))
		w.accounts = append(w.accounts, &account{id: id})
	}
}

// calmDown stops all faults. Everything must then end, or wait for a person who was told. Once the staff have seen to
// that, all customers must have their money, and every view must agree.
func (w *walk) calmDown(last bool) {
	defer w.turn("calm")()
	w.stopFaults()
	w.readLists()
	w.settle()
	w.judgeWaits()
	for _, o := range w.orders {
		w.finishOrder(o)
	}
	w.seeToMessages()
	w.seeToSales()
	if w.staffed {
		w.judgeStaff()
	}
	for _, o := range w.orders {
		o.changed = true
	}
	w.settle()
	w.judgeEnd()
	w.judgeCentre()
	if last || time.Now().After(w.nextAudit) {
		w.audit(last)
		w.nextAudit = time.Now().Add(min(time.Since(w.began), 45*day))
	}
	w.settle()
	w.past, w.orders, w.post, w.requests, w.calm = append(w.past, w.orders...), nil, nil, nil, false
	w.openAccounts()
	w.counts.add("the faults stop")
}

func (w *walk) stopFaults() {
	w.pass(max(0, time.Until(w.noMendTill)))
	w.box.heal()
	for _, s := range w.services {
		s.flaky = 0
	}
	for _, g := range w.gateways {
		g.garblesFor = 0
		if g.garbles() {
			g.garbledTill = time.Now()
		}
	}
	w.shop.failures = 0
	for _, o := range w.orders {
		o.payment.plan, o.payment.onRead = succeeds, nil
	}
	w.calm, w.warehouse.deaf = true, false
	if w.settings.noGateway {
		w.counts.add(connection)
	}
	for _, take := range []func(*walk) bool{(*walk).setClock, (*walk).mend, (*walk).connect, (*walk).confess, (*walk).collect} {
		for take(w) {
			w.settle()
		}
	}
	w.deliverLate()
}

func (w *walk) deliverLate() (delivered bool) {
	for _, l := range those(w.post, func(l *letter) bool { return l.fate == late }) {
		if l.fate == late && w.deliver(l) {
			delivered = true
			w.settle()
		}
	}
	return delivered
}

// alertWithin covers an alert that a kill has cut off, which comes with the next reminder.
const alertWithin = 3 * time.Hour

// judgeWaits holds that each matter for a person has rung the owner's telephone.
func (w *walk) judgeWaits() {
	untold := func() string {
		for _, matter := range [][]string{{"/api/tickets?status=review&", "review"}, {"/api/tickets?status=dead&", "dead letters"},
			{"/api/sales?", "orders wait for a person"}, {"/api/sales?cause=notice&", "cancelled after a decision", "questions about money"}} {
			rings := slices.ContainsFunc(matter[1:], func(cause string) bool { return w.pager.ringing[cause] })
			if !rings && slices.ContainsFunc(items[listedSale](w.box, matter[0]), func(s listedSale) bool { return s.State == "held" || matter[0] != "/api/sales?" }) {
				return matter[1]
			}
		}
		return ""
	}
	for began := time.Now(); untold() != ""; w.pass(10 * time.Minute) {
		if time.Since(began) > alertWithin {
			w.giveUpRun(neverEnds, "no alert stands for %q; these do: %v", untold(), w.pager.ringing)
		}
	}
}

// finishOrder has the staff do all that an order needs.
func (w *walk) finishOrder(o *order) {
	defer w.turn("order ", o.payment.lot)()
	o.noteAge()
	for tries := 0; o.judged() && w.seeTo(o); tries++ {
		w.settle()
		if tries == 60 {
			w.fault(o, neverEnds, "the staff can't finish it: %+v", o.statement.Questions)
		}
	}
	if o.judged() && o.lacksMoney() {
		w.fault(o, neverPaid, "the staff have done all that is offered, and the customer lacks %d: %+v", o.owed(), o.tickets)
	}
	w.clear(o)
}

// clear takes an order's last items off the staff's list: goods that are not to leave, and orders that are not theirs.
func (w *walk) clear(o *order) {
	for tries := 0; tries < 8; tries++ {
		w.readTickets(o)
		w.look(o)
		i := slices.IndexFunc(o.tickets, ticket.stopped)
		switch questions := o.statement.Questions; {
		case len(questions) > 0 && !o.judged():
			w.act(o, questions[0].Answers[len(questions[0].Answers)-1], object{"question": questions[0].ID})
			if slices.Contains(questions[0].Answers, "seen") || questions[0].Topic == "held" {
				w.act(o, "seen", object{"question": questions[0].ID})
			}
		case i >= 0 && (!o.tickets[i].refund() || !o.judged()):
			t := o.tickets[i]
			o.goodsDropped = o.goodsDropped || (t.target() == "inventory" && o.goodsWait())
			if !w.onTicket(o, t, "discard", object{}) {
				w.onTicket(o, t, "resolve", object{"happened": o.made(t) != nil || w.warehouse.done[t.Key]})
			} else if t.target() == "release" && o.taken && o.payment.sale != nil && o.payment.sale.cancelled {
				o.mugsAtShop += t.mugsMoved()
			}
		case w.seeToHandovers(o):
		case o.listed.State == "held" && !o.judged():
			w.box.post("/api/orders/decide", object{"orders": []string{o.id}, "choice": "nothing"})
		default:
			return
		}
		w.rest()
	}
}

// judgeEnd holds that the staff have left nothing open.
func (w *walk) judgeEnd() {
	for _, o := range those(w.orders, (*order).judged) {
		if open := those(slices.Concat(o.tickets, o.handovers), func(t ticket) bool { return t.onRail() || t.stopped() }); len(open) > 0 {
			w.fault(o, neverEnds, "the staff have done all that is offered, and %+v is left, with %+v", open[0], o.statement.Questions)
		}
		if letters := w.unknown(o); len(letters) > 0 {
			w.fault(o, neverEnds, "the program never finds out that %s", letters[0].about)
		}
		switch {
		case !o.arrived:
			w.fault(o, lostAcknowledged, "the program never finds the order")
		case o.unjudged:
			w.fault(o, neverEnds, "its money can't be judged even now: %+v", o.statement)
		case !o.eventful:
			w.counts.add("an order ends as an ordinary one")
		}
		o.noteAge()
		w.judgeHandover(o)
		if o.payment.n%5 == 0 {
			w.judgeReceipt(o)
		}
	}
	for _, a := range w.accounts {
		w.judgeAccount(a)
	}
}

// noteAge marks an order that is old enough for the nightly care to have pruned it.
func (o *order) noteAge() { o.pruned = o.pruned || time.Since(o.soldAt) > 30*day }

// comeBack puts a finished order into play again.
func (w *walk) comeBack() bool {
	i := w.dice.IntN(len(w.past) + 1)
	if i == len(w.past) || !w.past[i].judged() || w.past[i].account != nil || !w.past[i].arrived {
		return false
	}
	o := w.past[i]
	o.noteAge()
	w.past, w.orders = slices.Delete(w.past, i, i+1), append(w.orders, o)
	w.tell(o, "its customer comes back")
	return true
}
