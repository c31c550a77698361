package shop

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/bojanz/currency"
)

// ExactSum is money in ten-thousandths, the finest unit of any currency: high × 10⁹ + low. SQL can add up both parts
// of any number of orders without an overflow.
type ExactSum struct{ High, Low int64 }

// SumDecimals is the number of decimals of an ExactSum.
const SumDecimals, lowDigits, lowBase = 4, 9, 1_000_000_000

// ExactSumOf reads decimal text. Any other text, which only another client can have stored, counts as 0.
func ExactSumOf(decimal string) ExactSum {
	whole, part, _ := strings.Cut(decimal, ".")
	part = strings.TrimRight(part, "0")
	if len(part) > SumDecimals || len(whole) > 18 || !OnlyDigits(whole+part) {
		return ExactSum{}
	}
	digits := "000000" + whole + (part + "0000")[:SumDecimals]
	high, _ := strconv.ParseInt(digits[:len(digits)-lowDigits], 10, 64)
	low, _ := strconv.ParseInt(digits[len(digits)-lowDigits:], 10, 64)
	return ExactSum{high, low}
}

// Plus adds o, times over.
func (s ExactSum) Plus(o ExactSum, times int64) ExactSum {
	return ExactSum{s.High + times*o.High, s.Low + times*o.Low}
}

// Text is the sum as decimal text with the currency's decimals, or more if it has more.
func (s ExactSum) Text(code string) string {
	high, low := s.High+s.Low/lowBase, s.Low%lowBase
	if low < 0 {
		high, low = high-1, low+lowBase
	}
	if high < 0 {
		return "-" + ExactSum{}.Plus(s, -1).Text(code)
	}
	digits := fmt.Sprintf("%d%09d", high, low)
	point := len(digits) - SumDecimals
	keep, _ := currency.GetDigits(code)
	part := digits[point:][:keep] + strings.TrimRight(digits[point:][keep:], "0")
	return strings.TrimSuffix(WithoutZeros(digits[:point])+"."+part, ".")
}
