package retain

import (
	"fmt"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

const sqlOpenBalance = `SELECT balance || ' ' || currency FROM credit_balances WHERE customer_id = $1 LIMIT 1`

// checkBalance keeps a customer who owes money, or is owed some.
func (tx *Tx) checkBalance(customer string) error {
	var balance string
	open, err := tx.sql.Find(sqlOpenBalance, []any{customer}, &balance)
	if open {
		return fmt.Errorf("%w: the account has a balance of %s: bring it to 0 with `comanda credit pay` or `comanda credit charge`", ErrStillOpen, balance)
	}
	return err
}

const (
	sqlForgetLimits   = `DELETE FROM credit_limits WHERE customer_id = $1`
	sqlForgetCustomer = `DELETE FROM customers WHERE customer_id = $1`
	sqlForgetEntries  = `DELETE FROM credit_entries WHERE customer_id = $1`
	sqlForgetActs     = `UPDATE operator_log SET subject = '` + shop.Forgotten + `', detail = '` + shop.Forgotten + `' WHERE subject = $1 AND act = '` + string(outbox.LogCreditSet) + `'`
)

const sqlCountCredit = `SELECT (SELECT count(*) FROM credit_limits WHERE customer_id = $1), (SELECT count(*) FROM credit_entries WHERE customer_id = $1)`

// countCredit notes what ForgetCredit would remove.
func (tx *Tx) countCredit(c shop.Customer, r *ForgetReport) error {
	var limits, entries int
	_, err := tx.sql.Find(sqlCountCredit, []any{c.ID}, &limits, &entries)
	r.addAccount(c, limits, entries)
	return err
}

func (r *ForgetReport) addAccount(c shop.Customer, limits, entries int) {
	r.Limits += limits
	r.Entries += entries
	r.Name = r.Name || c.Name != ""
}

// ForgetCredit takes a customer out of the credit book, with name and history.
func ForgetCredit(tx *Tx, customer string, r *ForgetReport) error {
	if err := tx.checkBalance(customer); err != nil { // an order may have come since the first check
		return err
	}
	c, _, err := tx.shop.Customer(customer)
	if err != nil {
		return err
	}
	if err := views.ForgetTrigrams(tx.views, customer); err != nil {
		return err
	}
	if err := tx.sql.ExecAll([]string{sqlForgetActs, sqlForgetCustomer}, customer); err != nil {
		return err
	}
	noted, err := tx.blankNotedEntries(customer)
	if err != nil {
		return err
	}
	entries, err := tx.sql.Exec(sqlForgetEntries, customer)
	if err != nil {
		return err
	}
	limits, err := tx.sql.Exec(sqlForgetLimits, customer)
	r.addAccount(c, int(limits), noted+int(entries))
	return err
}

const (
	sqlNotedKeys = `SELECT entry_key FROM credit_entries WHERE customer_id = $1 AND (order_id = '' OR entry_key LIKE 'payment:%')`
	// credit_entries_sign demands the minus of a payment.
	sqlBlankEntry = `UPDATE credit_entries SET entry_key = $2, customer_id = '` + shop.Forgotten + `', order_id = '', note = '', balance = '0',
	amount = CASE kind WHEN 'payment' THEN '-0' ELSE '0' END WHERE entry_key = $1`
)

// blankNotedEntries empties a customer's payments and charges. Their ids stay taken, so that none counts a second time.
func (tx *Tx) blankNotedEntries(customer string) (int, error) {
	keys, err := db.Collect(tx.sql, sqlNotedKeys, []any{customer}, db.ScanText)
	if err == nil {
		err = tx.sql.ForAll(len(keys), func(i int) error { return tx.sql.Do(sqlBlankEntry, keys[i], shop.ForgottenKey(keys[i])) })
	}
	return len(keys), err
}
