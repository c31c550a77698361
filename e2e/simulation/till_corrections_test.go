//go:build integration

package simulation

import (
	"encoding/json"
	"net/http"
	"slices"
)

// The owner's corrections of cash and of debts. No sum of the audit knows of them, so none may count as takings.

const correctionsPath = "/api/till/corrections"

// correctCash mostly corrects a figure that is wrong, and sometimes mistypes the correction too.
func (w *walk) correctCash() bool {
	all := w.till.corrections()
	wrong := w.lately(those(w.till.deeds, all.isMistyped))
	if wrong == nil || w.chance(15) {
		wrong = w.lately(those(w.till.deeds, (*deed).hasTypedCash))
	}
	if wrong == nil {
		return false
	}
	w.correctEntry(wrong)
	w.judgeShifts(wrong.till)
	return true
}

func (w *walk) correctEntry(wrong *deed) {
	all := w.till.corrections()
	d := all.newCorrection(wrong, w.mistype(wrong.really))
	d.body["entry"] = wrong.number
	isSame := d.rightAmount == all.amountOf(wrong)
	if wrong.stays != nil {
		d.stays = new(w.mistype(wrong.reallyStays))
		d.body["stays_was"] = all.staysOf(wrong)
		d.body["stays"] = *d.stays
		isSame = isSame && *d.stays == all.staysOf(wrong)
	}
	var refusal string
	if isSame {
		refusal = "same_figure"
	}
	if d.stays != nil && *d.stays > d.rightAmount {
		refusal = "bad_stays"
	}
	if !w.enterCorrection(d, refusal) {
		return
	}
	isOpen := slices.Contains(w.till.shiftAt(wrong.till).deeds, wrong)
	w.note(correctedWhileOpen, isOpen)
	w.note(correctedAfterClosing, !isOpen && wrong.kind != "closing")
	w.note(staysCorrected, wrong.stays != nil && *d.stays != all.staysOf(wrong) && w.till.shiftAt(wrong.till).last != wrong)
}

func (all corrections) newCorrection(wrong *deed, amount cents) *deed {
	body := object{"was": all.amountOf(wrong), "amount": amount, "note": "mistyped"}
	return &deed{kind: "correction", path: correctionsPath, body: body, corrects: typedFigure{wrong, "amount"}, rightAmount: amount}
}

// enterCorrection may name the last correction in place of its subject, or come from a page that was opened before that one.
func (w *walk) enterCorrection(d *deed, refusal string) bool {
	earlier := w.till.corrections()[d.corrects]
	if earlier != nil && d.path == correctionsPath && w.chance(50) {
		delete(d.body, "charge")
		d.body["entry"] = earlier.number
	}
	if earlier != nil && earlier.body["was"] != d.body["was"] && !w.calm && w.chance(40) {
		d.body["was"] = earlier.body["was"]
		refusal = "figure_changed"
		w.note(correctionStale, true)
	}
	if w.chance(10) {
		w.correctAsCashier(d)
	}
	if !w.enter(d, refusal) {
		return false
	}
	w.note(correctedAgain, earlier != nil)
	if w.chance(30) {
		w.repeat(d)
		w.note(correctionTwice, true)
	}
	return true
}

func (w *walk) correctAsCashier(d *deed) {
	d.body["id"] = w.newID("C")
	text, _ := json.Marshal(d.body)
	_, a := w.insistAs(oneOf(w, limitedCashiers...), d.path, text, 0)
	if a.status != http.StatusForbidden {
		w.tillFault(falselyDone, "a cashier's correction gets %v", a)
	}
}

// noteCharge is a debt that the owner types in.
func (w *walk) noteCharge() bool {
	d := &deed{kind: "charge", customer: oneOf(w, w.till.regulars()...), debt: w.drawPrice()}
	text, _ := json.Marshal(object{"id": w.newID("G"), "amount": d.debt, "currency": "MXN", "note": "from the notebook"})
	_, a := w.insist("/api/customers/"+d.customer+"/charges", text, nil, 20)
	w.must(a)
	var noted struct{ Seq int }
	w.box.decode(a.body, &noted)
	d.seq = noted.Seq
	w.till.deeds = append(w.till.deeds, d)
	w.judgeCustomer(d.customer)
	return true
}

// correctCharge corrects a charge or a new customer's old debt, also to less than has been paid since.
func (w *walk) correctCharge() bool {
	wrong := w.lately(those(w.till.deeds, func(d *deed) bool {
		return d.is("account", "charge") && d.debt > 0 && slices.Contains(w.till.customers, d.customer)
	}))
	if wrong == nil {
		return false
	}
	all := w.till.corrections()
	d := all.newCorrection(wrong, oneOf(w, wrong.debt/10, wrong.debt, w.drawPrice(), 0))
	d.customer = wrong.customer
	d.body["charge"] = w.seqOfCharge(wrong)
	var refusal string
	if d.rightAmount == all.amountOf(wrong) {
		refusal = "same_figure"
	}
	w.note(chargeCorrected, w.enterCorrection(d, refusal))
	w.judgeCustomer(wrong.customer)
	return true
}

// seqOfCharge finds an old debt as the first entry of its account.
func (w *walk) seqOfCharge(d *deed) int {
	if d.kind == "charge" {
		return d.seq
	}
	history := items[struct{ Seq int }](w.box, "/api/customers/"+d.customer+"/history?")
	if len(history) == 0 {
		w.tillFault(lostAcknowledged, "the history of %s lacks the old debt", d.customer)
	}
	return min(history[0].Seq, history[len(history)-1].Seq)
}

// correctAll leaves no typing error in the cash, so that every shift is held against its real cash.
func (w *walk) correctAll() {
	for _, d := range those(w.till.deeds, w.till.corrections().isMistyped) {
		w.correctEntry(d)
	}
}
