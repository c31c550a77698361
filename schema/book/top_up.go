package book

import "comanda/schema/money"

// A shop can settle an edit by itself. In an exchange the returned article pays for the new one, and the buyer pays or gets
// only the difference. The shop then reports what it has collected in all, which also says that nothing more is due.

// collections splits the remarks on collecting. first says whether the order's first payment has come in, and settlements
// are the shop's reports after later edits.
func (w *work) collections() (first Remark, settlements []Remark) {
	edited := false
	for _, r := range w.Remarks {
		switch {
		case r.Says == Edited:
			edited = true
		case r.Says == Collected && edited && first.Says != ToCollect:
			settlements = append(settlements, r)
		case r.Says == Collected, r.Says == ToCollect:
			first = r
		}
	}
	return first, settlements
}

// topUp is what the buyer has paid beyond the first payment, and when that became known. It is not part of held, because our
// refunds go against the first payment alone. A later, lower report takes no payment back.
func (w *work) topUp() (amount money.Amount, at int64) {
	_, settlements := w.collections()
	for _, r := range settlements {
		more := r.Amount.Less(w.charged())
		if more.Above(amount) {
			amount = more
			at = r.At
		}
	}
	return amount, at
}

// unpaidRaise is the part of a new total that no payment, debt or returned article covers.
func (w *work) unpaidRaise(total Remark) money.Amount {
	_, settlements := w.collections()
	if len(settlements) > 0 && settlements[len(settlements)-1].Seq > total.Seq {
		return money.Amount{}
	}
	topUp, _ := w.topUp()
	return total.Amount.Less(w.charged()).Less(topUp)
}
