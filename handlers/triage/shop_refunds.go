package triage

import (
	"errors"

	"comanda/handlers/order"
	"comanda/store"
)

// CountShopRefunds sets s.GivenBack to all that the book counts as gone back of a sale that waits, whoever reported it.
// unclear says that more may have, since a refund was reported without an amount in the order's currency.
func (s Sale) CountShopRefunds(tx *store.Tx) (unclear bool, err error) {
	st, err := tx.Statement(s.Order.OrderID)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		s.GivenBack = order.Amount{} // Waiting shows a sale whose book is unreadable with its whole amount
		return false, err
	}
	s.GivenBack = st.GivenBack.Add(st.UnderWay)
	if s.Order.Deposit.IsZero() { // a lower debt gives nothing of a deposit back
		s.GivenBack = s.GivenBack.Add(st.OffDebt)
	}
	return !st.InDoubt.IsZero(), nil
}
