package inbox

import (
	"maps"
	"slices"

	"comanda/handlers/shop/order"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// matchStored returns the stored sale of this order, and changes s to agree with it: its order's id, its payment's id and
// the SKUs under which its articles are known.
func (s *sale) matchStored(tx *outbox.Tx) (row shop.Sale, known bool, err error) {
	row, known, err = s.findByPayment(tx)
	if err != nil {
		return shop.Sale{}, false, err
	}
	if !known {
		return row, false, nil
	}
	s.weighPayment(row)
	if s.last != nil && s.last.delivery != row.DeliveryID { // another server has followed a version meanwhile
		s.last = nil
	}
	if before, readable := storedSale(row); readable {
		s.keepSKUs(before)
	}
	return row, true, nil
}

// findByPayment finds the sale that has this order's id and payment. An order whose id comes back with another payment gets
// an id of its own, "shop/1001~2", which is then in s.Order.OrderID.
func (s *sale) findByPayment(tx *outbox.Tx) (shop.Sale, bool, error) {
	id := s.Order.OrderID
	var first shop.Sale
	for n := 1; ; n++ {
		s.Order.OrderID = idAgain(id, n)
		row, known, err := shop.In(tx).Sale(s.Order.OrderID)
		if err != nil {
			return shop.Sale{}, false, err
		}
		if !known {
			break
		}
		if !otherPayment(row.PaymentID, s.payment()) {
			return row, true, nil
		}
		names, err := shop.In(tx).PaymentNames(*row.PaymentID)
		if err != nil {
			return shop.Sale{}, false, err
		}
		if slices.ContainsFunc(names, s.namesPayment) {
			s.keepPayment(row)
			return row, true, nil
		}
		if n == 1 {
			first = row
		}
	}
	// No sale has this payment. It is the first one all the same if the shop has only changed the payment's id there.
	paidAtSameMoment := first.PaidAt != nil && *first.PaidAt == s.PaidAt.UnixMilli()
	switch {
	case paidAtSameMoment && listsRefunds(*s.result.Report): // some plug-ins overwrite that id with a refund's
		s.namesRefund = true
	case s.madeWith(first): // staff can correct it
		s.corrected = s.Refs["payment"]
	default:
		return shop.Sale{}, false, nil
	}
	s.Order.OrderID = id
	s.keepPayment(first)
	return first, true, nil
}

// madeWith reports whether a sale is the same order of the vendor, made at the same moment. A gateway's own ids are
// never corrected: there a second one is a second payment, however soon it came.
func (s *sale) madeWith(row shop.Sale) bool {
	vendor := s.source.Preset
	sourceIsGateway := vendor != "" && vendor == s.Refs["gateway"]
	if sourceIsGateway {
		return false
	}
	if len(row.Sale) == 0 || s.CreatedAt.IsZero() || s.Refs["order"] == "" {
		return false
	}
	before, readable := storedSale(row)
	if !readable {
		return false
	}
	return before.CreatedAt.Equal(s.CreatedAt) && before.Refs["order"] == s.Refs["order"]
}

func (s *sale) namesPayment(name string) bool {
	return name == s.Refs["payment"] || slices.Contains(s.result.Report.Payments, name)
}

// keepPayment gives the sale the name of its payment that the file knows.
func (s *sale) keepPayment(row shop.Sale) {
	s.Refs = maps.Clone(s.Refs)
	s.Refs["payment"] = *row.PaymentID
}

// idAgain is the id under which comanda keeps the nth order that a shop gave one id. A long one loses its end, since an id
// has at most 100 characters.
func idAgain(id string, n int) string {
	if n == 1 {
		return id
	}
	return order.Numbered(id, n)
}

// otherPayment reports whether both payments are named and differ.
func otherPayment(a, b *string) bool { return a != nil && b != nil && *a != *b }
