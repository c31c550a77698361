package articles

import (
	"math"
	"net/http"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/articlelist"
	"comanda/schema/till"
	"comanda/store/outbox"
)

// readLow returns all that is low, the most urgent first.
func readLow(v *page.Visit, q articleQuery) ([]articlelist.Low, error) {
	found, err := readFound(v, q, math.MaxInt)
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(a till.Article) bool { return !a.Low }) // a code finds any article
	var all []articlelist.Low
	err = v.View(func(tx *outbox.Tx) (err error) {
		all, err = articlelist.RankLow(tx, found)
		return err
	})
	return all, err
}

// lowArticles is GET /articles?show=low.
func (c *Pages) lowArticles(v *page.Visit, q articleQuery) error {
	head := listingHead{articleQuery: q}
	if err := v.View(head.read); err != nil {
		return err
	}
	all, err := readLow(v, q)
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, "articles_low", page.Sheet{Title: v.Lang.Say("articles.low"), Body: viewLow(v, head, all)})
}

// exportLow is GET /articles/export?show=low. It has no cost and no price, since it may go to a supplier.
func exportLow(v *page.Visit, q articleQuery) error {
	all, err := readLow(v, q)
	if err != nil {
		return err
	}
	l := v.Lang
	table := spreadsheet.Table{Header: []string{l.Say("article.code"), l.Say("article.name"), l.Say("article.department"), l.Say("article.stock"), l.Say("article.minimum"),
		l.Say("low.sold", "Days", articlelist.RecentDays), l.Say("low.lasts"), l.Say("low.unit")}}
	for _, a := range all {
		table.Rows = append(table.Rows, append(a.Cells(), spreadsheet.Text(l.Say("article.unit."+string(a.Unit)))))
	}
	return downloadArticles(v, "low", table)
}
