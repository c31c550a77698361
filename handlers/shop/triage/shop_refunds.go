package triage

import (
	"errors"

	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// CountShopRefunds sets s.GivenBack to all that the book counts as gone back of a sale that waits, whoever reported it.
// unclear says that more may have, since a refund was reported without an amount in the order's currency.
func (s Sale) CountShopRefunds(tx *outbox.Tx) (unclear bool, err error) {
	st, err := shop.In(tx).Statement(s.Order.OrderID)
	if errors.Is(err, outbox.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		s.GivenBack = money.Amount{} // Waiting shows a sale whose book is unreadable with its whole amount
		return false, err
	}
	s.GivenBack = st.GivenBack.Add(st.UnderWay)
	if s.Order.Deposit.IsZero() { // a lower debt gives nothing of a deposit back
		s.GivenBack = s.GivenBack.Add(st.OffDebt)
	}
	return !st.InDoubt.IsZero(), nil
}
