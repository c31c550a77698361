// Package money has the exact amount in which orders, the book and the till reckon. It knows no currency: an amount keeps
// the number of decimals with which it was written.
package money

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/big"
	"strconv"
	"strings"
)

const (
	mostWhole  = 18 // digits before the decimal point
	mostPlaces = 9
	unit       = 1_000_000_000
)

// Amount is an exact decimal number. Its zero value is 0. Compare amounts with Cmp: == tells 5 from 5.00.
type Amount struct {
	whole  int64 // rounded down, also below 0
	nanos  int32 // from 0 up to unit
	places uint8
}

// Parse reads a plain decimal number such as "2154.00" or "-0.5". Anything else is an error, never 0.
func Parse(text string) (Amount, error) {
	unsigned, negative := strings.CutPrefix(text, "-")
	whole, part, hasPoint := strings.Cut(unsigned, ".")
	if !isDigits(whole) || (hasPoint && !isDigits(part)) || len(whole) > mostWhole || len(strings.TrimRight(part, "0")) > mostPlaces {
		return Amount{}, fmt.Errorf("%.40q is no amount", text)
	}
	a := Amount{places: uint8(min(len(part), mostPlaces))}
	a.whole, _ = strconv.ParseInt(whole, 10, 64) // its digits were counted
	for i := range mostPlaces {
		a.nanos *= 10
		if i < len(part) {
			a.nanos += int32(part[i] - '0')
		}
	}
	if negative {
		return a.Neg(), nil
	}
	return a, nil
}

func isDigits(text string) bool {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return false
		}
	}
	return text != ""
}

// String writes the amount with its decimals: "2154.00" for MXN, "5" for JPY.
func (a Amount) String() string {
	if a.whole < 0 {
		return "-" + a.Neg().String()
	}
	text := strconv.AppendInt(make([]byte, 0, 32), a.whole, 10)
	if a.places == 0 {
		return string(text)
	}
	point := len(text)
	text = strconv.AppendInt(text, unit+int64(a.nanos), 10)
	text[point] = '.'
	return string(text[:point+1+int(a.places)])
}

// Short is the amount without decimals that are 0.
func (a Amount) Short() Amount {
	if a.nanos == 0 {
		return Amount{whole: a.whole}
	}
	a.places = mostPlaces
	for n := a.nanos; a.places > 0 && n%10 == 0; n /= 10 {
		a.places--
	}
	return a
}

// Places is the number of its decimals.
func (a Amount) Places() int { return int(a.places) }

// Like is the amount with the decimals of another, or with more if it needs them.
func (a Amount) Like(other Amount) Amount {
	a.places = max(a.Short().places, other.places)
	return a
}

// IsZero reports whether the amount is 0.
func (a Amount) IsZero() bool { return a.whole == 0 && a.nanos == 0 }

// Sign is -1, 0 or 1.
func (a Amount) Sign() int { return a.Cmp(Amount{}) }

// Cmp compares by value: -1 if a is less than b, 0 if they are the same number, 1 if a is more.
func (a Amount) Cmp(b Amount) int {
	return cmp.Or(cmp.Compare(a.whole, b.whole), cmp.Compare(a.nanos, b.nanos))
}

// Equal reports whether both are the same number.
func (a Amount) Equal(b Amount) bool { return a.whole == b.whole && a.nanos == b.nanos }

// Above reports whether a is more than b.
func (a Amount) Above(b Amount) bool { return a.Cmp(b) > 0 }

// Add returns the sum, with the decimals of the finer amount.
func (a Amount) Add(b Amount) Amount {
	nanos := a.nanos + b.nanos
	return Amount{a.whole + b.whole + int64(nanos/unit), nanos % unit, max(a.places, b.places)}
}

// Neg turns the sign.
func (a Amount) Neg() Amount {
	if a.nanos == 0 {
		return Amount{-a.whole, 0, a.places}
	}
	return Amount{-a.whole - 1, unit - a.nanos, a.places}
}

// Sub returns the difference, which may be below 0.
func (a Amount) Sub(b Amount) Amount { return a.Add(b.Neg()) }

// Less is Sub, and never below 0.
func (a Amount) Less(b Amount) Amount {
	if d := a.Sub(b); d.whole >= 0 {
		return d
	}
	return Amount{places: max(a.places, b.places)}
}

// Of is a × b ÷ c with so many decimals, rounded once and halves away from 0. c must not be 0, and the result must have
// no more digits than an amount may.
func (a Amount) Of(b, c Amount, places int) Amount {
	if b.Equal(c) && !c.IsZero() { // a report rounds the costs of all articles, which big numbers would slow
		return a.rounded(places)
	}
	step := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(mostPlaces-places)), nil)
	top, bottom := new(big.Int).Mul(a.inNanos(), b.inNanos()), new(big.Int).Mul(c.inNanos(), step)
	negative := top.Sign()*bottom.Sign() < 0
	top.Abs(top).Lsh(top, 1).Add(top, bottom.Abs(bottom)).Quo(top, bottom.Lsh(bottom, 1)).Mul(top, step)
	whole, nanos := top.QuoRem(top, big.NewInt(unit), new(big.Int))
	result := Amount{whole.Int64(), int32(nanos.Int64()), uint8(places)}
	if negative {
		return result.Neg()
	}
	return result
}

// rounded is the amount with so many decimals, and halves go away from 0.
func (a Amount) rounded(places int) Amount {
	if a.whole < 0 {
		return a.Neg().rounded(places).Neg()
	}
	step := int32(1)
	for range mostPlaces - places {
		step *= 10
	}
	nanos := (a.nanos + step/2) / step * step
	return Amount{a.whole + int64(nanos/unit), nanos % unit, uint8(places)}
}

// Share is the part of a that falls on some units of a whole, after others have had theirs. It is the difference of two
// rounded shares, so the shares of all units add up to a.
func (a Amount) Share(before, some, whole Amount, places int) Amount {
	return a.Of(before.Add(some), whole, places).Sub(a.Of(before, whole, places))
}

func (a Amount) inNanos() *big.Int {
	n := big.NewInt(a.whole)
	return n.Mul(n, big.NewInt(unit)).Add(n, big.NewInt(int64(a.nanos)))
}

// Whole is a whole number as an amount without decimals.
func Whole(n int64) Amount { return Amount{whole: n} }

// Min is the smaller amount.
func Min(a, b Amount) Amount { return a.Sub(a.Less(b)) }

// Max is the larger amount.
func Max(a, b Amount) Amount { return a.Add(b.Less(a)) }

// MarshalJSON writes the amount as a text, since many programs read a number as a float.
func (a Amount) MarshalJSON() ([]byte, error) { return strconv.AppendQuote(nil, a.String()), nil }

// UnmarshalJSON reads a text or a number.
func (a *Amount) UnmarshalJSON(text []byte) (err error) {
	var n json.Number
	if err := json.Unmarshal(text, &n); err != nil {
		return fmt.Errorf("%.40s is no amount", text)
	}
	*a, err = Parse(n.String())
	return err
}
