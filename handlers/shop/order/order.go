package order

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"

	"comanda/schema/money"
)

// Order is one decoded and checked order. Decode makes it; code that builds one keeps to the same rules, above all one
// line per SKU.
type Order struct {
	EventID    string // 1 to 100 code points, as CheckID wants them; so OrderID and CustomerID
	OrderID    string
	CustomerID string
	Amount     money.Amount // the order's total
	Currency   string       // ISO 4217, upper case
	Lines      []Line       // one per SKU, quantities summed, in order of the SKU's first appearance
	Unpaid     bool         // all of the amount but Deposit is on credit, and is never refunded in money
	Deposit    money.Amount // of an unpaid order: the part that is paid, less than Amount
	RawLines   int          // lines as they were sent, before summing: 1 to 1,000; 0 too for an order that a mapping made

	// Decode alone fills these. They are no part of the digest.
	Refs          string // the JSON of refs, unchecked; "" without any
	SharedPayment bool   // other orders may name its payment too
}

// Rest is the amount less the deposit. The credit check weighs it, and an unpaid order owes it.
func (o *Order) Rest() money.Amount { return o.Amount.Less(o.Deposit) }

// Forgotten stands for a customer whose id was erased. It differs from no customer.
const Forgotten = "(forgotten)"

// Sender holds the rules for the ids of one sender.
type Sender struct {
	Prefix   string   // stands before its event and order ids, "shop2/"; "" leaves them as they are
	Reserved []string // prefixes of others: an id that begins with one would be theirs
}

// Decode reads one order from the body of a webhook. The order shares no
// memory with body. The error, if any, is a *Problem.
func Decode(body []byte) (*Order, error) { return DecodeFrom(body, Sender{}) }

// DecodeFrom is Decode for a sender with ids of its own: the event's and the
// order's come with its prefix, and the bound on their length is for both
// together.
func DecodeFrom(body []byte, from Sender) (*Order, error) {
	// One copy makes every key and every unescaped text a substring.
	s := scanner{src: string(body), keys: make([]string, 0, linearKeys)}
	if p := s.document(); p != nil {
		return nil, p
	}
	if s.doubtful != nil {
		return nil, s.doubtful
	}
	c := checker{src: s.src, from: from}
	o := c.order(&s.found)
	if c.total > 0 {
		return nil, invalidOrder(c.faults, c.total)
	}
	return o, nil
}

// The digest's versions open it, so that another form never meets an old digest by accident. Quantities with decimals
// have a form of their own: the digests of all other orders are in released files.
const (
	digestVersion = "comanda order 1"
	digestOfParts = "comanda order 2"
)

// Digest returns the SHA-256 of the order's content: its id, customer, amount and deposit by value, currency and quantity per
// SKU. The event id, Unpaid, the order of lines and the spelling of the body are not in it. Two events with one id carry the
// same order exactly when their digests are equal.
func (o *Order) Digest() [sha256.Size]byte {
	form := make([]byte, 0, 512)
	hasParts := slices.ContainsFunc(o.Lines, func(l Line) bool { return l.part() != "" })
	if hasParts {
		form = appendText(form, digestOfParts)
	} else {
		form = appendText(form, digestVersion)
	}
	form = appendText(form, o.OrderID)
	form = appendText(form, o.CustomerID)
	form = appendText(form, o.Amount.Short().String())
	form = appendText(form, o.Currency)
	form = binary.BigEndian.AppendUint64(form, uint64(len(o.Lines)))
	for _, line := range bySKU(o.Lines) {
		form = appendText(form, line.SKU)
		form = binary.BigEndian.AppendUint64(form, uint64(line.Quantity))
		if hasParts {
			form = appendText(form, line.part())
		}
	}
	if !o.Deposit.IsZero() { // last, so that orders without one keep their released digests
		form = appendText(form, o.Deposit.Short().String())
	}
	return sha256.Sum256(form)
}

// appendText writes the length before the text: no two lists of texts then
// give the same bytes, whatever the texts hold.
func appendText(form []byte, text string) []byte {
	form = binary.BigEndian.AppendUint64(form, uint64(len(text)))
	return append(form, text...)
}

// bySKU returns a copy of lines sorted by the bytes of the SKU.
func bySKU(lines []Line) []Line {
	lines = slices.Clone(lines)
	slices.SortFunc(lines, func(a, b Line) int { return strings.Compare(a.SKU, b.SKU) })
	return lines
}

// Differs names the fields in which b differs from a, in this order: "customer_id", "amount" (by value), "currency",
// "line_items" (quantity per SKU, whatever the order of lines), and "deposit" if both are unpaid. It returns nil when b says
// the same.
func Differs(a, b *Order) []string {
	var names []string
	if a.CustomerID != b.CustomerID && a.CustomerID != Forgotten {
		names = append(names, "customer_id")
	}
	if a.Amount.Cmp(b.Amount) != 0 {
		names = append(names, "amount")
	}
	if a.Currency != b.Currency {
		names = append(names, "currency")
	}
	if !slices.EqualFunc(bySKU(a.Lines), bySKU(b.Lines), Line.same) {
		names = append(names, "line_items")
	}
	if a.Unpaid && b.Unpaid && !a.Deposit.Equal(b.Deposit) {
		names = append(names, "deposit")
	}
	return names
}
