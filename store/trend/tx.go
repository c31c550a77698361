// Package trend keeps the counts and durations of each effect's requests and each workflow's runs, and notices a spike of
// rejections or rollbacks.
//
// A delivery only appends to the table samples. RollUp later moves those rows into trends in one transaction, so any number of
// processes count each sample once. A send that a crash cuts off has no end, and is not counted.
//
// Retention goes by the number of rows and not by their age, so a wrong clock deletes no history.
package trend

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// Tx is this layer's side of one transaction.
type Tx struct {
	outbox *outbox.Tx
	sql    *db.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx { return &Tx{outbox: tx, sql: outbox.SQL(tx)} }
