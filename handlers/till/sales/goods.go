package sales

import (
	"cmp"
	"slices"

	"comanda/handlers/shop/report"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
	"comanda/store/views"
)

// Article is the sales of an article, under its present code and name.
type Article struct {
	SKU        string    `json:"sku"`
	Name       string    `json:"name"`
	Department string    `json:"department"`
	Unit       till.Unit `json:"-"`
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
type pair [2]views.SalesFigures

// sold reports whether the period itself has any figure.
func (p *pair) sold() bool { return !p[0].IsZero() }

func (p *pair) isZero() bool { return p[0].IsZero() && p[1].IsZero() }

func (c inCurrency) compared(p *pair) Compared { return Compared{c.figures(p[0]), c.figures(p[1])} }

// goods are the sums of both periods by article and by department.
type goods struct {
	ofLabels      []pair // in the order of the labels
	ofDepartments map[string]*pair
	freeLines     money.Amount // of the period itself
}

func (q Query) inDepartment(name string) bool { return q.Department == nil || *q.Department == name }

func (x *reading) goodsIn(currency string) *goods {
	if x.goods[currency] == nil {
		x.goods[currency] = &goods{ofLabels: make([]pair, len(x.labels)), ofDepartments: map[string]*pair{}}
	}
	return x.goods[currency]
}

func (x *reading) readGoods(tx *outbox.Tx) (err error) {
	x.labels, err = stock.In(tx).ArticleLabels()
	if err != nil {
		return err
	}
	places := make(map[string]int, len(x.labels))
	for i, l := range x.labels {
		places[l.ID] = i
	}
	read := func(period int, p report.Period) func() error {
		return func() error {
			return views.In(tx).EachArticleSum(p.From.UnixMilli(), p.To.UnixMilli(), func(row views.SalesRow) { x.addRow(period, row, places) })
		}
	}
	return tx.Together(read(0, x.Period), read(1, x.Before()))
}

// addRow adds to one of a pair's periods. places has the index of each article's label.
func (x *reading) addRow(period int, row views.SalesRow, places map[string]int) {
	department := row.Department
	place, isArticle := places[row.Name]
	if isArticle && department == "" { // a sale from before the article had a department counts for the one that it has now
		department = x.labels[place].Department
	}
	if !x.inDepartment(department) {
		return
	}
	g := x.goodsIn(row.Currency)
	if isArticle {
		g.ofLabels[place][period] = g.ofLabels[place][period].Plus(row.SalesFigures)
	} else if period == 0 {
		g.freeLines = g.freeLines.Add(row.Total)
	}
	sum := g.ofDepartments[department]
	if sum == nil {
		sum = new(pair)
		g.ofDepartments[department] = sum
	}
	sum[period] = sum[period].Plus(row.SalesFigures)
}

// ends returns the totals that bound the n worst and the n best of the articles that have sold, if others lie between.
func (g goods) ends(n int) (worst, best money.Amount, hasMiddle bool) {
	if n == 0 {
		return worst, best, false
	}
	totals := make([]money.Amount, 0, len(g.ofLabels))
	for i := range g.ofLabels {
		if g.ofLabels[i].sold() {
			totals = append(totals, g.ofLabels[i][0].Total)
		}
	}
	if len(totals) <= 2*n {
		return worst, best, false
	}
	slices.SortFunc(totals, money.Amount.Cmp)
	return totals[n-1], totals[len(totals)-n], true
}

// addGoods lists every article that is on sale or was sold in either period, and the departments.
func (c inCurrency) addGoods(r *InCurrency) {
	g := c.goodsIn(c.code)
	worst, best, hasMiddle := g.ends(c.Ends)
	articles := []Article{}
	if !hasMiddle {
		articles = slices.Grow(articles, len(c.labels))
	}
	for i := range c.labels {
		l, p := &c.labels[i], &g.ofLabels[i]
		onSale := !l.Archived && string(l.Currency) == c.code && c.inDepartment(l.Department)
		if !onSale && p.isZero() {
			continue
		}
		if hasMiddle && !p.sold() {
			r.Unlisted++
			continue
		}
		if hasMiddle && p[0].Total.Above(worst) && best.Above(p[0].Total) {
			continue
		}
		a := Article{l.SKU, l.Name, l.Department, l.Unit, c.compared(p)}
		a.Quantity, a.Before.Quantity = new(p[0].N.Short()), new(p[1].N.Short())
		articles = append(articles, a)
	}
	r.Articles, r.FreeLines, r.Departments = Ranked(articles, ByTotal), g.freeLines.Like(c.zero), []Department{}
	for name, p := range g.ofDepartments {
		if !p.isZero() {
			r.Departments = append(r.Departments, Department{name, c.compared(p)})
		}
	}
	slices.SortFunc(r.Departments, func(a, b Department) int { return cmp.Or(b.Total.Cmp(a.Total), cmp.Compare(a.Name, b.Name)) })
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
	type measured struct {
		now, before money.Amount
		article     *Article
	}
	order := make([]measured, 0, len(articles))
	for i := range articles {
		a := &articles[i]
		if by != ByProfit || a.Profit != nil || a.Unsold() {
			order = append(order, measured{measure(&a.Figures), measure(&a.Before), a})
		}
	}
	slices.SortFunc(order, func(a, b measured) int {
		switch {
		case !a.now.Equal(b.now):
			return b.now.Cmp(a.now)
		case !a.before.Equal(b.before):
			return a.before.Cmp(b.before)
		}
		return cmp.Compare(a.article.SKU, b.article.SKU)
	})
	ranked := make([]Article, len(order))
	for i, m := range order {
		ranked[i] = *m.article
	}
	return ranked
}
