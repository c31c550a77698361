package sales

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"comanda/handlers/shop/report"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
	"comanda/store/views"
)

// Today is the present day's sales in one currency. Its figures are those of the day's Report.
type Today struct {
	Currency string
	Figures
	WeekAgo   Figures   // the same weekday, up to the same time of day
	Best      []Article // by their total
	GivenAway []Cashier // those who have given something away, each with these exceptions alone
}

// givenAway are the exceptions by which money may have left the shop. The others are a counter's daily routine.
var givenAway = []till.ExceptionKind{till.Discounted, till.PriceLowered, till.ReturnTaken, till.ReturnOtherWay, till.CashTakenOut, till.CashMissing,
	till.FloatShort, till.TakenAtClosing, till.CartEmptied, till.CartAbandoned, till.CartLowered, till.OpenedNoSale, till.DebtWithoutCash, till.PaymentTakenBack}

// ReadToday is a short report for a page that is opened often. It reads the sums of two days and the names of the best
// articles, so its cost grows neither with the shop's past nor with its articles.
func ReadToday(tx *outbox.Tx, zone *time.Location, costs bool, best int) ([]Today, error) {
	now := time.UnixMilli(tx.Now()).In(zone)
	day, err := report.PeriodOf(report.Day, "", now)
	if err != nil {
		return nil, err
	}
	then := now.AddDate(0, 0, -7)
	dayThen, err := report.PeriodOf(report.Day, "", then)
	if err != nil {
		return nil, err
	}
	var today, weekAgo sums
	var sellers map[string][]Article
	x := &reading{Query: Query{Period: day, Costs: costs}}
	err = tx.Together(
		func() (err error) {
			today, err = views.In(tx).SalesByPerson(day.From.UnixMilli(), day.To.UnixMilli())
			return err
		},
		func() (err error) {
			weekAgo, err = views.In(tx).SalesByPerson(dayThen.From.UnixMilli(), then.Add(quarter).UnixMilli())
			return err
		},
		func() (err error) { sellers, err = x.bestSellers(tx, best); return err })
	if err != nil {
		return nil, err
	}
	currencies := map[string]bool{}
	for _, row := range slices.Concat(today, weekAgo) {
		currencies[row.Currency] = true
	}
	var all []Today
	for _, code := range slices.Sorted(maps.Keys(currencies)) {
		c := inCurrency{x, code, till.Currency(code).Zero()}
		all = append(all, Today{code, c.sold(today), c.sold(weekAgo), sellers[code], c.givers(today)})
	}
	return all, nil
}

func (c inCurrency) givers(rows sums) (all []Cashier) {
	for _, cashier := range c.cashiers(rows) {
		cashier.Exceptions = slices.DeleteFunc(cashier.Exceptions, func(t Tally) bool { return !slices.Contains(givenAway, t.Kind) })
		if len(cashier.Exceptions) > 0 {
			all = append(all, cashier)
		}
	}
	return all
}

// bestSellers lists the n articles of each currency that have sold most in the period.
func (x *reading) bestSellers(tx *outbox.Tx, n int) (map[string][]Article, error) {
	sold := map[string]map[string]views.SalesFigures{} // by currency and the article's id
	err := views.In(tx).EachArticleSum(x.From.UnixMilli(), x.To.UnixMilli(), func(row views.SalesRow) {
		if sold[row.Currency] == nil {
			sold[row.Currency] = map[string]views.SalesFigures{}
		}
		sold[row.Currency][row.Name] = sold[row.Currency][row.Name].Plus(row.SalesFigures)
	})
	if err != nil {
		return nil, err
	}
	bestIDs := map[string][]string{}
	for code, byID := range sold {
		maps.DeleteFunc(byID, func(id string, f views.SalesFigures) bool {
			isFreeLine := id == ""
			return isFreeLine || f.Total.Sign() <= 0
		})
		ids := slices.SortedFunc(maps.Keys(byID), func(a, b string) int { return cmp.Or(byID[b].Total.Cmp(byID[a].Total), cmp.Compare(a, b)) })
		bestIDs[code] = ids[:min(len(ids), n)]
	}
	labels, err := stock.In(tx).ArticleLabelsOf(slices.Concat(slices.Collect(maps.Values(bestIDs))...))
	if err != nil {
		return nil, err
	}
	all := map[string][]Article{}
	for code, ids := range bestIDs {
		c := inCurrency{x, code, till.Currency(code).Zero()}
		for _, id := range ids {
			label, known := labels[id]
			if !known {
				continue
			}
			a := Article{SKU: label.SKU, Name: label.Name, Department: label.Department, Unit: label.Unit}
			a.Figures = c.figures(sold[code][id])
			a.Quantity = new(sold[code][id].N.Short())
			all[code] = append(all[code], a)
		}
	}
	return all, nil
}
