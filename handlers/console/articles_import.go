package console

import (
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/internal/articlelist"
	"comanda/handlers/spreadsheet"
	"comanda/store"
)

type articlesImportView struct {
	listView[articlelist.Plan]
	Options articlelist.Options
	Shops   []string
	AsksIDs bool
	Changes clipped[articlelist.Change]
	Skipped clipped[string]
}

func (c *Console) articlesImportPage(v *visit) error {
	var s articlesImportView
	err := v.view(func(tx *store.Tx) error {
		usual, err := tx.ArticlesCurrency()
		if s.Asks = usual == ""; s.Asks && err == nil {
			s.Options.Currency, err = usualCurrency(tx)
		}
		return err
	})
	if err != nil {
		return err
	}
	return v.show(http.StatusOK, "articles_import", sheet{Body: s})
}

// articleQuestions are the faults and notes that the form of choices answers.
var articleQuestions = []spreadsheet.Phrase{articlelist.NoCurrency, articlelist.FirstShop, articlelist.NoTax, articlelist.OtherShop, articlelist.IDOfAnother,
	spreadsheet.AmbiguousNumber}

// importArticles shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Console) importArticles(v *visit, file *upload) error {
	f := file.Fields
	opt := articlelist.Options{Currency: f.Get("currency"), Decimal: f.Get("decimal"), Shop: f.Get("shop"), Tax: strings.TrimSpace(f.Get("tax")),
		AddTax: f.Get("add-tax") != "", IDs: f.Get("ids")}
	list := articlelist.Read(file.data, opt)
	view, err := importList(v, file, list)
	if err != nil {
		return err
	}
	p := view.Plan
	if p.Applied && len(p.Changes) == 0 {
		return v.done("/articles", v.lang.say("articles_import.nothing"))
	}
	if p.Applied {
		return v.done("/articles", v.lang.say("articles_import.done", "New", p.New, "Changed", p.Changed))
	}
	hasQuestion := slices.ContainsFunc(articleQuestions, slices.Concat(p.Faults, p.Notes).Has)
	mayHaveChosenWrong := len(p.Faults) > 0 && opt != articlelist.Options{}
	view.Asks = hasQuestion || mayHaveChosenWrong
	page := articlesImportView{listView: view, Options: opt, Shops: list.Shops, Changes: clip(p.Changes), Skipped: v.lang.remarks(p.Skipped)}
	page.AsksIDs = opt.IDs != "" || p.Faults.Has(articlelist.OtherShop) || p.Faults.Has(articlelist.IDOfAnother)
	return v.show(view.status(), "articles_import", sheet{Path: "/articles/import", Body: page})
}
