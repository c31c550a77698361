package mapping

import (
	"fmt"

	"comanda/handlers/shop/order"
)

// units says how many digits of a minor amount stand after the decimal point, where a vendor differs from ISO 4217.
type units map[string]int

// The vendors' own tables.
var unitTables = map[string]units{
	"iso": {},
	// docs.stripe.com/currencies, zero-decimal currencies and special cases.
	"stripe": {"ISK": 2, "UGX": 2, "MGA": 0},
	// docs.adyen.com/development-resources/currency-codes, "differs from standard".
	"adyen": {"CLP": 2, "ISK": 2, "CVE": 0, "IDR": 0},
	// developer.paypal.com/reference/currency-codes, currencies without decimals.
	"paypal": {"HUF": 0, "TWD": 0},
}

func unitsOf(name string) (units, error) {
	if name == "" {
		name = "iso"
	}
	table, known := unitTables[name]
	if !known {
		return nil, fmt.Errorf("minor-units %q is not known: use iso, stripe, paypal or adyen", name)
	}
	return table, nil
}

// digits of a currency that ISO 4217 knows.
func (u units) digits(code string) int {
	if n, differs := u[code]; differs {
		return n
	}
	n, _ := order.Digits(code)
	return n
}
