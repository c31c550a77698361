package store

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/bojanz/currency"
)

// exactSum is money in ten-thousandths, the finest unit of any currency: high × 10⁹ + low. SQL can add up both parts
// of any number of orders without an overflow.
type exactSum struct{ high, low int64 }

const sumDecimals, lowDigits, lowBase = 4, 9, 1_000_000_000

// exactSumOf reads decimal text. Any other text, which only another client can have stored, counts as 0.
func exactSumOf(decimal string) exactSum {
	whole, part, _ := strings.Cut(decimal, ".")
	if part = strings.TrimRight(part, "0"); len(part) > sumDecimals || len(whole) > 18 || !onlyDigits(whole+part) {
		return exactSum{}
	}
	digits := "000000" + whole + (part + "0000")[:sumDecimals]
	high, _ := strconv.ParseInt(digits[:len(digits)-lowDigits], 10, 64)
	low, _ := strconv.ParseInt(digits[len(digits)-lowDigits:], 10, 64)
	return exactSum{high, low}
}

func onlyDigits(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r < '0' || r > '9' })
}

// plus adds o, times over.
func (s exactSum) plus(o exactSum, times int64) exactSum {
	return exactSum{s.high + times*o.high, s.low + times*o.low}
}

// text is the sum as decimal text with the currency's decimals, or more if it has more.
func (s exactSum) text(code string) string {
	high, low := s.high+s.low/lowBase, s.low%lowBase
	if low < 0 {
		high, low = high-1, low+lowBase
	}
	if high < 0 {
		return "-" + exactSum{}.plus(s, -1).text(code)
	}
	digits := fmt.Sprintf("%d%09d", high, low)
	point := len(digits) - sumDecimals
	keep, _ := currency.GetDigits(code)
	part := digits[point:][:keep] + strings.TrimRight(digits[point:][keep:], "0")
	return strings.TrimSuffix(withoutZeros(digits[:point])+"."+part, ".")
}

// withoutZeros drops the zeros before another digit at the start of a text.
func withoutZeros(s string) string {
	for len(s) > 1 && s[0] == '0' && onlyDigits(s[1:2]) {
		s = s[1:]
	}
	return s
}
