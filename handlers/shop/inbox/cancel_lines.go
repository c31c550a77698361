package inbox

import (
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The message of an order's end may be the first that tells of an edit or of a new SKU. No later version need follow it, so
// its lines count as those of any version do.

// bookEnd books the report of an end, with its articles under the SKUs that the order knows, and an edit that came before it.
func (r reading) bookEnd(tx *outbox.Tx, row shop.Sale) error {
	report := *r.result.Report
	stored, readable := storedSale(row)
	if r.result.LastLines == nil || !readable {
		return shop.In(tx).Book(row.OrderID, r.delivery.Source, report)
	}
	last, lastOrder := *r.result.LastLines, *r.result.LastLines.Order // copies, since the transaction may run again
	last.Order = &lastOrder
	s := &sale{Sale: triage.Sale{Sale: &last}, reading: r}
	s.keepSKUs(stored)
	report.Movements, report.Out = s.withKnownSKUs(report.Movements), s.outWithKnownSKUs(report.Out)
	if err := shop.In(tx).Book(row.OrderID, r.delivery.Source, report); err != nil {
		return err
	}
	isNewer := report.At > row.AsOf
	if row.State != shop.SaleDecided || !isNewer || sameLines(stored.Order, s.Order) {
		return nil
	}
	return s.followLastEdit(tx, row, stored)
}

// followLastEdit gives a decided sale the lines and the total with which it has ended. They are not compared under two
// mappings.
func (s *sale) followLastEdit(tx *outbox.Tx, row shop.Sale, stored *mapping.Sale) error {
	source, _, err := shop.In(tx).Source(row.Source)
	if err != nil {
		return err
	}
	if source.MappedAt >= row.FirstAt {
		return nil
	}
	if isForgotten(row) {
		s.forgetCustomer()
	}
	stored.Order.Lines, stored.LineRefs = s.Order.Lines, s.LineRefs
	row.Sale, row.AsOf = stored.JSON(), s.result.Report.At
	if err := shop.In(tx).PutSale(row); err != nil {
		return err
	}
	hasTotal := !s.Order.Amount.IsZero() && s.Order.Currency == stored.Order.Currency
	if hasTotal {
		if err := shop.In(tx).Book(row.OrderID, row.Source, book.Report{Total: &s.Order.Amount, At: row.AsOf}); err != nil {
			return err
		}
	}
	return shop.In(tx).Remark(row.OrderID, book.EditedTo(bookLines(s.Order.Lines), false, row.AsOf))
}
