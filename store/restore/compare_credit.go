package restore

import (
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const (
	sqlReplacedEntries = `SELECT ` + shop.EntryColumns + ` FROM credit_entries WHERE kind IN ('` + shop.EntryPayment + `', '` + shop.EntryCharge + `', '` + shop.EntryCorrection + `')
	AND customer_id <> '` + shop.Forgotten + `' ORDER BY seq`
	sqlRestoredEntries = `SELECT entry_key FROM credit_entries WHERE entry_key` + shop.InTexts
)

// compareAccounts finds the payments, charges and corrections that a person has noted since the backup. An order's own
// entries follow from that order.
func (c *comparison) compareAccounts() error {
	var lost []shop.Entry
	err := inPages(c, sqlReplacedEntries, shop.ScanEntry, func(page []shop.Entry) error {
		restored, err := setOf(c.tx.sql.Each, sqlRestoredEntries, listOf(page, func(e shop.Entry) string { return e.Key }))
		if err != nil {
			return err
		}
		for _, e := range page {
			isNoted := e.NotedID() != "" || e.Kind == shop.EntryCorrection
			if isNoted && !restored[e.Key] {
				lost = append(lost, e)
			}
		}
		return nil
	})
	// A payment that was both noted and taken back since the backup has changed nothing.
	paid, takenBack := map[string]bool{}, map[string]bool{}
	for _, e := range lost {
		if e.Kind == shop.EntryPayment {
			paid[e.NotedID()] = true
		} else if e.TakesBack != "" {
			takenBack[e.TakesBack] = true
		}
	}
	for _, e := range lost {
		wasSlip := paid[e.TakesBack] || (e.Kind == shop.EntryPayment && takenBack[e.NotedID()])
		if wasSlip {
			continue
		}
		c.addKnown(outbox.OfMovement, e.CustomerID, shop.EntryItem+e.Key, shop.KnownMovement{Teller: book.Person, State: book.Done,
			Amount: strings.TrimPrefix(e.Amount, "-"), Currency: e.Currency, At: e.At, Entry: &e})
	}
	return err
}

const (
	sqlReplacedLimits = `SELECT customer_id, currency, limit_amount, updated_at FROM credit_limits`
	sqlRestoredLimits = sqlReplacedLimits + ` WHERE customer_id` + shop.InTexts
)

type creditLimit struct {
	customerID string
	shop.KnownLimit
}

func scanLimit(scan func(...any) error, l *creditLimit) error {
	return scan(&l.customerID, &l.Currency, &l.Limit, &l.At)
}

// compareLimits finds the credit limits that were set since the backup. Only forgetting a customer removes one.
func (c *comparison) compareLimits() error {
	return inPages(c, sqlReplacedLimits, scanLimit, func(page []creditLimit) error {
		rows, err := db.Collect(c.tx.sql, sqlRestoredLimits, listOf(page, func(l creditLimit) string { return l.customerID }), scanLimit)
		if err != nil {
			return err
		}
		restored := map[[2]string]string{}
		for _, l := range rows {
			restored[[2]string{l.customerID, l.Currency}] = l.Limit
		}
		for _, l := range page {
			l.InBackup = restored[[2]string{l.customerID, l.Currency}]
			if l.InBackup != l.Limit {
				c.addKnown(outbox.OfLimit, l.customerID, l.Currency, l.KnownLimit)
			}
		}
		return nil
	})
}
