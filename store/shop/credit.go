package shop

import (
	"regexp"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Credit is one limit in the local credit book.
type Credit struct {
	CustomerID string `json:"customer_id"`
	Currency   string `json:"currency"`
	Limit      string `json:"limit"` // exact decimal text with the currency's decimals
	UpdatedAt  int64  `json:"updated_at"`
}

const sqlSetCredit = `INSERT INTO credit_limits (customer_id, currency, limit_amount, updated_at) VALUES ($1, $2, $3, $4)
	ON CONFLICT (customer_id, currency) DO UPDATE SET limit_amount = excluded.limit_amount, updated_at = excluded.updated_at`

// SetCredit sets a customer's limit in a currency; who is noted in the operator log.
func (tx *Tx) SetCredit(c Credit, who string) error {
	if _, err := tx.sql.Exec(sqlSetCredit, c.CustomerID, c.Currency, c.Limit, tx.Now()); err != nil {
		return err
	}
	if err := tx.closeDifferenceOf(c.CustomerID, outbox.OfLimit, c.Currency); err != nil {
		return err
	}
	if err := tx.addCustomer(c.CustomerID, nameIn(c.CustomerID)); err != nil {
		return err
	}
	return outbox.LogAs(tx.outboxTx, who, outbox.LogCreditSet, c.CustomerID, c.Limit+" "+c.Currency)
}

// For `credit list`, in the order of the primary key. $1, $2 is the pair after which the page begins.
const sqlCredits = `SELECT customer_id, currency, limit_amount, updated_at FROM credit_limits
	WHERE (customer_id, currency) > ($1, $2) AND ($3 = '' OR customer_id = $3) ORDER BY customer_id, currency LIMIT $4`

// Credits lists limits ordered by customer and currency, beginning after the given pair; customerID
// other than "" lists that customer's alone.
func (tx *Tx) Credits(afterCustomer, afterCurrency, customerID string, limit int) ([]Credit, error) {
	return db.Collect(tx.sql, sqlCredits, []any{afterCustomer, afterCurrency, customerID, limit}, func(scan func(...any) error, c *Credit) error {
		return scan(&c.CustomerID, &c.Currency, &c.Limit, &c.UpdatedAt)
	})
}

const sqlAnyLimit = `SELECT 1 FROM credit_limits LIMIT 1`

// HasCreditLimits reports whether any customer has one.
func (tx *Tx) HasCreditLimits() (bool, error) {
	var one int64
	return tx.sql.Find(sqlAnyLimit, nil, &one)
}

// By primary key.
const sqlCreditLimit = `SELECT limit_amount FROM credit_limits WHERE customer_id = $1 AND currency = $2`

// CreditLimit returns a customer's limit in a currency as exact decimal text; false means that the
// book does not know the pair.
func (tx *Tx) CreditLimit(customerID, currency string) (string, bool, error) {
	var limit string
	ok, err := tx.sql.Find(sqlCreditLimit, []any{customerID, currency}, &limit)
	return limit, ok, err
}

// Terms are the book's conditions for an order.
type Terms struct {
	CustomerID string // as the book writes it
	Limit      string // "" if there is none in the currency
	Account    bool
	Doubt      bool // the order's customer is no id, and the name of several customers

	RealRefunds bool // refunds go to a gateway; read with the limit, so that a refusal costs no second statement
}

// The one statement of check-credit: a row for the id $1, and one for each customer named $3, by customers_by_name.
const sqlTerms = `SELECT k.id, c.customer_id IS NOT NULL, coalesce(l.limit_amount, ''), ` + modeInForce + `, ` + isRefundReal + `
	FROM (SELECT CAST($1 AS TEXT) AS id) AS k
	LEFT JOIN customers AS c ON c.customer_id = k.id LEFT JOIN credit_limits AS l ON l.customer_id = k.id AND l.currency = $2
	UNION ALL SELECT c.customer_id, TRUE, coalesce(l.limit_amount, ''), ` + modeInForce + `, ` + isRefundReal + ` FROM customers AS c
	LEFT JOIN credit_limits AS l ON l.customer_id = c.customer_id AND l.currency = $2 WHERE c.name_fold = $3 AND c.name_fold <> ''`

// Terms finds an order's customer by id, byte for byte, or else by folded name, with its source in front or without.
func (tx *Tx) Terms(customer, currency string) (Terms, error) {
	terms, known, err := tx.termsByIDOrName(customer, customer, currency)
	if err != nil {
		return terms, err
	}
	name := nameAtSource(customer)
	if known || name == "" {
		return terms, nil
	}
	terms, _, err = tx.termsByIDOrName(customer, name, currency)
	return terms, err
}

var beginsWithSource = regexp.MustCompile(`^[a-z0-9_-]{1,20}/`)

// IsOfSource reports whether a customer's id begins as those of a source do.
func IsOfSource(id string) bool { return beginsWithSource.MatchString(id) }

// nameAtSource returns the name in an id such as "till/Doña Lupe". It is "" for one word, which may be a code or a login
// and holds only at its source.
func nameAtSource(id string) string {
	_, name, _ := strings.Cut(id, "/")
	if !strings.Contains(name, " ") || !beginsWithSource.MatchString(id) {
		return ""
	}
	return name
}

// termsByIDOrName looks for the id first, and then for the name. known says that either has found a customer, or several.
func (tx *Tx) termsByIDOrName(customer, name, currency string) (terms Terms, known bool, err error) {
	var named []Terms
	err = tx.sql.Each(sqlTerms, []any{customer, currency, Fold(name)}, func(scan func(...any) error) error {
		var t Terms
		var inBook bool
		var mode string
		if err := scan(&t.CustomerID, &inBook, &t.Limit, &mode, &t.RealRefunds); err != nil {
			return err
		}
		t.Account = mode == ModeAccount
		if t.CustomerID != customer {
			named = append(named, t)
			return nil
		}
		terms = t
		if inBook || t.Limit != "" {
			known = true
			return db.ErrEnough
		}
		return nil
	})
	if err != nil {
		return terms, false, err
	}
	if known {
		return terms, true, nil
	}
	if len(named) == 1 {
		return named[0], true, nil
	}
	terms.Doubt = len(named) > 1
	return terms, terms.Doubt, nil
}
