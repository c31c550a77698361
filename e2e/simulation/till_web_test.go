//go:build integration

package simulation

import (
	"fmt"
	"time"
)

// webShare is what the web orders have of a report.
type webShare struct {
	orders              int
	total, profit, cost cents
}

func (s webShare) String() string {
	return fmt.Sprintf("{%d orders, total %v, profit %v, cost %v}", s.orders, s.total, s.profit, s.cost)
}

// plus adds mugs that were sold as an article was then. A return has its figures below 0.
func (s webShare) plus(total, tax cents, quantity int, then article) webShare {
	cost := cents(quantity) * then.cost.cents()
	return webShare{s.orders, s.total + total, s.profit + total - tax - cost, s.cost + cost}
}

// readWebShare reads the days around one, so the shop's zone does not matter.
func (w *walk) readWebShare(around time.Time) (s webShare) {
	var report struct{ Sales []reportedSales }
	from, through := around.Add(-2*day).Format(time.DateOnly), around.Add(2*day).Format(time.DateOnly)
	w.box.decode([]byte(w.box.mustRun("report", "day", from, "--through", through, "--json")), &report)
	for _, sales := range report.Sales {
		for _, c := range sales.Cashiers {
			if c.Web {
				s = webShare{c.Count, c.Total, c.Profit, c.Cost}
			}
		}
	}
	return s
}

// reportWebOrder follows one order through the report: its mugs are sold, their cost and tax change, and one comes back.
// The judge reckons what each act adds, so nothing else may happen meanwhile. If time has passed, something may have.
func (w *walk) reportWebOrder() bool {
	w.settle()
	if w.box.impaired() || w.box.skew != 0 || w.unread {
		return false
	}
	began := time.Now()
	right, then := w.readWebShare(began), w.till.articles[mug]
	agrees := func(after string) bool {
		said := w.readWebShare(began)
		undisturbed := time.Since(began) < time.Second && !w.rough
		if undisturbed && said != right {
			w.tillFault(viewDiffers, "after %s the web's share of the report is %v, not %v", after, said, right)
		}
		return undisturbed
	}

	o := w.orderAtOnce(oneOf(w, "woo", "till"))
	if o == nil {
		return true
	}
	w.tellTill("%s takes mugs that are %v", o.id, then)
	// An order in the program's own format names no line's price or tax, so its amount and the article's taxes count.
	total := price * peso
	tax, _ := then.taxesIn(total)
	if o.door == "woo" {
		total, tax = mugs*mugPrice*peso, mugs*mugPrice*peso/10
	}
	right = right.plus(total, tax, mugs, then)
	right.orders++
	// The program may or may not have summed the order up when its cost changes.
	if w.chance(50) && !agrees("an order") {
		return true
	}

	w.till.articles[mug].taxRate = oneOf(w, 0, 16*perCent)
	w.changeCost(mug)
	if !agrees("an order and a new cost") {
		return true
	}

	w.look(o)
	amount := int(total / mugs / peso)
	id := w.ask(o, "give back", o.path("/refunds"), object{"id": w.newID("R"), "amount": decimal(amount), "line_items": []line{{"MUG", 1}}, "restock": true})
	if id == "" {
		w.tillFault(refusesWork, "%s takes no return", o.id)
	}
	o.promise(id, amount).mugs, o.mugsBack = 1, 1
	right = right.plus(-total/mugs, -share(tax, 1, mugs), -1, then)
	if agrees("a return") {
		w.note(webOrderCounted, o.door == "till")
		w.note(shopsOrderCounted, o.door == "woo")
	}
	return true
}

// orderAtOnce sells mugs, and returns their order if the program has accepted it within a moment.
func (w *walk) orderAtOnce(door string) *order {
	o := w.newOrder(door, accepted)
	w.tell(o, "sold %v; its refund will be %q", o.lines(), w.plan(o))
	var l *letter
	if door == "woo" {
		l = w.shop.sell(&sale{payment: o.payment, customer: goodCustomer, lines: o.lines()})
	} else {
		l = w.write(o.payment, fromTill, "the till's order", o.atTill(w.newID("E"), fmt.Sprint("till", goodCustomer)))
	}
	l.first = true
	if !w.deliver(l) {
		return nil
	}
	for range 20 {
		var story struct{ Decision string }
		w.box.get(o.path(""), &story)
		if story.Decision == "inventory" {
			return o
		}
		w.pass(20 * time.Millisecond)
	}
	return nil
}
