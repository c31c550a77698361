package articlelist

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
)

// sampleRows is how many rows, spread over a sheet, tell what its columns hold.
const sampleRows = 1000

func sampleOf(rows []spreadsheet.Row) (sample []spreadsheet.Row) {
	for i := 0; i < len(rows); i += len(rows)/sampleRows + 1 {
		if rows[i].Faults == nil {
			sample = append(sample, rows[i])
		}
	}
	return sample
}

// values counts the kinds of cells in a column. A cell such as "N/A" or "variable" counts as empty.
type values struct {
	filled   int
	distinct int
	numbers  int
	zeros    int
	barcodes int // numbers with a barcode's length
	codes    int // texts without a letter, and single words with a digit
	flags    int // yes, no, 1 or 0
	counting int // cells that have the number of their row, from 1
}

func valuesOf(sample []spreadsheet.Row, columns ...int) (v values) {
	seen := map[string]bool{}
	for i, row := range sample {
		cell := row.Cell(columns...)
		word := spreadsheet.Words(cell.Text)
		if slices.Contains(noValue, word) || slices.Contains(openPrices, word) {
			continue
		}
		v.filled++
		seen[cell.Text] = true
		n, isNumber := roughly(cell)
		isOneWord := !strings.Contains(cell.Text, " ")
		hasDigit := strings.ContainsFunc(word, unicode.IsDigit)
		hasLetter := strings.ContainsFunc(word, unicode.IsLetter)
		v.numbers += one(isNumber)
		v.zeros += one(isNumber && n == 0)
		v.barcodes += one(isNumber && n >= 1e10)
		v.codes += one(!hasLetter || (isOneWord && hasDigit))
		v.flags += one(slices.Contains(yes, word) || slices.Contains(no, word))
		v.counting += one(cell.Text == strconv.Itoa(i+1))
	}
	v.distinct = len(seen)
	return v
}

func one(counts bool) int {
	if counts {
		return 1
	}
	return 0
}

// roughly reads a number for a guess. No amount that is saved comes from it.
func roughly(cell spreadsheet.Cell) (n float64, isNumber bool) {
	m, faults := spreadsheet.Sheet{}.Numbers(spreadsheet.Point).Read(cell, "")
	n, err := strconv.ParseFloat(m.Amount, 64)
	if err != nil {
		return 0, false
	}
	return n, faults == nil
}

func (v values) mostly(some int) bool { return 2*some > v.filled }

func (v values) areFlags() bool { return v.filled >= 2 && v.flags == v.filled && v.zeros < v.filled }

func (v values) areAmounts() bool { return v.mostly(v.numbers - v.barcodes) }

// repeat reports whether there are too few different values for each to name an article.
func (v values) repeat() bool { return v.filled >= 4 && 3*v.distinct < v.filled }

// unevenRates are the rates of VAT and sales taxes, in per cent, that are no whole numbers.
var unevenRates = strings.Fields(`2.1 2.5 2.6 3.7 3.8 4.8 7.7 8.1 11.5 12.5 13.5 14.5 14.975 15.5 16.5 17.5 25.5 26.5`)

// isUsualRate reports whether shops somewhere charge a rate. Rates of 1, 2 and 3 % exist, but in a list those numbers
// more often stand for a class of tax.
func isUsualRate(rate money.Amount) bool {
	n, _ := strconv.ParseFloat(rate.String(), 64) // an amount always is a number
	isWhole := n == math.Trunc(n) && 4 <= n && n <= 28
	isLocalSalesTax := 8*n == math.Trunc(8*n) && 4 <= n && n <= 11 // in the United States they go by eighths
	return n == 0 || isWhole || isLocalSalesTax || slices.Contains(unevenRates, rate.Short().String())
}

// isUsualFirstRate adds the rates of Mexico's IEPS on strong drinks and tobacco.
func isUsualFirstRate(rate money.Amount) bool {
	return isUsualRate(rate) || slices.Contains([]string{"30", "53", "160", "200"}, rate.Short().String())
}

// taxValues is what a column of tax holds.
type taxValues struct {
	unusual    string // the first cell that is no usual rate, or ""
	areAmounts bool   // they are each article's tax in money
	areClasses bool   // they are names of classes, such as "IVA"
}

func taxValuesOf(sample []spreadsheet.Row, taxes, prices []int, isUsual func(money.Amount) bool) (t taxValues) {
	usual, unusual := map[string]bool{}, map[string]bool{}
	var shares []float64 // of the price
	var filled, classes int
	for _, row := range sample {
		cell := row.Cell(taxes...)
		word := spreadsheet.Words(cell.Text)
		if slices.Contains(noValue, word) || slices.Contains(untaxed, word) {
			continue
		}
		amount, isNumber := roughly(cell) // "16%" is none
		rate, isRate := rateIn(cell.Text)
		filled++
		classes += one(!isNumber && !isRate)
		fits := isRate && isUsual(rate)
		if !fits && (isNumber || isRate) && t.unusual == "" {
			t.unusual = cell.Text
		}
		if !isNumber || amount == 0 {
			continue
		}
		if fits {
			usual[cell.Text] = true
		} else {
			unusual[cell.Text] = true
		}
		if price, _ := roughly(row.Cell(prices...)); price > 0 {
			shares = append(shares, amount/price)
		}
	}
	kinds := len(usual) + len(unusual)
	// Two usual rates may be in proportion to two prices by chance.
	isBeyondChance := kinds >= 3 || (kinds == 2 && len(unusual) > 0)
	t.areAmounts = len(unusual) >= 3 || (isBeyondChance && areAlike(shares))
	t.areClasses = classes >= 2 && 2*classes > filled
	return t
}

// areAlike reports whether some shares are equal but for their rounding.
func areAlike(shares []float64) bool {
	return len(shares) >= 2 && slices.Max(shares) <= 1.03*slices.Min(shares)
}
