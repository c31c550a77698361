package walk

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
)

// step is something that happens in a shop's day. take reports false if it is not possible now.
type step struct {
	name   string
	weight int
	take   func(*walk) bool
}

var steps = []step{
	{"sell", 12, (*walk).sell},
	{"decide a held order", 8, (*walk).decide},
	{"a payment comes by a second door", 1, (*walk).secondDoor},
	{"a customer pays twice", 1, (*walk).payTwice},
	{"a stranger sends an order", 1, (*walk).stranger},
	{"the shop cancels an order", 1, (*walk).cancelAtShop},
	{"the shop lowers a total", 1, (*walk).lowerTotal},

	{"give back a part", 26, (*walk).part},
	{"repeat an act", 2, (*walk).repeatAct},
	{"undo a part", 3, (*walk).undo},
	{"cancel an order", 2, (*walk).cancelOrder},
	{"cancel a line", 2, (*walk).cancelLine},
	{"retry a refund", 16, (*walk).retry},
	{"give up a refund", 3, (*walk).giveUp},
	{"pay a simulated refund for real", 10, (*walk).payForReal},
	{"answer a question", 20, (*walk).answerOne},
	{"correct a record", 8, (*walk).correctOne},
	{"part a record by mistake", 5, (*walk).partByMistake},
	{"note a refund by mistake", 1, (*walk).noteByMistake},

	{"pay a refund by hand", 22, (*walk).payByHand},
	{"goodwill by hand", 6, (*walk).goodwill},
	{"refund by hand before the goods leave", 7, (*walk).refundBeforeDelivery},
	{"pay by hand between read and send", 4, (*walk).race},
	{"pay by hand while an answer is missing", 3, (*walk).impatient},
	{"tell of cash later", 4, (*walk).confess},
	{"record a refund without money", 1, (*walk).emptyRecord},
	{"delete a record", 1, (*walk).deleteRecord},

	{"a pending refund succeeds", 6, (*walk).finish},
	{"a refund fails", 6, (*walk).fail},
	{"a customer disputes", 1, (*walk).dispute},
	{"a dispute ends", 3, (*walk).endDispute},
	{"a webhook comes late", 22, (*walk).lateLetter},
	{"a webhook comes again", 3, (*walk).letterAgain},

	{"sell on credit", 3, (*walk).sellOnCredit},
	{"pay an instalment", 4, (*walk).payInstalment},
	{"take an instalment back", 1, (*walk).takeInstalmentBack},
	{"the till reports an order as paid", 2, (*walk).payUp},

	{"an outage or a pause begins", 7, (*walk).trouble},
	{"it ends", 14, (*walk).mend},
	{"kill", 1, (*walk).killAndStart},
	{"prune", 1, (*walk).prune},
	{"restore", 4, (*walk).restore},
	{"connect the gateway", 10, (*walk).connect},
}

// Customers at the shop and at the gateway: one with credit, one with too little, and one whose orders are held.
const (
	goodCustomer = iota + 1
	poorCustomer
	newCustomer
)

func (w *walk) openShop() {
	limit := func(customer string, amount int) {
		w.must(w.box.send(http.MethodPut, "/api/customers/"+customer+"/credit", object{"limit": decimal(amount), "currency": "MXN"}))
	}
	for _, source := range []string{"woo%2F", "stripe%2F", "till"} {
		limit(fmt.Sprint(source, goodCustomer), 5*price)
		limit(fmt.Sprint(source, poorCustomer), 1)
	}
	for _, id := range []string{"debtor1", "debtor2"} {
		limit(id, 1000*price)
		w.must(w.box.send(http.MethodPut, "/api/customers/"+id+"/account", object{"mode": oneOf(w, "account", "order")}))
		w.accounts = append(w.accounts, &account{id: id})
	}
	w.started()
	w.rest()
}

func (w *walk) must(a answer) {
	w.t.Helper()
	if !a.taken() {
		w.t.Fatalf("seed %d, step %d: %v", w.seed, w.n, a)
	}
}

// closeShop lets every webhook come and the staff see to every order. Then all customers must have their money.
func (w *walk) closeShop() {
	always := func(take func(*walk) bool) bool {
		possible := take(w)
		if possible {
			w.settle()
		}
		return possible
	}
	for _, take := range []func(*walk) bool{(*walk).mend, (*walk).connect, (*walk).confess, (*walk).lateLetter} {
		for always(take) {
		}
	}
	w.closing = true
	for _, o := range w.orders {
		o.payment.plan, o.payment.onRead = succeeds, nil
	}
	always((*walk).killAndStart)
	for _, o := range w.orders {
		for tries := 0; !o.spoilt() && !o.twin && always(func(*walk) bool { return w.seeTo(o) }); tries++ {
			if tries == 30 {
				w.fault(o, viewDiffers, "the staff can't finish it: %+v", o.statement.Questions)
				break
			}
		}
		if o.owed() > 0 && !o.twin && len(o.faults) == 0 {
			w.fault(o, neverPaid, "the staff have done all that is offered, and the customer lacks %d: %+v", o.owed(), o.tickets)
		}
	}
	w.judgeBooks()
}

// trouble is an outage of the line to gateway and shop, or a person's pause of a target.
func (w *walk) trouble() bool {
	what := oneOf(w, "outage", "outage", "outage", "refund", "inventory", "release")
	if what == "outage" {
		w.down = true
	} else {
		w.must(w.box.post("/api/targets/"+what+"/pause", object{}))
		w.paused[what] = true
	}
	return true
}

