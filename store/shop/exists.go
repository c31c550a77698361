package shop

import "comanda/store/outbox"

const sqlExists = `SELECT 1 WHERE EXISTS (SELECT 1 FROM orders) OR EXISTS (SELECT 1 FROM sources) OR EXISTS (SELECT 1 FROM articles)
	OR EXISTS (SELECT 1 FROM customers) OR EXISTS (SELECT 1 FROM boxes) OR EXISTS (SELECT 1 FROM rules)
	OR EXISTS (SELECT 1 FROM targets WHERE mode = 'real' AND name IN ('` + outbox.LedgerRefund + `', '` + outbox.LedgerInventory + `', '` +
	outbox.LedgerRelease + `', '` + outbox.Centre + `'))`

// Exists reports whether the database has anything of a shop, and so is more than an application's outbox.
func Exists(tx *Tx) (bool, error) { return tx.sql.Find(sqlExists, nil, new(int64)) }
