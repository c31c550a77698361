package views

const sqlAnythingOfAShop = `SELECT 1 WHERE EXISTS (SELECT 1 FROM accounts) OR EXISTS (SELECT 1 FROM orders) OR EXISTS (SELECT 1 FROM outbox)
	OR EXISTS (SELECT 1 FROM pruned_orders) OR EXISTS (SELECT 1 FROM pruned_tickets) OR EXISTS (SELECT 1 FROM pruned_keys)
	OR EXISTS (SELECT 1 FROM customers) OR EXISTS (SELECT 1 FROM credit_limits) OR EXISTS (SELECT 1 FROM credit_entries)
	OR EXISTS (SELECT 1 FROM articles) OR EXISTS (SELECT 1 FROM boxes) OR EXISTS (SELECT 1 FROM sources)
	OR EXISTS (SELECT 1 FROM targets WHERE mode = 'real')`

// IsEmptyShop reports whether the database has no account, order, ticket, customer, article, box, source or real target.
// Pruned orders and tickets count.
func (tx *Tx) IsEmptyShop() (bool, error) {
	found, err := tx.sql.Find(sqlAnythingOfAShop, nil, new(int64))
	return !found && err == nil, err
}
