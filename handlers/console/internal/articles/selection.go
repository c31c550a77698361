package articles

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// selection is the articles of the list that a person wants to change at once.
type selection struct {
	articleQuery
	Picked []string // the codes of the ticked rows; without any, all that the query finds are meant
}

func readSelection(f url.Values) (selection, error) {
	s := selection{articleQuery: readArticleQuery(f), Picked: f["pick"]}
	s.Show = ""
	if len(s.Picked) > articlesOnAPage || !page.IsPlainText(f) {
		return s, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	return s, nil
}

// articles reads those that are meant. It stops once they are more than stock.MostPrices.
func (s selection) articles(v *page.Visit) (all []till.Article, err error) {
	if len(s.Picked) == 0 {
		return readFound(v, s.articleQuery, stock.MostPrices)
	}
	var byCode map[string]till.Article
	err = v.View(func(tx *outbox.Tx) (err error) {
		byCode, err = stock.In(tx).ArticlesWith(s.Picked)
		return err
	})
	all = slices.SortedFunc(maps.Values(byCode), func(a, b till.Article) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.SKU, b.SKU))
	})
	return slices.CompactFunc(all, func(a, b till.Article) bool { return a.SKU == b.SKU }), err // by a former code too
}

// hidden carries the selection to the next page.
func (s selection) hidden() []hiddenField {
	fields := s.articleQuery.hidden()
	for _, sku := range s.Picked {
		fields = append(fields, hiddenField{"pick", sku})
	}
	return fields
}

// selectionView says which articles are meant.
type selectionView struct {
	Text       string
	Department string
	Count      int64
}

func (s selection) describe(l *page.Language, count int) selectionView {
	view := selectionView{Text: l.Say("percent.all"), Department: s.Department, Count: int64(count)}
	if len(s.Picked) > 0 {
		view.Text = l.Say("percent.picked")
		view.Department = ""
	} else if s.Text != "" {
		view.Text = l.Say("percent.found", "Text", page.Visible(s.Text))
	}
	return view
}
