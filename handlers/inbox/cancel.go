package inbox

import (
	"maps"
	"slices"

	"comanda/handlers/mapping"
	"comanda/schema/book"
	"comanda/store"
)

// cancel books that the shop has ended an order, or that all its money is back. An undecided sale will not be decided; for
// a decided one the book stops what has not left.
func (r reading) cancel(tx *store.Tx) (err error) {
	if r.result.OrderID, err = r.endedOrder(tx); err != nil {
		return err
	}
	d, report := r.delivery, *r.result.Report
	d.State, d.OrderID, d.Reason, d.Asked = store.DeliveryGone, r.result.OrderID, r.result.Why, r.asked
	d.PaymentID = r.result.Payment
	if first, err := tx.SettleDelivery(d); err != nil || !first {
		return err
	}
	sales, err := r.ended(tx)
	if err != nil {
		return err
	}
	if len(sales) == 0 {
		return tx.Book("", d.Source, report)
	}
	if slices.ContainsFunc(sales, isForgotten) {
		if err := tx.DropBody(d.ID); err != nil {
			return err
		}
	}
	if sales[0].State == "" && d.PaymentID != "" && report.Ends == book.Released { // its order may yet come, under another id
		if err := tx.Book("", d.Source, book.Report{Payments: report.Payments, AllBack: true, Original: report.Original}); err != nil {
			return err
		}
	}
	for _, row := range sales {
		if err := r.noteCollected(tx, &row); err != nil {
			return err
		}
		if err := tx.Book(row.OrderID, d.Source, report); err != nil {
			return err
		}
		if err := r.endWaiting(tx, row); err != nil {
			return err
		}
		if err := r.outline(tx, row); err != nil {
			return err
		}
	}
	return nil
}

// outline gives a book to a sale of which only the end is known.
func (r reading) outline(tx *store.Tx, row store.Sale) error {
	if len(row.Sale) > 0 {
		return nil
	}
	refs := map[string]string{"payment": r.result.Payment}
	if r.result.Refs != nil {
		maps.Copy(refs, *r.result.Refs)
	}
	return tx.OutlineSale(row.OrderID, r.result.Collected, r.result.Currency, refs)
}

// noteCollected books the money of an order that was collected and ended between two of its messages.
func (r reading) noteCollected(tx *store.Tx, row *store.Sale) error {
	sale, unreadable := mapping.Read(row.Sale)
	if r.result.Collected == nil || unreadable != nil || !sale.Collect || r.result.Currency != sale.Order.Currency {
		return nil
	}
	payment := r.result.Payment
	if payment == "" && r.result.Refs != nil { // a cancellation names it only among the order's ids
		payment = (*r.result.Refs)["payment"]
	}
	paidBy, err := tx.OrdersPaidBy(payment)
	if err != nil {
		return err
	}
	if payment != "" && row.PaymentID == nil && len(paidBy) == 0 { // the gateway's news find the order by it
		refs := map[string]string{"payment": payment}
		maps.Copy(refs, sale.Refs)
		row.PaymentID, sale.Refs = &payment, refs
	}
	sale.Collect = false
	row.Sale = sale.JSON()
	if err := tx.PutSale(*row); err != nil {
		return err
	}
	return tx.Remark(row.OrderID, book.Remark{Says: book.Collected, Amount: *r.result.Collected})
}

// endedOrder is the id of the order that has ended. A vendor may cancel under a reference of its own, so a sale of this
// source that has the payment comes first.
func (r reading) endedOrder(tx *store.Tx) (string, error) {
	paidBy, err := tx.OrdersPaidBy(r.result.Payment)
	if err != nil || slices.Contains(paidBy, r.result.OrderID) {
		return r.result.OrderID, err
	}
	for _, id := range paidBy {
		if row, known, err := tx.Sale(id); err != nil || (known && row.Source == r.delivery.Source) {
			return id, err
		}
	}
	return r.result.OrderID, nil
}

// ended lists the sales under the delivery's order id that it ends. News about one payment touches that payment alone.
func (r reading) ended(tx *store.Tx) (all []store.Sale, err error) {
	id, payment := r.result.OrderID, r.result.Payment
	for n, known := 1, true; known; n++ {
		var row store.Sale
		if row, known, err = tx.Sale(idAgain(id, n)); err != nil {
			return nil, err
		} else if known {
			all = append(all, row)
		}
	}
	if len(all) == 0 {
		row := store.Sale{OrderID: id, Source: r.delivery.Source, CameBy: r.delivery.CameBy}
		if payment != "" && r.result.Report.Ends == "" {
			row.PaymentID = &payment
		}
		return []store.Sale{row}, nil
	}
	if payment == "" {
		return all, nil
	}
	names, err := tx.PaymentNames(payment)
	if i := slices.IndexFunc(all, func(s store.Sale) bool { return s.PaymentID != nil && slices.Contains(names, *s.PaymentID) }); i >= 0 {
		return all[i : i+1], err
	}
	if all[0].PaymentID == nil || r.result.Report.Ends != "" || hasRecords(*r.result.Report) {
		return all[:1], err
	}
	return nil, err
}

// hasRecords reports whether a shop lists refunds of its order, whichever payment it names by now.
func hasRecords(r book.Report) bool {
	return slices.ContainsFunc(r.Movements, func(m book.Movement) bool { return m.Teller == book.Shop && m.Kind == book.Refunded })
}

func (r reading) endWaiting(tx *store.Tx, row store.Sale) error {
	if _, decided, err := tx.Order(row.OrderID); err != nil || decided || (row.State != "" && row.State != store.SaleHeld) {
		return err
	}
	row.State, row.Cause, row.DeliveryID = store.SaleGone, r.result.Why, max(row.DeliveryID, r.delivery.ID)
	if err := tx.PutSale(row); err != nil {
		return err
	}
	return tx.SettleHeld(row.OrderID, store.DeliveryGone, "cancelled before it was decided")
}
