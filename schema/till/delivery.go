package till

import (
	"slices"
	"strconv"
)

// Goods asks for a delivery to be received at a till. It takes no cost and no price: a cashier may learn no cost, and one
// that she typed would change the profit of every later sale.
type Goods struct {
	Request
	Lines []GoodsLine `json:"line_items"`
	Note  string      `json:"note"` // such as the supplier, and the number of the supplier's paper
}

// GoodsLine is a quantity of an article that has arrived.
type GoodsLine struct {
	SKU      string `json:"sku"`
	Quantity Typed  `json:"quantity"`
}

// Digest is the same for requests that ask for the same delivery.
func (g Goods) Digest() string {
	g.Request = g.canonical()
	g.Lines = slices.Clone(g.Lines)
	for i, l := range g.Lines {
		g.Lines[i].Quantity = l.Quantity.canonical()
	}
	return digestOf(g)
}

// Begin begins the entry of a delivery, which still lacks its lines.
func (g Goods) Begin(c Currency) (Entry, error) {
	if len(g.Lines) == 0 || len(g.Lines) > MostLines {
		return Entry{}, Refuse(BadLines, "", strconv.Itoa(MostLines), "a delivery has 1 to %d lines", MostLines)
	}
	e, err := g.Entry(Delivery, c)
	if err != nil {
		return e, err
	}
	e.Note, err = plainText("a note", g.Note, mostNote)
	return e, err
}
