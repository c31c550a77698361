package shop

import (
	"errors"

	"comanda/schema/book"
)

// These structs are the JSON of outbox.Difference.Known for the shop's kinds. Amounts are decimal text in major units, and
// times are Unix milliseconds.

// KnownDecision is how the replaced file had decided an order.
type KnownDecision struct {
	Standing   book.Standing `json:"standing"` // book.Accepted, book.Refused or book.TakenBack
	Cancelled  bool          `json:"cancelled,omitempty"`
	CustomerID string        `json:"customer_id"`
	Amount     string        `json:"amount"`
	Currency   string        `json:"currency"`
	At         int64         `json:"at"`
}

// KnownMovement is money that had moved according to the replaced file: for an order, or on a customer's account.
type KnownMovement struct {
	Kind     book.Kind     `json:"kind,omitempty"` // "" for an entry of an account
	Teller   book.Teller   `json:"told_by"`
	Source   string        `json:"source,omitempty"`
	Way      book.Way      `json:"way,omitempty"`
	State    book.Progress `json:"state"`
	Amount   string        `json:"amount"` // without a sign; "" if its report had no readable one
	Currency string        `json:"currency"`
	At       int64         `json:"at"` // its own time, or else when the replaced file learnt of it

	// Its names and its articles, as in book.Movement.
	Key       string      `json:"wire_key,omitempty"`
	GatewayID string      `json:"gateway_id,omitempty"`
	OwnID     string      `json:"own_id,omitempty"`
	Pays      string      `json:"pays,omitempty"`
	Lines     []book.Line `json:"line_items,omitempty"`

	// Entry is set for a payment or a charge on an account. The difference's Subject is then the customer's id.
	Entry *Entry `json:"entry,omitempty"`
}

// CanEnter reports whether EnterAgain takes the movement. The others are only listed.
func (m KnownMovement) CanEnter() bool { return m.Source != book.Till }

// KnownSale is a sale at the till that the backup lacks. No sender repeats it.
type KnownSale struct {
	CustomerID string `json:"customer_id,omitempty"`
	Amount     string `json:"amount"`
	Currency   string `json:"currency"`
	At         int64  `json:"at"`
}

// KnownLimit is a customer's credit limit in the replaced file. The difference's Item is its currency.
type KnownLimit struct {
	Limit    string `json:"limit"`     // "" if it had been removed
	InBackup string `json:"in_backup"` // "" if the backup has none
	Currency string `json:"currency"`
}

// ErrCannotEnter is wrapped by EnterAgain for a difference that it can't note. The error says why.
var ErrCannotEnter = errors.New("this can't be entered again")
