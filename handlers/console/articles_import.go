package console

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"comanda/handlers/internal/articlelist"
	"comanda/handlers/internal/listimport"
	"comanda/handlers/spreadsheet"
	"comanda/store"
)

type articlesImportView struct {
	listView[articlelist.Plan]
	Options   articlelist.Options
	Shops     []string
	AsksIDs   bool
	AsksCosts bool // whether they include tax
	Saved     int  // the articles of a list that is not saved as a whole
	Unsaved   int  // see unsavedArticles
	Changes   clipped[articlelist.Change]
	Skipped   clipped[string]
}

func (c *Console) articlesImportPage(v *visit) error {
	var s articlesImportView
	err := v.view(func(tx *store.Tx) error {
		usual, err := usualCurrency(tx)
		if err != nil {
			return err
		}
		s.Asks = usual == ""
		s.Unsaved, err = unsavedArticles(tx)
		return err
	})
	if err != nil {
		return err
	}
	return v.show(http.StatusOK, "articles_import", sheet{Body: s})
}

// unsavedArticles is how many articles an interrupted import has left out. A week later the owner has done without them.
func unsavedArticles(tx *store.Tx) (int, error) {
	const week = 7 * 24 * time.Hour
	left, at, err := tx.ImportLeft()
	if err != nil {
		return 0, err
	}
	if tx.Now()-at > week.Milliseconds() {
		return 0, nil
	}
	return left, nil
}

// articleQuestions are the notes, and the faults of odd rows, that the form of choices answers.
var articleQuestions = []spreadsheet.Phrase{articlelist.FirstShop, articlelist.NoTax, spreadsheet.AmbiguousNumber}

// importArticles shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Console) importArticles(v *visit, file *upload) error {
	defer makeRoom(file)()
	f := file.Fields
	opt := articlelist.Options{Currency: f.Get("currency"), Decimal: f.Get("decimal"), Shop: f.Get("shop"), Tax: strings.TrimSpace(f.Get("tax")),
		AddTax: f.Get("add-tax") != "", IDs: f.Get("ids"), Costs: f.Get("costs")}
	opt.SkipOdd = true
	var list articlelist.List
	read := func(columns spreadsheet.Choice) listimport.List[articlelist.Plan] {
		opt.Columns = columns
		list = articlelist.Read(file.data, opt)
		return list
	}
	view, err := importList(v, file, listKind[articlelist.Plan]{"articles_import.column.", articlelist.Fields, read})
	if unfinished := new(articlelist.Unfinished); errors.As(err, &unfinished) {
		c.opt.Log.Error("import articles", "error", err)
		return v.show(http.StatusServiceUnavailable, "articles_import", sheet{Path: "/articles/import", Body: articlesImportView{Options: opt, Saved: unfinished.Saved}})
	}
	if err != nil {
		return err
	}
	if view.wantsOddRows() {
		return view.downloadOddRows(v)
	}
	p := view.Plan
	page := articlesImportView{listView: view, Options: opt, Shops: list.Shops, Skipped: v.lang.remarks(p.Skipped), Saved: p.Saved}
	switch {
	case !p.Applied:
		page.Changes = clip(p.Changes)
	case len(p.Changes) == 0:
		page.Done = v.lang.say("articles_import.nothing")
	default:
		page.Done = v.lang.say("articles_import.done", "New", p.New, "Changed", p.Changed)
	}
	if p.Applied && len(p.Odd) == 0 {
		return v.done("/articles", page.Done)
	}
	hasQuestion := slices.ContainsFunc(articleQuestions, slices.Concat(p.Odd, p.Notes).Has)
	page.Asks = !p.Applied && (hasQuestion || len(p.Faults) > 0)
	page.AsksCosts = p.Doubts.Has(articlelist.CostsUnsaid)
	page.AsksIDs = opt.IDs != "" || p.Faults.Has(articlelist.OtherShop) || p.Faults.Has(articlelist.IDOfAnother)
	return v.show(page.status(), "articles_import", sheet{Path: "/articles/import", Body: page})
}
