package order

import (
	"errors"

	"github.com/bojanz/currency"

	"comanda/schema/money"
)

// AmountOfNumber reads an amount in major units from the literal of a JSON number: "2154", "0.30", "2.154e3". The error
// goes on where the field's name stops, as ParseAmount's does.
func AmountOfNumber(literal, code string) (money.Amount, error) { return moved(literal, 0, code) }

// AmountOfMinor reads an amount that is given as a whole number of minor units, as text or as the literal of a JSON
// number: "1999" with two digits is 19.99. How many digits a currency has is the vendor's to say.
func AmountOfMinor(literal string, digits int, code string) (money.Amount, error) {
	if isNumber(literal) && parseDecimal(literal).decimals() > 0 {
		return money.Amount{}, errors.New("must be a whole number of minor units, such as 1999 for 19.99")
	}
	return moved(literal, digits, code)
}

// moved reads a number with its decimal point moved to the left.
func moved(literal string, places int, code string) (money.Amount, error) {
	if !isNumber(literal) {
		return money.Amount{}, errors.New("must be a number")
	}
	if !isCurrency(code) {
		return ParseAmount("0", code)
	}
	d := parseDecimal(literal)
	if d.digits != "" {
		d.point -= int64(places)
	}
	a, fault := newAmount(d, code)
	if fault != "" {
		return money.Amount{}, errors.New(fault)
	}
	return a, nil
}

// Digits is how many decimals a currency has in ISO 4217, and whether the standard knows it.
func Digits(code string) (digits int, known bool) {
	n, known := currency.GetDigits(code)
	return int(n), known
}
