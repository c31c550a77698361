package orders

import (
	"net/http"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// ShownBody is the most bytes shown of a delivery's body, and of its lookup's answer.
const ShownBody = 64 << 10

// deliverySheet is one raw delivery and the order mapped from it.
type deliverySheet struct {
	shop.Delivery
	Sale *mappedSale // nil if the delivery holds no order

	AddsTickets bool // its source is no shop
}

// mappedSale is an order of a shop's own system as people read it.
type mappedSale struct {
	shop.Sale
	Read     *mapping.Sale // nil if no readable order is stored
	Left     string        // the amount that a refund would give back
	Currency string
}

func NewMappedSale(row shop.Sale) *mappedSale {
	s := &mappedSale{Sale: row}
	if read, err := mapping.Read(row.Sale); err == nil { // an order that was cancelled before it arrived has no content
		left := triage.Sale{Sale: read}.Left()
		s.Read, s.Left, s.Currency = read, left.Amount.String(), left.Currency
	}
	return s
}

func (c *Pages) delivery(v *page.Visit) error {
	id, err := strconv.ParseInt(v.ID(), 10, 64)
	if err != nil {
		return outbox.ErrNotFound
	}
	var s deliverySheet
	err = v.View(func(tx *outbox.Tx) (err error) {
		s.Delivery, err = shop.In(tx).Delivery(id)
		if err != nil {
			return err
		}
		if s.OrderID == "" {
			_, isShop, err := shop.In(tx).Source(s.Source)
			s.AddsTickets = !isShop
			return err
		}
		row, known, err := shop.In(tx).Sale(s.OrderID)
		if known {
			s.Sale = NewMappedSale(row)
		}
		return err
	})
	if err != nil {
		return err
	}
	view := newDeliveryView(v.Lang, s)
	return v.Show(http.StatusOK, "delivery", page.Sheet{Live: true, Every: 30, Title: view.Title, Body: view})
}
