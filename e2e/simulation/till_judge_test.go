//go:build integration

package simulation

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// traces are what the tills have left outside the box, so that no restore takes them back.
type traces struct {
	printed    map[string]int   // the last number, by series and kind
	asked, got map[string]grams // of the warehouse, by a ticket's key
	lost       []*deed          // the sales of which a restore has lost something
	token      string           // of the cashier at the door
	story      []string         // its last lines
	unseen     bool             // the levels were not read since the last deed
}

// entry is a row of the journal.
type entry struct {
	ID, Number, Till string
	Drawer           int
	Who, Approver    string
	StandsWith       []string `json:"stands_with"`
	At               int64
	Change           cents
	Payments         []struct {
		Way    string
		Amount cents
	}
	Lines []struct {
		Tax      cents
		FirstTax cents `json:"first_tax"`
	} `json:"line_items"`
	counted
	Corrected *counted
}

// counted are the figures of an entry that a correction can change.
type counted struct {
	Total   cents
	Closing struct {
		Expected, Difference, Stays cents
		TakenOut                    cents `json:"taken_out"`
	}
	Handover struct{ Left, Difference cents }
}

func (e entry) current() counted {
	if e.Corrected != nil {
		return *e.Corrected
	}
	return e.counted
}

func (w *walk) tellTill(format string, args ...any) {
	line := stamp()[:18] + "  " + fmt.Sprintf(format, args...)
	w.traces.story = append(w.traces.story[max(0, len(w.traces.story)-40):], line)
	fmt.Fprintln(w.history, "story of the till", line)
}

// tillFault ends the run, since the model and the program have parted.
func (w *walk) tillFault(r rule, format string, args ...any) {
	w.giveUpRun(r, "the till: %s\n%s", fmt.Sprintf(format, args...), strings.Join(w.traces.story, "\n"))
}

func (w *walk) tillAgrees(about string, f figures) {
	if len(f) > 0 {
		w.tillFault(viewDiffers, "%s: %s", about, strings.Join(f, "; "))
	}
}

const mayBeRefused = "by the order's book"

// insist posts a request until it is answered. So often, in per cent, the first answer is lost, and a kill or a power cut
// may then strike in the middle. first.repeated tells of that.
func (w *walk) insist(path string, body []byte, headers map[string]string, lost int) (first, last answer) {
	if !w.calm && w.chance(lost) {
		if w.chance(15) {
			w.box.kill(true, false, 1+w.dice.IntN(60))
		} else if w.chance(15) {
			w.box.cutPowerAfter(1 + w.dice.IntN(60))
		}
		first = w.box.try(http.MethodPost, path, body, headers)
		w.tellTill("the answer %d is lost", first.status)
		first.repeated = true
	}
	last = w.box.request(http.MethodPost, path, body, headers)
	w.tellTill("%s %s: %d", path, body, last.status)
	return first, last
}

func (a answer) refusesAs(code string) bool {
	return !a.taken() && bytes.Contains(a.body, []byte(`"code":"`+code+`"`))
}

// enter asks for a deed until it is answered, and reports whether it was booked. refusal is the code that it must get, or "".
func (w *walk) enter(d *deed, refusal string) bool {
	d.body["id"] = w.newID("C")
	if !d.is("stock", "correction") {
		d.till = cmp.Or(d.till, oneOf(w, tills...))
		d.body["till"] = d.till
	}
	text, _ := json.Marshal(d.body)
	d.who = w.whoDoes(d)
	var first, a answer
	if w.staffed {
		first, a, refusal = w.sendAsStaff(d, text, refusal)
	} else {
		first, a = w.insist(d.path, text, w.loginAt(d.till), 10)
	}
	switch {
	case first.taken() && a.status != http.StatusOK:
		w.tillFault(doubled, "the repeat of %v gets %v", d.body["id"], a)
	case a.refusesAs(refusal), refusal == mayBeRefused && a.status == http.StatusConflict:
		w.counts.add("refused at the till: " + refusal)
		return false
	case !a.taken():
		w.tillFault(refusesWork, "%v gets %v", d.body["id"], a)
	case refusal != "" && refusal != mayBeRefused:
		w.tillFault(falselyDone, "%v must be refused as %s, and gets %v", d.body["id"], refusal, a)
	case a.status == http.StatusOK && !first.repeated && !a.repeated:
		w.tillFault(lostAcknowledged, "%v is new, and is taken for a repeat: %v", d.body["id"], a)
	case a.status == http.StatusOK && !first.taken():
		w.counts.add("an act at the till is booked, and a fault takes its answer")
	}
	if d.kind == "stock" {
		var moved struct{ Seq int }
		w.box.decode(a.body, &moved)
		d.seq = moved.Seq
	} else {
		var e entry
		w.box.decode(a.body, &e)
		w.judgeEntry(d, e)
	}
	w.till.deeds, w.traces.unseen = append(w.till.deeds, d), true
	return true
}

