package model

import (
	"fmt"

	"comanda/schema/book"
	"comanda/schema/money"
)

// An order that is refunded by line has one coffee, and teas for the rest of its total. Two teas cost as much as the coffee.
const (
	coffee      = "COFFEE"
	tea         = "TEA"
	unknownSKU  = "GONE" // no article of the order
	coffeePrice = 300
	teaPrice    = 150
)

// goods are the pieces that a return or a payout is for. The zero value names none.
type goods struct {
	sku    string
	pieces int
}

func (g goods) lines() []book.Line {
	if g.sku == "" {
		return nil
	}
	return []book.Line{{SKU: g.sku, Quantity: amountOf(g.pieces)}}
}

func (g goods) String() string {
	if g.sku == "" {
		return ""
	}
	return fmt.Sprintf(" (%d %s)", g.pieces, g.sku)
}

func (g goods) isOfOrder() bool { return g.sku == coffee || g.sku == tea }

// lineTotal is what all pieces of an article have cost.
func (w *world) lineTotal(sku string) int {
	if sku == coffee {
		return coffeePrice
	}
	return w.total - coffeePrice
}

func (w *world) sellArticles() {
	w.facts.Order.Lines = append(goods{coffee, 1}.lines(), goods{tea, w.lineTotal(tea) / teaPrice}.lines()...)
	w.facts.Order.LineTotals = map[string]money.Amount{coffee: amountOf(coffeePrice), tea: amountOf(w.lineTotal(tea))}
}

// goodsFor finds pieces for an amount that no return and no payout has taken yet. Half the coffee's price names it whole.
func (w *world) goodsFor(amount int) goods {
	if !w.byLine {
		return goods{}
	}
	hasRoom := func(sku string) bool {
		taken := w.sum(func(p *payout) bool { return p.pays == nil && p.goods.sku == sku })
		for _, r := range w.promises {
			if r.goods.sku == sku {
				taken += r.amount
			}
		}
		return taken+amount <= w.lineTotal(sku)
	}
	switch {
	case hasRoom(coffee):
		return goods{coffee, 1}
	case hasRoom(tea):
		return goods{tea, amount / teaPrice}
	}
	return goods{}
}

// refundAgain has a colleague pay for articles that have been paid back already.
func (w *world) refundAgain(s step) bool {
	earlier := pick(w.payouts, s.which, func(p *payout) bool { return p.goods.isOfOrder() && p.stands() })
	if earlier == nil {
		return false
	}
	s.recorded = true
	return w.payByHand(s, earlier.amount, nil, earlier.goods)
}

// recordedGoods are those that a payout's record names. A plug-in's copy has no lines.
func (w *world) recordedGoods(p *payout) goods {
	if p.way == inCash || w.madeByShop(p) {
		return p.goods
	}
	return goods{}
}
