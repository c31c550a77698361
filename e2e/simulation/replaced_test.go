//go:build integration

package simulation

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// A restore that can read the file that it replaces loses nothing in silence. Each lost note and each lost decision must
// be among its differences, and neither is pardoned.

const (
	lostNoteListed      scene = "replaced file: a lost note is listed"
	lostDecisionListed  scene = "replaced file: a lost decision is listed"
	lostCancelListed    scene = "replaced file: a lost cancellation is listed"
	notDecidedAgain     scene = "replaced file: an order with a listed decision is not decided again"
	lostMoneyEntered    scene = "replaced file: lost money is entered again"
	enteredTwice        scene = "replaced file: lost money is entered twice"
	enteredAndRepeated  scene = "replaced file: a note is entered again, and its act is repeated too"
	enteredAlone        scene = "replaced file: a note is entered again, and its act is not repeated"
	enteredWhenRefused  scene = "replaced file: lost money is entered after a refusal"
	lostReturnDismissed scene = "replaced file: a lost return at the till is dismissed"
)

// hasRow reports whether a query of the box's file finds something.
func (b *box) hasRow(query string, args ...any) bool {
	text := `SELECT 'found' FROM (` + fmt.Sprintf(query, args...) + `) LIMIT 1`
	return slices.Contains(strings.Fields(strings.Replace(b.mustRun("sql", text), "'found'", "", 1)), "found")
}

// subjectsOf lists the subjects of the open differences of a kind. It also works while the box is stopped.
func (b *box) subjectsOf(kind string) []string {
	return strings.Fields(b.mustRun("sql", `SELECT subject FROM comanda_differences WHERE kind = '`+kind+`'`))
}

// noteDifferences marks the orders that a restore has listed, before any of them can clear itself.
func (w *walk) noteDifferences() {
	decisions, movements := w.box.subjectsOf("decision"), w.box.subjectsOf("movement")
	for _, o := range slices.Concat(w.past, w.orders) {
		o.decisionDiffered = o.decisionDiffered || slices.Contains(decisions, o.id)
		o.moneyDiffered = o.moneyDiffered || slices.Contains(movements, o.id)
	}
}

// actBeforeRestore has the staff do what only the replaced file will know. No sender repeats a note or a cancellation.
func (w *walk) actBeforeRestore() {
	defer w.turn("before the restore")()
	w.comeToRest()
	if o := w.order(w.mayNoteCash); o != nil && w.chance(70) {
		w.noteCash(o, min(w.amount(), o.free()))
		w.comeToRest()
	}
	if o := w.order(w.mayCancelInGap); o != nil && w.chance(40) {
		w.cancel(o)
	}
}

func (w *walk) mayNoteCash(o *order) bool { return w.quiet(o) && o.account == nil && o.free() > 0 }

func (w *walk) mayCancelInGap(o *order) bool { return w.quiet(o) && !o.refundedByLine() }

// judgeLostNotes runs before the staff repeat anything. Cash that was noted in the gap is in the restored file, or listed.
func (w *walk) judgeLostNotes(g *gap) {
	for _, r := range g.requests {
		o, id := r.order, r.body["id"]
		standsInCash := slices.ContainsFunc(o.payment.payouts, func(p *payout) bool { return p.act == id && p.id == "" && p.stands() })
		if r.body["do"] != "note" || !standsInCash {
			continue
		}
		if w.box.hasRow(`SELECT 1 FROM comanda_differences WHERE subject = '%s' AND instr(known, ' %s"') > 0`, o.id, id) {
			w.counts.add(string(lostNoteListed))
			continue
		}
		// The note may be joined with a shop's record that the backup has.
		isKept := w.box.hasRow(`SELECT 1 FROM movements WHERE order_id = '%[1]s' AND (own_id = '%[2]s' OR teller = 'shop' AND kind <> 'payment')
			UNION ALL SELECT 1 FROM remarks WHERE order_id = '%[1]s' AND says = 'closed' AND instr(names, '"%[2]s"') > 0`, o.id, id)
		if !isKept {
			w.fault(o, viewDiffers, "the restore has lost the note %s, and does not list it", id)
		}
	}
}

// judgeLostDecisions runs before any order comes again. Each decision and cancellation of the gap is in the restored file, or listed.
func (w *walk) judgeLostDecisions(g *gap, decided []*order) {
	listed := w.box.subjectsOf("decision")
	for _, o := range decided {
		isCancelled := slices.ContainsFunc(g.requests, func(r request) bool { return r.order == o && r.cancelsOrder() })
		switch {
		case slices.Contains(listed, o.id):
			w.note(lostCancelListed, isCancelled)
			w.note(lostDecisionListed, !isCancelled)
		case isCancelled:
			w.fault(o, viewDiffers, "the restore has lost its cancellation, and does not list it")
		case !o.arrived && !w.box.hasRow(`SELECT 1 FROM orders WHERE order_id = '%s'`, o.id):
			w.fault(o, viewDiffers, "the restore has lost its decision, and does not list it")
		}
	}
}

