package articles

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/articlelist"
	"comanda/handlers/internal/listimport"
	"comanda/handlers/spreadsheet"
	"comanda/store"
)

type articlesImportView struct {
	page.ListView[articlelist.Plan]
	Options   articlelist.Options
	Shops     []string
	AsksIDs   bool
	AsksCosts bool // whether they include tax
	Saved     int  // the articles of a list that is not saved as a whole
	Unsaved   int  // see unsavedArticles
	Changes   page.Clipped[articlelist.Change]
	Skipped   page.Clipped[string]
}

func (c *Pages) articlesImportPage(v *page.Visit) error {
	var s articlesImportView
	err := v.View(func(tx *store.Tx) error {
		usual, err := page.UsualCurrency(tx)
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
	return v.Show(http.StatusOK, "articles_import", page.Sheet{Body: s})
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
func (c *Pages) importArticles(v *page.Visit, file *page.Upload) error {
	defer page.MakeRoom(file)()
	f := file.Fields
	opt := articlelist.Options{Currency: f.Get("currency"), Decimal: f.Get("decimal"), Shop: f.Get("shop"), Tax: strings.TrimSpace(f.Get("tax")),
		AddTax: f.Get("add-tax") != "", IDs: f.Get("ids"), Costs: f.Get("costs")}
	opt.SkipOdd = true
	var list articlelist.List
	read := func(columns spreadsheet.Choice) listimport.List[articlelist.Plan] {
		opt.Columns = columns
		list = articlelist.Read(file.Data, opt)
		return list
	}
	view, err := page.ImportList(v, file, page.ListKind[articlelist.Plan]{Words: "articles_import.column.", Fields: articlelist.Fields, Read: read})
	if unfinished := new(articlelist.Unfinished); errors.As(err, &unfinished) {
		c.Log.Error("import articles", "error", err)
		return v.Show(http.StatusServiceUnavailable, "articles_import", page.Sheet{Path: "/articles/import", Body: articlesImportView{Options: opt, Saved: unfinished.Saved}})
	}
	if err != nil {
		return err
	}
	if view.WantsOddRows() {
		return view.DownloadOddRows(v)
	}
	p := view.Plan
	shown := articlesImportView{ListView: view, Options: opt, Shops: list.Shops, Skipped: v.Lang.Remarks(p.Skipped), Saved: p.Saved}
	switch {
	case !p.Applied:
		shown.Changes = page.Clip(p.Changes)
	case len(p.Changes) == 0:
		shown.Done = v.Lang.Say("articles_import.nothing")
	default:
		shown.Done = v.Lang.Say("articles_import.done", "New", p.New, "Changed", p.Changed)
	}
	if p.Applied && len(p.Odd) == 0 {
		return v.Done("/articles", shown.Done)
	}
	hasQuestion := slices.ContainsFunc(articleQuestions, slices.Concat(p.Odd, p.Notes).Has)
	shown.Asks = !p.Applied && (hasQuestion || len(p.Faults) > 0)
	shown.AsksCosts = p.Doubts.Has(articlelist.CostsUnsaid)
	shown.AsksIDs = opt.IDs != "" || p.Faults.Has(articlelist.OtherShop) || p.Faults.Has(articlelist.IDOfAnother)
	return v.Show(shown.Status(), "articles_import", page.Sheet{Path: "/articles/import", Body: shown})
}
