package order

import (
	"math/big"
	"testing"

	"pgregory.net/rapid"

	"comanda/schema/money"
)

func TestAmountsFromNumbers(t *testing.T) {
	for _, c := range []struct {
		literal string
		digits  int // -1 for major units
		code    string
		want    string
	}{
		{"19.9", -1, "MXN", "19.90"}, {"1.99e1", -1, "MXN", "19.90"}, {"0", -1, "MXN", "0.00"}, {"5.0", -1, "JPY", "5"},
		{"1999", 2, "MXN", "19.99"}, {"1999.0", 2, "MXN", "19.99"}, {"2e3", 2, "MXN", "20.00"}, {"5", 3, "KWD", "0.005"}, {"0", 2, "JPY", "0"},
		{"10050", 2, "ISK", "must have no digits beyond the 0 decimals of ISK"},
		{"19.9", 2, "MXN", "must be a whole number of minor units, such as 1999 for 19.99"},
		{"abc", 2, "MXN", "must be a number"}, {"", -1, "MXN", "must be a number"}, {"1 ", -1, "MXN", "must be a number"},
		{"-1", 2, "MXN", "must not be negative, not even -0"}, {"1e999999999999", -1, "MXN", "must have at most 15 digits before the decimal point"},
		{"1", 2, "XXY", `needs a currency that ISO 4217 knows, in upper case such as MXN, not "XXY"`},
	} {
		read := func() (money.Amount, error) { return AmountOfMinor(c.literal, c.digits, c.code) }
		if c.digits < 0 {
			read = func() (money.Amount, error) { return AmountOfNumber(c.literal, c.code) }
		}
		a, err := read()
		got := a.String()
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%q %s with %d digits is %s, want %s", c.literal, c.code, c.digits, got, c.want)
		}
	}
}

// Sums and differences are those of fractions, with the currency's decimals.
func TestAmountsAddAndLeaveExactly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		code := rapid.SampledFrom([]string{"JPY", "MXN", "KWD"}).Draw(t, "currency")
		digits, _ := Digits(code)
		draw := func(name string) money.Amount {
			minor := rapid.Uint64Range(0, 1e14).Draw(t, name)
			if minor == 0 {
				return money.Amount{}
			}
			a, err := AmountOfMinor(big.NewInt(int64(minor)).String(), digits, code)
			if err != nil {
				t.Fatal(err)
			}
			return a
		}
		a, b := draw("a"), draw("b")
		x, _ := new(big.Rat).SetString(a.String())
		y, _ := new(big.Rat).SetString(b.String())
		left := new(big.Rat).Sub(x, y)
		if left.Sign() < 0 {
			left = new(big.Rat)
		}
		for got, want := range map[money.Amount]*big.Rat{a.Add(b): new(big.Rat).Add(x, y), a.Less(b): left} {
			if got.String() != want.FloatString(got.Places()) || (got.Places() != digits && !(a.Places() == 0 && b.Places() == 0)) {
				t.Fatalf("%s and %s give %s, want %s", a, b, got, want)
			}
		}
	})
}
