package inbox

import (
	"slices"

	"comanda/handlers/shop/mapping"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Each message about an order is a version of it, and the newest one counts. Vendors deliver late, twice and out of order,
// so that goes by the shop's own time. Only where it gives none, or the same, does the order of arrival tell. Two webhooks of
// one second may come in reverse, but the shop's list shows how the order stands, so that has the last word.

// isOnlyVersion reports whether the delivery counts only for an order that is decided, as one that is on hold does.
func (r reading) isOnlyVersion() bool {
	return r.result.Kind == mapping.Skip && r.result.Sale != nil
}

// skipVersion settles such a delivery for an order that is not decided. It names its order, so that it is read again after
// the decision. That of an unknown order from before the go-live does not: it would pass for proof that the order was
// still unpaid (see seenUnpaid), and a hold says nothing of that.
func (s *sale) skipVersion(tx *outbox.Tx, known bool) error {
	source, _, err := shop.In(tx).Source(s.source.Name)
	if err != nil {
		return err
	}
	if !known && s.paidAt().UnixMilli() < decidesFrom(source) {
		return s.reading.settle(tx)
	}
	_, err = s.settled(tx, shop.DeliverySkipped, s.result.Why)
	return err
}

// isOvertakenBy reports whether a stored sale is a newer version than the delivery. A later delivery can overtake one that
// waits for something, or is set aside.
func (r reading) isOvertakenBy(row shop.Sale) bool {
	at := r.result.Report.At
	cameLater := row.DeliveryID > r.delivery.ID
	switch {
	case at == 0, row.AsOf == 0, at == row.AsOf:
		return cameLater
	case row.State == shop.SaleGone: // its end may have had no time
		return cameLater || at < row.AsOf
	}
	return at < row.AsOf
}

// isUndoneBy reports whether a cancellation is older than a version in which the order goes on.
func (r reading) isUndoneBy(row shop.Sale) bool {
	report := r.result.Report
	return report.Ends == book.Cancelled && report.At != 0 && report.At < row.AsOf && row.State != shop.SaleGone
}

// reopens reports whether the delivery is newer than the cancellation under which its order stands.
func (s *sale) reopens(tx *outbox.Tx) (bool, error) {
	orderID, at := s.Order.OrderID, s.result.Report.At
	if s.delivery.CameBy != shop.ByPull || at == 0 {
		return shop.In(tx).CancelledBefore(orderID, at)
	}
	cancelledByThen, err := shop.In(tx).CancelledBefore(orderID, at+1)
	if err != nil {
		return false, err
	}
	isNotKeptYet := s.delivery.ID == 0
	if !cancelledByThen || isNotKeptYet {
		return cancelledByThen, nil
	}
	last, err := shop.In(tx).LastDelivery(orderID)
	if err != nil {
		return false, err
	}
	if last <= s.delivery.ID {
		return true, nil
	}
	return shop.In(tx).CancelledBefore(orderID, at)
}

// lateReport is what an outdated version still tells: the money that has moved, and not how the order stands.
func lateReport(r book.Report) book.Report {
	r.Total, r.Ends, r.Trashed, r.Out = nil, "", false, nil
	if r.Dispute != nil && r.Dispute.State == book.Pending { // the newer version has said whether it is still open
		r.Dispute = nil
	}
	return r
}

// dateVersion notes the time of a version that changes nothing. The shop may have made and undone a change before it, whose
// message is still to come.
func (s *sale) dateVersion(tx *outbox.Tx, row shop.Sale) error {
	if s.result.Report.At <= row.AsOf {
		return nil
	}
	return shop.In(tx).DateSale(row.OrderID, s.result.Report.At)
}

// bookVersion tells the book of an edit and of a hold.
func (s *sale) bookVersion(tx *outbox.Tx, c change) error {
	at := s.result.Report.At
	if c.repriced || slices.Contains(c.differs, "line_items") {
		if err := shop.In(tx).Remark(s.Order.OrderID, book.EditedTo(bookLines(s.Order.Lines), s.NetLines, at)); err != nil {
			return err
		}
	}
	if !c.hold {
		return nil
	}
	says := book.OffHold
	if s.OnHold {
		says = book.OnHold
	}
	return shop.In(tx).Remark(s.Order.OrderID, book.Remark{Says: says, With: at})
}
