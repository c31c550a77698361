package till

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/money"
)

// Cart asks for a sale.
type Cart struct {
	Request
	CustomerID string     `json:"customer_id"` // an id or a name; needed for the way Account
	Lines      []CartLine `json:"line_items"`
	Payments   []Offer    `json:"payments"`
	Total      Typed      `json:"total"` // that the cashier saw; a sale with another total is refused
}

// CartLine is an article, or a free line with a name and a price.
type CartLine struct {
	SKU      string `json:"sku"`
	Name     string `json:"name"`     // of a free line
	Quantity Typed  `json:"quantity"` // "" is 1
	Amount   Typed  `json:"amount"`   // in place of a weight: so much money's worth
	Price    Typed  `json:"price"`    // in place of the article's
	Discount Typed  `json:"discount"` // "25%", or an amount off the line
	TaxRate  Typed  `json:"tax_rate"` // of a free line
}

// MostLines is how many a cart may have.
const MostLines = 500

// mostTotal keeps a sale within the amounts of an order.
var mostTotal = money.Whole(999_999_999_999)

// Digest is the same for carts that ask for the same sale. The expected total is no part of it.
func (c Cart) Digest() string {
	c.Request, c.Total, c.Lines, c.Payments = c.canonical(), "", slices.Clone(c.Lines), slices.Clone(c.Payments)
	for i, l := range c.Lines {
		c.Lines[i] = CartLine{l.SKU, l.Name, cmp.Or(l.Quantity, "1").canonical(), l.Amount.canonical(), l.Price.canonical(), l.Discount.canonical(), l.TaxRate.canonical()}
	}
	for i, p := range c.Payments {
		c.Payments[i].Amount = p.Amount.canonical()
	}
	return digestOf(c)
}

// SKUs are the codes that a cart names, as far as it is not too long.
func (c Cart) SKUs() (all []string) {
	for _, l := range c.Lines[:min(len(c.Lines), MostLines)] {
		all = append(all, l.SKU)
	}
	return all
}

// Shop is what the reckoning needs to know of the shop.
type Shop struct {
	Currency Currency     `json:"currency"`  // of its articles; "" without any
	CashStep money.Amount `json:"cash_step"` // cash is rounded to this; 0 for not at all

	CostsWithTax bool `json:"costs_with_tax"` // people type and read costs with tax; they are stored without
	CostsSaid    bool `json:"-"`              // the shop has said which it does
}

// Price reckons a cart's lines and total, by the articles that it names. Pay must follow.
func (c Cart) Price(articles map[string]Article, shop Shop) (Entry, error) {
	if len(c.Lines) == 0 || len(c.Lines) > MostLines {
		return Entry{}, Refuse(BadLines, "", strconv.Itoa(MostLines), "a sale has 1 to %d lines", MostLines)
	}
	currency := c.Currency
	for i, l := range c.Lines {
		a, known := articles[l.SKU]
		currency = cmp.Or(currency, a.Currency)
		if l.SKU != "" && !known {
			return Entry{}, inLine(i, Refuse(NoArticle, l.SKU, "", "no article has the code %.100q: search for it by name, or sell it as a free line", l.SKU))
		} else if known && a.Currency != currency {
			return Entry{}, inLine(i, Refuse(TwoCurrencies, a.Name, "", "%q is priced in %s, and this sale is in %s: sell it apart", a.Name, a.Currency, currency))
		}
	}
	e, err := c.Entry(Sale, cmp.Or(currency, shop.Currency))
	if err != nil {
		return e, err
	}
	for i, asked := range c.Lines {
		l, err := asked.price(articles[asked.SKU], e.Currency)
		if e.Lines, e.Total = append(e.Lines, l), e.Total.Add(l.Total); err == nil && e.Total.Above(mostTotal) {
			err = Refuse(BadAmount, e.Total.String(), "", "a sale's total may be %s at most", mostTotal)
		}
		if err != nil {
			return e, inLine(i, err)
		}
	}
	return e, e.Expect(c.Total)
}

// Expect refuses an entry whose total is not the one that the cashier saw. "" expects any.
func (e Entry) Expect(total Typed) error {
	if total == "" {
		return nil
	}
	seen, ok := total.number()
	if !ok {
		return Refuse(BadAmount, string(total), "", "the total %.40q is no amount", total)
	}
	if !seen.Equal(e.Total) {
		return Refuse(TotalChanged, "", e.Total.String(), "the total is %s %s, not %s: check it with the customer, and confirm again", e.Total, e.Currency, seen.Like(e.Total))
	}
	return nil
}

