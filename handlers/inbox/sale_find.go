package inbox

import (
	"maps"
	"slices"
	"strings"

	"comanda/handlers/mapping"
	"comanda/handlers/order"
	"comanda/store"
)

// find is the sale of this order as it stands. Its articles keep the SKUs under which they are known.
func (s *sale) find(tx *store.Tx) (row store.Sale, known bool, err error) {
	row, known, err = s.findByPayment(tx)
	if known && s.HasAliases() {
		if before, err := mapping.Read(row.Sale); err == nil {
			s.KeepSKUs(before.Order.Lines)
		}
	}
	return row, known, err
}

// findByPayment gives an order whose id comes back with another payment an id of its own, "shop/1001~2". It is the same sale
// if it has refunds and was paid at the same moment, since some plug-ins overwrite the payment's id with a refund's. So it
// is if the shop made it at the same moment: staff can correct that id.
func (s *sale) findByPayment(tx *store.Tx) (row store.Sale, known bool, err error) {
	id := s.Order.OrderID
	var first store.Sale
	for n := 2; ; n++ {
		if row, known, err = tx.Sale(s.Order.OrderID); err != nil || (known && !otherPayment(row.PaymentID, s.payment())) {
			return row, known, err
		}
		if !known {
			break
		}
		if names, err := tx.PaymentNames(*row.PaymentID); err != nil || slices.ContainsFunc(names, s.namesPayment) {
			s.keepPayment(row)
			return row, true, err
		}
		if n == 2 {
			first = row
		}
		s.Order.OrderID = idAgain(id, n)
	}
	switch {
	case first.PaidAt != nil && *first.PaidAt == s.PaidAt.UnixMilli() && hasRecords(*s.result.Report):
		s.renamed = true
	case s.madeWith(first):
		s.corrected = s.Refs["payment"]
	default:
		return row, false, nil
	}
	s.Order.OrderID = id
	s.keepPayment(first)
	return first, true, nil
}

// madeWith reports whether a sale is the same order of the vendor, made at the same moment. A gateway's own ids are
// never corrected: there a second one is a second payment, however soon it came.
func (s *sale) madeWith(row store.Sale) bool {
	if vendor, _, _ := strings.Cut(s.source.Preset, "@"); vendor != "" && vendor == s.Refs["gateway"] {
		return false
	}
	if len(row.Sale) == 0 || s.CreatedAt.IsZero() || s.Refs["order"] == "" {
		return false
	}
	before, err := mapping.Read(row.Sale)
	return err == nil && before.CreatedAt.Equal(s.CreatedAt) && before.Refs["order"] == s.Refs["order"]
}

func (s *sale) namesPayment(name string) bool {
	return name == s.Refs["payment"] || slices.Contains(s.result.Report.Payments, name)
}

// keepPayment gives the sale the name of its payment that the file knows.
func (s *sale) keepPayment(row store.Sale) {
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
