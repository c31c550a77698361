package shop

import (
	"encoding/json"
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
)

// Proposal is the amount of a return as the order's prices give it.
type Proposal struct {
	Goods    money.Amount `json:"goods"`    // for the articles, after discounts and with tax
	Shipping money.Amount `json:"shipping"` // 0 unless it was asked for
	// ShippingLeft is the shipping that could go back too. It is 0 unless the return takes the order's last articles.
	ShippingLeft money.Amount `json:"shipping_left"`
}

// Amount is what the return gives back.
func (p Proposal) Amount() money.Amount { return p.Goods.Add(p.Shipping) }

// prices is what an order's customer has paid for its articles and its shipping.
type prices struct {
	lines    map[string]money.Amount // by SKU; a line that has no price is missing
	listed   money.Amount            // their sum
	shipping money.Amount
}

// Shipping is the way of shipping and its price as one more line, whose fields are "" if the shop did not say.
func (s Sale) Shipping() SoldLine {
	var told struct{ Shipping SoldLine }
	_ = json.Unmarshal(s.Sale, &told) // a sale of which only the end is known has no content
	told.Shipping.Quantity = "1"
	return told.Shipping
}

func (tx *Tx) pricesOf(b *OrderBook) (prices, error) {
	p := prices{lines: map[string]money.Amount{}}
	lines, err := tx.soldLines(b)
	if err != nil {
		return p, err
	}
	for _, l := range lines {
		if total, known := l.Worth(b.Amount.Places()); known {
			p.lines[l.SKU] = total
			p.listed = p.listed.Add(total)
		}
	}
	sale, _, err := tx.Sale(b.OrderID)
	if err != nil {
		return p, err
	}
	shipping, _ := sale.Shipping().Worth(b.Amount.Places())
	p.shipping = money.Min(shipping, b.Amount)
	return p, nil
}

// worth is the price of some further articles, beyond those that have come back. A discount on the whole order is spread
// over its lines.
func (p prices) worth(b *OrderBook, further map[string]money.Amount) money.Amount {
	var before, part money.Amount
	places := b.Amount.Places()
	for _, a := range b.Articles {
		if a.Quantity.IsZero() { // the shop has taken it out
			continue
		}
		before = before.Add(p.lines[a.SKU].Of(a.Back, a.Quantity, places))
		part = part.Add(p.lines[a.SKU].Share(a.Back, further[a.SKU], a.Quantity, places))
	}
	if paid := b.Worth().Less(p.shipping); p.listed.Above(paid) {
		return paid.Share(before, part, p.listed, places)
	}
	return part
}

// propose reckons the amount of a return that names none. It is never more than most, which the order has left. Of the shipping only
// so much is left as remains beside the articles that have not come back.
func (tx *Tx) propose(b *OrderBook, typed []PartLine, shipping bool, most money.Amount) (*Proposal, error) {
	lines, err := tx.planLines(b, typed, false)
	if err != nil {
		return nil, err
	}
	p, err := tx.pricesOf(b)
	if err != nil {
		return nil, err
	}
	chosen := map[string]money.Amount{}
	for _, l := range lines {
		if _, priced := p.lines[l.SKU]; !priced {
			return nil, &PartRefusal{Code: "amount", SKU: l.SKU, Invalid: true, Why: fmt.Sprintf("the order does not say what %q cost: give the amount that goes back", l.SKU)}
		}
		chosen[l.SKU] = l.Quantity
	}
	left := map[string]money.Amount{}
	for _, a := range b.Articles {
		left[a.SKU] = a.Left
	}
	zero := money.Amount{}.Like(b.Amount)
	r := &Proposal{Goods: money.Min(p.worth(b, chosen), most).Like(b.Amount), Shipping: zero, ShippingLeft: zero}
	shippingLeft := money.Min(p.shipping, most.Less(p.worth(b, left))).Like(b.Amount)
	keepsSome := slices.ContainsFunc(b.Articles, func(a book.Article) bool { return a.Left.Above(chosen[a.SKU]) })
	if shipping {
		r.Shipping = shippingLeft
	} else if !keepsSome {
		r.ShippingLeft = shippingLeft
	}
	if r.Amount().IsZero() {
		return nil, &PartRefusal{Code: "no_price", Why: "by the order's prices nothing is left to give back for this: give an amount if money is to go back"}
	}
	return r, nil
}

// proposes reports whether a part leaves its amount to the order's prices.
func (n NewPart) proposes() bool { return n.Amount == "" && (len(n.Lines) > 0 || n.Shipping) }

// price fills in the amount of a part that proposes it. The proposal is nil for any other part.
func (tx *Tx) price(b *OrderBook, n *NewPart) (*Proposal, error) {
	if !n.proposes() {
		if n.Shipping {
			return nil, &PartRefusal{Code: "shipping", Invalid: true, Why: "shipping is added to a proposed amount: leave out the amount, or include the shipping in it"}
		}
		return nil, nil
	}
	if err := b.mayPromise(money.Amount{}); err != nil {
		return nil, err
	}
	most, err := tx.leftForPart(b, *n)
	if err != nil {
		return nil, err
	}
	p, err := tx.propose(b, n.Lines, n.Shipping, most)
	if err != nil {
		return nil, err
	}
	n.Amount = p.Amount().String()
	return p, nil
}
