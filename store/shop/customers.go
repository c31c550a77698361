package shop

import (
	"cmp"
	"context"
	"strings"

	"comanda/schema/fold"
	"comanda/store/db"
	"comanda/store/outbox"
)

// The modes of a limit.
const (
	ModeOrder   = "order"   // it is for each order alone
	ModeAccount = "account" // unpaid orders draw it down
	ModeBook    = "book"    // a customer follows the mode of the whole book
)

// Customer is one customer of the credit book.
type Customer struct {
	ID      string `json:"customer_id"`
	Name    string `json:"name"`    // "" if none was given
	Mode    string `json:"mode"`    // ModeBook, ModeOrder or ModeAccount
	Account bool   `json:"account"` // by the customer's mode or by the book's

	Buyer string `json:"-"` // the name on an order, where a reader has asked for it
}

// Label is the name in the book, or else the buyer's name, or else the id.
func (c Customer) Label() string {
	if c.Name != "" && c.Name != c.ID {
		return c.Name
	}
	return cmp.Or(c.Buyer, c.ID)
}

const (
	bookMode = `coalesce((SELECT b.mode FROM credit_book AS b WHERE b.id = 1), 'account')`
	// The mode in force for the customer c, whose row may be missing.
	modeInForce = `coalesce(nullif(c.mode, 'book'), ` + bookMode + `)`
	// CustomerColumns are those that ScanCustomer reads.
	CustomerColumns = `c.customer_id, c.name, c.mode, ` + modeInForce
)

// ScanCustomer reads a row of CustomerColumns.
func ScanCustomer(scan func(...any) error, c *Customer) error {
	var inForce string
	err := scan(&c.ID, &c.Name, &c.Mode, &inForce)
	c.Name = fold.Seen(c.Name) // an older release has kept it as it was typed
	c.Account = inForce == ModeAccount
	return err
}

// A limit that another client wrote has no row in customers until AdoptLimits has run.
const sqlCustomer = `SELECT ` + CustomerColumns + ` FROM customers AS c WHERE c.customer_id = $1
	UNION ALL SELECT customer_id, '', 'book', ` + bookMode + ` FROM credit_limits
	WHERE customer_id = $1 AND NOT EXISTS (SELECT 1 FROM customers WHERE customer_id = $1) LIMIT 1`

// Customer returns the book's customer with this id, byte for byte. One that is not in the book has its id alone.
func (tx *Tx) Customer(id string) (Customer, bool, error) {
	c, found, err := db.First(tx.sql, sqlCustomer, []any{id}, ScanCustomer)
	if !found {
		c = Customer{ID: id, Mode: ModeBook}
	}
	return c, found, err
}

// By customers_by_id and customers_by_name.
const sqlCustomersCalled = `SELECT ` + CustomerColumns + ` FROM customers AS c WHERE c.id_fold = $1
	UNION SELECT ` + CustomerColumns + ` FROM customers AS c WHERE c.name_fold = $1 AND c.name_fold <> '' ORDER BY 1 LIMIT 20`

// CustomersCalled lists the customers whose id or name folds like text.
func (tx *Tx) CustomersCalled(text string) ([]Customer, error) {
	return db.Collect(tx.sql, sqlCustomersCalled, []any{Fold(text)}, ScanCustomer)
}

// FindCustomer returns the customer with exactly this id, or else CustomersCalled. More than one is a doubt, which the
// caller shows and never resolves.
func (tx *Tx) FindCustomer(text string) ([]Customer, error) {
	c, found, err := tx.Customer(text)
	if err != nil {
		return nil, err
	}
	if !found {
		return tx.CustomersCalled(text)
	}
	return []Customer{c}, nil
}

const sqlAddCustomer = `INSERT INTO customers (customer_id, name, id_fold, name_fold, mode) VALUES ($1, $2, $3, $4, 'book')
	ON CONFLICT (customer_id) DO NOTHING`

func (tx *Tx) addCustomer(id, name string) error {
	return tx.sql.Do(sqlAddCustomer, id, name, Fold(id), Fold(name))
}

// nameIn returns an id that reads as a name, and "" for a code: "CUS-7" and "cus-7" may be two customers.
func nameIn(id string) string {
	if strings.ContainsAny(id, "0123456789_") {
		return ""
	}
	return fold.Seen(id)
}

const (
	sqlNameCustomer = `UPDATE customers SET name = $2, name_fold = $3 WHERE customer_id = $1 AND name <> $2`
	sqlCustomerMode = `UPDATE customers SET mode = $2 WHERE customer_id = $1 AND mode <> $2`
)

// NameCustomer sets a customer's name, and adds the customer to the book if need be.
func (tx *Tx) NameCustomer(id, name, who string) error {
	name = strings.TrimSpace(fold.Seen(name))
	return tx.changeCustomer(id, who, "name: "+name, sqlNameCustomer, id, name, Fold(name))
}

// SetCustomerMode sets the mode of a customer's limits. An open balance stays.
func (tx *Tx) SetCustomerMode(id, mode, who string) error {
	return tx.changeCustomer(id, who, "mode: "+mode, sqlCustomerMode, id, mode)
}

func (tx *Tx) changeCustomer(id, who, detail, text string, args ...any) error {
	if err := tx.addCustomer(id, ""); err != nil {
		return err
	}
	n, err := tx.sql.Exec(text, args...)
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	return outbox.LogAs(tx.outboxTx, who, outbox.LogCreditSet, id, detail)
}

const (
	sqlBookMode    = `SELECT ` + bookMode
	sqlSetBookMode = `INSERT INTO credit_book (id, mode) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET mode = excluded.mode`
)

// BookMode is ModeOrder or ModeAccount.
func (tx *Tx) BookMode() (mode string, err error) {
	_, err = tx.sql.Find(sqlBookMode, nil, &mode)
	return mode, err
}

// SetBookMode sets the mode of all customers that have none of their own.
func (tx *Tx) SetBookMode(mode, who string) error {
	before, err := tx.BookMode()
	if err != nil {
		return err
	}
	if before == mode {
		return nil
	}
	if _, err := tx.sql.Exec(sqlSetBookMode, mode); err != nil {
		return err
	}
	return tx.Log(who, "credit mode", "", mode)
}

const sqlLimitsWithoutCustomer = `SELECT l.customer_id FROM credit_limits AS l WHERE l.customer_id > $1
	AND NOT EXISTS (SELECT 1 FROM customers AS c WHERE c.customer_id = l.customer_id) ORDER BY l.customer_id LIMIT 2000`

// AdoptLimits adds the customers of limits that an older version or another client wrote, since SQL can't fold their ids.
// They get no name, so orders match them as before.
func AdoptLimits(ctx context.Context, database *DB) error {
	for after := ""; ; {
		var ids []string
		err := database.View(ctx, func(tx *Tx) (err error) {
			ids, err = db.Collect(tx.sql, sqlLimitsWithoutCustomer, []any{after}, db.ScanText)
			return err
		})
		if err != nil {
			return err
		}
		if len(ids) == 0 {
			return nil
		}
		rows := make([][]string, len(ids))
		for i, id := range ids {
			rows[i] = customerRow(id, "")
		}
		if err = database.Update(ctx, func(tx *Tx) error { return tx.sql.ExecRows(sqlAddCustomers, rows) }); err != nil {
			return err
		}
		after = ids[len(ids)-1]
	}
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
