package spreadsheet

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/bojanz/currency"
	"golang.org/x/text/unicode/norm"
)

// The decimal marks that a person can choose.
const (
	Point = "point"
	Comma = "comma"
)

// Money is an amount as a file has it.
type Money struct {
	Amount   string // without sign or needless zeros: "9000.5"
	Negative bool
	Currency string // "" if the file does not say
}

// Numbers reads the amounts of a column.
type Numbers struct {
	point, comma  bool // some cell has only this reading
	threeDecimals bool // such a cell has three decimals or more
	chosen        string
	whole         bool // the currency has no decimals
}

// Numbers learns the decimal mark of the columns. chosen is Point, Comma or "", and counts where their cells don't tell.
func (s Sheet) Numbers(chosen string, columns ...int) Numbers {
	n := Numbers{chosen: chosen}
	for _, row := range s.Rows {
		if c := row.Cell(columns...); c.kind == text && row.Faults == nil {
			digits, _ := splitMoney(c.Text)
			if point, comma := readings(digits); (point == "") != (comma == "") {
				_, decimals, _ := strings.Cut(point+comma, ".")
				n.point, n.comma, n.threeDecimals = n.point || point != "", n.comma || comma != "", n.threeDecimals || len(decimals) > 2
			}
		}
	}
	return n
}

// Whole reads the column in a currency without decimals. There 45.000 and 45,000 are both forty-five thousand, whatever
// was chosen, unless another cell shows that the column is written with three decimals.
func (n Numbers) Whole() Numbers {
	n.whole = true
	return n
}

// Read reads an amount. unit is the currency's cell of its row, or "".
func (n Numbers) Read(c Cell, unit string) (m Money, faults Remarks) {
	digits, m := splitMoney(c.Text)
	switch point, comma := readings(digits); {
	case c.Text == "":
		faults = fault(emptyAmount)
	case point == "" && comma == "":
		faults = fault(noNumber, c.Text)
	case c.kind == number || point == "" || comma == "" || point == comma:
		m.Amount = cmp.Or(point, comma)
	default:
		if m.Amount = n.decide(point, comma); m.Amount == "" {
			faults = fault(AmbiguousNumber, c.Text)
		}
	}
	m.Amount = Shortest(m.Amount)
	switch code := currencyCode(unit); {
	case code == "" && !isVagueUnit(unit):
		faults = append(faults, noCurrency.With(unit))
	case code != "" && m.Currency != "" && code != m.Currency:
		faults = append(faults, twoCurrency.With(m.Currency, code))
	default:
		m.Currency = cmp.Or(code, m.Currency)
	}
	return m, faults
}

// decide picks a reading, or none. 9.000 below 12.50 is more likely nine thousand typed by another person than nine.
func (n Numbers) decide(point, comma string) string {
	if n.whole && !n.threeDecimals {
		return strings.ReplaceAll(point, ".", "")
	}
	byColumn := comma
	if n.point {
		byColumn = point
	}
	if n.point != n.comma && (n.threeDecimals || !strings.Contains(byColumn, ".")) {
		return byColumn
	}
	return map[string]string{Point: point, Comma: comma}[n.chosen]
}

// Shortest drops the needless zeros of an unsigned decimal, so that equal amounts are equal texts.
func Shortest(decimal string) string {
	whole, fraction, _ := strings.Cut(decimal, ".")
	return strings.TrimSuffix(cmp.Or(strings.TrimLeft(whole, "0"), "0")+"."+strings.TrimRight(fraction, "0"), ".")
}

var (
	// Mexico writes a million as 1'000,000.00 too, and India as 10,00,000.
	withPoint = regexp.MustCompile(`^(\d*|[1-9]\d?\d?([,' ]\d\d\d)+|[1-9]\d?(,\d\d)+,\d\d\d)(\.\d+)?$`)
	// From E+11 on, Excel writes an exponent in place of digits that it has dropped.
	withExponent = regexp.MustCompile(`^\d(\.\d+)?[eE][-+]?0?\d$`)
	swapMarks    = strings.NewReplacer(".", ",", ",", ".")
	dropGroups   = strings.NewReplacer(",", "", "'", "", " ", "")
	plainSigns   = strings.NewReplacer("−", "-", "–", "-", "’", "'")
	dropSigns    = strings.NewReplacer("-", "", "+", "", "(", "", ")", "")
)

// readings returns the number with a decimal point and with a decimal comma; "" where it has no such reading.
func readings(digits string) (point, comma string) {
	read := func(s string) string {
		switch {
		case withPoint.MatchString(s):
			return dropGroups.Replace(s)
		case withExponent.MatchString(s):
			return asShown(s)
		}
		return ""
	}
	return read(digits), read(swapMarks.Replace(digits))
}

// splitMoney takes the sign and the currency off an amount. digits is "" if anything else stands around it.
func splitMoney(s string) (digits string, m Money) {
	s = plainSigns.Replace(norm.NFKC.String(s))
	from, to := strings.IndexAny(s, "0123456789"), strings.LastIndexAny(s, "0123456789")+1
	if from < 0 || len(s) > 60 {
		return "", m
	}
	if from > 0 && (s[from-1] == '.' || s[from-1] == ',') {
		from--
	}
	before, after := s[:from], s[to:]
	if after == ".-" || after == ",-" { // no cents
		after = ""
	}
	m.Negative = strings.Contains(before+after, "-") || (strings.Contains(before, "(") && strings.Contains(after, ")"))
	for _, unit := range []string{dropSigns.Replace(before), dropSigns.Replace(after)} {
		code := currencyCode(unit)
		if (code == "" && !isVagueUnit(unit)) || (code != "" && m.Currency != "" && code != m.Currency) {
			return "", Money{}
		}
		m.Currency = cmp.Or(code, m.Currency)
	}
	return s[from:to], m
}

var currencyNames = map[string]string{"€": "EUR", "EURO": "EUR", "EUROS": "EUR", "£": "GBP", "US$": "USD", "MX$": "MXN", "R$": "BRL",
	"CA$": "CAD", "PESOMEXICANO": "MXN", "PESOSMEXICANOS": "MXN"}

var dropDots = strings.NewReplacer(".", "", " ", "")

func plainUnit(unit string) string { return dropDots.Replace(strings.ToUpper(norm.NFKC.String(unit))) }

// currencyCode returns the ISO 4217 code of a code, a symbol or a name, or "".
func currencyCode(unit string) string {
	unit = plainUnit(unit)
	if code := strings.Trim(unit, "$"); code != "" && currency.IsValid(code) {
		return code
	}
	return currencyNames[unit]
}

// isVagueUnit reports whether a unit only means the shop's own money.
func isVagueUnit(unit string) bool {
	unit = plainUnit(unit)
	return unit == "" || unit == "$" || unit == "PESOS" || unit == "MN"
}

// HeaderCurrency returns the currency at the end of a column's name, as in "Límite (MXN)", or "".
func HeaderCurrency(header string) string {
	words := strings.FieldsFunc(header, func(r rune) bool { return strings.ContainsRune(" _()[]", r) })
	if len(words) < 2 {
		return ""
	}
	return currencyCode(words[len(words)-1])
}
