package store

import (
	"maps"
	"math"
	"slices"
	"strings"

	"comanda/store/internal/engine"
)

// CustomerQuery chooses a page of the book, which is sorted by folded label.
type CustomerQuery struct {
	Text  string // each of its words is part of the name or the id, folded
	Open  bool   // only customers with a balance
	After string // the id of the previous page's last customer
	Limit int
}

// It reads the whole book, never the orders. $1 is the first word as a pattern; the others are compared in Go.
const (
	foldedLabel  = `coalesce(nullif(c.name_fold, ''), c.id_fold)`
	sqlCustomers = `SELECT ` + customerColumns + ` FROM customers AS c WHERE c.name_fold || ' ' || c.id_fold LIKE $1 ESCAPE '!'
	AND (` + foldedLabel + `, c.customer_id) > ($2, $3)
	AND ($4 = 'all' OR EXISTS (SELECT 1 FROM credit_balances AS o WHERE o.customer_id = c.customer_id))
	ORDER BY ` + foldedLabel + `, c.customer_id LIMIT $5`
)

// Customers lists customers of the book.
func (tx *Tx) Customers(q CustomerQuery) ([]Customer, error) {
	after, _, err := tx.Customer(q.After)
	if err != nil {
		return nil, err
	}
	words, which := strings.Split(Fold(q.Text), " "), "all"
	if q.Open {
		which = "open"
	}
	pattern := "%" + strings.NewReplacer("!", "!!", "%", "!%", "_", "!_").Replace(words[0]) + "%"
	rows := q.Limit // spares the database a sort of the whole book
	if len(words) > 1 || rows < 0 {
		rows = math.MaxInt32
	}
	page := []Customer{}
	err = tx.each(sqlCustomers, []any{pattern, Fold(after.Label()), after.ID, which, rows}, func(scan func(...any) error) error {
		if len(page) == q.Limit {
			return engine.ErrEnough
		}
		var c Customer
		err := scanCustomer(scan, &c)
		text := Fold(c.Name + " " + c.ID)
		if !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) }) {
			page = append(page, c)
		}
		return err
	})
	return page, err
}

// CreditLine is a customer's limit and balance in one currency, as exact decimal text.
type CreditLine struct {
	Currency  string `json:"currency"`
	Limit     string `json:"limit"`     // "" if there is none
	Balance   string `json:"balance"`   // negative in the customer's favour
	Available string `json:"available"` // for the next unpaid order; negative above the limit, "" without one
}

// Open reports whether the balance is not 0.
func (l CreditLine) Open() bool { return SignOf(l.Balance) != 0 }

// CustomerCredit is a customer with one line a currency.
type CustomerCredit struct {
	Customer
	Lines []CreditLine `json:"credit"`
}

const sqlCreditLines = `SELECT currency, max(limit_amount), max(balance) FROM (
	SELECT currency, limit_amount, '' AS balance FROM credit_limits WHERE customer_id = $1
	UNION ALL SELECT currency, '', balance FROM credit_balances WHERE customer_id = $1) AS parts GROUP BY currency ORDER BY currency`

// CreditOf adds its limits and balances to a customer.
func (tx *Tx) CreditOf(c Customer) (CustomerCredit, error) {
	lines, err := collect(tx, sqlCreditLines, []any{c.ID}, func(scan func(...any) error, l *CreditLine) error {
		err := scan(&l.Currency, &l.Limit, &l.Balance)
		if l.Balance == "" {
			l.Balance, _ = AddSigned(l.Limit, Negated(l.Limit)) // 0 with the limit's decimals
		}
		if l.Available = l.Limit; c.Account {
			l.Available, _ = AddSigned(l.Limit, Negated(l.Balance)) // "" for a missing or unreadable limit
		}
		return err
	})
	return CustomerCredit{c, lines}, err
}

// CustomersWithCredit is Customers with CreditOf each.
func (tx *Tx) CustomersWithCredit(q CustomerQuery) ([]CustomerCredit, error) {
	customers, err := tx.Customers(q)
	all := make([]CustomerCredit, len(customers))
	for i := 0; i < len(all) && err == nil; i++ {
		all[i], err = tx.CreditOf(customers[i])
	}
	return all, err
}

const sqlDebts = `SELECT customer_id, currency, balance FROM credit_balances WHERE substr(balance, 1, 1) <> '-'`

// Debts counts the customers that owe money, and sums their balances by currency.
func (tx *Tx) Debts() (customers int, sums []CreditLine, err error) {
	debtors, balances := map[string]bool{}, map[string][]string{}
	err = tx.each(sqlDebts, nil, func(scan func(...any) error) error {
		var id, code, balance string
		err := scan(&id, &code, &balance)
		debtors[id], balances[code] = true, append(balances[code], balance)
		return err
	})
	for _, code := range slices.Sorted(maps.Keys(balances)) {
		sum, err := AddSigned(balances[code]...)
		if err != nil {
			return 0, nil, err
		}
		sums = append(sums, CreditLine{Currency: code, Balance: sum})
	}
	return len(debtors), sums, err
}
