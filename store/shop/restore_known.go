package shop

import (
	"errors"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
)

// These structs are the JSON of outbox.Difference.Known for the shop's kinds. Amounts are decimal text in major units, and
// times are Unix milliseconds.

// KnownDecision is how the replaced file had decided an order, or that it had not.
type KnownDecision struct {
	Standing   book.Standing `json:"standing"` // book.Undecided if it waited for a person, or was Closed
	Cancelled  bool          `json:"cancelled,omitempty"`
	Closed     bool          `json:"closed,omitempty"` // a person had said that nothing is to be done
	CustomerID string        `json:"customer_id"`
	Amount     string        `json:"amount"`
	Currency   string        `json:"currency"`
	At         int64         `json:"at"`
}

// Outcome is the decision as the hold book.OtherDecision names it.
func (d KnownDecision) Outcome() string {
	if d.Cancelled {
		return string(book.Withdrawn)
	}
	if d.Closed {
		return string(book.Closed)
	}
	return string(d.Standing)
}

// WithOutcome is the opposite of Outcome.
func (d KnownDecision) WithOutcome(outcome string) KnownDecision {
	d.Cancelled, d.Closed = outcome == string(book.Withdrawn), outcome == string(book.Closed)
	switch {
	case d.Cancelled:
		d.Standing = book.Accepted
	case d.Closed:
		d.Standing = book.Undecided
	default:
		d.Standing = book.Standing(outcome)
	}
	return d
}

// KnownMovement is money that had moved or was promised according to the replaced file: for an order, or on a customer's account.
type KnownMovement struct {
	Kind     book.Kind     `json:"kind,omitempty"` // "" for an entry of an account
	Teller   book.Teller   `json:"told_by"`
	Source   string        `json:"source,omitempty"`
	Way      book.Way      `json:"way,omitempty"`
	State    book.Progress `json:"state"`
	Amount   string        `json:"amount"` // without a sign; "" if its report had no readable one
	Currency string        `json:"currency"`
	At       int64         `json:"at"` // its own time, or else when the replaced file learnt of it

	// Struck says that a person had struck this record there. That strike is then what was lost.
	Struck bool `json:"struck,omitempty"`
	// ChangedAt is when it was struck or became known to have failed.
	ChangedAt int64 `json:"changed_at,omitempty"`
	// Voucher is the reference that a person typed with it. It may be personal.
	Voucher string `json:"voucher,omitempty"`

	// Promised is set for a return, which has no State and no Names. Its ID is "" unless a person had made it.
	Promised *book.Return `json:"promised,omitempty"`
	// InDoubt says that the refund of that return had been sent, with no outcome.
	InDoubt bool `json:"in_doubt,omitempty"`

	// Its names and its articles, as in book.Movement.
	Key       string      `json:"wire_key,omitempty"`
	GatewayID string      `json:"gateway_id,omitempty"`
	OwnID     string      `json:"own_id,omitempty"`
	Pays      string      `json:"pays,omitempty"`
	Lines     []book.Line `json:"line_items,omitempty"`

	// Names are those of all its reports, as NamesOf gives them. A report with any of them is this money.
	Names []string `json:"names,omitempty"`
	// Equals counts the lost facts of its subject with the same Likeness, itself included.
	Equals int `json:"equals,omitempty"`

	// Entry is set for a payment or a charge on an account. The difference's Subject is then the customer's id.
	Entry *Entry `json:"entry,omitempty"`
}

// CanEnter reports whether EnterAgain takes the movement. The others are only listed.
func (m KnownMovement) CanEnter() bool {
	if m.Entry != nil {
		return m.Entry.Kind != EntryCorrection
	}
	isOnlyTicket := m.Promised != nil && m.Promised.ID == ""
	return m.Source != book.Till && !isOnlyTicket
}

// Likeness is the same for facts that a person could note again by hand, under a new id, in place of each other. It is ""
// for a vendor's report.
func (m KnownMovement) Likeness() string {
	switch {
	case m.Entry != nil:
		return likenessOf(*m.Entry)
	case m.Promised != nil:
		return "return " + m.Promised.Amount.Short().String()
	case m.Teller == book.Person && !m.Struck:
		return "note " + shortNumber(m.Amount)
	}
	return ""
}

