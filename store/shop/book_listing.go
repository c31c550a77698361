package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/store/outbox"
)

// BookListing books the rows that a target lists for a ticket. A row that names a payment counts only under a known name
// of the ticket's: a mock server, or a list whose filter is misspelt, shows the refunds of other payments.
func (tx *Tx) BookListing(o outbox.Outgoing, target string, rows []book.Report) error {
	payment := o.Refs()["payment"]
	var known []string
	if payment != "" {
		var err error
		if known, err = tx.PaymentNames(payment); err != nil {
			return err
		}
	}
	// The ticket's own row comes last, so that the book sees which refunds were made while it was in doubt.
	others := ofPayment(rows, known)
	var own book.Report
	if i := slices.IndexFunc(others.Movements, func(m book.Movement) bool { return m.Key != "" && m.Key == o.Key }); i >= 0 {
		own = book.Report{Movements: []book.Movement{others.Movements[i]}, Payments: others.Payments}
		others.Movements = slices.Delete(others.Movements, i, i+1)
	}
	for _, r := range []book.Report{others, own} {
		if len(r.Movements) == 0 {
			continue
		}
		if err := tx.Book(o.AggregateID, target, r); err != nil {
			return err
		}
	}
	return nil
}

// ofPayment makes one report of the rows that belong to the payment with these names.
func ofPayment(rows []book.Report, known []string) (r book.Report) {
	for _, row := range rows {
		namesPayment := len(row.Payments) > 0
		namesOurs := slices.ContainsFunc(row.Payments, func(name string) bool { return slices.Contains(known, name) })
		if namesPayment && !namesOurs {
			continue
		}
		for _, m := range row.Movements {
			if len(known) > 0 && (m.Teller == book.Gateway || namesPayment) {
				r.Payments = append(r.Payments, known[0])
				r.Payments = append(r.Payments, row.Payments...)
			}
			r.Movements = append(r.Movements, m)
		}
	}
	slices.Sort(r.Payments)
	r.Payments = slices.Compact(r.Payments)
	return r
}