func (r request) cancelsOrder() bool { return r.body["do"] == "cancel" && r.body["line_items"] == nil }

// loseDecision is for an order that has come again when its money was back, and so is not decided again.
func (w *walk) loseDecision(o *order) {
	switch {
	case !o.replacedRead:
		w.pardon(o, lostDecision)
	case !w.box.hasRow(`SELECT 1 FROM comanda_differences WHERE subject = '%s' AND kind = 'decision'`, o.id):
		w.fault(o, viewDiffers, "the restore has lost its decision, and does not list it")
	default:
		w.counts.add(string(notDecidedAgain))
	}
	o.decisionLost = true
	o.forgetDecision()
}

// lostMoney lists the open differences that have the button "Enter it again" on an order's page.
func (w *walk) lostMoney(o *order) []difference {
	if !o.moneyDiffered {
		return nil
	}
	return those(items[difference](w.box, "/api/differences?kind=movement&"), func(d difference) bool { return d.OrderID == o.id && d.CanEnter })
}

// enterSomeLostMoney has the staff press "Enter it again" for some orders, before they repeat the acts of the gap. They then
// repeat only some of the notes that they have entered.
func (w *walk) enterSomeLostMoney(g *gap) {
	defer w.turn("lost money")()
	for _, o := range those(w.orders, func(o *order) bool { return o.judged() && o.moneyDiffered }) {
		if !w.chance(g.entersPercent) {
			continue
		}
		for _, d := range w.enterLostMoney(o) {
			i := slices.IndexFunc(g.requests, func(r request) bool { return r.body["do"] == "note" && r.body["id"] == d.Known.OwnID })
			switch {
			case i < 0:
			case w.chance(50):
				w.counts.add(string(enteredAndRepeated))
			default:
				w.counts.add(string(enteredAlone))
				g.requests = slices.Delete(g.requests, i, i+1)
			}
		}
	}
}

// dismissLostReturns lets the till take returns again for the sales that have lost one. The till's model has forgotten those.
func (w *walk) dismissLostReturns() {
	for _, d := range items[difference](w.box, "/api/differences?kind=movement&") {
		if !soldAtTill(d.Subject) {
			continue
		}
		a := w.box.post(fmt.Sprintf("/api/differences/%d/dismiss", d.ID), object{"reason": "asked"})
		if !a.closesDifference() {
			w.giveUpRun(refusesWork, "the dismissal of %+v gets %v", d, a)
		}
		w.counts.add(string(lostReturnDismissed))
	}
}

func (a answer) closesDifference() bool {
	return a.taken() || (a.repeated && a.status == http.StatusNotFound)
}

// postAct is for an act on an order. If that is refused while the order has lost money, the staff enter the money first.
func (w *walk) postAct(o *order, path string, body object) answer {
	a := w.box.post(path, body)
	if a.status != http.StatusConflict || len(w.lostMoney(o)) == 0 {
		return a
	}
	defer w.turn("lost money of ", body["id"])()
	w.tell(o, "  refused: %.200s", a)
	w.dismissPromises(o)
	w.note(enteredWhenRefused, len(w.enterLostMoney(o)) > 0)
	return w.box.post(path, body)
}

// dismissPromises closes the lost promises of an order. The staff enter none, since they repeat each of those acts.
func (w *walk) dismissPromises(o *order) {
	for _, d := range those(w.lostMoney(o), difference.isPromise) {
		a := w.box.post(fmt.Sprintf("/api/differences/%d/dismiss", d.ID), object{"reason": "asked"})
		if !a.closesDifference() {
			w.fault(o, refusesWork, "the dismissal of %+v gets %v", d, a)
		}
	}
}

func (d difference) isPromise() bool { return d.Known.Promised.Key != "" }

