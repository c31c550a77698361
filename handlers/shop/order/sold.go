package order

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"

	"comanda/schema/money"
)

// Sold is what a line was sold as. Each field is "" if the sender did not say. Amounts are decimal text with tax included,
// and a name has no control characters.
type Sold struct {
	Name  string `json:"name,omitempty"`
	Price string `json:"price,omitempty"` // of one unit
	Total string `json:"total,omitempty"` // of the line, after discounts
	Tax   string `json:"tax,omitempty"`   // so much of the line's total is tax
}

// maxNameLength is the longest name of a line that is kept, in code points.
const maxNameLength = 200

// read leaves out each field that is wrong. They only describe an order, so none of them refuses it.
func (f *soldFields) read(src, code string) Sold {
	if f == nil {
		return Sold{}
	}
	amount := func(t token) string {
		a, fault := readAmount(t, src, code)
		if fault != "" {
			return ""
		}
		return a.String()
	}
	s := Sold{Price: amount(f.price), Total: amount(f.total), Tax: amount(f.tax)}
	name := strings.TrimSpace(f.name.text(src))
	if f.name.kind == kindString && utf8.ValidString(name) && utf8.RuneCountInString(name) <= maxNameLength && !strings.ContainsFunc(name, unicode.IsControl) {
		s.Name = Name(name)
	}
	return s
}

// Name makes a vendor's name of a person or an article fit to be kept and shown: one line of at most 200 characters,
// without the characters that reverse the text around them.
func Name(text string) string {
	name := strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		switch {
		case unicode.IsControl(r):
			return ' '
		case r == utf8.RuneError || unicode.Is(unicode.Bidi_Control, r):
			return -1
		}
		return r
	}, text)), " ")
	if utf8.RuneCountInString(name) > maxNameLength {
		return strings.TrimSpace(string([]rune(name)[:maxNameLength]))
	}
	return strings.Clone(name)
}

// Plus joins two lines of one SKU. They keep the first name, a price that both have, and the sums of amounts that both have.
func (s Sold) Plus(other Sold) Sold {
	if s.Price != other.Price {
		s.Price = ""
	}
	return Sold{cmp.Or(s.Name, other.Name), s.Price, sumOfBoth(s.Total, other.Total), sumOfBoth(s.Tax, other.Tax)}
}

func sumOfBoth(a, b string) string {
	if a == "" || b == "" {
		return ""
	}
	first, err := money.Parse(a)
	second, unread := money.Parse(b)
	if cmp.Or(err, unread) != nil {
		return ""
	}
	return first.Add(second).String()
}
