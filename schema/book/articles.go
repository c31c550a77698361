package book

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/money"
)

// AddedBeyond is the remark which says what an edited order has beyond its decided lines.
func AddedBeyond(decided, now []Line) Remark {
	had := make(map[string]money.Amount, len(decided))
	for _, l := range decided {
		had[l.SKU] = l.Quantity
	}
	r := Remark{Says: Added}
	for _, l := range now {
		if more := l.Quantity.Less(had[l.SKU]); !more.IsZero() {
			r.Names = append(r.Names, more.String()+" "+l.SKU)
		}
	}
	return r
}

// articles are the order's lines, with those that the shop has added since the decision.
func (w *work) articles() []Article {
	all := make([]Article, len(w.Order.Lines))
	for i, l := range w.Order.Lines {
		all[i] = Article{SKU: l.SKU, Quantity: l.Quantity}
	}
	for _, name := range w.newest(Added).Names {
		number, sku, _ := strings.Cut(name, " ")
		more, _ := money.Parse(number) // an unreadable quantity adds nothing
		i := slices.IndexFunc(all, func(a Article) bool { return a.SKU == sku })
		if i < 0 {
			i, all = len(all), append(all, Article{SKU: sku})
		}
		all[i].Quantity, all[i].Added = all[i].Quantity.Add(more), more
	}
	return all
}

// countArticles counts the articles that returns and outside refunds name. Those of a return stay back when its money is
// given up.
func (w *work) countArticles() {
	s := w.statement
	s.Articles = w.articles()
	bySKU := make(map[string]*Article, len(s.Articles))
	for i, a := range s.Articles {
		bySKU[a.SKU] = &s.Articles[i]
	}
	add := func(lines []Line) {
		for _, l := range lines {
			if a := cmp.Or(bySKU[l.Alias], bySKU[l.SKU]); a != nil {
				a.Back, a.PutBack = money.Min(a.Back.Add(l.Quantity), a.Quantity).Short(), a.PutBack.Add(l.PutBack).Short()
			}
		}
	}
	for _, r := range w.Returns {
		if r.Promise != Undone {
			add(r.Lines)
		}
	}
	for _, e := range w.live() {
		named := slices.ContainsFunc(e.Pays, func(key string) bool { return w.byKey[key] != nil && len(w.byKey[key].Lines) > 0 })
		if i := slices.IndexFunc(e.Movements, func(m Movement) bool { return len(m.Lines) > 0 }); i >= 0 && e.Counts && !named && !e.echoedLines {
			add(e.Movements[i].Lines)
		}
	}
	for i, a := range s.Articles {
		s.Articles[i].Left = a.Quantity.Less(a.Back).Short()
	}
}
