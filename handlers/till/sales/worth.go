package sales

import "comanda/schema/money"

// mostWorth is beyond any real goods. A few mistyped figures above it would overflow a sum.
var mostWorth = money.Whole(1_000_000_000_000)

var million = money.Whole(1_000_000)

// worth is a quantity of 0 or more at the cost or price of one unit, rounded like zero. It is nil without that figure, and
// beyond mostWorth.
func worth(unit *money.Amount, quantity, zero money.Amount) *money.Amount {
	if unit == nil {
		return nil
	}
	mayBeHuge := unit.Above(million) || quantity.Above(million)
	if mayBeHuge && unit.Above(mostWorth.Of(one, money.Max(quantity, one), 0)) {
		return nil
	}
	if quantity.Short().Places() > 0 {
		return new(unit.Of(quantity, one, zero.Places()))
	}
	// Whole pieces are multiplied by doubling, since Amount.Of takes big numbers and a stock has 100,000 articles.
	var sum money.Amount
	doubled := *unit
	for n := count(quantity); n > 0; n /= 2 {
		if n%2 == 1 {
			sum = sum.Add(doubled)
		}
		doubled = doubled.Add(doubled)
	}
	return new(sum.Of(one, one, zero.Places()))
}
