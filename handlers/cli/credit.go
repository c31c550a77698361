package cli

import (
	"fmt"
	"strings"

	"comanda/handlers/order"
	"comanda/store"

	"github.com/bojanz/currency"
)

// page is how many rows one read of the file brings.
const page = 500

func (c *creditSetCmd) Run(s *session) error {
	if err := checkID("CUSTOMER", c.Customer); err != nil {
		return err
	}
	if err := checkCurrency(c.Currency); err != nil {
		return err
	}
	amount, err := order.ParseAmount(c.Amount, c.Currency)
	if strings.HasPrefix(c.Amount, "-") {
		return Usage(negativeLimit(c.Amount))
	}
	if err != nil {
		return Usage(fmt.Errorf("AMOUNT %w", err))
	}
	credit := store.Credit{CustomerID: c.Customer, Currency: c.Currency, Limit: amount.String()}
	err = s.open(c.DB, store.Options{Readers: readers}, func(db *store.DB) error {
		return db.Update(s.ctx, func(tx *store.Tx) error {
			credit.UpdatedAt = tx.Now()
			return tx.SetCredit(credit, who())
		})
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(credit)
	}
	s.printf("%s has credit up to %s %s for each order alone: orders do not use it up\n", s.show(credit.CustomerID), credit.Limit, credit.Currency)
	return nil
}

func (c *creditGetCmd) Run(s *session) error {
	if err := checkID("CUSTOMER", c.Customer); err != nil {
		return err
	}
	in := ""
	if c.Currency != "" {
		if err := checkCurrency(c.Currency); err != nil {
			return err
		}
		in = " in " + c.Currency
	}
	var credits []store.Credit
	err := s.view(c.DB, fmt.Sprintf("the credit book has no limit for %s%s: set one with `comanda credit set`", c.Customer, in), func(tx *store.Tx) error {
		all, err := creditsOf(tx, c.Customer)
		if err != nil {
			return err
		}
		for _, one := range all {
			if c.Currency == "" || one.Currency == c.Currency {
				credits = append(credits, one)
			}
		}
		if len(credits) == 0 {
			return store.ErrNotFound
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case c.JSON && c.Currency != "":
		return s.json(credits[0])
	case c.JSON:
		return s.json(credits)
	}
	return s.credits(credits)
}

func (c *creditListCmd) Run(s *session) error {
	out := newStream(s, c.JSON, creditHead(), creditCells)
	if err := s.withFile(c.DB, func(db *store.DB) error { return s.eachCredit(db, out.add) }); err != nil {
		return err
	}
	return out.end("the credit book is empty: no customer has credit")
}

// eachCredit reads the whole book, each page in a transaction of its own.
func (s *session) eachCredit(db *store.DB, do func(store.Credit) error) error {
	var last store.Credit
	for {
		var some []store.Credit
		err := db.View(s.ctx, func(tx *store.Tx) (err error) {
			some, err = tx.Credits(last.CustomerID, last.Currency, "", page)
			return err
		})
		if err != nil || len(some) == 0 {
			return err
		}
		for _, last = range some {
			if err := do(last); err != nil {
				return err
			}
		}
	}
}

func creditHead() []string { return []string{"customer", "limit", "currency", "updated at"} }

func creditCells(c store.Credit) []string {
	return []string{c.CustomerID, c.Limit, c.Currency, instant(c.UpdatedAt)}
}

func (s *session) credits(credits []store.Credit) error {
	return s.table(func(row func(...string)) {
		row(creditHead()...)
		for _, c := range credits {
			row(creditCells(c)...)
		}
	})
}

// creditsOf reads a customer's limits page by page.
func creditsOf(tx *store.Tx, customer string) ([]store.Credit, error) {
	all := []store.Credit{}
	var last store.Credit
	for {
		some, err := tx.Credits(last.CustomerID, last.Currency, customer, page)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
		if len(some) < page {
			return all, nil
		}
		last = some[len(some)-1]
	}
}

func checkID(name, id string) error {
	if fault := order.CheckID(name, id); fault != "" {
		return Usage(fmt.Errorf("%s", fault))
	}
	return nil
}

func checkCurrency(code string) error {
	if !currency.IsValid(code) {
		return Usage(fmt.Errorf("CURRENCY must be an ISO 4217 code in upper case such as MXN, not %q", code))
	}
	return nil
}
