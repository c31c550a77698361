package inbox

import (
	"maps"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

// cancel books that the shop has ended an order, or that all its money is back. An undecided sale will not be decided; for
// a decided one the book stops what has not left.
func (r reading) cancel(tx *outbox.Tx) error {
	orderID, err := r.endedOrder(tx)
	if err != nil {
		return err
	}
	d := r.delivery
	d.State = shop.DeliveryGone
	d.Reason = r.result.Why
	d.OrderID = orderID
	d.PaymentID = r.result.Payment
	d.Asked = r.asked
	first, err := shop.In(tx).SettleDelivery(d)
	if err != nil {
		return err
	}
	if !first {
		return nil
	}
	sales, err := r.endedSales(tx, orderID)
	if err != nil {
		return err
	}
	report := *r.result.Report
	if len(sales) == 0 { // it is about a payment that none of the order's sales has
		return shop.In(tx).Book("", d.Source, report)
	}
	if slices.ContainsFunc(sales, isForgotten) {
		if err := retain.In(tx).DropBody(d.ID); err != nil {
			return err
		}
	}
	// The order may yet come under another id, so the payment itself is marked as given back.
	saleIsUnknown := sales[0].State == ""
	paymentIsReleased := d.PaymentID != "" && report.Ends == book.Released
	if saleIsUnknown && paymentIsReleased {
		if err := shop.In(tx).Book("", d.Source, book.Report{Payments: report.Payments, AllBack: true, Original: report.Original}); err != nil {
			return err
		}
	}
	for _, row := range sales {
		if err := r.endSale(tx, row); err != nil {
			return err
		}
	}
	return nil
}

// endSale books the end of one sale.
func (r reading) endSale(tx *outbox.Tx, row shop.Sale) error {
	if r.isUndoneBy(row) {
		return shop.In(tx).Book(row.OrderID, r.delivery.Source, lateReport(*r.result.Report))
	}
	endsAgain, err := r.endsAgain(tx, row)
	if err != nil {
		return err
	}
	if err := r.inferReopening(tx, row); err != nil {
		return err
	}
	if err := r.noteCollected(tx, &row); err != nil {
		return err
	}
	if err := r.bookEnd(tx, row); err != nil {
		return err
	}
	if endsAgain {
		if err := shop.In(tx).DateSale(row.OrderID, r.result.Report.At); err != nil {
			return err
		}
	}
	if err := r.endWaiting(tx, row); err != nil {
		return err
	}
	return r.outline(tx, row)
}

// inferReopening reinstates an order whose new end shows that its last one was undone. No other version follows to say so,
// and the reports would go on counting it as cancelled. Either the order leaves the trash as refunded, or it goes into
// the trash with pieces out that its cancellation had restocked.
func (r reading) inferReopening(tx *outbox.Tx, row shop.Sale) error {
	report := r.result.Report
	refunded := report.Ends == ""
	trashedWithPieces := report.Trashed && hasPiecesOut(report.Out)
	if !refunded && !trashedWithPieces {
		return nil
	}
	if row.State != shop.SaleDecided || report.At <= row.AsOf {
		return nil
	}
	cancelled, err := shop.In(tx).CancelledBefore(row.OrderID, report.At)
	if err != nil {
		return err
	}
	if !cancelled {
		return nil
	}
	statement, err := shop.In(tx).Statement(row.OrderID)
	if err != nil {
		return err
	}
	leftTrash := refunded && statement.Trashed // a cancelled order stays so when it is refunded
	tookPiecesAgain := trashedWithPieces && statement.ShopsStock().None
	if !leftTrash && !tookPiecesAgain {
		return nil
	}
	return shop.In(tx).Remark(row.OrderID, book.Remark{Says: book.Reinstated, With: report.At})
}

// hasPiecesOut reports whether a shop says that an order has pieces out of its stock. Without any count, all are out.
func hasPiecesOut(out *book.StockOut) bool {
	if out == nil || out.None {
		return false
	}
	return len(out.Counted) == 0 || slices.ContainsFunc(out.Counted, func(l book.Line) bool { return !l.Quantity.IsZero() })
}

// endsAgain reports whether the delivery cancels a decided order that has stood cancelled since before. The book keeps only
// the first cancellation, so the sale must get this one's time: the message of a reopening between the two may still come.
func (r reading) endsAgain(tx *outbox.Tx, row shop.Sale) (bool, error) {
	report := r.result.Report
	if row.State != shop.SaleDecided || report.Ends != book.Cancelled {
		return false, nil
	}
	return shop.In(tx).CancelledBefore(row.OrderID, report.At)
}

// outline gives a book to a sale of which only the end is known.
func (r reading) outline(tx *outbox.Tx, row shop.Sale) error {
	if len(row.Sale) > 0 {
		return nil
	}
	refs := map[string]string{"payment": r.result.Payment}
	maps.Copy(refs, r.result.Refs)
	return shop.In(tx).OutlineSale(row.OrderID, r.result.Collected, r.result.Currency, refs)
}

// noteCollected books the money of an order that was collected and ended between two of its messages.
func (r reading) noteCollected(tx *outbox.Tx, row *shop.Sale) error {
	if r.result.Collected == nil {
		return nil
	}
	payment := r.result.Payment
	if payment == "" { // a cancellation names it only among the order's ids
		payment = r.result.Refs["payment"]
	}
	return bookCollected(tx, row, *r.result.Collected, r.result.Currency, payment)
}

// bookCollected books what a sale's end says that the shop had got, if the sale is still to be collected.
func bookCollected(tx *outbox.Tx, row *shop.Sale, paid money.Amount, currency, payment string) error {
	sale, readable := storedSale(*row)
	if !readable {
		return nil
	}
	if !sale.Collect || currency != sale.Order.Currency {
		return nil
	}
	paidBy, err := shop.In(tx).OrdersPaidBy(payment)
	if err != nil {
		return err
	}
	paysForAnother := slices.ContainsFunc(paidBy, func(orderID string) bool { return orderID != row.OrderID })
	if payment != "" && !paysForAnother && row.PaymentID == nil { // the gateway's news find the order by it
		refs := map[string]string{"payment": payment}
		maps.Copy(refs, sale.Refs)
		sale.Refs = refs
		row.PaymentID = &payment
	}
	sale.Collect = false
	row.Sale = sale.JSON()
	if err := shop.In(tx).PutSale(*row); err != nil {
		return err
	}
	return shop.In(tx).Remark(row.OrderID, book.Remark{Says: book.Collected, Amount: paid})
}

// endedOrder is the id of the order that has ended. A vendor may cancel under a reference of its own, so a sale of this
// source that has the payment comes first.
func (r reading) endedOrder(tx *outbox.Tx) (string, error) {
	paidBy, err := shop.In(tx).OrdersPaidBy(r.result.Payment)
	if err != nil {
		return "", err
	}
	if slices.Contains(paidBy, r.result.OrderID) {
		return r.result.OrderID, nil
	}
	for _, id := range paidBy {
		row, known, err := shop.In(tx).Sale(id)
		if err != nil {
			return "", err
		}
		if known && row.Source == r.delivery.Source {
			return id, nil
		}
	}
	return r.result.OrderID, nil
}

// endedSales lists the sales under an order's id that the delivery ends. News about one payment touches that payment alone.
// For an unknown order it returns a new row without a state, so that the end is known when the order comes.
func (r reading) endedSales(tx *outbox.Tx, orderID string) ([]shop.Sale, error) {
	all, err := salesUnder(tx, orderID)
	if err != nil {
		return nil, err
	}
	payment := r.result.Payment
	endsOrder := r.result.Report.Ends != ""
	if len(all) == 0 {
		row := shop.Sale{OrderID: orderID, Source: r.delivery.Source, CameBy: r.delivery.CameBy}
		if payment != "" && !endsOrder {
			row.PaymentID = &payment
		}
		return []shop.Sale{row}, nil
	}
	if payment == "" {
		return all, nil
	}
	names, err := shop.In(tx).PaymentNames(payment)
	if err != nil {
		return nil, err
	}
	for _, row := range all {
		if row.PaymentID != nil && slices.Contains(names, *row.PaymentID) {
			return []shop.Sale{row}, nil
		}
	}
	// No sale has this payment. The first is meant all the same if it names none, or if the message is about the order itself.
	aboutOrder := endsOrder || listsRefunds(*r.result.Report)
	if all[0].PaymentID == nil || aboutOrder {
		return all[:1], nil
	}
	return nil, nil
}

// salesUnder lists the sales to which a shop has given one id, oldest first. See findByPayment.
func salesUnder(tx *outbox.Tx, orderID string) ([]shop.Sale, error) {
	var all []shop.Sale
	for n := 1; ; n++ {
		row, known, err := shop.In(tx).Sale(idAgain(orderID, n))
		if err != nil {
			return nil, err
		}
		if !known {
			return all, nil
		}
		all = append(all, row)
	}
}

// listsRefunds reports whether a shop lists refunds of its order, whichever payment it names by now.
func listsRefunds(r book.Report) bool {
	return slices.ContainsFunc(r.Movements, func(m book.Movement) bool { return m.Teller == book.Shop && m.Kind == book.Refunded })
}

// endWaiting keeps an undecided sale from being decided. One that is gone already, or that a person has closed, stays so.
func (r reading) endWaiting(tx *outbox.Tx, row shop.Sale) error {
	_, decided, err := shop.In(tx).Order(row.OrderID)
	if err != nil {
		return err
	}
	waits := row.State == "" || row.State == shop.SaleHeld
	if row.State == shop.SaleGone && r.result.Report.Ends == book.Cancelled { // a reopening before this end may still come
		return shop.In(tx).DateSale(row.OrderID, r.result.Report.At)
	}
	if decided || !waits {
		return nil
	}
	row.State = shop.SaleGone
	row.Cause = r.result.Why
	row.DeliveryID = max(row.DeliveryID, r.delivery.ID)
	if r.result.Report.Ends == book.Cancelled {
		row.AsOf = r.result.Report.At
	}
	if err := shop.In(tx).PutSale(row); err != nil {
		return err
	}
	return shop.In(tx).SettleHeld(row.OrderID, shop.DeliveryGone, "cancelled before it was decided")
}
