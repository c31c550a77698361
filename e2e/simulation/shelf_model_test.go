//go:build integration

package simulation

import (
	"fmt"
	"slices"
)

// The judge's own account of a shelf from which a web shop and a counter both sell. It follows from what people did, and
// reads neither the program's figures nor the shop's.

const firstStock = 500

// The ways of paying at the web shop.
const (
	byCard     = "stripe"
	onDelivery = "cod"
	onAccount  = "cheque"

	// These plug-ins take no refund through the API.
	byOpenpay = "openpay_cards" // pays the amount of each mere record to the card
	byConekta = "conektacard"   // pays the order's total at any record, also one of 0
	byUnknown = "other_cards"   // pays nothing, which the program can't know
)

var plugIns = []string{byOpenpay, byConekta, byUnknown}

// mayPayOnRecord reports whether the program must leave the record of cash to a person.
func (o *webOrder) mayPayOnRecord() bool { return slices.Contains(plugIns, o.method) }

// paidByPlugIn is what a mere record sends to the customer's card.
func (o *webOrder) paidByPlugIn(r *webRefund) int {
	switch o.method {
	case byOpenpay:
		return r.amount
	case byConekta:
		return o.total()
	}
	return 0
}

// ware is a kind of thing on the shelf.
type ware struct {
	*product
	names   []string // that the lines of orders may have had
	code    string   // of its article, as the cashiers know it
	typed   bool     // its article was typed in by hand, and shares no name with the product
	matched bool     // a person has told the program that the two are one

	atCounter  int // pieces that the counter has sold, less those that it has put back
	lost       int // as counts have found
	outAtCount int // for web orders, at the last count
}

// purchase is an order of the web shop, as the people who handle it know it.
type purchase struct {
	web   *webOrder
	id    string
	items []*bought

	paid      bool
	least     int // the lowest total since it was paid
	most      int // the highest
	promised  int // in the program, to go back through the gateway
	cash      int // has gone back by hand, and was noted in the program
	byButton  int
	offDebt   int
	cancelled bool // at the shop
	calledOff bool // in the program
	trashed   bool
	onHold    bool

	oddlyRefunded bool  // the button has named pieces twice, or a line that the order lacks
	overpaid      *ware // was paid back more often than it was sold
	warned        bool  // of that

	askedToRecord bool // the program has left the record of its cash to a person
	repriced      bool // it was edited after it was paid
	wasCancelled  bool
	retaken       bool // it was reopened after a return, and the shop has taken all of its pieces again
	wasTrashed    bool
	neverAccepted bool // all its money had gone back when the program first heard of it, so no courier has got it
	shaken        bool // a fault has struck while it was in play
	unjudged      bool
	sighted       map[string]bool
	parcel        parcel
	story         []string
}

// bought is one ware of a purchase.
type bought struct {
	ware      *ware
	quantity  int
	returned  int
	restocked int // of returned
	damaged   int // of returned: staff have said in the program that they are not to be restocked
	untold    int // of restocked: the shop has no refund of them, so only a shop that keeps the stock hears of them
}

// counterSale is a sale at the till.
type counterSale struct {
	number string
	ware   *ware
	left   int
}

func (p *purchase) item(w *ware) *bought {
	return firstOf(p.items, func(b *bought) bool { return b.ware == w })
}

func (p *purchase) total() (sum int) {
	for _, b := range p.items {
		sum += b.quantity * b.ware.price
	}
	return sum
}

func (p *purchase) givenBack() int { return p.promised + p.cash + p.byButton }

// mostBeyond is the most that the customer can have paid beyond the goods that they keep.
func (p *purchase) mostBeyond() int {
	beyond := p.most - p.givenBack()
	for _, b := range p.items {
		beyond -= (b.quantity - b.returned) * b.ware.price
	}
	return beyond
}

// goesOn reports whether the customer is still to have the goods.
func (p *purchase) goesOn() bool {
	allBack := p.givenBack()+p.offDebt >= p.total() || (p.paid && p.givenBack() >= p.least)
	return !p.cancelled && !p.calledOff && !p.trashed && !allBack
}

func (p *purchase) hasReturns() bool {
	return slices.ContainsFunc(p.items, func(b *bought) bool { return b.returned > 0 })
}

// debt is what the customer of an order on credit still has to pay.
func (p *purchase) debt() int {
	if p.web.method != onAccount || p.paid || p.cancelled || p.calledOff || p.trashed {
		return 0
	}
	return p.total() - p.offDebt
}

// heard reports whether the program has the order's newest version.
func (p *purchase) heard() bool { return p.web.heardAt.Equal(p.web.changedAt) }

// webOut are the pieces that are off the shelf for web orders. Staff who cancel an order at the shop put all of it back that
// they have not set aside as damaged.
func (s *shelf) webOut(w *ware) (out int) {
	for _, p := range s.purchases {
		b := p.item(w)
		switch {
		case b == nil:
		case p.neverAccepted && !s.shopKeeps: // its goods have never left, whatever the shop's button has restocked
		case p.cancelled:
			out += b.damaged
		default:
			out += b.quantity - b.restocked
		}
	}
	return out
}

// outAtShop is webOut for a shop that does not keep the stock, and so learns only what is done through its orders.
func (s *shelf) outAtShop(w *ware) (out int) {
	for _, p := range s.purchases {
		b, l := p.item(w), p.web.lineOf(w.product)
		switch {
		case l == nil, p.cancelled:
		case p.retaken: // its own mistake, which nobody corrects
			out += l.reduced
		default:
			out += b.quantity - b.restocked + b.untold
		}
	}
	return out
}

// onShelf are the pieces that a person would count.
func (s *shelf) onShelf(w *ware) int {
	return firstStock - s.webOut(w) - w.atCounter - w.lost
}

// missed are the pieces that web orders have taken since the last count under a name that the program can't place yet.
func (s *shelf) missed(w *ware) int {
	if !w.typed || w.matched {
		return 0
	}
	return s.webOut(w) - w.outAtCount
}

// rightAtShop is the figure that the shop must have.
func (s *shelf) rightAtShop(w *ware) int {
	if w.unmanaged {
		return firstStock
	}
	if s.shopKeeps {
		return s.onShelf(w)
	}
	return firstStock - s.outAtShop(w)
}

// rightInProgram is the level that the program must show. It shows none if the shop keeps the stock.
func (s *shelf) rightInProgram(w *ware) string {
	if s.shopKeeps {
		return ""
	}
	return fmt.Sprint(s.onShelf(w) + s.missed(w))
}
