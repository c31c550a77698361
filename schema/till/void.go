package till

import (
	"cmp"
	"slices"
	"strconv"

	"comanda/schema/money"
)

// VoidCause is how goods that were rung up have left a cart.
type VoidCause string

// The causes.
const (
	Lowered   VoidCause = "lowered"   // a line was removed or lowered, and the cart went on
	Emptied   VoidCause = "emptied"   // the cashier emptied the cart
	Abandoned VoidCause = "abandoned" // its tab was closed, or it was still there at the closing
)

// Voided is the circumstances of a void.
type Voided struct {
	Cause    VoidCause `json:"cause"`
	WasShown bool      `json:"was_shown"` // the cart's total had been shown for payment
}

// VoidNotice tells of goods that were rung up and not sold. It may come late, and under the next cashier's login.
type VoidNotice struct {
	Request
	Voided
	Cart    string     `json:"cart"`    // the id that its sale would have had
	Cashier string     `json:"cashier"` // who had the cart; "" is the sender
	Lines   []VoidLine `json:"line_items"`
}

// VoidLine is a line as it stood in the cart.
type VoidLine struct {
	CartLine
	Listed Typed     `json:"list_price"` // as the page saw it; it counts if the article is gone or has no price any more
	Kept   *CartLine `json:"kept"`       // what the line was lowered to; nil if it is gone
}

// Digest is the same for the same notice.
func (v VoidNotice) Digest() string {
	v.Request = v.canonical()
	return digestOf(v)
}

// SKUs are the codes that a notice names, as far as it is not too long.
func (v VoidNotice) SKUs() (all []string) {
	for _, l := range v.Lines[:min(len(v.Lines), MostLines)] {
		all = append(all, l.SKU)
	}
	return all
}

// Price works out the void, by the articles that it names. Its lines are what has left the cart.
func (v VoidNotice) Price(articles map[string]Article, shop Shop) (Entry, error) {
	if !slices.Contains([]VoidCause{Lowered, Emptied, Abandoned}, v.Cause) {
		return Entry{}, Refuse(BadRequest, string(v.Cause), "", "the cause must be lowered, emptied or abandoned")
	}
	if len(v.Lines) == 0 || len(v.Lines) > MostLines {
		return Entry{}, Refuse(BadLines, "", strconv.Itoa(MostLines), "a void has 1 to %d lines", MostLines)
	}
	currency := v.Currency
	for _, l := range v.Lines {
		currency = cmp.Or(currency, articles[l.SKU].Currency)
	}
	e, err := v.Entry(Void, cmp.Or(currency, shop.Currency))
	if err != nil {
		return e, err
	}
	e.Voided = new(v.Voided)
	cashier, err := plainText("a cashier's name", v.Cashier, mostID)
	if err != nil {
		return e, err
	}
	if cashier != "" && cashier != v.Who {
		e.StandsWith = []string{cashier}
	}
	for i, asked := range v.Lines {
		l, err := asked.gone(articles, e.Currency)
		if err != nil {
			return e, inLine(i, err)
		}
		e.Lines = append(e.Lines, l)
		e.Total = e.Total.Add(l.Total)
		if e.Total.Above(mostTotal) {
			return e, Refuse(BadAmount, e.Total.String(), "", "a void's total may be %s at most", mostTotal)
		}
	}
	return e, nil
}

// gone prices the part of a line that has left the cart.
func (v VoidLine) gone(articles map[string]Article, in Currency) (Line, error) {
	a, err := v.article(articles, in)
	if err != nil {
		return Line{}, err
	}
	if v.Kept == nil {
		return v.atFullPrice(a, in)
	}
	l, err := v.price(a, in)
	if err != nil {
		return l, err
	}
	kept, err := v.Kept.price(a, in)
	if err != nil {
		return l, err
	}
	if kept.Total.Above(l.Total) {
		return l, Refuse(BadRequest, l.Name, "", "the line of %q was raised, which is no void", l.Name)
	}
	l.Total = l.Total.Sub(kept.Total)
	if l.Quantity.Above(kept.Quantity) {
		l.Quantity = l.Quantity.Sub(kept.Quantity).Short()
	}
	l.Discount = money.Amount{}
	l.takeTaxes(in)
	return l, nil
}

// atFullPrice leaves out a discount and a lowered price, or a cashier could bring a line to 0 before she removes it.
func (v VoidLine) atFullPrice(a Article, in Currency) (Line, error) {
	v.Discount = ""
	l, err := v.price(a, in)
	if err != nil {
		return l, err
	}
	if !l.Listed.Above(l.Price) {
		return l, nil
	}
	v.Price = ""
	return v.price(a, in)
}

// article never fails for an article that has changed since it was rung up, since the void would be lost.
func (v VoidLine) article(articles map[string]Article, in Currency) (a Article, err error) {
	a, isKnown := articles[v.SKU]
	if !isKnown {
		a, err = v.free()
		if err != nil {
			return a, err
		}
	}
	if a.Price != nil || v.Listed == "" {
		return a, nil
	}
	listed, err := v.Listed.Money(in)
	a.Price = &listed
	return a, err
}
