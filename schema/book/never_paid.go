package book

// NeverPaid reports whether an order was cancelled, here or at its shop, before any money of it had come in. Nothing of it
// is owed back: the 348 of an order that was to be paid on delivery are still with the customer.
func (s Statement) NeverPaid() bool {
	w := s.work
	wasToBePaidLater := w.uncollected || w.onCredit
	// A share of the payments that name no order goes on to the customer's next debt.
	notedForIt := w.paidOff.Less(w.Order.PaidOff)
	return s.Cancelled && wasToBePaidLater && w.held.IsZero() && notedForIt.IsZero()
}

// endsUncollected reports whether an order is not delivered, so that its money is not going to be collected either.
func (w *work) endsUncollected() bool {
	return w.uncollected && (w.statement.Stopped || w.owedAll())
}
