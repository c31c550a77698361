package till

import (
	"cmp"
	"net/http"
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/uses"
	"comanda/handlers/till/paper"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// entriesOnPaper is how many of an account's latest entries are printed.
const entriesOnPaper = 40

// accountFacts are what the paper of a customer's account shows.
type accountFacts struct {
	shop       shop.Letterhead
	credit     shop.CustomerCredit
	entries    []shop.Entry // oldest first
	hasEarlier bool
	now        int64
}

// accountPageView is the page around the paper of an account.
type accountPageView struct {
	Printout
	Back link
}

// accountPaper is GET /till/account/CUS-7?lang=es&paper=58.
func (c *Pages) accountPaper(v *page.Visit) error {
	var facts accountFacts
	err := v.View(func(tx *outbox.Tx) error { return facts.read(tx, cmp.Or(v.QueryParam("id"), v.ID())) })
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
	err = view.printDocument(accountDocument(view.Words, facts, v.Uses))
	if err != nil {
		return err
	}
	title := v.Lang.Say("paper.account") + ": " + page.Visible(facts.credit.Label())
	return v.Show(http.StatusOK, "account_paper", page.Sheet{Title: title, Body: view})
}

func (f *accountFacts) read(tx *outbox.Tx, id string) error {
	customer, found, err := shop.In(tx).Customer(id)
	if err != nil {
		return err
	}
	if !found || id == shop.Forgotten {
		return page.Refusal{Status: http.StatusNotFound, Word: "paper.no_customer"}
	}
	f.credit, err = views.In(tx).CreditOf(customer)
	if err != nil {
		return err
	}
	latest, err := shop.In(tx).Entries(id, 0, entriesOnPaper+1)
	if err != nil {
		return err
	}
	f.entries, f.hasEarlier = shop.Page(latest, entriesOnPaper)
	slices.Reverse(f.entries)
	f.now = tx.Now()
	f.shop, err = shop.In(tx).Letterhead()
	return err
}

// accountDocument is the paper of an account, for the browser and the receipt printer alike.
func accountDocument(words *page.Language, f accountFacts, u uses.Set) paper.Document {
	w := paperWriter{words: words}
	doc := paper.Document{Head: letterheadOf(f.shop), Title: w.say("paper.account"), Foot: []paper.Line{{Text: w.say("slip.no_invoice")}}}

	var facts paper.Block
	facts.Add(w.say("slip.customer"), page.Visible(f.credit.Label()))
	facts.Add(w.say("slip.date"), w.minute(f.now))
	doc.Add(facts)

	var entries []paper.Block
	if f.hasEarlier {
		entries = append(entries, paper.TextBlock(w.say("paper.earlier")))
	}
	if len(f.entries) == 0 {
		entries = append(entries, paper.TextBlock(w.say("paper.no_entries")))
	}
	for _, e := range f.entries {
		reference := page.Visible(page.PaperName(e.Reference()))
		if e.Kind == shop.EntryCharge { // its id is random, and is on no other paper
			reference = ""
		}
		b := paper.Block{Pairs: []paper.Pair{
			{Label: w.date(e.At), Value: reference},
			{Label: entryLabel(words, e), Value: words.Amount(e.Amount, e.Currency), Style: paper.Bold},
			{Label: w.say("paper.running"), Value: words.Amount(e.Balance, e.Currency)},
		}}
		if e.Corrected != "" {
			b.Add(w.say("till.correct.is"), words.Amount(e.Corrected, e.Currency))
		}
		entries = append(entries, b)
	}
	doc.Add(entries...)

	for _, line := range f.credit.Lines {
		doc.Add(paper.Block{Lines: []paper.Line{
			{Text: words.Owes(line.Balance, line.Currency), Style: paper.Grand},
			{Text: words.CreditLeft(line, f.credit.Customer, u)},
		}})
	}
	return doc
}

func entryLabel(words *page.Language, e shop.Entry) string {
	if e.TakesBack != "" {
		return words.Say("customer.entry.taken_back")
	}
	if e.Kind == shop.EntryOrder {
		return words.Say("paper.purchase")
	}
	return words.Say("customer.entry." + e.Kind)
}
