//go:build integration

package simulation

import (
	"fmt"
	"maps"
	"slices"
)

// The steps of --staff by which cash changes hands or leaves a drawer, and their judge.

// mistype mostly returns the amount that was meant.
func (w *walk) mistype(meant cents) cents {
	if !w.calm && w.chance(25) {
		return oneOf(w, meant*10, meant/10+1, meant+9*peso)
	}
	return meant
}

func (w *walk) drawCash() cents { return 1 + cents(w.dice.IntN(50000)) }

func cashDeed(kind, till string, really, typed cents) *deed {
	body := object{"kind": kind, "amount": typed, "note": "asked"}
	return &deed{kind: kind, till: till, path: "/api/till/drawer", body: body, total: typed, cash: typed, really: really}
}

func (w *walk) moveRealCash() bool {
	till, kind, amount := oneOf(w, tills...), oneOf(w, "in", "out", "out", "float"), w.drawCash()
	if kind == "float" {
		w.bookFloat(till)
		return true
	}
	if kind == "out" {
		amount = min(amount, w.till.shiftAt(till).realCash())
	}
	if amount <= 0 {
		return false
	}
	w.enter(cashDeed(kind, till, amount, w.mistype(amount)), "")
	return true
}

// bookFloat counts what the last closing has left, or else brings cash.
func (w *walk) bookFloat(till string) {
	s, amount := w.till.shiftAt(till), w.drawCash()
	hasMovedCash := slices.ContainsFunc(s.deeds, func(d *deed) bool { return d.opensShift() && d.cash != 0 })
	counts := s.isHandedOver() && s.firstFloat() == nil && !hasMovedCash
	if counts {
		amount = s.beganWith()
	}
	d := cashDeed("float", till, amount, w.mistype(amount))
	w.openToCount(d)
	w.enter(d, "")
	w.note(floatAgrees, counts && d.total == s.left())
	w.note(floatDiffers, counts && d.total != s.left())
	w.note(floatTwice, s.firstFloat() != nil)
}

// openToCount may open the drawer for the person who is about to count it.
func (w *walk) openToCount(count *deed) {
	count.who = w.personAt(count.till)
	if w.chance(30) {
		w.openDrawer(count.till, count.who, true)
	}
}

// closeShift counts the drawer. One closing in five is that of a released page, which does not say what stays.
func (w *walk) closeShift(till string) {
	if lacks := -w.till.shiftAt(till).realCash(); lacks > 0 {
		// The cashiers' returns don't look into the drawer, so the owner has paid for some of them.
		topUp := cashDeed("in", till, lacks, lacks)
		topUp.who = office
		w.enter(topUp, "")
	}
	s := w.till.shiftAt(till)
	d := cashDeed("closing", till, s.realCash(), w.mistype(s.realCash()))
	d.cash = 0
	if w.chance(80) {
		d.reallyStays = min(d.really, oneOf(w, d.really, d.really/2, 300*peso, 0))
		d.stays = new(w.mistype(d.reallyStays))
		d.body["stays"] = *d.stays
	}
	var refusal string
	if !s.isOpen() {
		refusal = "not_open"
	} else if d.stays != nil && *d.stays > d.total {
		refusal = "bad_stays"
	}
	w.openToCount(d)
	if w.enter(d, refusal) {
		w.note(closingReleased, d.stays == nil)
		w.note(floatMissing, s.left() > 0 && s.firstFloat() == nil)
	}
}

func (w *walk) changeShift() bool {
	till := oneOf(w, tills...)
	w.closeShift(till)
	if w.chance(50) {
		w.stealAt(till)
	}
	if w.chance(70) {
		w.bookFloat(till)
	}
	return true
}

func (w *walk) steal() bool { return w.stealAt(oneOf(w, tills...)) }

// stealAt takes cash and books nothing. Now and then somebody puts cash in instead, as after giving too little change.
func (w *walk) stealAt(till string) bool {
	s := w.till.shiftAt(till)
	if s.realCash() <= 0 {
		return false
	}
	amount := min(s.realCash(), oneOf(w, 50, 83*peso, w.drawCash(), -7*peso))
	w.tellTill("%v leave the drawer %s unbooked", amount, till)
	w.till.deeds = append(w.till.deeds, &deed{kind: "theft", till: till, cash: amount})
	return true
}

func (w *walk) openWithoutSale() bool {
	till := oneOf(w, tills...)
	w.openDrawer(till, w.personAt(till), w.chance(40))
	if w.chance(30) {
		w.stealAt(till)
	}
	return true
}

// openDrawer is free once for each count. A further opening that claims to be for it is one like any other.
func (w *walk) openDrawer(till, who string, claimsCount bool) {
	earlier, _ := openingToCount(w.till.shiftAt(till).deeds)
	d := &deed{kind: "no_sale", till: till, who: who, path: "/api/till/drawer", body: object{"kind": "no_sale"}}
	if claimsCount {
		d.body["to_count"] = true
		d.toCount = earlier == nil
	}
	w.enter(d, "")
	w.note(openedTwiceToCount, claimsCount && earlier != nil)
}

