package till

import (
	"cmp"
	"net/http"
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/uses"
	"comanda/store"
)

// entriesOnPaper is how many of an account's latest entries are printed.
const entriesOnPaper = 40

// accountFacts are what the paper of a customer's account shows.
type accountFacts struct {
	shop       store.Letterhead
	credit     store.CustomerCredit
	entries    []store.Entry // oldest first
	hasEarlier bool
	now        int64
}

// accountPageView is the page around the paper of an account.
type accountPageView struct {
	Printout
	Back link
}

// accountPaperView is the paper of an account, in the paper's language.
type accountPaperView struct {
	Shop        store.Letterhead
	Lang, Paper string
	Customer    string
	At          int64
	HasEarlier  bool // there are older entries than these
	Entries     []accountEntry
	Balances    []accountBalance // one for each currency
}

type accountEntry struct {
	At        int64
	Reference string
	Label     string
	Amount    string
	Balance   string
}

type accountBalance struct{ Owes, CreditLeft string }

// accountPaper is GET /till/account/CUS-7?lang=es&paper=58.
func (c *Pages) accountPaper(v *page.Visit) error {
	var facts accountFacts
	err := v.View(func(tx *store.Tx) error { return facts.read(tx, cmp.Or(v.QueryParam("id"), v.ID())) })
	if err != nil {
		return err
	}

	view := &accountPageView{
		Printout: Printout{Shop: facts.shop},
		Back:     link{Label: v.Lang.Say("posting.back"), Href: page.CustomerPath(facts.credit.ID)},
	}
	if access.VisitorOf(v.Context).IsCashier() {
		view.Back = link{Label: v.Lang.Say("error.to_till"), Href: page.TillPath}
	}
	view.Choose(v, page.AccountPath(facts.credit.ID), "")
	err = view.Print("account_paper", newAccountPaperView(view.Printout, facts, v.Uses))
	if err != nil {
		return err
	}
	title := v.Lang.Say("paper.account") + ": " + page.Visible(facts.credit.Label())
	return v.Show(http.StatusOK, "account_paper", page.Sheet{Title: title, Body: view})
}

func (f *accountFacts) read(tx *store.Tx, id string) error {
	customer, found, err := tx.Customer(id)
	if err != nil {
		return err
	}
	if !found || id == store.Forgotten {
		return page.Refusal{Status: http.StatusNotFound, Word: "paper.no_customer"}
	}
	f.credit, err = tx.CreditOf(customer)
	if err != nil {
		return err
	}
	latest, err := tx.Entries(id, 0, entriesOnPaper+1)
	if err != nil {
		return err
	}
	f.entries, f.hasEarlier = store.Page(latest, entriesOnPaper)
	slices.Reverse(f.entries)
	f.now = tx.Now()
	f.shop, err = tx.Letterhead()
	return err
}

func newAccountPaperView(p Printout, f accountFacts, u uses.Set) accountPaperView {
	view := accountPaperView{
		Shop:       p.Shop,
		Lang:       p.Lang,
		Paper:      p.Paper,
		Customer:   f.credit.Label(),
		At:         f.now,
		HasEarlier: f.hasEarlier,
	}
	for _, e := range f.entries {
		view.Entries = append(view.Entries, accountEntry{
			At:        e.At,
			Reference: page.PaperName(e.Reference()),
			Label:     entryLabel(p.Words, e),
			Amount:    p.Words.Amount(e.Amount, e.Currency),
			Balance:   p.Words.Amount(e.Balance, e.Currency),
		})
	}
	for _, line := range f.credit.Lines {
		view.Balances = append(view.Balances, accountBalance{
			Owes:       p.Words.Owes(line.Balance, line.Currency),
			CreditLeft: p.Words.CreditLeft(line, f.credit.Customer, u),
		})
	}
	return view
}

func entryLabel(words *page.Language, e store.Entry) string {
	if e.TakesBack != "" {
		return words.Say("customer.entry.taken_back")
	}
	if e.Kind == store.EntryOrder {
		return words.Say("paper.purchase")
	}
	return words.Say("customer.entry." + e.Kind)
}
