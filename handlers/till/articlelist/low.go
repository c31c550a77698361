package articlelist

import (
	"cmp"
	"slices"
	"time"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/views"
)

// RecentDays is the period whose sales tell how urgent an article is.
const RecentDays = 30

// Low is an article that is running low.
type Low struct {
	till.Article
	Sold  money.Amount  // in the recent days, less returns
	Lasts *money.Amount // days at that pace; nil if it has run out or does not sell

	exactly money.Amount // Lasts with decimals, which tell an hour from half a day
}

// RankLow gives articles that have a stock their recent sales, and sorts them ByUrgency. It reads the sales' sums of the
// recent days once, however many the articles are.
func RankLow(tx *outbox.Tx, articles []till.Article) ([]Low, error) {
	if len(articles) == 0 {
		return nil, nil
	}
	skus := make([]string, len(articles))
	for i, a := range articles {
		skus[i] = a.SKU
	}
	now := time.UnixMilli(tx.Now())
	since := now.Add(-RecentDays * 24 * time.Hour).UnixMilli()
	var sold map[string]money.Amount
	var firstSale int64
	err := tx.Together(db.Into(&firstSale, views.In(tx).FirstSaleAt), func() (err error) { sold, err = views.In(tx).SoldSince(skus, since); return err })
	if err != nil {
		return nil, err
	}
	all := make([]Low, len(articles))
	for i, a := range articles {
		all[i] = NewLow(a, sold[a.SKU], now.Sub(time.UnixMilli(firstSale)))
	}
	slices.SortStableFunc(all, ByUrgency)
	return all, nil
}

// NewLow takes an article that has a stock, and its sales of the recent days. A new shop has traded for less time, and its
// pace is that of the days which it has had.
func NewLow(a till.Article, sold money.Amount, traded time.Duration) Low {
	days := min(1+int64(max(traded, 0)/(24*time.Hour)), RecentDays)
	l := Low{Article: a, Sold: money.Max(sold, money.Amount{}).Short()}
	if !l.IsOut() && !l.Sold.IsZero() {
		l.Lasts = new(a.Stock.Of(money.Whole(days), l.Sold, 0))
		l.exactly = a.Stock.Of(money.Whole(days), l.Sold, 6)
	}
	return l
}

// IsOut reports whether nothing is left.
func (l Low) IsOut() bool { return l.Stock.Sign() <= 0 }

// The degrees of urgency.
const (
	losesSales = iota
	willRunOut
	doesNotSell
)

func (l Low) urgency() int {
	switch {
	case l.Sold.IsZero():
		return doesNotSell
	case l.IsOut():
		return losesSales
	}
	return willRunOut
}

// ByUrgency puts first what sells and has run out, the best sellers before the others. What will run out follows, the
// soonest first. What has not sold of late comes last, the emptiest shelf first.
func ByUrgency(a, b Low) int {
	if a.urgency() != b.urgency() {
		return cmp.Compare(a.urgency(), b.urgency())
	}
	switch a.urgency() {
	case losesSales:
		return b.Sold.Cmp(a.Sold)
	case willRunOut:
		return cmp.Or(a.exactly.Cmp(b.exactly), b.Sold.Cmp(a.Sold))
	}
	return a.Stock.Cmp(*b.Stock)
}

// Cells are the article's code, name, department, stock, minimum, sales and days left.
func (l Low) Cells() []spreadsheet.Cell {
	return []spreadsheet.Cell{text(l.SKU), text(l.Name), text(l.Department), number(l.Stock), number(l.Minimum), number(&l.Sold), number(l.Lasts)}
}
