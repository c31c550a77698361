package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

type postingArgs struct {
	Customer string `arg:"" help:"The customer's id or name."`
	Amount   string `arg:"" help:"The sum, such as 1500.00."`
	Currency string `arg:"" help:"ISO 4217 code, such as MXN."`
	ID       string `name:"id" env:"-" placeholder:"ID" help:"Required: a receipt's number, for example. The same id counts once."`
	Note     string `env:"-" placeholder:"TEXT" help:"Shown in the customer's history."`
	fileFlag
	jsonFlag
}

type creditPayCmd struct {
	postingArgs
	Order string `env:"-" placeholder:"ORDER" help:"The order that it is for. Without it the payment goes to the oldest debt."`
}

type creditChargeCmd struct{ postingArgs }

func (c *creditPayCmd) Run(s *session) error    { return c.post(s, shop.EntryPayment, c.Order) }
func (c *creditChargeCmd) Run(s *session) error { return c.post(s, shop.EntryCharge, "") }

func (c *postingArgs) post(s *session, kind, orderID string) error {
	if c.ID == "" {
		return settings.Usage(fmt.Errorf("give --id, such as a receipt's number: a %s with the same id counts once", kind))
	}
	p := acts.Posting{Kind: kind, ID: c.ID, Customer: c.Customer, Amount: c.Amount, Currency: c.Currency, Note: c.Note, Order: orderID}
	if err := p.Check(); err != nil {
		return settings.Usage(err)
	}
	carry := func(tx *outbox.Tx, who string) (posted acts.Posted, err error) {
		if p.Order, err = views.In(tx).OrderCalled(orderID); err != nil {
			return posted, err
		}
		return p.Carry(tx, who)
	}
	return s.noteEntry(c.DB, c.JSON, carry, kind+" "+s.show(c.ID), "noted")
}

type creditUndoCmd struct {
	Customer string `arg:"" help:"The customer's id or name."`
	ID       string `name:"id" env:"-" placeholder:"ID" help:"Required: the id under which the payment was noted."`
	Note     string `env:"-" placeholder:"TEXT" help:"Shown in the customer's history."`
	fileFlag
	jsonFlag
}

func (c *creditUndoCmd) Run(s *session) error {
	if c.ID == "" {
		return settings.Usage(errors.New("give --id, the id under which the payment was noted: `comanda credit history` shows it"))
	}
	u := acts.PaymentUndo{ID: c.ID, Customer: c.Customer, Note: c.Note}
	if err := u.Check(); err != nil {
		return settings.Usage(err)
	}
	return s.noteEntry(c.DB, c.JSON, u.Carry, "payment "+s.show(c.ID), "taken back")
}

// noteEntry carries out an act on an account, and says that the subject is done, with the balance.
func (s *session) noteEntry(path string, asJSON bool, carry func(*outbox.Tx, string) (acts.Posted, error), subject, done string) error {
	var posted acts.Posted
	var balance string // now, which is not that of a repeated entry
	err := s.update(path, func(tx *outbox.Tx) (err error) {
		if posted, err = carry(tx, who()); err == nil {
			balance, err = shop.In(tx).Balance(posted.CustomerID, posted.Currency)
		}
		return err
	})
	if err != nil {
		return err
	}
	if asJSON {
		return s.json(posted)
	}
	if posted.Duplicate {
		done = "was " + done + " before, and counts once"
	}
	s.printf("%s %s: %s %s\n", subject, done, s.show(posted.CustomerID), owing(balance, posted.Currency))
	return nil
}

func owing(balance, currency string) string {
	switch shop.SignOf(balance) {
	case 0:
		return "owes nothing in " + currency
	case -1:
		return "has " + shop.Negated(balance) + " " + currency + " in their favour"
	}
	return "owes " + balance + " " + currency
}

// limitMeans ends a sentence about a limit.
func limitMeans(account bool) string {
	if account {
		return "on account: unpaid orders use it up until a payment is noted"
	}
	return "for each order alone: orders do not use it up"
}

type creditModeCmd struct {
	Mode     string `arg:"" optional:"" help:"account: unpaid orders use the limit up. order: it is for each order alone. book: the customer follows the shop's mode. Without MODE, that mode is shown."`
	Customer string `arg:"" optional:"" help:"The customer's id or name. Without one, the mode is the whole shop's."`
	fileFlag
	jsonFlag
}