// unpaymentOf returns the entry that has taken a payment back, or the zero value.
func (w *walk) unpaymentOf(payment *deed) entry {
	for _, e := range items[entry](w.box, "/api/till/journal?kind=unpayment&") {
		if e.ID == payment.number {
			return e
		}
	}
	return entry{}
}

// judgeEntry reads the paper of a new deed.
func (w *walk) judgeEntry(d *deed, e entry) {
	w.tellTill("  %s is printed: %v, paid as %v", e.Number, e.Total, e.Payments)
	series := strings.TrimRight(e.Number, "0123456789")
	switch n, _ := strconv.Atoi(e.Number[len(series):]); {
	case n <= w.traces.printed[series]:
		w.tillFault(doubled, "the number %s is printed twice", e.Number)
	case n > w.traces.printed[series]+1:
		w.tillFault(lostAcknowledged, "the number before %s is missing", e.Number)
	}
	w.traces.printed[series]++
	d.number, d.drawer = e.Number, e.Drawer
	d.at = e.At
	f, by := figures{}, map[string]cents{}
	d.compareNames(&f, e)
	for _, p := range e.Payments {
		by[p.Way] += p.Amount
	}
	f.same("the total", e.Total, d.total)
	f.same("the change", e.Change, d.change)
	f.same("cash, card and account", [...]cents{by["cash"], by["card"], by["account"]}, [...]cents{d.cash, d.card, d.debt})
	if len(d.items) > 0 {
		var said, right []cents
		for _, l := range e.Lines {
			said = append(said, l.Tax, l.FirstTax)
		}
		for _, it := range d.items {
			right = append(right, it.tax, it.firstTax)
		}
		f.same("each line's taxes and first tax", fmt.Sprint(said), fmt.Sprint(right))
	}
	if d.is("float", "closing") {
		w.judgeCount(&f, d, e)
	}
	w.tillAgrees(e.Number, f)
}

// readMugs stands in for the warehouse where the program keeps the stock. judgeStock holds each order to what it finds.
func (w *walk) readMugs() {
	type moved struct {
		Seq     int
		OrderID string `json:"order_id"`
		Change  grams
	}
	var news []moved
	for cursor, more := "", w.settings.ownStock; more; {
		var page struct {
			Items []moved
			Next  string
		}
		w.box.get("/api/articles/MUG/stock?limit=3"+cursor, &page)
		unread := those(page.Items, func(m moved) bool { return m.Seq > w.till.mugsRead })
		news, cursor, more = append(news, unread...), "&cursor="+page.Next, len(unread) == len(page.Items) && page.Next != ""
	}
	for _, m := range slices.Backward(news) {
		w.till.mugsRead = m.Seq
		if w.byID[m.OrderID] != nil {
			o := w.byID[m.OrderID]
			w.tell(o, "  the level of mugs changes by %v", m.Change)
			o.taken, o.out = true, o.out-int(m.Change/piece)
			w.till.deeds = append(w.till.deeds, &deed{kind: "mugs", order: o.id, items: []item{{quantity: -m.Change}}})
			w.till.shelves[mug], w.traces.unseen = w.till.shelves[mug]+m.Change, true
			w.till.histories[mug].hasMoved = true
		}
	}
}

// judgeShelves holds for a program at rest.
func (w *walk) judgeShelves() {
	if !w.traces.unseen || w.paused["inventory"] || w.paused["release"] || w.box.impaired() || w.rough {
		return
	}
	w.traces.unseen = false
	f, shown := figures{}, w.readWares()
	for ware, sku := range skus {
		right := w.till.articles[ware]
		f.same(sku, shown[sku].article().String(), right.String())
		f.same("the level of "+sku, shown[sku].Stock, w.levelShown(right, w.till.shelves[ware]))
	}
	for _, code := range w.till.noteRest() {
		var row articleRow
		w.box.get("/api/articles/"+code, &row)
		tin := w.till.tins[code]
		f.same("the level of "+code, row.Stock, w.levelShown(tin.article, tin.level))
	}
	w.tillAgrees("the shelves", f)
}

// loseDeeds takes the model back to a backup.
func (w *walk) loseDeeds(then counter) {
	for _, d := range slices.Backward(w.till.deeds[len(then.deeds):]) {
		maps.Copy(w.traces.asked, d.stockLines())
		if sale := cmp.Or(d.of, d); d.kind == "mugs" {
			o, out := w.byID[d.order], int(d.items[0].quantity/piece)
			o.out, o.taken = o.out-out, out < 0
		} else if sale.kind == "sale" && !slices.Contains(w.traces.lost, sale) {
			w.counts.add("a restore loses a sale or a return")
			w.traces.lost = append(w.traces.lost, sale)
		}
	}
	w.tellTill("the backup is restored, and %d deeds are lost", len(w.till.deeds)-len(then.deeds))
	w.till, w.traces.unseen = then, true
}