// voidGoods tells of goods that were rung up and not sold. The notice may come under the next cashier's login.
func (w *walk) voidGoods() bool {
	till := oneOf(w, tills...)
	cause, wasShown := oneOf(w, "lowered", "lowered", "emptied", "abandoned"), w.chance(50)
	d := &deed{kind: "void", till: till, who: w.personAt(till), path: "/api/till/voids", mark: "cart_" + cause}
	if cause == "lowered" && !wasShown {
		d.mark = "line_removed"
	}
	var lines []object
	for range 1 + w.dice.IntN(3) {
		it, asked := w.cartLine()
		gone := it.total
		isPlain := asked["discount"] == nil && asked["amount"] == nil
		if cause == "lowered" && isPlain && it.quantity > piece {
			kept := maps.Clone(asked)
			kept["quantity"] = it.quantity - piece
			asked["kept"] = kept
			gone -= share(it.each, it.quantity-piece, piece)
		} else if asked["amount"] == nil { // neither a discount nor a lower price makes it smaller
			gone = share(max(it.each, it.listed), it.quantity, piece)
		}
		lines = append(lines, asked)
		d.total += gone
	}
	d.body = object{"cause": cause, "was_shown": wasShown, "cart": w.newID("K"), "line_items": lines}
	d.standsWith = d.who
	if w.chance(30) {
		d.standsWith = oneOf(w, limitedCashiers...)
		d.body["cashier"] = d.standsWith
	}
	var refusal string
	if sale := w.lately(w.till.all("sale")); sale != nil && cause == "abandoned" && w.chance(40) {
		refusal = "cart_sold"
		d.body["cart"] = sale.body["id"]
	}
	w.enter(d, refusal)
	return true
}

// judgeCount reads what a new float or closing says of its shift.
func (w *walk) judgeCount(f *figures, d *deed, e entry) {
	s := w.till.shiftAt(d.till)
	if d.kind == "closing" {
		s.closing = d
		f.same("those with whom it stands", fmt.Sprintf("%q", e.StandsWith), fmt.Sprintf("%q", s.workers()))
	} else {
		s.deeds = append(s.deeds, d)
	}
	s.compare(f, d, e.counted)
}

// compare holds the figures of a shift's float or closing against the book.
func (s shift) compare(f *figures, d *deed, said counted) {
	if d == s.closing {
		f.same("the expected cash", said.Closing.Expected, s.expected())
		f.same("the difference", said.Closing.Difference, s.closingDifference())
	}
	if d == s.closing && d.stays != nil {
		f.same("what stays", said.Closing.Stays, s.staysOf(d))
		f.same("the cash that is taken out", said.Closing.TakenOut, s.amountOf(d)-s.staysOf(d))
	}
	if d == s.closing || d == s.firstFloat() {
		f.same("the cash that the last closing has left", said.Handover.Left, s.left())
		f.same("the float's difference", said.Handover.Difference, s.floatDifference())
	}
}

// readJournal has the entries of some kinds by their numbers.
func (w *walk) readJournal(kinds ...string) map[string]entry {
	all := map[string]entry{}
	for _, kind := range kinds {
		for _, e := range items[entry](w.box, "/api/till/journal?kind="+kind+"&") {
			all[e.Number] = e
		}
	}
	return all
}

// judgeShifts holds each count of a till against the book, as it is corrected. The booked figure must stay beside it.
// Where no typing error is left, the differences must be the very cash that has left the drawer.
func (w *walk) judgeShifts(till string) {
	journal := w.readJournal("float", "in", "out", "closing")
	for _, s := range w.till.shifts(till) {
		all := s.deeds
		if s.closing != nil {
			all = append(slices.Clip(all), s.closing)
		}
		for _, d := range those(all, (*deed).hasTypedCash) {
			f, e := figures{}, journal[d.number]
			f.same("the booked amount", e.Total, d.total)
			f.same("the corrected amount", e.current().Total, s.amountOf(d))
			s.compare(&f, d, e.current())
			w.tillAgrees(d.number, f)
		}
		followsError := s.last != nil && s.isMistyped(s.last)
		if s.closing != nil && !followsError && !slices.ContainsFunc(all, s.isMistyped) {
			w.judgeThefts(s, journal[s.closing.number].current())
		}
	}
}

// judgeThefts wants a theft between two shifts at the float. Without a float, only the closing can show it.
func (w *walk) judgeThefts(s shift, closing counted) {
	before, during := s.stolen()
	f := figures{}
	if s.firstFloat() == nil {
		f.same("the cash that is missing", -closing.Closing.Difference, before+during)
	} else {
		f.same("the cash that is missing at the float", -closing.Handover.Difference, before)
		f.same("the cash that is missing at the closing", -closing.Closing.Difference, during)
	}
	w.tillAgrees("the real cash of "+s.closing.number, f)
	w.note(theftBetweenFound, before > 0 && s.firstFloat() != nil)
	w.note(theftShared, during > 0 && len(s.workers()) > 1)
}

// readCashiersReport is the owner's look at the report on an ordinary day, with typing errors still in it.
func (w *walk) readCashiersReport() bool {
	w.settle()
	if w.box.impaired() || w.rough {
		return false
	}
	f, reported := figures{}, cashierSums{}
	for _, month := range w.months() {
		var report struct{ Sales []reportedSales }
		w.box.decode([]byte(w.box.mustRun("report", "month", month, "--json")), &report)
		reported.addReport(report.Sales)
	}
	reported.compare(&f, w.till.cashierSums())
	w.tillAgrees("the cashiers' report", f)
	return true
}
