package order

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// maxPart is how many digits a quantity may have after its decimal point.
const maxPart = 5

// Line is how much of one SKU an order takes. In JSON it is {"sku":"CF-ARA-500","quantity":12}.
type Line struct {
	SKU      string
	Quantity int64  // whole units, at most 1,000,000,000; 0 only beside a Part
	Part     string // goods by weight: the digits after the decimal point as they were sent, "250" of 1.250; "" for a whole number

	Sold Sold // no part of the digest, nor of a ticket
}

// Amount returns the quantity in digits: "12" or "1.250".
func (l Line) Amount() string {
	if l.Part == "" {
		return strconv.FormatInt(l.Quantity, 10)
	}
	return strconv.FormatInt(l.Quantity, 10) + "." + l.Part
}

// ParseQuantity reads a quantity above 0 with at most five decimals, as a JSON number or a plain text has it: "12",
// "1.250", "1.2e1". A whole number loses its decimals, any other number keeps them as they stand. The error goes on
// where the field's name stops: "must be above 0".
func ParseQuantity(text string) (quantity int64, part string, err error) {
	if !isNumber(text) {
		return 0, "", errors.New("must be a number such as 2 or 1.250")
	}
	d := parseDecimal(text)
	switch {
	case d.negative || d.digits == "":
		return 0, "", errors.New("must be above 0")
	case d.decimals() > maxPart:
		return 0, "", errors.New("must have at most 5 digits after the decimal point")
	case d.point > 10:
		return 0, "", errQuantity
	}
	whole, part, _ := strings.Cut(d.fixed(int(max(d.decimals(), sentDecimals(text, d)))), ".")
	quantity, err = strconv.ParseInt(whole, 10, 64)
	if err != nil || quantity > maxQuantity || (quantity == maxQuantity && part != "") {
		return 0, "", errQuantity
	}
	return quantity, part, nil
}

var errQuantity = errors.New("must be at most 1,000,000,000")

// sentDecimals counts the decimals that a text shows, zeros at its end too, up to five. A whole number shows none.
func sentDecimals(text string, d decimal) int64 {
	_, part, _ := strings.Cut(text, ".")
	if d.decimals() == 0 || !isDigits(part) {
		return 0
	}
	return int64(min(len(part), maxPart))
}

// isNumber reports whether text is a number by the grammar of JSON, and nothing more.
func isNumber(text string) bool {
	s := scanner{src: text}
	_, problem := s.number()
	return problem == nil && s.pos == len(text)
}

// Add sums a further line of the same SKU exactly, and keeps the longer of both decimals.
func (l *Line) Add(other Line) error {
	places := max(len(l.Part), len(other.Part))
	sum := l.scaled(places) + other.scaled(places)
	one := pow10(places)
	if sum > maxQuantity*one {
		return errors.New("must not bring the sum of its sku beyond 1,000,000,000")
	}
	l.Quantity, l.Part = sum/one, ""
	if rest := sum % one; rest > 0 {
		l.Part = fmt.Sprintf("%0*d", places, rest)
	}
	return nil
}

// scaled is the quantity in units of 10^-places: at most 10^14 for a line that was read.
func (l Line) scaled(places int) int64 {
	part, _ := strconv.ParseInt("0"+l.Part, 10, 64)
	return l.Quantity*pow10(places) + part*pow10(places-len(l.Part))
}

func pow10(n int) int64 {
	p := int64(1)
	for range n {
		p *= 10
	}
	return p
}

// part is Part by value: 1.25 and 1.250 are one quantity.
func (l Line) part() string { return strings.TrimRight(l.Part, "0") }

// same reports whether two lines take as much of the same SKU.
func (l Line) same(other Line) bool {
	return l.SKU == other.SKU && l.Quantity == other.Quantity && l.part() == other.part()
}

// inJSON escapes a SKU as encoding/json would, but not for HTML.
var inJSON = strings.NewReplacer(`"`, `\"`, `\`, `\\`, "\u2028", `\u2028`, "\u2029", `\u2029`)

// JSON writes the quantity as a number, to the last digit.
func (l Line) JSON() string {
	return `{"sku":"` + inJSON.Replace(l.SKU) + `","quantity":` + l.Amount() + `}`
}

// Kept is JSON with what the line was sold as. An order's row keeps its lines so.
func (l Line) Kept() string {
	if l.Sold == (Sold{}) {
		return l.JSON()
	}
	text := strings.TrimSuffix(l.JSON(), "}")
	for _, member := range [][2]string{{"name", l.Sold.Name}, {"price", l.Sold.Price}, {"total", l.Sold.Total}, {"tax", l.Sold.Tax}} {
		if member[1] != "" {
			text += `,"` + member[0] + `":"` + inJSON.Replace(member[1]) + `"`
		}
	}
	return text + "}"
}

// MarshalJSON is JSON for encoding/json.
func (l Line) MarshalJSON() ([]byte, error) { return []byte(l.JSON()), nil }

// UnmarshalJSON reads what MarshalJSON writes.
func (l *Line) UnmarshalJSON(text []byte) error {
	s := scanner{src: `{"line_items":[` + string(text) + `]}`}
	if problem := s.document(); problem != nil {
		return problem
	}
	found := s.found.lines[0]
	sku, fault := readID(found.sku, s.src)
	if fault != "" {
		return errors.New("sku " + fault)
	}
	if fault = wrongKind(found.quantity, kindNumber, "must be a number"); fault != "" {
		return errors.New("quantity " + fault)
	}
	quantity, part, err := ParseQuantity(found.quantity.text(s.src))
	if err != nil {
		return fmt.Errorf("quantity %w", err)
	}
	*l = Line{SKU: sku, Quantity: quantity, Part: part}
	return nil
}
