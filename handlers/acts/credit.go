package acts

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/shop/order"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// ErrNoCustomer is wrapped by FindCustomer for a text that fits no customer.
var ErrNoCustomer = errors.New("the credit book has no such customer")

// Doubt is the error for a text that fits several customers.
type Doubt []shop.Customer

func (d Doubt) Error() string { return "several customers fit: give one of the ids " + d.IDs() }

// IDs lists the customers for a message.
func (d Doubt) IDs() string {
	all := make([]string, len(d))
	for i, c := range d {
		all[i] = fmt.Sprintf("%q", c.ID)
		if c.Label() != c.ID {
			all[i] += fmt.Sprintf(" (%q)", c.Name)
		}
	}
	return strings.Join(all, ", ")
}

// FindCustomer returns the one customer with this id or name. It fails with a Doubt or ErrNoCustomer.
func FindCustomer(tx *outbox.Tx, text string) (shop.Customer, error) {
	all, err := shop.In(tx).FindCustomer(text)
	switch {
	case err != nil:
		return shop.Customer{}, err
	case len(all) == 1:
		return all[0], nil
	case len(all) > 1:
		return shop.Customer{}, Doubt(all)
	}
	near, err := views.In(tx).Customers(views.CustomerQuery{Text: text, Limit: 5})
	hint := "see `comanda credit customers`"
	if len(near) > 0 {
		hint = "did you mean " + Doubt(near).IDs() + "?"
	}
	return shop.Customer{}, cmp.Or(err, fmt.Errorf("%w as %q: %s", ErrNoCustomer, text, hint))
}

// Namesakes are the other customers whose id or name folds like c's label.
func Namesakes(tx *outbox.Tx, c shop.Customer) (Doubt, error) {
	all, err := shop.In(tx).CustomersCalled(c.Label())
	return slices.DeleteFunc(all, func(other shop.Customer) bool { return other.ID == c.ID }), err
}

// CustomerChange sets a customer's name, mode or limit. Empty fields are left as they are.
type CustomerChange struct {
	Customer        string  // found as an order's would be; an unknown one is added
	Name            *string // "" removes it
	Mode            string
	Limit, Currency string
}

// Check returns a Problem for a change that can't be made.
func (c CustomerChange) Check() error {
	fault := order.CheckID("the customer's id", c.Customer)
	if c.Name != nil && *c.Name != "" {
		fault = cmp.Or(fault, order.CheckID("the name", *c.Name))
	}
	if _, err := order.ParseAmount(c.Limit, c.Currency); err != nil && c.Limit != "" {
		fault = "the limit " + err.Error()
	}
	if !slices.Contains([]string{"", shop.ModeAccount, shop.ModeOrder, shop.ModeBook}, c.Mode) {
		fault = fmt.Sprintf("the mode must be account, order or book, not %q", c.Mode)
	}
	if fault != "" {
		return Problem(fault)
	}
	return nil
}

// Carry makes the change and returns the customer. It fails with a Problem or a Doubt.
func (c CustomerChange) Carry(tx *outbox.Tx, who string) (none shop.Customer, err error) {
	if err := c.Check(); err != nil {
		return none, err
	}
	terms, err := shop.In(tx).Terms(c.Customer, c.Currency)
	if terms.Doubt {
		_, err = FindCustomer(tx, c.Customer)
	}
	id := terms.CustomerID
	if err == nil && c.Limit != "" {
		limit, _ := order.ParseAmount(c.Limit, c.Currency) // Check has read it
		err = shop.In(tx).SetCredit(shop.Credit{CustomerID: id, Currency: c.Currency, Limit: limit.String()}, who)
	}
	if err == nil && c.Name != nil {
		err = shop.In(tx).NameCustomer(id, strings.TrimSpace(*c.Name), who)
	}
	if err == nil && c.Mode != "" {
		err = shop.In(tx).SetCustomerMode(id, c.Mode, who)
	}
	if err != nil {
		return none, err
	}
	customer, _, err := shop.In(tx).Customer(id)
	return customer, err
}

// Posting is a payment or a charge that a person notes on an account.
type Posting struct {
	Kind             string // shop.EntryPayment or shop.EntryCharge
	ID               string // it counts once
	Customer         string // id or name
	Amount, Currency string
	Note             string
	Order            string // that a payment is for; "" leaves it to the oldest debt
}

