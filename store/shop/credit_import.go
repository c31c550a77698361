package shop

import (
	"slices"
	"strings"

	"comanda/schema/fold"
	"comanda/store/db"
	"comanda/store/outbox"
)

// CreditChange is a customer's limit in a currency and name, each beside its value before.
type CreditChange struct {
	CustomerID, Currency string
	Limit, LimitBefore   string
	Name, NameBefore     string
}

const (
	insertCustomers = `INSERT INTO customers (customer_id, name, id_fold, name_fold, mode) SELECT value ->> 0, value ->> 1, value ->> 2, value ->> 3, 'book'` + db.InRows
	sqlAddCustomers = insertCustomers + ` ON CONFLICT (customer_id) DO NOTHING`
	sqlPutCustomers = insertCustomers + ` ON CONFLICT (customer_id) DO UPDATE SET name = excluded.name, name_fold = excluded.name_fold`
	sqlPutLimits    = `INSERT INTO credit_limits (customer_id, currency, limit_amount, updated_at) SELECT value ->> 0, value ->> 1, value ->> 2, $2` + db.InRows + `
	ON CONFLICT (customer_id, currency) DO UPDATE SET limit_amount = excluded.limit_amount, updated_at = excluded.updated_at`
)

func customerRow(id, name string) []string { return []string{id, name, Fold(id), Fold(name)} }

// SetCredits is SetCredit and NameCustomer for a list, in a few statements. The list must not hold a customer twice
// in one currency.
func (tx *Tx) SetCredits(changes []CreditChange, who string) error {
	changes = slices.Clone(changes) // in the order of the tables' keys, far fewer pages are written
	slices.SortStableFunc(changes, func(a, b CreditChange) int { return strings.Compare(a.CustomerID, b.CustomerID) })
	var limits, addIfMissing, named [][]string
	var logLines [][2]string
	name := "" // the last that the list gives this customer
	for i, c := range changes {
		c.Name = fold.Seen(c.Name)
		if c.Limit != c.LimitBefore {
			limits = append(limits, []string{c.CustomerID, c.Currency, c.Limit})
			logLines = append(logLines, [2]string{c.CustomerID, c.Limit + " " + c.Currency})
		}
		if c.Name != c.NameBefore && c.Name != name {
			name = c.Name
			isNew := c.LimitBefore == "" && c.NameBefore == ""
			if !isNew || name != nameIn(c.CustomerID) { // SetCredit names a new customer by its id too, and logs nothing of that
				logLines = append(logLines, [2]string{c.CustomerID, "name: " + name})
			}
		}
		lastOfCustomer := i+1 == len(changes) || changes[i+1].CustomerID != c.CustomerID
		if !lastOfCustomer {
			continue
		}
		if name != "" {
			named = append(named, customerRow(c.CustomerID, name))
		} else {
			addIfMissing = append(addIfMissing, customerRow(c.CustomerID, nameIn(c.CustomerID)))
		}
		name = ""
	}
	return tx.Together(
		func() error { return tx.sql.ExecRows(sqlPutLimits, limits, tx.Now()) },
		func() error { return tx.sql.ExecRows(sqlAddCustomers, addIfMissing) },
		func() error { return tx.sql.ExecRows(sqlPutCustomers, named) },
		func() error { return outbox.LogAll(tx.outboxTx, who, outbox.LogCreditSet, logLines) })
}

const (
	sqlLastLogged  = `SELECT coalesce(max(id), 0) FROM operator_log`
	sqlCreditSince = `SELECT 1 FROM operator_log WHERE id > $1 AND act IN ('` + string(outbox.LogCreditSet) + `', '` + string(outbox.LogCustomerForgotten) + `') LIMIT 1`
)

// CreditMark is the present place in the operator log, for CreditSetSince.
func (tx *Tx) CreditMark() (mark int64, err error) {
	_, err = tx.sql.Find(sqlLastLogged, nil, &mark)
	return mark, err
}

// CreditSetSince reports whether a limit or a customer was set, or a customer forgotten, after a mark.
func (tx *Tx) CreditSetSince(mark int64) (bool, error) {
	return tx.sql.Find(sqlCreditSince, []any{mark}, new(int64))
}
