package book

import (
	"slices"

	"comanda/schema/money"
)

// articles are the order's lines with their decided quantities, and those that the shop has added since with none.
func (w *work) articles() []Article {
	all := make([]Article, len(w.Order.Lines))
	known := make(map[string]bool, len(all))
	for i, l := range w.Order.Lines {
		all[i] = Article{SKU: l.SKU, Quantity: l.Quantity}
		known[l.SKU] = true
	}
	for _, r := range w.Remarks {
		if r.Says != Edited && r.Says != Added {
			continue
		}
		for _, l := range namedLines(r) {
			if !known[l.SKU] {
				all = append(all, Article{SKU: l.SKU})
				known[l.SKU] = true
			}
		}
	}
	return all
}

// quantitiesNow are those of the shop's newest version. Earlier releases noted only what an edit had added.
func (w *work) quantitiesNow(name func(Line) string) (now, mirrored pieces) {
	edit := w.newest(Edited, Added)
	if edit.Says == Edited {
		return w.editedQuantities(name)
	}
	now = make(pieces, len(w.Order.Lines))
	for _, l := range slices.Concat(w.Order.Lines, namedLines(edit)) {
		now[l.SKU] = now[l.SKU].Add(l.Quantity)
	}
	return now, nil
}

// countArticles counts the articles that returns and outside refunds name. Of five mugs, two come back: three are left.
// They stay back when their money is given up, since they stand on the shelf all the same, and when the shop takes their
// line out of the order.
func (w *work) countArticles() {
	s := w.statement
	s.Articles = w.articles()
	bySKU := make(map[string]*Article, len(s.Articles))
	for i, a := range s.Articles {
		bySKU[a.SKU] = &s.Articles[i]
	}
	name := func(l Line) string {
		if l.Alias != "" && bySKU[l.Alias] != nil {
			return l.Alias
		}
		return l.SKU
	}
	add := func(lines []Line) {
		for _, l := range lines {
			a := bySKU[name(l)]
			if a == nil {
				continue
			}
			a.Back = a.Back.Add(l.Quantity)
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
	var now, mirrored pieces
	if w.newest(Edited, Added).Seq != 0 {
		now, mirrored = w.quantitiesNow(name)
	}
	w.named = pieces{}
	for i := range s.Articles {
		a := &s.Articles[i]
		if !a.Back.IsZero() {
			w.named[a.SKU] = a.Back
		}
		if now != nil {
			a.follow(now[a.SKU])
			a.Mirrored = mirrored[a.SKU].Short()
		}
		a.Back = money.Min(a.Back, a.Quantity).Short()
		a.Left = a.Quantity.Less(a.Back).Short()
	}
}

// follow gives a decided article the quantity that its shop has now.
func (a *Article) follow(now money.Amount) {
	decided := a.Quantity
	a.Quantity = money.Max(now, money.Min(a.Back, decided)).Short()
	a.Added = a.Quantity.Less(decided).Short()
	a.Removed = decided.Less(a.Quantity).Short()
}

// ownLines are the articles that a refund names, unless a return that it pays has counted them.
func (w *work) ownLines(e *entry) []Line {
	namedByReturn := slices.ContainsFunc(e.Pays, func(key string) bool { return w.byKey[key] != nil && len(w.byKey[key].Lines) > 0 })
	if !e.Counts || namedByReturn || e.echoedLines {
		return nil
	}
	return e.reportedLines()
}