// Posted is the entry of a Posting.
type Posted struct {
	shop.Entry
	Duplicate bool `json:"duplicate"` // it was noted before, and nothing changed
}

var mayBeThousands = regexp.MustCompile(`^[1-9]\d{0,2}\.\d{3}$`)

// checkOnceID is order.CheckID for an id under which money counts once. A stray space would make it count again.
func checkOnceID(name, id string) string {
	if strings.TrimSpace(id) != id {
		return name + " must not begin or end with a space"
	}
	return order.CheckID(name, id)
}

// Check returns a Problem for a posting that is not valid.
func (p Posting) Check() error {
	amount, err := order.ParseAmount(p.Amount, p.Currency)
	switch fault := checkOnceID("the id", p.ID); {
	case p.Kind != shop.EntryPayment && p.Kind != shop.EntryCharge:
		return Problem("note a payment or a charge")
	case fault != "":
		return Problem(fault + ": give a receipt's number, for example")
	case err != nil:
		return Problem("the amount " + err.Error())
	case mayBeThousands.MatchString(p.Amount) && len(amount.String()) < len(p.Amount):
		return Problem(fmt.Sprintf("the amount %s can be read in two ways: write %s or %s", p.Amount, strings.Replace(p.Amount, ".", "", 1), amount.String()))
	case amount.IsZero():
		return Problem("the amount must be more than 0")
	case p.Order != "" && p.Kind != shop.EntryPayment:
		return Problem("only a payment can name an order")
	case p.Order != "" && order.CheckID("", p.Order) != "":
		return Problem(order.CheckID("the order's id", p.Order))
	}
	return CheckReason(p.Note)
}

// Carry notes the posting. It fails with a Problem, the errors of FindCustomer, shop.ErrEntryReused or shop.ErrNotOwed.
func (p Posting) Carry(tx *outbox.Tx, who string) (Posted, error) {
	if err := p.Check(); err != nil {
		return Posted{}, err
	}
	c, err := customerOfEntry(tx, p.Customer, p.Kind, p.ID)
	if err != nil {
		return Posted{}, err
	}
	if uses, err := shop.In(tx).UsesCurrency(c.ID, p.Currency); err != nil || !uses {
		return Posted{}, cmp.Or[error](err, Problem(fmt.Sprintf("%q has no credit in %s: check the currency, or set a limit first", c.ID, p.Currency)))
	}
	amount, _ := order.ParseAmount(p.Amount, p.Currency) // Check has read it
	e, added, err := shop.In(tx).NoteEntry(p.ID, shop.Entry{Kind: p.Kind, CustomerID: c.ID, Amount: amount.String(), Currency: p.Currency,
		OrderID: p.Order, Note: p.Note, Who: who})
	return Posted{e, !added}, err
}

// customerOfEntry is FindCustomer for an entry that may have been noted before. If a namesake was added since, the entry
// says which of them is meant.
func customerOfEntry(tx *outbox.Tx, text, kind, id string) (shop.Customer, error) {
	c, err := FindCustomer(tx, text)
	namesakes, inDoubt := errors.AsType[Doubt](err)
	if !inDoubt {
		return c, err
	}
	first, noted, err := shop.In(tx).NotedEntry(kind, id)
	if err != nil {
		return c, err
	}
	for _, namesake := range namesakes {
		if noted && namesake.ID == first.CustomerID {
			return namesake, nil
		}
	}
	return c, namesakes
}

// PaymentUndo takes back a payment that was noted by mistake.
type PaymentUndo struct {
	ID       string // under which it was noted
	Customer string // id or name
	Note     string
}

// Check returns a Problem for an undo that is not valid.
func (u PaymentUndo) Check() error {
	if fault := checkOnceID("the id", u.ID); fault != "" {
		return Problem(fault + ": give the id under which the payment was noted")
	}
	return CheckReason(u.Note)
}

// Carry takes the payment back, once. It fails with a Problem, the errors of FindCustomer, or shop.ErrNoPayment.
func (u PaymentUndo) Carry(tx *outbox.Tx, who string) (Posted, error) {
	if err := u.Check(); err != nil {
		return Posted{}, err
	}
	c, err := customerOfEntry(tx, u.Customer, shop.EntryPayment, u.ID)
	if err != nil {
		return Posted{}, err
	}
	e, added, err := journal.In(tx).TakeBackPayment(c.ID, u.ID, u.Note, who)
	return Posted{e, !added}, err
}
