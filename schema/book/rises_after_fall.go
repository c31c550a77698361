package book

import "comanda/schema/money"

// A rise after a fall has no certain amount. The sums 200, 0 and 300 are 300 of new money if a refund was deleted, and 100
// if the 0 is a late webhook. So a Yes pays no more than the 100. The other 200 stay news for the gate, which asks about them
// before it sends the rest of the return.

func (e *entry) isRiseAfterFall() bool { return e.sum != nil && e.sum.afterFall }

// Yes is the remark by which a person says that a report was paid in place of the return with a key. It has an Amount if it
// confirms only a share of the report: that of a sum's rise after a fall which no known refund explains.
func (s Statement) Yes(key string, report int64) Remark {
	yes := Remark{Says: Pays, Return: key, Refund: report}
	for _, e := range s.work.certain {
		unexplained := e.likely.Free
		isPartlyExplained := !unexplained.IsZero() && e.Free.Above(unexplained)
		if e.ID == report && e.isRiseAfterFall() && isPartlyExplained {
			yes.Amount = unexplained
		}
	}
	return yes
}

// askedAmount is the amount by which a question names a report of the certain reading. The second question about a rise
// after a fall leaves out the confirmed share, or it would read like the first and get the same answer.
func (e *entry) askedAmount() money.Amount {
	if e.isRiseAfterFall() {
		return e.Free
	}
	return e.Amount
}

// mostPaidBy is the most of a return that a refund made elsewhere can pay.
func (w *work) mostPaidBy(e *entry, p *Promised) money.Amount {
	if !e.isRiseAfterFall() {
		return p.Money()
	}
	var confirmed money.Amount
	for _, r := range w.about[e.ID] {
		switch {
		case r.Return != p.Key:
		case r.Says == Pays && r.Amount.IsZero():
			confirmed = p.Money()
		case r.Says == Pays:
			confirmed = confirmed.Add(r.Amount)
		case r.Says == NotPays:
			confirmed = money.Amount{}
		}
	}
	if confirmed.IsZero() { // the Yes was about a report that is joined with this one
		return p.Money()
	}
	return money.Min(confirmed, p.Money())
}
