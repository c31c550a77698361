package sales

import (
	"cmp"
	"slices"

	"comanda/schema/money"
	"comanda/store"
)

// Article is the sales of an article, under its present code and name.
type Article struct {
	SKU        string `json:"sku"`
	Name       string `json:"name"`
	Department string `json:"department"`
	Compared
}

// Unsold reports whether nothing of the article was sold or has come back.
func (a Article) Unsold() bool { return a.Quantity.IsZero() && a.Total.IsZero() && a.Profit == nil }

// Department is the sales of a department. That with the name "" has the articles without one, and the free lines.
type Department struct {
	Name string `json:"department"`
	Compared
}

// pair is the sums of a period and of the one before.
type pair [2]store.SalesFigures

func (c inCurrency) compared(p *pair) Compared { return Compared{c.figures(p[0]), c.figures(p[1])} }

// goods lists every article that is on sale or was sold in either period, and the departments.
func (c inCurrency) goods() ([]Article, []Department) {
	places := make(map[string]int, len(c.labels))
	for i, l := range c.labels {
		places[l.ID] = i
	}
	ofLabels, ofDepartments := make([]pair, len(c.labels)), map[string]*pair{}
	for period, rows := range []sums{c.articles, c.articlesBefore} {
		for _, row := range rows {
			if row.Currency != c.code {
				continue
			}
			department := row.Department
			place, known := places[row.Name] // a free line is not
			if known {
				ofLabels[place][period] = ofLabels[place][period].Plus(row.SalesFigures)
				// What was sold before the article had a department counts for the one that it has now.
				department = cmp.Or(department, c.labels[place].Department)
			}
			if ofDepartments[department] == nil {
				ofDepartments[department] = new(pair)
			}
			ofDepartments[department][period] = ofDepartments[department][period].Plus(row.SalesFigures)
		}
	}
	articles := make([]Article, 0, len(c.labels))
	for i, l := range c.labels {
		p := &ofLabels[i]
		onSale := !l.Archived && string(l.Currency) == c.code
		if !onSale && *p == (pair{}) {
			continue
		}
		a := Article{l.SKU, l.Name, l.Department, c.compared(p)}
		a.Quantity, a.Before.Quantity = new(p[0].N.Short()), new(p[1].N.Short())
		articles = append(articles, a)
	}
	departments := []Department{}
	for name, p := range ofDepartments {
		departments = append(departments, Department{name, c.compared(p)})
	}
	slices.SortFunc(departments, func(a, b Department) int { return cmp.Or(b.Total.Cmp(a.Total), cmp.Compare(a.Name, b.Name)) })
	return Ranked(articles, ByTotal), departments
}

// The measures by which articles are ranked.
const (
	ByTotal    = "total"
	ByQuantity = "quantity"
	ByProfit   = "profit"
)

// Ranked lists articles by a measure, the best first. Of two that are equal, the one that has fallen further is the worse.
// By profit it leaves out those that were sold without a cost.
func Ranked(articles []Article, by string) []Article {
	measure := func(f *Figures) money.Amount {
		switch {
		case by == ByQuantity:
			return *f.Quantity
		case by == ByTotal:
			return f.Total
		case f.Profit == nil:
			return money.Amount{}
		}
		return *f.Profit
	}
	order := make([]*Article, 0, len(articles))
	for i, a := range articles {
		if by != ByProfit || a.Profit != nil || a.Unsold() {
			order = append(order, &articles[i])
		}
	}
	slices.SortFunc(order, func(a, b *Article) int {
		if now := measure(&b.Figures).Cmp(measure(&a.Figures)); now != 0 {
			return now
		}
		return cmp.Or(measure(&a.Before).Cmp(measure(&b.Before)), cmp.Compare(a.SKU, b.SKU))
	})
	ranked := make([]Article, len(order))
	for i, a := range order {
		ranked[i] = *a
	}
	return ranked
}
