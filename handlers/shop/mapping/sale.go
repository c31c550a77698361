package mapping

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"comanda/handlers/shop/order"
	"comanda/schema/money"
)

// Sale is an order as a mapping gave it: the order itself and the further facts needed to decide it and to give it back.
// Only Buyer holds personal data beside ids, and JSON leaves it out.
type Sale struct {
	Order     *order.Order        // ids with the sender's prefix; EventID is "" when the vendor has none; it may have no lines
	Guest     bool                // no customer at the vendor: CustomerID is NAME/guest-ORDER, a customer of its own
	Collect   bool                // it counts as paid, and its money is still to be collected
	OnHold    bool                // nothing of it is to be sent for now
	NoStreet  bool                // it is to be shipped, and the vendor gave no street
	PaidAt    time.Time           // UTC; zero when not given
	CreatedAt time.Time           // UTC; zero when not given
	GivenBack money.Amount        // the sum of the vendor's refunds that count; Result.Report has them one by one
	Refs      map[string]string   // payment, order, location …; nil when there are none
	LineRefs  []map[string]string // by line of Order; nil for lines without any
	NetLines  bool                // the vendor has taken the refunded articles out of the lines
	Number    string              // as the shop and its customer call the order: "#1003"; "" when not given
	Shipping  order.Sold          // the way of shipping and its price
	Buyer     Buyer
	Given     []GivenLine // it is not stored

	// For a sale that is known already. They are not stored.
	CustomerInferred bool         // the vendor's order names no customer, so another one is no contradiction
	FormerAmount     money.Amount // as an earlier version of the mapping read it; zero when not given
	FormerUnpaid     bool         // an earlier version of the mapping read it as unpaid
	PresumedPaid     bool         // the shop has dated a payment by itself, and has no record of one
}

// guestID is the customer of an order without one. A long order id gives way to its hash.
func guestID(orderID string, from order.Sender) string {
	id := from.Prefix + "guest-" + strings.TrimPrefix(orderID, from.Prefix)
	if utf8.RuneCountInString(id) > 100 {
		return fmt.Sprintf("%sguest-%x", from.Prefix, sha256.Sum256([]byte(orderID)))
	}
	return id
}

// stored is a sale in JSON: comanda's own format of an order, and the rest beside it.
type stored struct {
	EventID    string            `json:"event_id,omitempty"`
	OrderID    string            `json:"order_id"`
	CustomerID string            `json:"customer_id"`
	Guest      bool              `json:"guest,omitempty"`
	Amount     string            `json:"amount"`
	Currency   string            `json:"currency"`
	Unpaid     bool              `json:"unpaid,omitempty"`
	Collect    bool              `json:"collect,omitempty"`
	Deposit    string            `json:"deposit,omitempty"`
	GivenBack  string            `json:"given_back,omitempty"`
	PaidAt     time.Time         `json:"paid_at,omitzero"`
	CreatedAt  time.Time         `json:"created_at,omitzero"`
	Refs       map[string]string `json:"refs,omitempty"`
	Lines      []storedLine      `json:"line_items"`
	Number     string            `json:"number,omitempty"`
	Shipping   order.Sold        `json:"shipping,omitzero"`
	NetLines   bool              `json:"line_items_net,omitempty"`
	OnHold     bool              `json:"on_hold,omitempty"`
	NoStreet   bool              `json:"no_street,omitempty"`
}

type storedLine struct {
	SKU      string            `json:"sku"`
	Quantity json.Number       `json:"quantity"`
	Refs     map[string]string `json:"refs,omitempty"`
	order.Sold
}

// JSON returns the sale as the store keeps it. One sale always gives the same bytes.
func (s *Sale) JSON() []byte {
	o := s.Order
	form := stored{EventID: o.EventID, OrderID: o.OrderID, CustomerID: o.CustomerID, Guest: s.Guest, Amount: o.Amount.String(), Currency: o.Currency,
		Unpaid: o.Unpaid, Collect: s.Collect, PaidAt: s.PaidAt.UTC(), CreatedAt: s.CreatedAt.UTC(), Refs: s.Refs, Lines: make([]storedLine, len(o.Lines)),
		Number: s.Number, Shipping: s.Shipping, NetLines: s.NetLines, OnHold: s.OnHold, NoStreet: s.NoStreet}
	if !o.Deposit.IsZero() {
		form.Deposit = o.Deposit.String()
	}
	if !s.GivenBack.IsZero() {
		form.GivenBack = s.GivenBack.String()
	}
	for i, l := range o.Lines {
		form.Lines[i] = storedLine{SKU: l.SKU, Quantity: json.Number(l.Amount()), Sold: l.Sold}
		if i < len(s.LineRefs) {
			form.Lines[i].Refs = s.LineRefs[i]
		}
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(form); err != nil {
		panic(err) // texts, numbers that were read, and times of this era
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// Read is the way back from JSON.
func Read(text []byte) (*Sale, error) {
	var form stored
	if err := json.Unmarshal(text, &form); err != nil {
		return nil, fmt.Errorf("read a stored order: %w", err)
	}
	o := &order.Order{EventID: form.EventID, OrderID: form.OrderID, CustomerID: form.CustomerID, Currency: form.Currency, Unpaid: form.Unpaid, RawLines: len(form.Lines)}
	s := &Sale{Order: o, Guest: form.Guest, Collect: form.Collect, PaidAt: form.PaidAt, CreatedAt: form.CreatedAt, Refs: form.Refs,
		Number: form.Number, Shipping: form.Shipping, NetLines: form.NetLines, OnHold: form.OnHold, NoStreet: form.NoStreet}
	var err error
	if o.Amount, err = order.ParseAmount(form.Amount, form.Currency); err != nil {
		return nil, fmt.Errorf("read a stored order: amount %w", err)
	}
	if form.Deposit != "" {
		if o.Deposit, err = order.ParseAmount(form.Deposit, form.Currency); err != nil {
			return nil, fmt.Errorf("read a stored order: deposit %w", err)
		}
	}
	if form.GivenBack != "" {
		if s.GivenBack, err = order.ParseAmount(form.GivenBack, form.Currency); err != nil {
			return nil, fmt.Errorf("read a stored order: given_back %w", err)
		}
	}
	for _, l := range form.Lines {
		line := order.Line{SKU: l.SKU, Sold: l.Sold}
		if line.Quantity, line.Part, err = order.ParseQuantity(l.Quantity.String()); err != nil {
			return nil, fmt.Errorf("read a stored order: quantity of %s %w", l.SKU, err)
		}
		o.Lines, s.LineRefs = append(o.Lines, line), append(s.LineRefs, l.Refs)
	}
	return s, nil
}
