package till

import (
	"strings"
	"unicode"

	"comanda/schema/money"
)

// CustomerForm asks for a new customer with an account. The name is the customer's id too, so a repeat adds nothing.
type CustomerForm struct {
	Name  string `json:"name"`
	Limit Typed  `json:"limit"` // "" is the shop's limit for new customers
	Debt  Typed  `json:"debt"`  // what the customer owes already; "" is none
	Note  string `json:"note"`  // of that debt
}

// NewCustomer is a CustomerForm that was read.
type NewCustomer struct {
	Name, Note  string
	Limit, Debt money.Amount
}

// Read checks the form. usualLimit is the shop's for new customers.
func (f CustomerForm) Read(in Currency, usualLimit money.Amount) (c NewCustomer, err error) {
	if err := in.Check(); err != nil {
		return c, err
	}
	if c.Name, err = plainText("a customer's name", f.Name, mostID); err != nil {
		return c, err
	}
	if !strings.ContainsFunc(c.Name, unicode.IsLetter) { // a scan has landed in the field
		return c, Refuse(BadName, c.Name, "", "a customer's name needs a letter")
	}
	if c.Note, err = plainText("a note", f.Note, mostNote); err != nil {
		return c, err
	}
	c.Limit, c.Debt = usualLimit.Of(one, one, in.places()), in.Zero()
	if f.Limit != "" {
		if c.Limit, err = f.Limit.Money(in); err != nil {
			return c, err
		}
	}
	if f.Debt != "" {
		c.Debt, err = f.Debt.Money(in)
	}
	return c, err
}