// enterLostMoney presses each button of an order, some twice, and returns the differences that this has closed. A press adds
// at most its amount and no refund ticket, and a second one adds nothing. judgeSums and judgeSends hold the rest.
func (w *walk) enterLostMoney(o *order) (closed []difference) {
	for _, d := range slices.DeleteFunc(w.lostMoney(o), difference.isPromise) {
		before := w.readMoneyBack(o)
		a := w.pressEnter(o, d)
		after := w.readMoneyBack(o)
		hasClosed := a.closesDifference()
		switch {
		case after.tickets > before.tickets:
			w.fault(o, paidTwice, "entering the difference %d makes a refund ticket", d.ID)
		case after.sum > before.sum+d.Known.Amount:
			w.fault(o, wrongSum, "entering %d raises what has gone back from %d to %d", d.Known.Amount, before.sum, after.sum)
		case !hasClosed && slices.Contains(w.lostMoney(o), d) && !strings.Contains(string(a.body), "the same amount has been noted"):
			w.fault(o, refusesWork, "the difference %d is offered for entering, and gets %v", d.ID, a)
		}
		if !hasClosed {
			continue
		}
		closed = append(closed, d)
		w.counts.add(string(lostMoneyEntered))
		if w.chance(50) {
			w.counts.add(string(enteredTwice))
			if again := w.pressEnter(o, d); again.status != http.StatusNotFound || w.readMoneyBack(o) != after {
				w.fault(o, doubled, "the difference %d is entered a second time: %v", d.ID, again)
			}
		}
	}
	return closed
}

func (w *walk) pressEnter(o *order, d difference) answer {
	o.eventful = true
	a := w.box.post(fmt.Sprintf("/api/differences/%d/enter", d.ID), object{})
	w.tell(o, "the staff enter the difference %d again (%s): %.200v", d.ID, d.Text, a)
	return a
}

// moneyBack is the program's sum of an order's refunds, with the number of its refund tickets.
type moneyBack struct {
	sum     pesos
	tickets int
}

func (w *walk) readMoneyBack(o *order) moneyBack {
	var s statement
	w.box.get(o.path("/statement"), &s)
	w.readTickets(o)
	return moneyBack{s.GivenBack + s.UnderWay, len(those(o.tickets, ticket.refund))}
}

// Few seeds meet these scenes, so scripts bring them about.
func TestRestoreWithReplacedFile(t *testing.T) {
	for _, c := range []struct {
		name   string
		script func(*walk)
		wanted []scene
	}{
		{"notes and decisions are lost", (*walk).loseNotesAndDecisions,
			[]scene{lostNoteListed, lostDecisionListed, lostCancelListed, notDecidedAgain, lostMoneyEntered, enteredTwice, enteredAndRepeated, enteredAlone}},
		{"cash is paid beside lost money", (*walk).payBesideLostMoney, []scene{enteredWhenRefused}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := simulate(t, scenario{seed: 1, days: 0.5, idle: 6 * time.Hour, faultless: true, script: c.script}, io.Discard)
			if len(r.broken) > 0 {
				t.Fatal(strings.Join(r.broken, "\n\n"))
			}
			for _, wanted := range c.wanted {
				if r.Of[string(wanted)] == 0 {
					t.Errorf("never reached: %s", wanted)
				}
			}
			if r.Of[string(lostDecision)] > 0 {
				t.Errorf("pardoned: %s", lostDecision)
			}
		})
	}
}

// loseNotesAndDecisions notes cash, cancels one order and refuses another after a backup.
func (w *walk) loseNotesAndDecisions() {
	w.connect()
	noted, cancelled := w.sellAtShop(goodCustomer, accepted), w.sellAtShop(goodCustomer, accepted)
	w.restoreAfter(func() {
		for _, amount := range []int{50, 100, 100, 200, 300} {
			w.noteCash(noted, amount)
		}
		w.cancel(cancelled)
		w.sellAtShop(poorCustomer, refused).oweAll()
		w.gap.entersPercent = 100
	})
}

// payBesideLostMoney has staff who overlook a lost note until the program refuses a return in cash.
func (w *walk) payBesideLostMoney() {
	w.connect()
	o := w.sellAtShop(goodCustomer, accepted)
	w.restoreAfter(func() {
		w.noteCash(o, 300)
		w.gap.requests, w.gap.entersPercent = nil, 0
	})
	if id := w.ask(o, "give back", o.path("/refunds"), object{"id": w.newID("R"), "amount": decimal(200), "way": "cash"}); id != "" {
		o.payCash(200, o.promise(id, 200)).act = id
	}
}

// restoreAfter makes a backup, lets something happen, and restores the backup over the readable file.
func (w *walk) restoreAfter(happen func()) {
	w.comeToRest()
	backup := w.box.backUp()
	before := w.beginGap()
	happen()
	w.comeToRest()
	w.box.restore(backup, false)
	w.box.remove(backup + "*")
	w.gap.replacedRead = true
	w.goBack(before, false)
}

// sellAtShop is a paid web order, whose refunds the shop's plug-in copies.
func (w *walk) sellAtShop(customer int, decision standing) *order {
	o := w.newOrder("woo", decision)
	w.tell(o, "sold %v, %s; its refund will be %q", o.lines(), o.standing, w.plan(o))
	w.shop.sell(&sale{payment: o.payment, customer: customer, lines: o.lines(), copies: true, names: true}).first = true
	return o
}
