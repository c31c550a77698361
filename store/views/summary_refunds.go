package views

import (
	"cmp"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// OutsideKey begins the key of a refund that pays no return.
const OutsideKey = "outside:"

// addStatements adds their money to the orders that have more in the book than a plain sale.
func (tx *Tx) addStatements(orders []OrderSummary) error {
	var ids []string
	for _, s := range orders {
		if s.hasBook {
			ids = append(ids, s.OrderID)
		}
	}
	all, err := tx.shop.Statements(ids)
	if shop.NoBook(err) { // one unreadable order must not hide the others
		all, err = map[string]book.Statement{}, nil
		for _, id := range ids {
			one, err := tx.shop.Statements([]string{id})
			if err != nil && !shop.NoBook(err) {
				return err
			}
			if err == nil {
				all[id] = one[id]
			}
		}
	}
	for i := range orders {
		if s, has := all[orders[i].OrderID]; has {
			orders[i].addStatement(s)
		} else if orders[i].hasBook {
			orders[i].raise(OrderNeedsYou)
		}
	}
	return err
}

func (s *OrderSummary) addMoney(key string, amount money.Amount, outcome string, at int64) {
	if !amount.IsZero() {
		s.Refunds = append(s.Refunds, RefundSummary{Key: key, Amount: amount.String(), Currency: s.Currency, Outcome: outcome, At: at})
	}
}

// add joins another share of the same return.
func (r *RefundSummary) add(share money.Amount) {
	first, _ := money.Parse(r.Amount) // addMoney wrote it
	r.Amount = first.Add(share).String()
}

func (s *OrderSummary) addStatement(st book.Statement) {
	returned := s.addRefunds(st).Add(s.addCredit(st))
	for _, r := range st.Returns {
		open := r.Money().Less(st.Settled(r.Key))
		switch {
		case r.Status == outbox.StatusPending || r.Status == outbox.StatusProcessing:
			s.addMoney(r.Key, open, MoneyWaiting, r.At)
		case shop.IsOpen(r):
			s.addMoney(r.Key, open, MoneyFailed, r.At)
		case r.Promise == book.Stands:
			s.addMoney(r.Key, r.Lacks, MoneyFailed, r.At)
		case r.TicketID != 0:
			s.addMoney(r.Key, open, MoneyKept, r.At)
		}
		if whole := r.Cause == book.ForRefusal || r.Cause == book.ForTakingBack; whole && !r.Money().IsZero() && open.IsZero() {
			s.raise(OrderRefunded)
		}
	}
	if !st.Simulated.IsZero() {
		s.Simulated = st.Simulated.String()
	}
	s.addMoney("cancelled", st.Voided, MoneyCancelled, st.CancelledAt)
	if s.CreditOK {
		editedOff, editedAt := st.NotCollected()
		s.addMoney("cancelled", editedOff, MoneyCancelled, editedAt)
	}
	raised, raisedAt := st.CollectedBeyond()
	if s.CreditOK && !raised.IsZero() {
		s.credit = append(s.credit, RefundSummary{Amount: raised.String(), Currency: s.Currency, Outcome: MoneyRaised, At: raisedAt})
	}
	switch {
	case len(st.Questions) > 0:
		s.raise(OrderNeedsYou)
	case s.Unpaid && s.Compensating && st.Deposit.IsZero():
		s.raise(OrderTakenBack)
	case !returned.IsZero() && !st.Amount.Above(returned):
		s.raise(OrderRefunded)
	case !returned.IsZero():
		s.raise(OrderPartRefunded)
	case !st.Voided.IsZero():
		s.raise(OrderClosed)
	}
}

// addRefunds adds the refunds that have moved money, and returns their sum. An outside one from before an upgrade is left
// out, since its day has never counted it.
func (s *OrderSummary) addRefunds(st book.Statement) (returned money.Amount) {
	for _, r := range st.Refunds {
		if r.OrderID != s.OrderID || r.Way == book.ByDebt {
			continue
		}
		s.addReference(r.Reference)
		key := OutsideKey + cmp.Or(r.Reference, shop.Digits(r.ID))
		share := slices.IndexFunc(s.Refunds, func(known RefundSummary) bool { return len(r.Pays) > 0 && known.Key == r.Pays[0] })
		if len(r.Pays) > 0 && share < 0 {
			key = r.Pays[0]
		}
		switch {
		case !r.Counts || (r.Carried && len(r.Pays) == 0):
		case st.AtTill && share >= 0: // one return in several ways
			returned = returned.Add(r.Amount)
			s.Refunds[share].add(r.Amount)
		case r.State != book.Pending:
			returned = returned.Add(r.Amount)
			s.addMoney(key, r.Amount, MoneyReturned, r.At)
		case r.Origin != book.Ours: // ours is told by its ticket
			s.addMoney(key, r.Amount, MoneyWaiting, r.At)
		}
	}
	return returned
}

// addCredit counts the debt that was taken off an order as returned, since it was counted as sold. So it does with the
// credit that a refused order with a deposit has asked for.
func (s *OrderSummary) addCredit(st book.Statement) (returned money.Amount) {
	credit, reduced := st.Amount.Less(st.Deposit), st.Reduced
	switch paidUp := slices.ContainsFunc(st.Facts().Remarks, func(r book.Remark) bool { return r.Says == book.PaidUp }); {
	case !s.Unpaid && !paidUp, !s.CreditOK && st.Deposit.IsZero():
		return returned
	case !s.CreditOK:
		reduced = []book.Reduced{{Amount: credit, At: s.DecidedAt}}
	}
	s.credit = []RefundSummary{{Amount: credit.String(), Currency: s.Currency, Outcome: soldOnCredit, At: s.DecidedAt}}
	for _, r := range reduced {
		returned = returned.Add(r.Amount)
		if share := slices.IndexFunc(s.Refunds, func(known RefundSummary) bool { return known.Key == r.Return }); st.AtTill && r.Return != "" && share >= 0 {
			s.Refunds[share].add(r.Amount) // one return, partly in money
		} else {
			s.addMoney("", r.Amount, MoneyReturned, r.At)
		}
		s.credit = append(s.credit, RefundSummary{Amount: r.Amount.String(), Currency: s.Currency, Outcome: takenOffDebt, At: r.At})
	}
	return returned
}
