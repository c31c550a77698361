package shop

import (
	"slices"

	"comanda/schema/money"
)

// PaymentPart is the part of a customer's payment that has gone to one order's debt.
type PaymentPart struct {
	ID     string // under which the payment was noted
	Amount money.Amount
}

// PaymentsOfDebt lists the payments that have lowered an order's debt without naming it, newest first. It leaves out money
// that was paid in advance, and a payment that has moved up since an earlier one was taken back: a return of the debt that it
// paid first may have given it back already.
func PaymentsOfDebt(tx *Tx, orderID string) (parts []PaymentPart, err error) {
	share, err := tx.openShare(orderID)
	if err != nil {
		return nil, err
	}
	// Payments go to the oldest debt, so the newest money has gone to the debts after this one.
	forNewerDebts := share.since.newerDebts.Less(share.since.balance)
	forOrder := share.all.Less(share.open)
	takenBack := map[string]bool{} // the earlier payments that were taken back later
	for _, e := range slices.Backward(share.since.payments) {
		if e.Kind != EntryPayment {
			takenBack[e.TakesBack] = true
			continue
		}
		if takenBack[e.NotedID()] {
			delete(takenBack, e.NotedID())
			continue
		}
		amount, err := money.Parse(Negated(e.Amount))
		if err != nil {
			return nil, unreadable(err, "the entry", e.Key)
		}
		part := money.Min(amount.Less(forNewerDebts), forOrder)
		forNewerDebts = forNewerDebts.Less(amount)
		forOrder = forOrder.Sub(part)
		if !part.IsZero() && len(takenBack) == 0 {
			parts = append(parts, PaymentPart{ID: e.NotedID(), Amount: part})
		}
	}
	return parts, nil
}
