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
		more := l.Quantity.Less(had[l.SKU])
		if !more.IsZero() {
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
			i = len(all)
			all = append(all, Article{SKU: sku})
		}
		all[i].Quantity, all[i].Added = all[i].Quantity.Add(more), more
	}
	return all
}

// countArticles counts the articles that returns and outside refunds name. Of five mugs, two come back: three are left.
// They stay back when their money is given up, since they stand on the shelf all the same.
func (w *work) countArticles() {
	s := w.statement
	s.Articles = w.articles()
	bySKU := make(map[string]*Article, len(s.Articles))
	for i, a := range s.Articles {
		bySKU[a.SKU] = &s.Articles[i]
	}
	add := func(lines []Line) {
		for _, l := range lines {
			a := cmp.Or(bySKU[l.Alias], bySKU[l.SKU])
			if a == nil {
				continue
			}
			a.Back = money.Min(a.Back.Add(l.Quantity), a.Quantity).Short()
			a.PutBack = a.PutBack.Add(l.PutBack).Short()
		}
	}
	for _, r := range w.Returns {
		if r.Promise != Undone {
			add(r.Lines)
		}
	}
	for _, e := range w.live() {
		add(w.ownLines(e))
	}
	for i, a := range s.Articles {
		s.Articles[i].Left = a.Quantity.Less(a.Back).Short()
	}
}

// ownLines are the articles that a refund names, unless a return that it pays has counted them.
func (w *work) ownLines(e *entry) []Line {
	namedByReturn := slices.ContainsFunc(e.Pays, func(key string) bool { return w.byKey[key] != nil && len(w.byKey[key].Lines) > 0 })
	if !e.Counts || namedByReturn || e.echoedLines {
		return nil
	}
	for _, m := range e.Movements {
		if len(m.Lines) > 0 {
			return m.Lines
		}
	}
	return nil
}
