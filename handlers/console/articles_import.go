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
	File                   *upload // nil before one was sent
	Options                articlelist.Options
	Shops                  []string
	Plan                   articlelist.Plan
	Changes                clipped[articlelist.Change]
	Faults, Skipped, Notes clipped[string]
	Asks                   bool // a choice can mend a fault, or a note asks for one
	Stale                  bool // the articles have changed since the preview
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

// importArticles shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Console) importArticles(v *visit, file *upload) (err error) {
	f, ctx := file.Fields, v.Request().Context()
	opt := articlelist.Options{Currency: f.Get("currency"), Decimal: f.Get("decimal"), Shop: f.Get("shop"), Tax: strings.TrimSpace(f.Get("tax")),
		AddTax: f.Get("add-tax") != ""}
	list, shown := articlelist.Read(file.data, opt), f.Get("shown")
	var p articlelist.Plan
	if shown == "" {
		p, err = list.Plan(ctx, c.opt.DB)
	} else {
		p, err = list.Apply(ctx, c.opt.DB, shown, v.who())
	}
	status := http.StatusOK
	switch {
	case err != nil:
		return err
	case p.Applied && len(p.Changes) == 0:
		return v.done("/articles", v.lang.say("articles_import.nothing"))
	case p.Applied:
		return v.done("/articles", v.lang.say("articles_import.done", "New", p.New, "Changed", p.Changed))
	case len(p.Faults) > 0:
		status = http.StatusUnprocessableEntity
	case shown != "":
		status = http.StatusConflict
	}
	asks := slices.ContainsFunc([]spreadsheet.Phrase{articlelist.NoCurrency, articlelist.FirstShop, articlelist.NoTax, spreadsheet.AmbiguousNumber}, slices.Concat(p.Faults, p.Notes).Has)
	s := articlesImportView{File: file, Options: opt, Shops: list.Shops, Plan: p, Changes: clip(p.Changes), Stale: shown != "", Asks: asks || (len(p.Faults) > 0 && opt != articlelist.Options{}),
		Faults: v.lang.remarks(p.Faults), Skipped: v.lang.remarks(p.Skipped), Notes: v.lang.remarks(p.Notes)}
	return v.show(status, "articles_import", sheet{Path: "/articles/import", Body: s})
}
