package store

import "fmt"

const sqlOpenBalance = `SELECT balance || ' ' || currency FROM credit_balances WHERE customer_id = $1 LIMIT 1`

// checkBalance keeps a customer who owes money, or is owed some.
func (tx *Tx) checkBalance(customer string) error {
	var balance string
	open, err := tx.find(sqlOpenBalance, []any{customer}, &balance)
	if open {
		return fmt.Errorf("%w: the account has a balance of %s: bring it to 0 with `comanda credit pay` or `comanda credit charge`", ErrStillOpen, balance)
	}
	return err
}

const (
	sqlForgetLimits   = `DELETE FROM credit_limits WHERE customer_id = $1`
	sqlForgetCustomer = `DELETE FROM customers WHERE customer_id = $1`
	sqlForgetEntries  = `DELETE FROM credit_entries WHERE customer_id = $1`
	sqlForgetActs     = `UPDATE operator_log SET subject = '` + Forgotten + `', detail = '` + Forgotten + `' WHERE subject = $1 AND action = '` + actCreditSet + `'`
)

// forgetCredit takes a customer out of the credit book, with name and history.
func (tx *Tx) forgetCredit(customer string, r *ForgetReport) error {
	if err := tx.checkBalance(customer); err != nil { // an order may have come since the first check
		return err
	}
	c, _, err := tx.Customer(customer)
	if err != nil {
		return err
	}
	if err := tx.execAll([]string{sqlForgetActs, sqlForgetCustomer}, customer); err != nil {
		return err
	}
	entries, err := tx.exec(sqlForgetEntries, customer)
	if err != nil {
		return err
	}
	limits, err := tx.exec(sqlForgetLimits, customer)
	r.Limits, r.Entries, r.Name = int(limits), int(entries), c.Name != ""
	return err
}
