package articles

import (
	"bytes"
	"errors"
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/articlelist"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

const articlesOnAPage = 50

// findArticles takes the filter's words for a code or a barcode first.
func findArticles(tx *outbox.Tx, f stock.ArticleFilter) (found []till.Article, coded bool, err error) {
	if f.Words != "" && !f.Archived {
		if found, err = stock.In(tx).ArticlesCoded(f.Words); err != nil || len(found) > 0 {
			return found, true, err
		}
	} else if a, known, err := stock.In(tx).Article(f.Words); err != nil || known {
		return []till.Article{a}, true, err
	}
	found, err = stock.In(tx).Articles(f)
	return found, false, err
}

// plainQuery refuses a query with bytes that no text in the database can hold, such as those of a garbled scan.
func plainQuery(v *page.Visit) error {
	if !page.IsPlainText(v.QueryParams()) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "articles.garbled"}
	}
	return nil
}

// exportArticles is GET /articles/export.
func (c *Pages) exportArticles(v *page.Visit) error {
	if err := plainQuery(v); err != nil {
		return err
	}
	if q := readArticleQuery(v.QueryParams()); q.Show == "low" {
		return exportLow(v, q)
	}
	table, err := articlelist.Export(v.Request().Context(), c.DB, v.Lang.Code)
	if err != nil {
		return err
	}
	return downloadArticles(v, "articles", table)
}

func downloadArticles(v *page.Visit, name string, table spreadsheet.Table) error {
	file := bytes.NewBufferString(spreadsheet.BOM)
	if err := spreadsheet.WriteCSV(file, table); err != nil {
		return err
	}
	v.Response().Header().Set("Content-Disposition", `attachment; filename="comanda-`+name+"-"+v.Lang.Time(v.Site.DB.Now().UnixMilli(), "2006-01-02")+`.csv"`)
	return v.Blob(http.StatusOK, spreadsheet.TypeCSV, file.Bytes())
}

// articleRefusal returns the sentence and the code of a *till.Refusal. Other errors have neither.
func articleRefusal(l *page.Language, err error) (string, till.Code) {
	if question, isQuestion := errors.AsType[page.NumberQuestion](err); isQuestion {
		return string(question), whichNumber
	}
	var r *till.Refusal
	if !errors.As(err, &r) {
		return "", ""
	}
	return l.SayOr("till.refused."+string(r.Code), r.Why, "Name", r.Name, "Amount", r.Amount), r.Code
}

// whichNumber is the code that articleRefusal gives a page.NumberQuestion.
const whichNumber till.Code = "which_number"
