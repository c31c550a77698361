package till

import (
	"cmp"

	"comanda/schema/money"
)

// MoveKind is why an article's level has changed.
type MoveKind string

// The kinds of stock movements. Tickets make Sold and Returned, and a person the others.
const (
	Received MoveKind = "received"
	Sold     MoveKind = "sold"
	Returned MoveKind = "returned"
	Counted  MoveKind = "counted"
	Lost     MoveKind = "lost"
)

// Move is one change of an article's level.
type Move struct {
	Seq      int64        `json:"seq"`
	SKU      string       `json:"sku"`
	Kind     MoveKind     `json:"kind"`
	Quantity money.Amount `json:"quantity"` // as it was given; of a count, what was on the shelf
	Change   money.Amount `json:"change"`
	OrderID  string       `json:"order_id,omitempty"`
	Note     string       `json:"note,omitempty"`
	Who      string       `json:"who,omitempty"`
	At       int64        `json:"at"`

	// What a delivery has made the article's cost, without tax, and its price. nil has left it. No cashier reads a movement.
	Cost  *money.Amount `json:"cost,omitempty"`
	Price *money.Amount `json:"price,omitempty"`

	AddsTo int64 `json:"adds_to,omitzero"` // of a further part of a count: the Seq of the first part
	// Corrects is the Seq of the movement whose quantity this one corrects. It has that one's kind, and its Quantity is the
	// difference. Its Change is 0 if a count has put the level right already.
	Corrects int64 `json:"corrects,omitzero"`
}

// StockAction is a person's word on an article's stock.
type StockAction struct {
	ID       string   `json:"id"`
	Kind     MoveKind `json:"kind"` // Received, Counted or Lost
	Quantity Typed    `json:"quantity"`
	// Mark is the mark that the article had when the shelf was counted. What was sold after it comes off the count.
	// nil means that the shelf holds Quantity now.
	Mark *int64 `json:"mark"`
	Note string `json:"note"`

	// Received goods may give the article a new cost and a new price. "" leaves it as it is.
	Cost  Typed `json:"cost"` // of one unit, without tax
	Price Typed `json:"price"`

	// A count may name the Seq of the article's last count in one of these. Both then make one difference in the reports.
	AddsTo   int64 `json:"adds_to,omitzero"`  // Quantity was found in another place
	Replaces int64 `json:"replaces,omitzero"` // that count was wrong

	// IsOpening marks a count with which the keeping of an article's stock begins. It makes no difference in the reports.
	IsOpening bool `json:"-"`
	// IsAlone refuses a count if another was saved after Mark, which its person can't have seen.
	IsAlone bool `json:"-"`
}

// Move checks the act, and returns its movement. That of a count still lacks its change.
func (s StockAction) Move(a Article) (m Move, err error) {
	m = Move{SKU: a.SKU, Kind: s.Kind, AddsTo: s.AddsTo}
	var noted error
	m.Note, noted = plainText("a note", s.Note, mostNote)
	switch s.Kind {
	case Counted:
		m.Quantity, err = s.Quantity.quantity(mostStock)
	case Received:
		m.Quantity, err = s.Quantity.some(mostStock)
		m.Change = m.Quantity
	case Lost:
		m.Quantity, err = s.Quantity.some(mostStock)
		m.Change = m.Quantity.Neg()
	default:
		err = Refuse(BadRequest, string(s.Kind), "", "the kind must be received, counted or lost")
	}
	if err == nil && a.Unit == Piece && perhapsGroup.MatchString(string(s.Quantity)) {
		err = Refuse(BadQuantity, string(s.Quantity), mostStock.String(), "%q may be one piece or a thousand: write the number without a sign for the thousands", s.Quantity)
	}
	if err := cmp.Or(checkID("the id", s.ID), err, noted, a.Unit.fits(a.Name, m.Quantity)); err != nil {
		return m, err
	}
	if s.Kind != Received && s.Cost+s.Price != "" {
		return m, Refuse(BadRequest, string(s.Kind), "", "only received goods take a cost or a price")
	}
	namesCount := s.AddsTo != 0 || s.Replaces != 0
	if namesCount && s.Kind != Counted {
		return m, Refuse(BadRequest, string(s.Kind), "", "only a count takes adds_to or replaces")
	}
	if s.AddsTo != 0 && s.Replaces != 0 {
		return m, Refuse(BadRequest, string(s.Kind), "", "give adds_to or replaces, not both")
	}
	if s.Cost != "" {
		cost, err := s.Cost.Cost(a.Currency)
		if err != nil {
			return m, err
		}
		m.Cost = &cost
	}
	m.Price, err = a.NewPrice(s.Price)
	return m, err
}

// Repeats reports whether a movement says the same as the first one with its id.
func (m Move) Repeats(first Move) bool {
	sameGoods := m.Kind == first.Kind && m.Quantity.Equal(first.Quantity) && m.AddsTo == first.AddsTo
	return sameGoods && SamePrice(m.Cost, first.Cost) && SamePrice(m.Price, first.Price)
}