func (w *walk) mend() bool {
	if !w.down && len(w.paused) == 0 {
		return false
	}
	w.paused["refund"] = true // to resume a target also ends its outage
	targets := slices.Sorted(maps.Keys(w.paused))
	w.down, w.paused = false, map[string]bool{}
	if w.missed { // the program has met the outage, so it must read the shop's list before it sends
		for _, l := range those(w.post, func(l *letter) bool { return l.source == "woo" }) {
			l.reveal()
		}
	}
	w.missed = false
	for _, o := range w.orders {
		if o.changed = true; slices.ContainsFunc(o.tickets, ticket.onRail) {
			w.tell(o, "outages and pauses end")
		}
	}
	for _, target := range targets {
		w.must(w.box.post("/api/targets/"+target+"/resume", object{}))
	}
	return true
}

func (w *walk) killAndStart() bool {
	w.box.kill()
	return true
}

func (w *walk) connect() bool {
	if !w.simulated || !w.closing && w.n < 20 && w.chance(90) {
		return false
	}
	w.simulated = false
	for _, o := range w.orders {
		w.tell(o, "the gateway is connected")
	}
	w.box.configure(true)
	return w.killAndStart()
}

func (w *walk) prune() bool {
	w.box.mustRun("prune", "--bodies-days", "0", "--tickets-days", "0", "--hurry")
	for _, o := range w.orders {
		o.changed = true
	}
	return true
}

// restore goes back to a backup in which refunds wait. In its gap the staff close one of them, and the others go out.
func (w *walk) restore() bool {
	o, t := w.ticket(func(_ *order, t ticket) bool { return t.refund() && t.Status == "pending" && t.AcceptedAt == 0 })
	if o == nil || w.simulated || w.paused["inventory"] {
		return false
	}
	backup := w.newID("backup") + ".db"
	w.box.mustRun("backup", backup)
	w.tell(o, "a backup is made")
	if p := o.promiseOf(t.Key); p != nil && p != o.whole && p.mugs == 0 && o.lacks(p) == p.amount {
		if w.chance(50) {
			w.undoPart(o, p)
		} else {
			w.payInCash(o, t)
		}
	}
	if w.chance(70) {
		w.mend()
		w.rest()
	}
	w.box.stop()
	w.box.mustRun("restore", backup)
	w.down, w.missed, w.restored = false, false, true
	for _, o := range w.orders {
		o.eventful = true
		w.tell(o, "the backup is restored")
	}
	w.paused = map[string]bool{"refund": true, "inventory": true, "release": true}
	w.box.start()
	w.started()
	w.mend()
	w.rest()
	w.restored = false
	w.box.mustRun("restore", "--caught-up")
	return true
}

// ticket chooses a ticket of an order whose money has not gone wrong.
func (w *walk) ticket(fits func(*order, ticket) bool) (*order, ticket) {
	fitting := func(o *order) []ticket { return those(o.tickets, func(t ticket) bool { return fits(o, t) }) }
	o := w.order(func(o *order) bool { return len(fitting(o)) > 0 })
	if o == nil {
		return nil, ticket{}
	}
	return o, oneOf(w, fitting(o)...)
}

func (w *walk) lateLetter() bool {
	l := oneOf(w, those(w.post, func(l *letter) bool { return l.fate == late })...)
	if l != nil {
		w.deliver(l)
	}
	return l != nil
}

// letterAgain changes a byte, so that the program can't tell the repeat by its digest.
func (w *walk) letterAgain() bool {
	l := oneOf(w, those(w.post, func(l *letter) bool { return l.fate == arrived })...)
	if l != nil {
		l.body = append(l.body, ' ')
		w.deliver(l)
	}
	return l != nil
}

// payout chooses among the newest of the gateway's refunds and disputes.
func (w *walk) payout(fits func(*payout) bool) (*order, *payout) {
	fitting := func(o *order) []*payout {
		return those(o.payment.payouts, func(r *payout) bool { return r.id != "" && fits(r) })
	}
	o := w.order(func(o *order) bool { return len(fitting(o)) > 0 })
	if o == nil {
		return nil, nil
	}
	return o, oneOf(w, fitting(o)...)
}

func (w *walk) finish() bool {
	o, r := w.payout(func(r *payout) bool { return !r.dispute && r.state == "pending" })
	if o != nil {
		w.end(o, r, "succeeded")
	}
	return o != nil
}

func (w *walk) fail() bool {
	o, r := w.payout(func(r *payout) bool { return !r.dispute && r.stands() && !r.payment.summed() })
	if o == nil {
		return false
	}
	if o.eventful = true; r.counted {
		o.mustAsk = r.id + " has failed"
	}
	if sale := o.payment.sale; !o.cancelled && (sale == nil || !sale.cancelled) {
		o.stopped = false // its money is left again
	}
	w.end(o, r, "failed")
	return true
}

func (w *walk) end(o *order, r *payout, state string) {
	w.tell(o, "%s of %d has %s", r.id, r.amount, state)
	w.gateway.end(r, state)
}

func (w *walk) dispute() bool {
	o := w.order(func(o *order) bool { return o.standing != held && o.account == nil && o.covered() > 0 && !w.simulated })
	if o == nil {
		return false
	}
	amount := min(o.covered(), oneOf(w, 250, price))
	o.eventful, o.mustAsk = true, "a payment is disputed"
	w.tell(o, "the customer disputes %d", amount)
	w.gateway.openDispute(o.payment, amount)
	return true
}

func (w *walk) endDispute() bool {
	o, r := w.payout(func(r *payout) bool { return r.dispute && r.state == "pending" })
	if o != nil {
		if !r.counted {
			o.mustAsk = "" // a dispute that the program hears of only when it is over
		}
		w.end(o, r, oneOf(w, "succeeded", "failed"))
	}
	return o != nil
}
