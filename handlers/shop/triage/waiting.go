package triage

import (
	"cmp"
	"errors"
	"slices"

	"comanda/handlers/shop/mapping"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// NoticeCause has Waiting list only decided orders with a notice.
const NoticeCause = "notice"

// Held is an order that waits for a person, or a decided one with a notice for one.
type Held struct {
	shop.Sale
	Amount      string     `json:"amount"`       // the amount that a refund would give back
	Currency    string     `json:"currency"`     // ISO 4217
	SamePayment []SamePaid `json:"same_payment"` // the other orders that name its payment
}

// SamePaid is another order with the same payment.
type SamePaid struct {
	OrderID string `json:"order_id"`
	Source  string `json:"source"`
	State   string `json:"state"`
}

// Waiting lists held orders and decided ones with a notice, newest first, below the given seq; 0 means all. An empty cause
// stands for any.
func Waiting(tx *outbox.Tx, cause string, before int64, limit int) ([]Held, error) {
	var sales, notices []shop.Sale
	var err error
	if cause != NoticeCause {
		if sales, err = shop.In(tx).HeldSales(cause, before, limit); err != nil {
			return nil, err
		}
	}
	if cause == "" || cause == NoticeCause {
		if notices, err = shop.In(tx).Notices(before, limit); err != nil {
			return nil, err
		}
	}
	if cause == "" { // a held order with a notice is among the held ones already
		notices = slices.DeleteFunc(notices, func(s shop.Sale) bool { return s.State == shop.SaleHeld })
	}
	sales = append(sales, notices...)
	slices.SortFunc(sales, func(a, b shop.Sale) int { return cmp.Compare(b.Seq, a.Seq) })
	return outbox.Map(tx, sales[:min(len(sales), limit)], func(row shop.Sale) (Held, error) { return heldOf(tx, row) })
}

func heldOf(tx *outbox.Tx, row shop.Sale) (Held, error) {
	h := Held{Sale: row, SamePayment: []SamePaid{}}
	if err := h.readAmount(tx); err != nil {
		return h, err
	}
	if row.PaymentID == nil {
		return h, nil
	}
	paid, err := shop.In(tx).SalesPaidBy(*row.PaymentID)
	if err != nil {
		return h, err
	}
	for _, other := range paid {
		if other.OrderID != row.OrderID {
			h.SamePayment = append(h.SamePayment, SamePaid{other.OrderID, other.Source, other.State})
		}
	}
	return h, nil
}

// readAmount finds what a refund would give back. Rows that another client wrote wrong are no error, since one such order
// must not hide the others.
func (h *Held) readAmount(tx *outbox.Tx) error {
	told, err := mapping.Read(h.Sale.Sale)
	if err != nil { // no mapping has made it, as with an order in comanda's own format
		h.readAmountFromBook(tx)
		return nil
	}
	s := Sale{Sale: told}
	s.Order.OrderID = h.OrderID
	if _, err := s.CountShopRefunds(tx); err != nil && !errors.Is(err, shop.ErrUnreadable) {
		return err
	}
	h.Sale.Sale = s.JSON()
	h.Amount, h.Currency = s.Left().Amount.String(), s.Order.Currency
	return nil
}

// readAmountFromBook leaves the amount empty if the book can't tell it.
func (h *Held) readAmountFromBook(tx *outbox.Tx) {
	st, err := shop.In(tx).Statement(h.OrderID)
	if err != nil {
		return
	}
	h.Amount, h.Currency = st.Left.String(), st.Currency
}
