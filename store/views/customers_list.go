package views

import (
	"maps"
	"math"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/shop"
)

// CustomerQuery chooses a page of the book, which is sorted by folded label.
type CustomerQuery struct {
	Text  string // each of its words is part of the name or the id, folded
	Open  bool   // only customers with a balance
	After string // the id of the previous page's last customer
	Limit int
}

// $6 is the first word as a pattern; the others are compared in Go. The label is also compared alone, since SQLite seeks no
// pair of values in an index on an expression.
const (
	foldedLabel   = `coalesce(nullif(c.name_fold, ''), c.id_fold)`
	customersPage = ` c.name_fold || ' ' || c.id_fold LIKE $6 ESCAPE '!'
	AND ` + foldedLabel + ` >= $2 AND (` + foldedLabel + `, c.customer_id) > ($2, $3)
	AND ($4 = 'all' OR (SELECT count(*) FROM credit_balances AS o WHERE o.customer_id = c.customer_id) > 0)
	ORDER BY ` + foldedLabel + `, c.customer_id LIMIT $5`

	// Along customers_by_label, until the page is full.
	sqlCustomers      = `SELECT ` + shop.CustomerColumns + ` FROM customers AS c WHERE ` + noCandidates + ` AND` + customersPage
	sqlCustomersAmong = `WITH ` + candidatesAsC + `SELECT ` + shop.CustomerColumns + ` FROM c WHERE` + customersPage
)

// Customers lists customers of the book. The database compares only the first word, so it is asked for twice as many rows
// each time, until the page is full.
func (tx *Tx) Customers(q CustomerQuery) (_ []shop.Customer, err error) {
	var after shop.Customer
	if q.After != "" {
		if after, _, err = tx.shop.Customer(q.After); err != nil {
			return nil, err
		}
	}
	words := strings.Split(shop.Fold(q.Text), " ")
	among, err := tx.candidatesFor(words, q.Open)
	if err != nil {
		return nil, err
	}
	rows := q.Limit
	if rows < 0 {
		rows = math.MaxInt32
	} else if len(words) > 1 {
		rows = max(rows, fewestRowsForWords)
	}
	page := []shop.Customer{}
	for ; len(page) != q.Limit; rows *= 2 {
		read, err := tx.customersAfter(after, among, words[0], q.Open, rows)
		if err != nil {
			return nil, err
		}
		for _, c := range read {
			if len(page) != q.Limit && hasAllWords(c, words) {
				page = append(page, c)
			}
		}
		if len(read) < rows {
			break
		}
		after = read[len(read)-1]
	}
	return page, nil
}

// fewestRowsForWords spares most searches of several words a second statement.
const fewestRowsForWords = 200

// customersAfter reads the next candidates that have a word, in their order.
func (tx *Tx) customersAfter(after shop.Customer, among candidates, word string, withBalance bool, rows int) ([]shop.Customer, error) {
	statement := sqlCustomersAmong
	if among.anyone {
		statement = sqlCustomers
	}
	which := "all"
	if withBalance {
		which = "open"
	}
	pattern := "%" + strings.NewReplacer("!", "!!", "%", "!%", "_", "!_").Replace(word) + "%"
	args := []any{db.IDList(among.numbers), shop.Fold(after.Label()), after.ID, which, rows, pattern}
	return db.Collect(tx.sql, statement, args, shop.ScanCustomer)
}

func hasAllWords(c shop.Customer, words []string) bool {
	text := shop.Fold(c.Name + " " + c.ID)
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
}

// candidatesFor narrows a list down by its words, or else by the balances.
func (tx *Tx) candidatesFor(words []string, withBalance bool) (candidates, error) {
	among, err := tx.customersWith(words)
	if err != nil {
		return among, err
	}
	if among.anyone && withBalance {
		return tx.customersWithBalance()
	}
	return among, nil
}

const sqlCreditLines = `SELECT currency, max(limit_amount), max(balance) FROM (
	SELECT currency, limit_amount, '' AS balance FROM credit_limits WHERE customer_id = $1
	UNION ALL SELECT currency, '', balance FROM credit_balances WHERE customer_id = $1) AS parts GROUP BY currency ORDER BY currency`

// CreditOf adds its limits and balances to a customer.
func (tx *Tx) CreditOf(c shop.Customer) (shop.CustomerCredit, error) {
	lines, err := db.Collect(tx.sql, sqlCreditLines, []any{c.ID}, func(scan func(...any) error, l *shop.CreditLine) error {
		err := scan(&l.Currency, &l.Limit, &l.Balance)
		if l.Balance == "" {
			l.Balance, _ = shop.AddSigned(l.Limit, shop.Negated(l.Limit)) // 0 with the limit's decimals
		}
		l.Available = l.Limit
		if c.Account {
			l.Available, _ = shop.AddSigned(l.Limit, shop.Negated(l.Balance)) // "" for a missing or unreadable limit
		}
		return err
	})
	return shop.CustomerCredit{Customer: c, Lines: lines}, err
}

// CustomersWithCredit is Customers with CreditOf each.
func (tx *Tx) CustomersWithCredit(q CustomerQuery) ([]shop.CustomerCredit, error) {
	customers, err := tx.Customers(q)
	if err != nil {
		return nil, err
	}
	return db.Map(tx.sql, customers, tx.CreditOf)
}

const sqlDebts = `SELECT customer_id, currency, balance FROM credit_balances WHERE substr(balance, 1, 1) <> '-'`

// Debts counts the customers that owe money, and sums their balances by currency.
func (tx *Tx) Debts() (customers int, sums []shop.CreditLine, err error) {
	debtors, balances := map[string]bool{}, map[string][]string{}
	err = tx.sql.Each(sqlDebts, nil, func(scan func(...any) error) error {
		var id, code, balance string
		err := scan(&id, &code, &balance)
		debtors[id], balances[code] = true, append(balances[code], balance)
		return err
	})
	for _, code := range slices.Sorted(maps.Keys(balances)) {
		sum, err := shop.AddSigned(balances[code]...)
		if err != nil {
			return 0, nil, err
		}
		sums = append(sums, shop.CreditLine{Currency: code, Balance: sum})
	}
	return len(debtors), sums, err
}