// price reckons a line. a is the zero value for a free line.
func (c CartLine) price(a Article, in Currency) (l Line, err error) {
	if c.SKU == "" {
		if a, err = c.free(); err != nil {
			return l, err
		}
	}
	l = Line{SKU: a.SKU, Name: a.Name, Unit: a.Unit, TaxRate: a.TaxRate, FirstTaxRate: a.FirstTaxRate, Cost: a.Cost, Department: a.Department}
	switch {
	case c.Price != "":
		if l.Price, err = c.Price.Money(in); a.Price != nil && !a.Price.Equal(l.Price) {
			l.Listed = *a.Price
		}
	case a.Price == nil:
		err = Refuse(NoPrice, a.Name, "", "%q has no price: type one", a.Name)
	default:
		l.Price = *a.Price
	}
	if err != nil {
		return l, err
	}
	exact, err := c.measure(&l, in)
	if err != nil {
		return l, err
	}
	if l.Total, err = c.Discount.off(exact, in); err != nil {
		return l, err
	}
	l.Discount = exact.Of(one, one, in.places()).Sub(l.Total)
	l.takeTaxes(in)
	return l, nil
}

// free is the article that a free line stands for.
func (c CartLine) free() (a Article, err error) {
	a.Unit = Piece
	if n, _ := c.Quantity.number(); n.Places() > 0 || c.Amount != "" {
		a.Unit = Kilo
	}
	if a.Name, err = plainText("a line's name", c.Name, mostName); err == nil && a.Name == "" {
		err = Refuse(BadRequest, "", "", "a line needs a sku, or a name and a price")
	}
	if err == nil {
		a.TaxRate, err = c.TaxRate.Rate()
	}
	return a, err
}

// exactPlaces holds any product of a price and a quantity.
const exactPlaces = 9

// measure gives a line its quantity, and returns its amount before discount and rounding.
func (c CartLine) measure(l *Line, in Currency) (exact money.Amount, err error) {
	if c.Amount == "" {
		if l.Quantity, err = cmp.Or(c.Quantity, "1").some(mostQuantity); err != nil {
			return exact, err
		}
		return l.Price.Of(l.Quantity, one, exactPlaces), l.Unit.fits(l.Name, l.Quantity)
	}
	if exact, err = c.Amount.Money(in); err != nil {
		return exact, err
	}
	switch {
	case c.Quantity != "":
		return exact, Refuse(BadRequest, "", "", "a line has a quantity or an amount, not both")
	case l.Unit != Kilo:
		return exact, Refuse(WholePieces, l.Name, "", "%q is sold by the piece, so it can't be sold by an amount", l.Name)
	case l.Price.IsZero():
		return exact, Refuse(NoPrice, l.Name, "", "%q has no price: type one", l.Name)
	}
	if l.Quantity = exact.Of(one, l.Price, Grams).Short(); l.Quantity.IsZero() || l.Quantity.Above(mostQuantity) {
		return exact, Refuse(BadQuantity, l.Quantity.String(), mostQuantity.String(), "%s %s of %q would be %s kg", exact, in, l.Name, l.Quantity)
	}
	return exact, nil
}

// off takes a discount off an exact amount, and rounds the result.
func (t Typed) off(exact money.Amount, in Currency) (money.Amount, error) {
	rounded := exact.Of(one, one, in.places())
	refusal := Refuse(BadDiscount, string(t), rounded.String(), "the discount %.40q must be a percentage up to 100%%, or an amount up to %s", t, rounded)
	if text, perCent := strings.CutSuffix(string(t), "%"); perCent {
		share, ok := Typed(text).number()
		if !ok || share.Above(hundred) {
			return rounded, refusal
		}
		return exact.Of(hundred.Sub(share), hundred, in.places()), nil
	}
	amount, err := cmp.Or(t, "0").Money(in)
	if err != nil || amount.Above(rounded) {
		return rounded, refusal
	}
	return rounded.Sub(amount), nil
}

// Goods adds the lines up by article, in the order of first appearance, and leaves out free lines. Lines of one article
// at several prices get no price.
func (e Entry) Goods() (all []Line) {
	for _, l := range e.Lines {
		i := slices.IndexFunc(all, func(other Line) bool { return other.SKU == l.SKU })
		if i < 0 && l.SKU != "" {
			all = append(all, l)
		} else if i >= 0 {
			sum := &all[i]
			sum.Quantity, sum.Total, sum.Tax, sum.Discount = sum.Quantity.Add(l.Quantity).Short(), sum.Total.Add(l.Total), sum.Tax.Add(l.Tax), sum.Discount.Add(l.Discount)
			sum.FirstTax = sum.FirstTax.Add(l.FirstTax)
			if !sum.Price.Equal(l.Price) {
				sum.Price = money.Amount{}
			}
		}
	}
	return all
}