func likenessOf(e Entry) string { return e.Kind + " " + shortNumber(e.Amount) + " " + e.Currency }

func shortNumber(text string) string {
	amount, err := money.Parse(text)
	if err != nil {
		return text
	}
	return amount.Short().String()
}

// NamesOf returns the natural keys of a movement within its order. There is at least one.
func NamesOf(m book.Movement) (names []string) {
	teller := string(m.Teller) + " " + m.Source
	if m.Kind == book.Sum {
		return []string{"sum " + teller + " " + m.OwnID + " " + shortNumber(m.Amount)}
	}
	if m.OwnID != "" {
		names = append(names, "id "+teller+" "+m.OwnID)
	}
	if m.Key != "" {
		names = append(names, "key "+m.Key)
	}
	if m.GatewayID != "" {
		names = append(names, gatewayName+m.GatewayID)
	}
	if len(names) == 0 {
		return []string{string(m.Kind) + " " + teller + " " + shortNumber(m.Amount) + " " + Digits(m.At)}
	}
	return names
}

const gatewayName = "gateway "

// IsAmong reports whether some movements of its order tell of this money too.
func (m KnownMovement) IsAmong(movements []book.Movement) bool {
	return slices.ContainsFunc(movements, func(other book.Movement) bool {
		lacksFailure := m.State == book.Failed && other.State != book.Failed
		if other.Kind == book.Payment || lacksFailure {
			return false
		}
		return (m.sharesName(other) && !m.hasLostIDTo(other)) || m.isWithinSum(other)
	})
}

func (m KnownMovement) sharesName(other book.Movement) bool {
	return slices.ContainsFunc(NamesOf(other), func(name string) bool { return slices.Contains(m.Names, name) })
}

// hasLostIDTo reports whether a person has given the id of this refund to one of another amount. Receipt numbers, which
// serve as ids, come again after a restore.
func (m KnownMovement) hasLostIDTo(other book.Movement) bool {
	isNamedByPerson := m.Teller == other.Teller && (m.Teller == book.Person || m.Teller == book.Comanda)
	return isNamedByPerson && m.sharesName(other) && shortNumber(m.Amount) != shortNumber(other.Amount)
}

// isWithinSum reports whether a shop's total of refunds in other is at least the one that the replaced file knew.
func (m KnownMovement) isWithinSum(other book.Movement) bool {
	known, wasSum := totalOf(book.Movement{Kind: m.Kind, OwnID: m.OwnID, Amount: m.Amount})
	total, isSum := totalOf(other)
	return wasSum && isSum && other.Source == m.Source && !known.Above(total)
}

// WithoutReference drops the reference that a person has typed, which may be free words.
func (m KnownMovement) WithoutReference() KnownMovement {
	m.Voucher = ""
	if m.Teller == book.Person && m.GatewayID != "" {
		m.Names = slices.DeleteFunc(slices.Clone(m.Names), func(name string) bool { return name == gatewayName+m.GatewayID })
		m.GatewayID = ""
	}
	return m
}

// EntryItem begins the Item of a difference about an entry of an account. The entry's key follows.
const EntryItem = "entry "

// KnownSale is a sale at the till that the backup lacks. No sender repeats it.
type KnownSale struct {
	CustomerID string `json:"customer_id,omitempty"`
	Amount     string `json:"amount"`
	Currency   string `json:"currency"`
	At         int64  `json:"at"`
}

// KnownLimit is a customer's credit limit in the replaced file. The difference's Item is its currency.
type KnownLimit struct {
	Limit    string `json:"limit"`
	InBackup string `json:"in_backup"` // "" if the backup has none
	Currency string `json:"currency"`
	At       int64  `json:"at,omitempty"`
}

// ErrCannotEnter is wrapped by EnterAgain for a difference that it can't note. The error says why.
var ErrCannotEnter = errors.New("this can't be entered again")