// seeToSales has the staff settle the stock's tickets that wait for a person, and close the drawers. Then the books of all
// sales since the last calm must agree.
func (w *walk) seeToSales() {
	for tries := 0; w.seeToSaleLines(); tries++ {
		w.rest()
		if tries == 5 {
			w.tillFault(neverEnds, "the staff can't finish the sales' tickets")
		}
	}
	for _, till := range tills {
		w.closeDrawer(till)
	}
	seen := map[*deed]bool{}
	for _, d := range w.till.deeds[w.till.judged:] {
		if sale := cmp.Or(d.of, d); sale.kind == "sale" && !seen[sale] {
			seen[sale] = true
			w.judgeSale(sale)
		}
		lines := d.stockLines()
		maps.Copy(w.traces.asked, lines)
		for _, key := range slices.Sorted(maps.Keys(lines)) {
			if w.traces.got[key] == 0 && !w.settings.ownStock {
				w.tillFault(lostAcknowledged, "the warehouse never gets %s", key)
			}
		}
	}
	w.till.judged = len(w.till.deeds)
	for _, key := range slices.Sorted(maps.Keys(w.traces.got)) {
		if w.traces.got[key] != w.traces.asked[key] {
			w.tillFault(doubled, "the warehouse has counted %v for %s, not %v", w.traces.got[key], key, w.traces.asked[key])
		}
	}
	for _, customer := range w.till.customers {
		w.judgeCustomer(customer)
	}
}

func (w *walk) seeToSaleLines() (found bool) {
	for _, t := range append(items[ticket](w.box, "/api/tickets?status=review&"), items[ticket](w.box, "/api/tickets?status=dead&")...) {
		if !soldAtTill(t.OrderID) {
			continue
		}
		found = true
		w.countQuestion("a line of a sale has stopped", true)
		on := func(do string, body object) {
			body["reason"] = "asked"
			w.tellTill("the staff %s %s, which is %s (%s): %.200v", do, t.Key, t.Status, t.Detail, w.postOnTicket(t, do, body))
		}
		on("resolve", object{"happened": w.warehouse.done[t.Key]})
		if strings.Contains(t.Detail, "out_of_stock") {
			w.counts.add("the warehouse rejects a line of a sale")
			on("discard", object{})
		} else if !w.warehouse.done[t.Key] {
			on("retry", object{})
		}
	}
	return found
}

// judgeSale holds that a sale stands, and that only its returns have given anything back.
func (w *walk) judgeSale(sale *deed) {
	var s struct {
		GivenBack cents `json:"given_back"`
		OffDebt   cents `json:"off_debt"`
		Owed      cents `json:"owed_to_customer"`
		Owes      cents `json:"owed_by_customer"`
		Returns   []struct{ ID string }
		Questions []struct{ Text string }
	}
	if !w.box.get("/api/orders/"+sale.order+"/statement", &s) {
		w.tillFault(lostAcknowledged, "%s has no statement", sale.number)
	}
	for _, t := range items[ticket](w.box, "/api/tickets?order_id="+sale.order+"&") {
		if t.refund() {
			w.tillFault(paidTwice, "%s has the ticket %+v", sale.number, t)
		}
	}
	money, offDebt := w.till.givenBack(sale)
	if s.GivenBack+s.OffDebt > sale.total {
		w.tillFault(paidTwice, "%v have gone back of %s, which cost %v", s.GivenBack+s.OffDebt, sale.number, sale.total)
	}
	_, open := w.till.debts(sale.customer)
	f := figures{}
	f.same("given_back", s.GivenBack, money)
	f.same("off_debt", s.OffDebt, offDebt)
	f.same("owed_to_customer", s.Owed, cents(0))
	if slices.Contains(w.till.customers, sale.customer) { // a forgotten customer's payments are erased
		f.same("owed_by_customer", s.Owes, min(open[sale], sale.total-money-offDebt)) // any more is on the account alone
	}
	f.same("the number of returns", len(s.Returns), len(w.till.after(sale)))
	f.same("the list of questions", fmt.Sprint(s.Questions), "[]")
	w.tillAgrees(sale.number, f)
}

// judgeJournal holds that the journal has each deed once, and nothing else.
func (w *walk) judgeJournal() {
	for _, kind := range []string{"sale", "return", "payment", "unpayment", "float", "in", "out", "closing"} {
		times := map[string]int{}
		for _, e := range items[entry](w.box, "/api/till/journal?kind="+kind+"&") {
			times[fmt.Sprintln(e.Number, e.ID, e.Till, e.Total)]++
		}
		for _, d := range those(w.till.all(kind), func(d *deed) bool { return d.number != "" }) {
			till := d.till
			if kind == "unpayment" { // also if it is in no shift
				till = d.of.till
			}
			times[fmt.Sprintln(d.number, d.body["id"], till, d.total)]--
		}
		for _, row := range slices.Sorted(maps.Keys(times)) {
			if times[row] != 0 {
				w.tillFault(map[bool]rule{true: doubled, false: lostAcknowledged}[times[row] > 0], "the journal has %+d of %s", times[row], row)
			}
		}
	}
}
