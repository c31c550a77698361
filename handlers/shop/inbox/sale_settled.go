package inbox

import (
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// settlesRaise reports whether the delivery says that nothing is due for a raised order, and the book does not know that yet.
func (s *sale) settlesRaise(tx *outbox.Tx, standing shop.Order) (bool, error) {
	collected := s.result.Collected
	if collected == nil || s.result.Currency != standing.Currency || !isPaid(s.Sale.Sale) {
		return false, nil
	}
	decided, err := money.Parse(standing.Amount)
	if err != nil { // the order has no statement, which the doctor reports
		return false, nil
	}
	if !totalOf(s.result).Above(decided) {
		return false, nil
	}
	statement, err := shop.In(tx).Statement(standing.OrderID)
	if err != nil {
		return false, err
	}
	if statement.Edition() == 0 {
		return false, nil
	}
	for _, r := range slices.Backward(statement.Facts().Remarks) {
		switch r.Says {
		case book.Collected:
			return collected.Above(r.Amount), nil
		case book.NewTotal:
			return true, nil
		}
	}
	return false, nil
}

// bookSettlement must follow the delivery's total and lines, since it settles only the edits that are booked before it.
func (s *sale) bookSettlement(tx *outbox.Tx, standing shop.Order) error {
	settles, err := s.settlesRaise(tx, standing)
	if err != nil {
		return err
	}
	if !settles {
		return nil
	}
	return shop.In(tx).Remark(standing.OrderID, book.Remark{Says: book.Collected, Amount: *s.result.Collected, With: s.result.Report.At})
}
