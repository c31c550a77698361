package console

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/bojanz/currency"

	"comanda/handlers/acts"
	"comanda/handlers/triage"
	"comanda/store"
)

// calm are the causes that are not urgent: the orders came before the source's go-live.
var calm = []string{"trial", "before go-live"}

// causeSheet is the orders that wait for a person for one cause.
type causeSheet struct {
	store.HeldCause
	Calm bool
	Sums []currency.Amount
	Part bool // Sums cover only the newest acts.MostAtOnce orders
}

// readCauses lists why orders wait for a person, the urgent causes first.
func readCauses(tx *store.Tx) ([]causeSheet, error) {
	held, err := tx.HeldCauses()
	all := make([]causeSheet, len(held))
	for i, h := range held {
		all[i] = causeSheet{HeldCause: h, Calm: slices.Contains(calm, h.Cause)}
	}
	slices.SortStableFunc(all, func(a, b causeSheet) int { return cmp.Compare(rank(a.Calm), rank(b.Calm)) })
	return all, err
}

func rank(calm bool) int {
	if calm {
		return 1
	}
	return 0
}

// readSums adds up the amounts of a cause's orders.
func (s *causeSheet) readSums(tx *store.Tx) error {
	sales, err := tx.HeldSales(s.Cause, 0, acts.MostAtOnce)
	for _, row := range sales {
		one := newMappedSale(row)
		s.Sums = triage.AddTo(s.Sums, one.Left, one.Currency)
	}
	s.Part = s.N > int64(len(sales))
	return err
}

// urgent returns the causes that are not calm.
func urgent(all []causeSheet) []causeSheet {
	return slices.DeleteFunc(slices.Clone(all), func(s causeSheet) bool { return s.Calm })
}

// waitingSheet is the orders that wait for a person: all causes, or the orders of one.
type waitingSheet struct {
	Causes []causeSheet
	Cause  *causeSheet // nil for all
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
func (c *Console) waiting(v *visit) error {
	var s waitingSheet
	cause := v.QueryParam("cause")
	first, err := before(v)
	if err != nil {
		return err
	}
	err = v.view(func(tx *store.Tx) (err error) {
		if s.Causes, err = readCauses(tx); err != nil {
			return err
		}
		for i := range s.Causes {
			one := &s.Causes[i]
			if cause != "" && one.Cause != cause {
				continue
			}
			if err := one.readSums(tx); err != nil {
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
	return v.show(http.StatusOK, "waiting", sheet{Live: first == 0, Every: 30, Body: &s})
}

func (s *waitingSheet) readOrders(tx *store.Tx, first int64) error {
	sales, err := tx.HeldSales(s.Cause.Cause, first, pageRows+1)
	if err != nil {
		return err
	}
	if len(sales) > pageRows {
		sales = sales[:pageRows]
		s.Older = sales[pageRows-1].Seq
	}
	s.Orders, err = store.Map(tx, sales, func(row store.Sale) (one heldOrder, err error) {
		one.mappedSale = newMappedSale(row)
		if one.SamePaid, err = samePaid(tx, row); err == nil && one.Read != nil {
			one.Customer, err = labelOf(tx, one.Read.Order.CustomerID, row.Buyer)
		}
		return one, err
	})
	return err
}

// samePaid lists the other orders that name an order's payment.
func samePaid(tx *store.Tx, row store.Sale) (others []*mappedSale, err error) {
	if row.PaymentID == nil {
		return nil, nil
	}
	all, err := tx.SalesPaidBy(*row.PaymentID)
	for _, other := range all {
		if other.OrderID != row.OrderID {
			others = append(others, newMappedSale(other))
		}
	}
	return others, err
}
