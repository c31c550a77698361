package views

import (
	"comanda/schema/money"
	"comanda/store/db"
)

// Balance is what a customer owes in one currency.
type Balance struct {
	CustomerID string
	Currency   string
	Owes       money.Amount
}

// A balance of 0 has no row.
const sqlBalances = `SELECT customer_id, currency, balance FROM credit_balances WHERE substr(balance, 1, 1) <> '-' LIMIT $1`

// Balances lists up to limit debts, in no order. Unlike Debtors it reads no history.
func (tx *Tx) Balances(limit int) ([]Balance, error) {
	return db.Collect(tx.sql, sqlBalances, []any{limit}, func(scan func(...any) error, b *Balance) error {
		var text string
		if err := scan(&b.CustomerID, &b.Currency, &text); err != nil {
			return err
		}
		b.Owes, _ = money.Parse(text) // a spoilt balance counts as 0, so that it hides no page; the doctor reports it
		return nil
	})
}
