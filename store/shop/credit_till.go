package shop

import "comanda/schema/money"

// CreditAtTill is the most that a sale may put on the customer's account. At a till the limit bounds the whole debt,
// whatever the shop's mode is, and a balance in the customer's favour adds to it. Only a customer whom the owner has given
// a limit for each order has that limit at every sale.
func (c Customer) CreditAtTill(limit, balance string) (money.Amount, error) {
	most, err := money.Parse(limit)
	if err != nil {
		return most, err
	}
	if c.Mode == ModeOrder {
		return most, nil
	}
	owes, err := money.Parse(balance)
	if err != nil {
		return most, err
	}
	return most.Less(owes), nil
}
