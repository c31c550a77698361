package book

import (
	"slices"

	"comanda/schema/money"
)

// A return on account moves no money, so it has no movement. Its shop may record it all the same, and that must not lower
// the debt again. During the likely reading an entry stands for each such return, so that the rules for copies apply to it.

// addDebtReturns adds an entry for the share of each return that comes off the debt.
func (w *work) addDebtReturns() {
	for _, p := range w.returns {
		if p.ToAccount.IsZero() || p.Promise == Undone || w.wasKeptWithoutCopy(p) {
			continue
		}
		standIn := Movement{Seq: p.Seq, Kind: Refunded, Teller: Comanda, Way: ByDebt, State: Done, Amount: p.ToAccount.String(), KnownAt: p.At}
		refund := Refund{ID: p.Seq, Kind: Refunded, Origin: Ours, Way: ByDebt, State: Done, Amount: p.ToAccount, At: p.At,
			Pays: []string{p.Key}, OrderID: w.Order.ID, Movements: []Movement{standIn}}
		w.debtReturns = append(w.debtReturns, &entry{Refund: refund, known: p.Seq, offDebt: p})
	}
	w.entries = append(w.entries, w.debtReturns...)
}

// wasKeptWithoutCopy holds the rule that an upgrade changes no debt. An older release has counted the shop's reports beside
// this return, and the owner may have corrected the account since.
func (w *work) wasKeptWithoutCopy(p *Promised) bool {
	return slices.ContainsFunc(w.Remarks, func(r Remark) bool { return r.Says == Kept && r.Return == p.Key })
}

// mayCopyDebtReturn is mayCopy for a return on account. A shop that holds a deposit can pay it out, so its report of a
// payout is no copy. A shop that holds no money has paid nothing out, whatever its report says.
func (w *work) mayCopyDebtReturn(record, e *entry) bool {
	first := record.Movements[0]
	if !record.onlyBy(Shop) || first.Original || first.isLegacy() || record.known < e.known {
		return false
	}
	isMereRecord := record.State == Reported && record.gatewayID == ""
	return isMereRecord || !w.heldMoneyAt(record.known)
}

// splitRecordsOfMixedReturns reads the record of a return that is partly on account. Of a return of 900, 700 come off the
// debt and 200 are paid out: a record of 900 is the copy of those 700, and a record of 200 like any other.
func (w *work) splitRecordsOfMixedReturns() {
	mixed := where(w.debtReturns, func(e *entry) bool { return !e.offDebt.Money().IsZero() })
	if len(mixed) == 0 {
		return
	}
	records := w.reportsOf(func(e *entry) bool { return e.isOnlyAtShop() && (e.sum == nil || e.sum.whole) })
	fits := func(record, e *entry) bool {
		return record.Amount.Equal(e.offDebt.Amount) && !w.namesOtherArticles(record, e) && w.mayCopyDebtReturn(record, e)
	}
	for i, record := range pair(records, mixed, fits) {
		if record == nil {
			continue
		}
		record.takeOffCopyOf(mixed[i])
		if record.sum != nil {
			record.sum.rise = record.Amount
		}
	}
}

// takeOffCopyOf leaves a record with the amount that is no copy of a return on account.
func (e *entry) takeOffCopyOf(debtReturn *entry) {
	e.Amount = e.Amount.Sub(debtReturn.Amount)
	e.debtCopy = debtReturn
	debtReturn.recorded = true
}

// removeDebtReturns ends the likely reading. A copy stays as a record without an amount, since the stock follows its articles.
func (w *work) removeDebtReturns() {
	if len(w.debtReturns) == 0 {
		return
	}
	w.entries = slices.DeleteFunc(w.entries, func(e *entry) bool { return e.offDebt != nil })
	for _, e := range w.entries {
		debtReturn := e.host
		if debtReturn == nil || debtReturn.offDebt == nil {
			continue
		}
		e.host, e.guessed = nil, false
		e.takeOffCopyOf(debtReturn)
		e.pays(debtReturn.offDebt.Key)
	}
}

// isOnlyDebtCopy reports whether a record says no more than a return on account.
func (e *entry) isOnlyDebtCopy() bool { return e.debtCopy != nil && e.Amount.IsZero() }

// beyondDebtReturns holds the rule that a lower total may be the shop's record of a return. 300 of 1,000 came off the debt,
// and staff then edit the order to 500: only 200 more come off. It returns that rest of a fall of the total.
func (w *work) beyondDebtReturns(fall money.Amount, seq int64) money.Amount {
	unrecorded := where(w.debtReturns, func(e *entry) bool {
		return !e.recorded && !e.inSum && e.known < seq && !w.stillListsArticlesOf(e)
	})
	for _, exactly := range []bool{true, false} {
		for _, e := range unrecorded {
			fits := e.Amount.Equal(fall) || (!exactly && fall.Above(e.Amount))
			if fits && !e.recorded {
				fall = fall.Sub(e.Amount)
				e.recorded = true
			}
		}
	}
	return fall
}

// stillListsArticlesOf reports whether the shop's edits have taken out none of the articles that a return names.
func (w *work) stillListsArticlesOf(debtReturn *entry) bool {
	edit, returned := w.newest(Edited), w.piecesOf(debtReturn.offDebt.Lines)
	if edit.Seq == 0 || len(returned) == 0 {
		return false
	}
	listed := w.piecesOf(namedLines(edit))
	for sku := range returned {
		if w.sold()[sku].Above(listed[sku]) {
			return false
		}
	}
	return true
}
