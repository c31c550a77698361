package sales

import (
	"context"
	"slices"
	"time"

	"comanda/handlers/shop/report"
	"comanda/handlers/text/spreadsheet"
	"comanda/store"
	"comanda/store/outbox"
)

// The names of the tables on stock.
const (
	TableLosses = "losses"
	TableStock  = "stock"
)

// LossTable has a row for each loss. The cost of a surplus is below 0, so the column adds up to what was lost in all. It
// reads a page in each transaction. person words a stored name.
func LossTable(ctx context.Context, db *store.DB, all []Loss, say report.Words, person func(string) string) (spreadsheet.Table, error) {
	t := newTable(say, TableLosses, []string{"time", "kind", "sku", "article", "department", "quantity", "currency", "unit_cost", "cost", "who", "note"})
	text := spreadsheet.Text
	for some := range slices.Chunk(all, 1000) {
		if err := db.View(ctx, func(tx *outbox.Tx) error { return DescribeLosses(tx, some) }); err != nil {
			return t, err
		}
		for _, l := range some {
			if l.Kind == Surplus && l.Cost != nil {
				l.Cost = new(l.Cost.Neg())
			}
			t.Rows = append(t.Rows, cells{spreadsheet.Time(l.At), text(say(string(l.Kind))), text(l.SKU), text(l.Name), text(l.Department),
				number(&l.Quantity), text(l.Currency), number(l.UnitCost), number(l.Cost), text(person(l.Who)), text(l.Note)})
		}
	}
	return t, nil
}

// lossColumns follow the profit in the table of sales.
func (x Tables) lossColumns() (all []string) {
	if !x.hasLosses() {
		return nil
	}
	for _, kind := range LossKinds() {
		all = append(all, string(kind))
	}
	return all
}

// lossCells are the losses of the step that begins at a time.
func (x Tables) lossCells(currency string, from time.Time) (all cells) {
	if !x.hasLosses() {
		return nil
	}
	bounds := x.Bounds()
	end := bounds[slices.Index(bounds, from.UnixMilli())+1]
	sums := NoLosses(currency)
	for _, l := range x.LossList {
		isInStep := !l.At.Before(from) && l.At.UnixMilli() < end
		if isInStep && l.Currency == currency {
			sums.Of(l.Kind).add(l.Cost)
		}
	}
	for _, kind := range LossKinds() {
		all = append(all, number(sums.Of(kind).Cost))
	}
	return all
}

// StockTable has a row for each department and currency.
func StockTable(r StockReport, say report.Words) spreadsheet.Table {
	t := newTable(say, TableStock, []string{"department", "articles", "currency", "at_cost", "at_price", "without_cost", "without_price", "below_zero", "archived"})
	count := func(n int) spreadsheet.Cell { return spreadsheet.Count(int64(n)) }
	for _, value := range r.Values {
		for _, d := range value.Departments {
			t.Rows = append(t.Rows, cells{spreadsheet.Text(d.Name), count(d.Articles), spreadsheet.Text(value.Currency), number(d.AtCost), number(d.AtPrice),
				count(d.WithoutCost), count(d.WithoutPrice), count(d.BelowZero), count(d.Archived)})
		}
	}
	return t
}