func (c *creditModeCmd) Run(s *session) error {
	if c.Customer != "" {
		return s.changeCustomer(c.DB, c.JSON, acts.CustomerChange{Customer: c.Customer, Mode: c.Mode})
	}
	var err error
	switch c.Mode {
	case "":
		err = s.view(c.DB, "", func(tx *outbox.Tx) (err error) {
			c.Mode, err = shop.In(tx).BookMode()
			return err
		})
	case shop.ModeAccount, shop.ModeOrder:
		_, err = s.makeOrUpdate(c.DB, func(tx *outbox.Tx) error { return shop.In(tx).SetBookMode(c.Mode, who()) })
	default:
		err = settings.Usage(errors.New("MODE must be account or order for the whole shop"))
	}
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(map[string]string{"mode": c.Mode})
	}
	s.printf("customers without a mode of their own have credit %s\n", limitMeans(c.Mode == shop.ModeAccount))
	return nil
}

type creditNameCmd struct {
	Customer string `arg:"" help:"The customer's id, as orders give it."`
	Name     string `arg:"" help:"The name; an empty one removes it."`
	fileFlag
	jsonFlag
}

func (c *creditNameCmd) Run(s *session) error {
	return s.changeCustomer(c.DB, c.JSON, acts.CustomerChange{Customer: c.Customer, Name: &c.Name})
}

// changeCustomer sets a name, which may add the customer, or the mode of a customer of the book.
func (s *session) changeCustomer(path string, asJSON bool, change acts.CustomerChange) error {
	if err := change.Check(); err != nil {
		return settings.Usage(err)
	}
	var customer shop.Customer
	var namesakes acts.Doubt
	err := s.update(path, func(tx *outbox.Tx) (err error) {
		if change.Name == nil {
			if customer, err = acts.FindCustomer(tx, change.Customer); err != nil {
				return err
			}
			change.Customer = customer.ID
		}
		if customer, err = change.Carry(tx, who()); err == nil {
			namesakes, err = acts.Namesakes(tx, customer)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case asJSON:
		return s.json(customer)
	case change.Name != nil:
		s.printf("%s is shown as %s\n", s.show(customer.ID), s.show(customer.Label()))
	default:
		s.printf("%s has credit %s\n", s.show(customer.ID), limitMeans(customer.Account))
	}
	s.tellNamesakes(namesakes)
	return nil
}

func (s *session) tellNamesakes(others acts.Doubt) {
	if len(others) > 0 {
		s.printf("the book also has %s: tell them apart by their ids\n", others.IDs())
	}
}

type creditCustomersCmd struct {
	Words []string `arg:"" optional:"" help:"Parts of a name or an id, in any letter case and without accents."`
	Owing bool     `env:"-" help:"Only customers with a balance."`
	fileFlag
	jsonFlag
}

func customerHead() []string {
	return []string{"customer", "name", "mode", "limit", "balance", "available"}
}

func customerCells(c shop.CustomerCredit) []string {
	cells := []string{c.ID, c.Name, shop.ModeOrder, "", "", ""}
	if c.Account {
		cells[2] = shop.ModeAccount
	}
	for _, l := range c.Lines {
		for i, amount := range []string{l.Limit, l.Balance, l.Available} {
			cells[3+i] = strings.TrimPrefix(cells[3+i]+", "+cmp.Or(amount, "-")+" "+l.Currency, ", ")
		}
	}
	return cells
}

func (c *creditCustomersCmd) Run(s *session) error {
	out := newStream(s, c.JSON, customerHead(), customerCells)
	err := s.withFile(c.DB, func(db *store.DB) error {
		return eachRow(s, db, out.add, func(tx *outbox.Tx, last shop.CustomerCredit) ([]shop.CustomerCredit, error) {
			return views.In(tx).CustomersWithCredit(views.CustomerQuery{Text: strings.Join(c.Words, " "), Open: c.Owing, After: last.ID, Limit: page})
		})
	})
	if err != nil {
		return err
	}
	return out.end("no customer fits: `comanda credit set` adds one")
}

type creditHistoryCmd struct {
	Customer string `arg:"" help:"The customer's id or name."`
	fileFlag
	jsonFlag
}

func entryCells(e shop.Entry) []string {
	kind, of := e.Kind, e.Reference()
	if e.TakesBack != "" {
		kind = "payment taken back"
	}
	if e.NotedID() != "" && e.OrderID != "" {
		of += " for " + e.OrderID
	}
	return []string{instant(e.At), kind, of, e.Amount, e.Balance, e.Currency, e.Who, e.Note}
}

func (c *creditHistoryCmd) Run(s *session) error {
	out := newStream(s, c.JSON, []string{"at", "kind", "of", "amount", "balance", "currency", "by", "note"}, entryCells)
	err := s.withFile(c.DB, func(db *store.DB) error {
		return eachRow(s, db, out.add, func(tx *outbox.Tx, last shop.Entry) ([]shop.Entry, error) {
			customer, err := acts.FindCustomer(tx, cmp.Or(last.CustomerID, c.Customer))
			if err != nil {
				return nil, err
			}
			return shop.In(tx).Entries(customer.ID, last.Seq, page)
		})
	})
	if err != nil {
		return err
	}
	return out.end("nothing was put on this customer's account yet")
}
