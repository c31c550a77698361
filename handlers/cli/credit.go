package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/bojanz/currency"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/handlers/shop/order"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

type creditSetCmd struct {
	Customer string `arg:"" help:"The customer's id or name."`
	Amount   string `arg:"" help:"The most that one order may cost, or that an account may owe, such as 5000.00."`
	Currency string `arg:"" help:"ISO 4217 code, such as MXN."`
	fileFlag
	jsonFlag
}

type creditGetCmd struct {
	Customer string `arg:"" help:"The customer's id or name."`
	Currency string `arg:"" optional:"" help:"ISO 4217 code, such as MXN."`
	fileFlag
	jsonFlag
}

type creditListCmd struct {
	fileFlag
	jsonFlag
}

func (c *creditSetCmd) Run(s *session) error {
	if err := checkID("CUSTOMER", c.Customer); err != nil {
		return err
	}
	if err := checkCurrency(c.Currency); err != nil {
		return err
	}
	amount, err := order.ParseAmount(c.Amount, c.Currency)
	if strings.HasPrefix(c.Amount, "-") {
		return settings.Usage(negativeLimit(c.Amount))
	}
	if err != nil {
		return settings.Usage(fmt.Errorf("AMOUNT %w", err))
	}
	credit := shop.Credit{Currency: c.Currency, Limit: amount.String()}
	var customer shop.Customer
	var namesakes acts.Doubt
	_, err = s.makeOrUpdate(c.DB, func(tx *outbox.Tx) (err error) {
		change := acts.CustomerChange{Customer: c.Customer, Limit: credit.Limit, Currency: c.Currency}
		if customer, err = change.Carry(tx, who()); err == nil {
			namesakes, err = acts.Namesakes(tx, customer)
		}
		credit.CustomerID, credit.UpdatedAt = customer.ID, tx.Now()
		return err
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(credit)
	}
	s.printf("%s has credit up to %s %s %s\n", s.show(credit.CustomerID), credit.Limit, credit.Currency, limitMeans(customer.Account))
	s.tellNamesakes(namesakes)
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
	var credits []shop.Credit
	err := s.view(c.DB, fmt.Sprintf("the credit book has no limit for %s%s: set one with `comanda credit set`", c.Customer, in), func(tx *outbox.Tx) error {
		customer, err := acts.FindCustomer(tx, c.Customer)
		if errors.Is(err, acts.ErrNoCustomer) {
			return outbox.ErrNotFound
		}
		if err != nil {
			return err
		}
		all, err := creditsOf(tx, customer.ID)
		if err != nil {
			return err
		}
		for _, one := range all {
			if c.Currency == "" || one.Currency == c.Currency {
				credits = append(credits, one)
			}
		}
		if len(credits) == 0 {
			return outbox.ErrNotFound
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
	next := func(tx *outbox.Tx, last shop.Credit) ([]shop.Credit, error) {
		return shop.In(tx).Credits(last.CustomerID, last.Currency, "", page)
	}
	if err := s.withFile(c.DB, func(db *store.DB) error { return eachRow(s, db, out.add, next) }); err != nil {
		return err
	}
	return out.end("the credit book is empty: no customer has credit")
}

func creditHead() []string { return []string{"customer", "limit", "currency", "updated at"} }

func creditCells(c shop.Credit) []string {
	return []string{c.CustomerID, c.Limit, c.Currency, instant(c.UpdatedAt)}
}

func (s *session) credits(credits []shop.Credit) error {
	return s.table(func(row func(...string)) {
		row(creditHead()...)
		for _, c := range credits {
			row(creditCells(c)...)
		}
	})
}

// creditsOf reads a customer's limits page by page.
func creditsOf(tx *outbox.Tx, customer string) ([]shop.Credit, error) {
	all := []shop.Credit{}
	var last shop.Credit
	for {
		some, err := shop.In(tx).Credits(last.CustomerID, last.Currency, customer, page)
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
		return settings.Usage(fmt.Errorf("%s", fault))
	}
	return nil
}

func checkCurrency(code string) error {
	if !currency.IsValid(code) {
		return settings.Usage(fmt.Errorf("CURRENCY must be an ISO 4217 code in upper case such as MXN, not %q", code))
	}
	return nil
}
