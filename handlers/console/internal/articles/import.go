package articles

import (
	"errors"
	"net/http"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/articlelist"
	"comanda/handlers/till/listimport"
	"comanda/store/outbox"
	"comanda/store/stock"
)

func (c *Pages) articlesImportPage(v *page.Visit) error {
	var usual string
	var unsaved int
	err := v.View(func(tx *outbox.Tx) (err error) {
		usual, err = page.UsualCurrency(tx)
		if err != nil {
			return err
		}
		unsaved, err = unsavedArticles(tx)
		return err
	})
	if err != nil {
		return err
	}
	view := importView{Unsaved: unsaved, Upload: viewUpload(v, uploadForm{AsksCurrency: usual == ""})}
	return v.Show(http.StatusOK, "articles_import", page.Sheet{Body: view})
}

// unsavedArticles is how many articles an interrupted import has left out. A week later the owner has done without them.
func unsavedArticles(tx *outbox.Tx) (int, error) {
	const week = 7 * 24 * time.Hour
	left, at, err := stock.In(tx).ImportLeft()
	if err != nil {
		return 0, err
	}
	if tx.Now()-at > week.Milliseconds() {
		return 0, nil
	}
	return left, nil
}

// importArticles shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Pages) importArticles(v *page.Visit, file *page.Upload) error {
	defer listimport.MakeRoom()()
	f := file.Fields
	opt := articlelist.Options{Currency: f.Get("currency"), Decimal: f.Get("decimal"), Shop: f.Get("shop"), Tax: string(page.ReadPercent(f.Get("tax"))),
		AddTax: f.Get("add-tax") != "", IDs: f.Get("ids"), Costs: f.Get("costs"), Stock: f.Get("stock")}
	opt.SkipOdd = true
	var shops []string
	read := func(columns spreadsheet.Choice) listimport.List[articlelist.Plan] {
		opt.Columns = columns
		list := articlelist.Read(file.Data, opt)
		shops = list.Shops // not the list, which would stay in memory while the file is read with remembered columns
		return list
	}
	result, err := page.ImportList(v, file, page.ListKind[articlelist.Plan]{Words: "articles_import.column.", Fields: articlelist.Fields, Read: read})
	if unfinished := new(articlelist.Unfinished); errors.As(err, &unfinished) {
		c.Log.Error("import articles", "error", err)
		view := importView{Saved: unfinished.Saved, Upload: viewUpload(v, uploadForm{})}
		return v.Show(http.StatusServiceUnavailable, "articles_import", page.Sheet{Path: "/articles/import", Body: view})
	}
	if err != nil {
		return err
	}
	if result.WantsOddRows() {
		return result.DownloadOddRows(v)
	}
	p := result.Plan
	if p.Applied && p.Changes.Len() == 0 {
		result.Done = v.Lang.Say("articles_import.nothing")
	} else if p.Applied {
		result.Done = v.Lang.Say("articles_import.done", "New", p.New, "Changed", p.Changed)
	}
	if p.Applied && len(p.Odd) == 0 {
		return v.Done("/articles", result.Done)
	}
	view := importView{
		Saved:   p.Saved,
		Preview: viewPreview(v.Lang, result, opt, shops),
		Upload:  viewUpload(v, uploadForm{IsAnother: true, Currency: opt.Currency}),
	}
	return v.Show(result.Status(), "articles_import", page.Sheet{Path: "/articles/import", Body: view})
}
