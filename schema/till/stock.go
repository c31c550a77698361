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
}

// StockAct is a person's word on an article's stock.
type StockAct struct {
	ID       string   `json:"id"`
	Kind     MoveKind `json:"kind"` // Received, Counted or Lost
	Quantity Typed    `json:"quantity"`
	// Mark is the mark that the article had when the shelf was counted. What was sold after it comes off the count.
	// nil means that the shelf holds Quantity now.
	Mark *int64 `json:"mark"`
	Note string `json:"note"`
}

// Move checks the act, and returns its movement. That of a count still lacks its change.
func (s StockAct) Move(a Article) (m Move, err error) {
	m = Move{SKU: a.SKU, Kind: s.Kind}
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
	return m, cmp.Or(checkID("the id", s.ID), err, noted, a.Unit.fits(a.Name, m.Quantity))
}
