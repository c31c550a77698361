package store

import (
	"crypto/sha256"
	"fmt"
)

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
	noted, err := tx.blankNotedEntries(customer)
	if err != nil {
		return err
	}
	entries, err := tx.exec(sqlForgetEntries, customer)
	if err != nil {
		return err
	}
	limits, err := tx.exec(sqlForgetLimits, customer)
	r.Limits, r.Entries, r.Name = int(limits), noted+int(entries), c.Name != ""
	return err
}

const (
	sqlNotedKeys = `SELECT entry_key FROM credit_entries WHERE customer_id = $1 AND (order_id = '' OR entry_key LIKE 'payment:%')`
	// credit_entries_sign demands the minus of a payment.
	sqlBlankEntry = `UPDATE credit_entries SET entry_key = $2, customer_id = '` + Forgotten + `', order_id = '', note = '', balance = '0',
	amount = CASE kind WHEN 'payment' THEN '-0' ELSE '0' END WHERE entry_key = $1`
)

// forgottenKey stands for an entry's key, which a person chose and may hold a name.
func forgottenKey(key string) string { return fmt.Sprintf("forgotten:%x", sha256.Sum256([]byte(key))) }

// blankNotedEntries empties a customer's payments and charges. Their ids stay taken, so that none counts a second time.
func (tx *Tx) blankNotedEntries(customer string) (int, error) {
	keys, err := collect(tx, sqlNotedKeys, []any{customer}, func(scan func(...any) error, key *string) error { return scan(key) })
	for i := 0; i < len(keys) && err == nil; i++ {
		_, err = tx.exec(sqlBlankEntry, keys[i], forgottenKey(keys[i]))
	}
	return len(keys), err
}
