package mapping

import (
	"cmp"
	"html"
	"strings"
	"unicode"
	"unicode/utf8"

	"comanda/handlers/shop/order"
)

// The fields that describe an order to people. No decision depends on them, so an odd value is left out and is no fault.
const (
	descriptionFields = "number customer_name email phone shipping shipping_address billing_address note ships"
	soldFields        = "name price price_minor total total_minor tax tax_minor"
	addressFields     = "name company line1 line2 city region postal_code country phone"
)

// Buyer is the personal data of an order. Each field is empty if the vendor did not give it.
type Buyer struct {
	Name     string  `json:"customer_name,omitempty"`
	Email    string  `json:"email,omitempty"`
	Phone    string  `json:"phone,omitempty"`
	Shipping Address `json:"shipping_address,omitzero"`
	Billing  Address `json:"billing_address,omitzero"`
	Note     string  `json:"note,omitempty"` // what the buyer wrote at the checkout
}

// Address is a postal address as the vendor wrote it.
type Address struct {
	Name       string `json:"name,omitempty"`
	Company    string `json:"company,omitempty"`
	Line1      string `json:"line1,omitempty"`
	Line2      string `json:"line2,omitempty"`
	City       string `json:"city,omitempty"`
	Region     string `json:"region,omitempty"`
	PostalCode string `json:"postal_code,omitempty"`
	Country    string `json:"country,omitempty"`
	Phone      string `json:"phone,omitempty"`
}

// describe reads the order's number, shipping and buyer.
func (r *reader) describe(s *Sale) {
	s.Number = nameOf(r.fields["number"])
	s.Shipping = r.sold(r.object("shipping", soldFields), s.Order.Currency)
	s.Buyer = Buyer{nameOf(r.fields["customer_name"]), nameOf(r.fields["email"]), nameOf(r.fields["phone"]),
		r.address("shipping_address"), r.address("billing_address"), noteOf(r.fields["note"])}
	shipTo := cmp.Or(s.Buyer.Shipping, s.Buyer.Billing)
	s.NoStreet = r.fields["ships"] == true && shipTo.Line1 == "" && shipTo.Line2 == ""
}

// maxNoteLength is how many characters of a buyer's note are kept.
const maxNoteLength = 2000

// noteOf is a text with its lines, without other control characters and those that reverse the text around them.
func noteOf(v any) string {
	text, _ := v.(string)
	text = strings.TrimSpace(strings.Map(func(r rune) rune {
		switch {
		case r == '\n':
			return r
		case r == '\t':
			return ' '
		case unicode.IsControl(r), r == utf8.RuneError, unicode.Is(unicode.Bidi_Control, r):
			return -1
		}
		return r
	}, text))
	if utf8.RuneCountInString(text) > maxNoteLength {
		return string([]rune(text)[:maxNoteLength-1]) + "…"
	}
	return strings.Clone(text)
}

// object is a field's members, or nil if it is no object. A wrong member's name is the mapping's slip, and so a fault.
func (r *reader) object(field, names string) map[string]any {
	members, _ := r.fields[field].(map[string]any)
	if members != nil {
		r.note(known(members, field, names))
	}
	return members
}

func (r *reader) address(field string) Address {
	a := r.object(field, addressFields)
	return Address{nameOf(a["name"]), nameOf(a["company"]), nameOf(a["line1"]), nameOf(a["line2"]), nameOf(a["city"]),
		nameOf(a["region"]), nameOf(a["postal_code"]), nameOf(a["country"]), nameOf(a["phone"])}
}

// sold reads the name and the amounts of a line, or of the shipping.
func (r *reader) sold(v any, code string) order.Sold {
	fields, _ := v.(map[string]any)
	amount := func(field string) string {
		line := reader{fields: fields, units: r.units}
		if a, given := line.optionalMoney(field, code); given && code != "" && line.faults == nil {
			return a.String()
		}
		return ""
	}
	return order.Sold{Name: nameOf(fields["name"]), Price: amount("price"), Total: amount("total"), Tax: amount("tax")}
}

// nameOf is a text or a whole number as a name, and "" for any other value.
func nameOf(v any) string {
	switch v.(type) {
	case nil, bool, []any, map[string]any:
		return ""
	}
	text, _ := digits(v)
	return order.Name(text)
}

// unhtml is jq's function that reads the HTML entities of a text. It leaves other values as they are.
func unhtml(v any, _ []any) any {
	if text, isText := v.(string); isText {
		return html.UnescapeString(text)
	}
	return v
}
