package journal

import (
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/shop"
)

const sqlNewCustomerLimit = `SELECT new_customer_limit FROM till_settings WHERE id = 1`

// NewCustomerLimit is the limit of a customer who is added at a till without one. It is 0 until the owner sets it.
func (tx *Tx) NewCustomerLimit() (money.Amount, error) {
	limit := "0"
	if _, err := tx.sql.Find(sqlNewCustomerLimit, nil, &limit); err != nil {
		return money.Amount{}, err
	}
	return money.Parse(limit)
}

const sqlSetNewCustomerLimit = `INSERT INTO till_settings (id, cash_step, new_customer_limit) VALUES (1, '0', $1)
	ON CONFLICT (id) DO UPDATE SET new_customer_limit = excluded.new_customer_limit`

// SetNewCustomerLimit changes no customer's limit. It returns a *till.Refusal for a text that is no amount.
func (tx *Tx) SetNewCustomerLimit(typed till.Typed, who string) error {
	currency, err := tx.stock.ArticlesCurrency()
	if err != nil {
		return err
	}
	if err := currency.Check(); err != nil {
		return err
	}
	limit, err := typed.Money(currency)
	if err != nil {
		return err
	}
	was, err := tx.NewCustomerLimit()
	if err != nil {
		return err
	}
	if limit.Equal(was) {
		return nil
	}
	if _, err := tx.sql.Exec(sqlSetNewCustomerLimit, limit.String()); err != nil {
		return err
	}
	return tx.Log(who, "limit for new customers set", "", limit.String()+" "+string(currency))
}

// AddCustomerAtTill adds a customer with an account, its limit and its old debt, and returns the id. It refuses a name that
// the book has in any spelling, so it changes no other customer, and a repeat books no debt again.
func (tx *Tx) AddCustomerAtTill(form till.CustomerForm, who string) (id string, err error) {
	currency, err := tx.stock.ArticlesCurrency()
	if err != nil {
		return "", err
	}
	usualLimit, err := tx.NewCustomerLimit()
	if err != nil {
		return "", err
	}
	c, err := form.Read(currency, usualLimit)
	if err != nil {
		return "", err
	}
	if err := tx.refuseTakenName(c.Name); err != nil {
		return "", err
	}
	id = c.Name
	if err := tx.shop.SetCredit(shop.Credit{CustomerID: id, Currency: string(currency), Limit: c.Limit.String()}, who); err != nil {
		return "", err
	}
	if err := tx.shop.NameCustomer(id, c.Name, who); err != nil {
		return "", err
	}
	if err := tx.shop.SetCustomerMode(id, shop.ModeAccount, who); err != nil {
		return "", err
	}
	if c.Debt.IsZero() {
		return id, nil
	}
	// The charge's id outlives a customer who is forgotten, so it can't be made of the name.
	seq, err := tx.sql.Seq()
	if err != nil {
		return "", err
	}
	debt := shop.Entry{Kind: shop.EntryCharge, CustomerID: id, Amount: c.Debt.String(), Currency: string(currency), Note: c.Note, Who: who}
	_, _, err = tx.shop.NoteEntry("till-"+shop.Digits(seq), debt)
	return id, err
}

func (tx *Tx) refuseTakenName(name string) error {
	if name == shop.Forgotten || name == till.WalkIn {
		return till.Refuse(till.BadName, name, "", "%q stands for many customers: type this one's name", name)
	}
	if shop.IsOfSource(name) { // the name becomes the id, and would give a web shop's customer a limit
		return till.Refuse(till.BadName, name, "", "%q looks like the id of a web shop's customer: type this one's name", name)
	}
	namesakes, err := tx.shop.FindCustomer(name)
	if err != nil {
		return err
	}
	if len(namesakes) == 0 {
		return nil
	}
	taken := namesakes[0].Label()
	return till.Refuse(till.NameTaken, taken, "", "a customer is called %q already: choose that one, or add a surname to this one", taken)
}
