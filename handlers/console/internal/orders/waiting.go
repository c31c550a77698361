package orders

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/bojanz/currency"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// calm are the causes that are not urgent: the orders came before the source's go-live.
var calm = []string{"trial", "before go-live"}

// CauseSheet is the orders that wait for a person for one cause.
type CauseSheet struct {
	shop.HeldCause
	Calm bool
	Sums []currency.Amount
	Part bool // Sums cover only the newest acts.MostAtOnce orders
}

// ReadCauses lists why orders wait for a person, the urgent causes first.
func ReadCauses(tx *outbox.Tx) ([]CauseSheet, error) {
	held, err := shop.In(tx).HeldCauses()
	all := make([]CauseSheet, len(held))
	for i, h := range held {
		all[i] = CauseSheet{HeldCause: h, Calm: slices.Contains(calm, h.Cause)}
	}
	slices.SortStableFunc(all, func(a, b CauseSheet) int { return cmp.Compare(Rank(a.Calm), Rank(b.Calm)) })
	return all, err
}

func Rank(calm bool) int {
	if calm {
		return 1
	}
	return 0
}

// ReadSums adds up the amounts of a cause's orders.
func (s *CauseSheet) ReadSums(tx *outbox.Tx) error {
	sales, err := shop.In(tx).HeldSales(s.Cause, 0, acts.MostAtOnce)
	for _, row := range sales {
		one := NewMappedSale(row)
		s.Sums = triage.AddTo(s.Sums, one.Left, one.Currency)
	}
	s.Part = s.N > int64(len(sales))
	return err
}

// Urgent returns the causes that are not calm.
func Urgent(all []CauseSheet) []CauseSheet {
	return slices.DeleteFunc(slices.Clone(all), func(s CauseSheet) bool { return s.Calm })
}

// waitingSheet is the orders that wait for a person: all causes, or the orders of one.
type waitingSheet struct {
	Causes []CauseSheet
	Cause  *CauseSheet // nil for all
	Orders []heldOrder
	Older  int64 // the seq below which the next page begins; 0 on the last one
}

// heldOrder is an order that waits, with those that name the same payment.
type heldOrder struct {
	*mappedSale
	Customer string
	SamePaid []*mappedSale
}

// waiting is GET /waiting, with cause= the orders of that one.
func (c *Pages) waiting(v *page.Visit) error {
	var s waitingSheet
	cause := v.QueryParam("cause")
	first, err := page.Before(v)
	if err != nil {
		return err
	}
	err = v.View(func(tx *outbox.Tx) (err error) {
		if s.Causes, err = ReadCauses(tx); err != nil {
			return err
		}
		for i := range s.Causes {
			one := &s.Causes[i]
			if cause != "" && one.Cause != cause {
				continue
			}
			if err := one.ReadSums(tx); err != nil {
				return err
			}
			if cause != "" {
				s.Cause = one
			}
		}
		if s.Cause == nil {
			return nil
		}
		return s.readOrders(tx, first)
	})
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "waiting", page.Sheet{Live: first == 0, Every: 30, Body: newWaitingView(v, s)})
}

func (s *waitingSheet) readOrders(tx *outbox.Tx, first int64) error {
	sales, err := shop.In(tx).HeldSales(s.Cause.Cause, first, page.PageRows+1)
	if err != nil {
		return err
	}
	if len(sales) > page.PageRows {
		sales = sales[:page.PageRows]
		s.Older = sales[page.PageRows-1].Seq
	}
	s.Orders, err = outbox.Map(tx, sales, func(row shop.Sale) (one heldOrder, err error) {
		one.mappedSale = NewMappedSale(row)
		if one.SamePaid, err = samePaid(tx, row); err == nil && one.Read != nil {
			one.Customer, err = page.LabelOf(tx, one.Read.Order.CustomerID, row.Buyer)
		}
		return one, err
	})
	return err
}

// samePaid lists the other orders that name an order's payment.
func samePaid(tx *outbox.Tx, row shop.Sale) (others []*mappedSale, err error) {
	if row.PaymentID == nil {
		return nil, nil
	}
	all, err := shop.In(tx).SalesPaidBy(*row.PaymentID)
	for _, other := range all {
		if other.OrderID != row.OrderID {
			others = append(others, NewMappedSale(other))
		}
	}
	return others, err
}
