package retain

import (
	"encoding/json"
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A restore's differences about a customer's account, and about the acts on it, are erased. Those of the customer's orders lose
// what is personal, as the book does, and go on holding the order: it may yet arrive again.

const (
	// accountOfDifference is the customer whose account a row of comanda_differences is about, or NULL.
	accountOfDifference = `CASE WHEN kind = '` + string(outbox.OfAct) + `' THEN json_extract(known, '$.customer_id')
		WHEN kind = '` + string(outbox.OfLimit) + `' OR item LIKE '` + shop.EntryItem + `%' THEN subject END`

	// $1 lists the customer's spellings, and $2 the orders that this file has.
	sqlDifferencesOfCustomer = `SELECT ` + outbox.DifferenceColumns + ` FROM comanda_differences
	WHERE ` + accountOfDifference + shop.InTexts + `
	OR kind IN ('` + string(outbox.OfDecision) + `', '` + string(outbox.OfSale) + `', '` + string(outbox.OfMovement) + `') AND item NOT LIKE '` + shop.EntryItem + `%'
		AND subject IN (SELECT value FROM json_each($2, '$') UNION ALL SELECT subject FROM comanda_differences
			WHERE kind IN ('` + string(outbox.OfDecision) + `', '` + string(outbox.OfSale) + `') AND json_extract(known, '$.customer_id')` + shop.InTexts + `)`
	sqlSetKnown = `UPDATE comanda_differences SET known = $2 WHERE id = $1`
)

func (tx *Tx) differencesOf(t traces) ([]outbox.Difference, error) {
	return db.Collect(tx.sql, sqlDifferencesOfCustomer, []any{shop.TextList(t.spellings), shop.TextList(t.orders)}, outbox.ScanDifference)
}

func (tx *Tx) forgetDifferences(t traces) error {
	all, err := tx.differencesOf(t)
	if err != nil {
		return err
	}
	for _, d := range all {
		known, isKept := impersonalKnown(d, t.spellings)
		if isKept {
			text, _ := json.Marshal(known) // it was read from JSON
			_, err = tx.sql.Exec(sqlSetKnown, d.ID, string(text))
		} else {
			_, err = outbox.CloseDifference(tx.outboxTx, d.ID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// impersonalKnown returns what stays of a difference. Knowledge that can't be read becomes empty.
func impersonalKnown(d outbox.Difference, spellings []string) (known any, isKept bool) {
	switch d.Kind {
	case outbox.OfDecision:
		decision, _ := shop.KnownOf[shop.KnownDecision](d)
		if slices.Contains(spellings, decision.CustomerID) {
			decision.CustomerID = shop.Forgotten
		}
		return decision, true
	case outbox.OfSale:
		sale, _ := shop.KnownOf[shop.KnownSale](d)
		sale.CustomerID = shop.Forgotten
		return sale, true
	case outbox.OfMovement:
		movement, _ := shop.KnownOf[shop.KnownMovement](d)
		return movement.WithoutReference(), movement.Entry == nil
	}
	return nil, false
}
