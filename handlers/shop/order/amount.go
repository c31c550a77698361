package order

import (
	"errors"
	"fmt"
	"strings"

	"github.com/bojanz/currency"

	"comanda/schema/money"
)

// maxWholeDigits is how many digits an amount may have before its decimal
// point.
const maxWholeDigits = 15

// ParseAmount reads an amount from its string form, at most 15 digits before
// the decimal point: "2154", "2154.00", "0.30". Zeros beyond the currency's
// decimals are dropped; other digits there, signs, exponents, spaces and
// leading zeros are errors. The error's text goes on where the field's name
// stops: "must not be negative".
func ParseAmount(text, code string) (money.Amount, error) {
	a, fault := amountFromText(text, code)
	if fault == "" && !isCurrency(code) {
		fault = fmt.Sprintf("needs a currency that ISO 4217 knows, in upper case such as MXN, not %q", shorten(code))
	}
	if fault != "" {
		return money.Amount{}, errors.New(fault)
	}
	return a, nil
}

// amountFromText reads the string form. See newAmount for the results.
func amountFromText(text, code string) (money.Amount, string) {
	if !isPlainDecimal(text) {
		return money.Amount{}, "must be a plain decimal number such as 2154.00: no sign, space, exponent or leading zero" + amountSlip(text)
	}
	return newAmount(parseDecimal(text), code)
}

// newAmount checks that d is an amount in the currency. The second result
// says what is wrong with it, or is empty. An unknown currency is not the
// amount's fault: the range is checked all the same, the decimals can't be.
func newAmount(d decimal, code string) (money.Amount, string) {
	decimals, known := currency.GetDigits(code)
	switch {
	case d.negative:
		return money.Amount{}, "must not be negative, not even -0"
	case d.point > maxWholeDigits:
		return money.Amount{}, fmt.Sprintf("must have at most %d digits before the decimal point", maxWholeDigits)
	case !known:
		return money.Amount{}, ""
	case d.decimals() > int64(decimals):
		return money.Amount{}, fmt.Sprintf("must have no digits beyond the %d decimals of %s", decimals, code)
	}
	a, _ := money.Parse(d.fixed(int(decimals))) // its digits were counted
	return a, ""
}

// isCurrency reports whether code is a currency of today's ISO 4217, in upper
// case. Not currency.IsValid, which takes the empty code for a good one.
func isCurrency(code string) bool {
	_, known := currency.GetDigits(code)
	return known
}

// isPlainDecimal reports whether text is (0|[1-9][0-9]*)(\.[0-9]+)? and no
// byte more.
func isPlainDecimal(text string) bool {
	whole, part, hasPoint := strings.Cut(text, ".")
	if whole != "0" && strings.HasPrefix(whole, "0") {
		return false
	}
	return isDigits(whole) && (!hasPoint || isDigits(part))
}

// isDigits reports whether text is one ASCII digit or more, and nothing else.
func isDigits(text string) bool {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return false
		}
	}
	return text != ""
}
