package till

import (
	"net/http"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// paperFacts are an entry at a till, and what else its paper shows. The figures are those of the entry's time, whenever it
// is printed, unless the owner has corrected them.
type paperFacts struct {
	till.Entry
	shop           shop.Letterhead
	customer       string       // "" without one
	balance        string       // of the customer's account after this entry, if the entry has changed it
	isTakenBack    bool         // of a payment
	withExceptions []till.Entry // of a closing: those of its drawer
}

// paperPageView is the page around the paper of an entry.
type paperPageView struct {
	Printout
	Exceptions        []till.Entry // of a closing
	ExceptionsToPaper bool         // a cashier may not open orders
	Order             *link        // nil without an order that the visitor may open
	OffersLetterhead  bool
	CorrectHref       string // "" unless the visitor may correct the entry
}

type link struct{ Label, Href string }

// paper is GET /till/paper/KDRTV-12?copy=1&lang=es&paper=58.
func (c *Pages) paper(v *page.Visit) error {
	var facts paperFacts
	err := v.View(func(tx *outbox.Tx) error { return facts.read(tx, v.ID()) })
	if err != nil {
		return err
	}

	readable := access.VisitorOf(v.Context).Readable([]till.Entry{facts.Entry})
	if len(readable) == 0 {
		return page.Refusal{Status: http.StatusNotFound, Word: "paper.unknown"}
	}
	facts.Entry = readable[0]

	isCopy := v.QueryParam("copy") != ""
	path := page.PaperPath(facts.Number)
	if isCopy {
		path += "?copy=1"
	}
	view := newPaperPageView(v, facts)
	view.Choose(v, path, "")
	doc, err := entryDocument(view.Words, facts, isCopy)
	if err != nil {
		return err
	}
	err = view.printDocument(doc)
	if err != nil {
		return err
	}
	title := v.Lang.Say("paper.kind."+string(facts.Kind)) + " " + facts.Number.String()
	return v.Show(http.StatusOK, "paper", page.Sheet{Title: title, Body: view})
}

func newPaperPageView(v *page.Visit, f paperFacts) *paperPageView {
	visitor := access.VisitorOf(v.Context)
	view := &paperPageView{
		Printout:          Printout{Shop: f.shop},
		Exceptions:        f.withExceptions,
		ExceptionsToPaper: visitor.IsCashier(),
		OffersLetterhead:  visitor.MayOperate() && f.shop.Name == "",
	}
	if f.Kind.IsTyped() && visitor.MayOperate() {
		view.CorrectHref = "/till/drawer?correct=" + f.Number.String()
	}
	if f.OrderID == "" || visitor.IsCashier() {
		return view
	}
	view.Order = &link{Label: v.Lang.Say("paper.to_order"), Href: page.OrderPath(f.OrderID)}
	if page.IsSale(f.OrderID) {
		view.Order.Label = v.Lang.Say("paper.to_sale")
	}
	return view
}

func (f *paperFacts) read(tx *outbox.Tx, number string) error {
	entry, found, err := journal.In(tx).TillEntry(number)
	if err != nil {
		return err
	}
	if !found {
		return page.Refusal{Status: http.StatusNotFound, Word: "paper.unknown"}
	}
	f.Entry = entry

	if f.Kind == till.Closing {
		f.withExceptions, err = journal.In(tx).DrawerExceptions(f.Drawer)
		if err != nil {
			return err
		}
	}
	f.shop, err = shop.In(tx).Letterhead()
	if err != nil {
		return err
	}
	if f.CustomerID == "" || f.CustomerID == shop.Forgotten {
		return nil
	}
	return f.readAccount(tx)
}

func (f *paperFacts) readAccount(tx *outbox.Tx) error {
	customer, _, err := shop.In(tx).Customer(f.CustomerID)
	if err != nil {
		return err
	}
	f.customer = customer.Label()

	if f.Kind == till.Payment {
		payment, _, err := shop.In(tx).NotedEntry(shop.EntryPayment, f.Number.String())
		if err != nil {
			return err
		}
		_, f.isTakenBack, err = shop.In(tx).PaymentTakenBack(payment)
		if err != nil {
			return err
		}
	}

	changesBalance := f.Kind == till.Payment || f.Kind == till.Unpayment || isOnAccount(f.Entry)
	if !changesBalance {
		return nil
	}
	f.balance, err = shop.In(tx).BalanceBefore(f.CustomerID, string(f.Currency), f.Seq)
	if err != nil {
		return err
	}
	if f.Kind == till.Sale && shop.SignOf(f.balance) == 0 { // a limit for each order keeps no balance
		f.balance = ""
	}
	return nil
}

// isOnAccount reports whether a part of an entry went on the customer's account, or came off it.
func isOnAccount(e till.Entry) bool { return !e.By(till.Account).IsZero() }
