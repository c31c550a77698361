package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
)

// A shop's sum of refunds is booked whenever it differs from the one before, since after a fall any rise is news. The sums
// 300, 0 and 300 may be a refund that was deleted, and then cash.

// totalOf reads the amount of a shop's sum. isSum is false for any other movement, and for a sum without a readable amount.
func totalOf(m book.Movement) (total money.Amount, isSum bool) {
	if m.Kind != book.Sum || m.OwnID == book.AllBack {
		return total, false
	}
	total, err := money.Parse(m.Amount)
	return total, err == nil
}

// lastSum is the newest known sum that a new one follows, or 0.
func lastSum(known []book.Movement, next book.Movement) money.Amount {
	for _, m := range slices.Backward(known) {
		total, isSum := totalOf(m)
		sameCurrency := m.Currency == next.Currency || m.Currency == "" || next.Currency == ""
		placed := m.OrderID != "" || next.OrderID == "" // otherwise the new one says whose it is
		if isSum && m.Source == next.Source && sameCurrency && placed {
			return total
		}
	}
	return money.Amount{}
}

// fallOfSum is the sum of a report that has no nameless refund, if the source's sum was higher before. Any other such sum
// says nothing beyond the report's movements, and is not booked.
func (tx *Tx) fallOfSum(orderID, source string, r book.Report) ([]book.Movement, error) {
	if r.NamedSum == nil || orderID == "" {
		return nil, nil
	}
	known, err := db.Collect(tx.sql, sqlBookMovements, []any{TextList([]string{orderID}), TextList(nil)}, ScanMovement)
	if err != nil {
		return nil, err
	}
	sum := book.Movement{Kind: book.Sum, Teller: book.Shop, State: book.Reported, Amount: r.NamedSum.String(), OrderID: orderID, Source: source, Original: r.Original}
	if !lastSum(known, sum).Above(*r.NamedSum) {
		return nil, nil
	}
	return []book.Movement{sum}, nil
}
