package till

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/sales"
	"comanda/handlers/internal/uses"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// paperSheet is the paper of an entry at a till. Its figures are those of the entry's time, whenever it is printed.
type paperSheet struct {
	Printout
	till.Entry
	Customer  string // "" without one
	Balance   string // of the customer's account after this entry, if the entry has changed it
	TakenBack bool   // of a payment
	Copy      bool
	Barcode   page.Barcode

	WithExceptions []till.Entry // of a closing: those of its drawer
}

// paper is GET /till/paper/KDRTV-12?copy=1&lang=es&paper=58.
func (c *Pages) paper(v *page.Visit) error {
	s := &paperSheet{Copy: v.QueryParam("copy") != ""}
	err := v.View(func(tx *store.Tx) error { return s.read(tx, v.ID()) })
	if err != nil {
		return err
	}
	path := page.PaperPath(s.Number)
	if s.Copy {
		path += "?copy=1"
	}
	s.Choose(v, path, "")
	if s.Barcode, err = page.NewBarcode(s.Number.Barcode(), s.Paper); err != nil {
		return err
	}
	if err := s.Print("paper", s); err != nil {
		return err
	}
	return v.Show(http.StatusOK, "paper", page.Sheet{Title: v.Lang.Say("paper.kind."+string(s.Kind)) + " " + s.Number.String(), Body: s})
}

func (s *paperSheet) read(tx *store.Tx, number string) (err error) {
	var found bool
	if s.Entry, found, err = tx.TillEntry(number); !found {
		return cmp.Or[error](err, page.Refusal{Status: http.StatusNotFound, Word: "paper.unknown"})
	}
	if s.Kind == till.Closing {
		if s.WithExceptions, err = tx.DrawerExceptions(s.Drawer); err != nil {
			return err
		}
	}
	if s.Shop, err = tx.Letterhead(); err != nil || s.CustomerID == "" || s.CustomerID == store.Forgotten {
		return err
	}
	customer, _, err := tx.Customer(s.CustomerID)
	s.Customer = customer.Label()
	if err != nil {
		return err
	}
	if s.Kind == till.Payment {
		payment, _, err := tx.NotedEntry(store.EntryPayment, s.Number.String())
		if err == nil {
			_, s.TakenBack, err = tx.PaymentTakenBack(payment)
		}
		if err != nil {
			return err
		}
	}
	if s.Kind == till.Payment || s.Kind == till.Unpayment || s.OnAccount() {
		s.Balance, err = tx.BalanceBefore(s.CustomerID, string(s.Currency), s.Seq)
	}
	if s.Kind == till.Sale && store.SignOf(s.Balance) == 0 { // a limit for each order keeps no balance
		s.Balance = ""
	}
	return err
}

// OnAccount reports whether a part of the entry went on the customer's account, or came off it.
func (s *paperSheet) OnAccount() bool { return !s.By(till.Account).IsZero() }

// BearsTax reports whether any line has tax. A table of nothing but 0 % tells the customer nothing.
func (s *paperSheet) BearsTax() bool {
	return slices.ContainsFunc(s.Lines, func(l till.Line) bool { return !l.Tax.IsZero() })
}

// Sum writes an amount without its currency.
func (s *paperSheet) Sum(a money.Amount) string {
	return bareAmount(s.Words, a.String(), string(s.Currency))
}

// Money writes an amount with its currency.
func (s *paperSheet) Money(a money.Amount) string {
	return s.Words.Amount(a.String(), string(s.Currency))
}

// Decimal writes a quantity or a rate.
func (s *paperSheet) Decimal(a money.Amount) string {
	return strings.Replace(a.String(), ".", s.Words.DecimalMark(), 1)
}

// Measure writes a line's quantity, a weight to the gram.
func (s *paperSheet) Measure(l till.Line) string {
	if l.Unit == till.Kilo {
		return s.Decimal(l.Quantity.Of(money.Whole(1), money.Whole(1), till.Grams)) + "\u00a0kg"
	}
	return s.Decimal(l.Quantity)
}

// Handed are the payments as the customer saw them: the cash includes the change.
func (s *paperSheet) Handed() (all []till.Paid) {
	for _, w := range till.Ways() {
		paid := till.Paid{Way: w, Amount: s.By(w)}
		if w == till.Cash {
			paid.Amount = paid.Amount.Add(s.Change)
		}
		if !paid.Amount.IsZero() {
			all = append(all, paid)
		}
	}
	return all
}

// waySums are the sums of a closing in one way of payment. Money that went out is negative.
type waySums struct {
	Way  till.Way // "" for the totals over all ways
	Sums till.Sums
	Net  money.Amount
}

// ByWay lists a closing's sums. Cash comes last, since the count follows it.
func (s *paperSheet) ByWay() (all []waySums) {
	for _, w := range []till.Way{"", till.Card, till.Transfer, till.Account, till.Cash} {
		one := waySums{Way: w, Net: s.Closing.Sums.Net(w)}
		for _, sum := range s.Closing.Sums {
			if sum.Kind.PaysOut() {
				sum.Amount = sum.Amount.Neg()
			}
			if sum.Way == w && (w != "" || sum.Kind == till.Sale || sum.Kind == till.Return) {
				one.Sums = append(one.Sums, sum)
			}
		}
		if len(one.Sums) > 0 {
			all = append(all, one)
		}
	}
	return all
}

// entriesOnPaper is how many of an account's latest entries are printed.
const entriesOnPaper = 40

// accountSheet is the paper of a customer's account.
type accountSheet struct {
	Printout
	store.CustomerCredit
	Entries []store.Entry // oldest first
	Earlier bool          // there are older ones
	Now     int64
	Uses    uses.Set
}

// accountPaper is GET /till/account/CUS-7?lang=es&paper=58.
func (c *Pages) accountPaper(v *page.Visit) error {
	s := &accountSheet{}
	if err := v.View(func(tx *store.Tx) error { return s.read(tx, cmp.Or(v.QueryParam("id"), v.ID())) }); err != nil {
		return err
	}
	s.Uses = v.Uses
	s.Choose(v, page.AccountPath(s.ID), "")
	if err := s.Print("account_paper", s); err != nil {
		return err
	}
	return v.Show(http.StatusOK, "account_paper", page.Sheet{Title: v.Lang.Say("paper.account") + ": " + page.Visible(s.Label()), Body: s})
}

func (s *accountSheet) read(tx *store.Tx, id string) error {
	customer, found, err := tx.Customer(id)
	if !found || id == store.Forgotten {
		return cmp.Or[error](err, page.Refusal{Status: http.StatusNotFound, Word: "paper.no_customer"})
	}
	if s.CustomerCredit, err = tx.CreditOf(customer); err != nil {
		return err
	}
	if s.Entries, err = tx.Entries(id, 0, entriesOnPaper+1); err != nil {
		return err
	}
	s.Entries, s.Earlier = store.Page(s.Entries, entriesOnPaper)
	slices.Reverse(s.Entries)
	s.Now = tx.Now()
	s.Shop, err = tx.Letterhead()
	return err
}

// Tallies add up the exceptions of a closing's drawer.
func (s *paperSheet) Tallies() []sales.Tally { return sales.Tallies(s.WithExceptions) }
