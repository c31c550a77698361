package sales

import (
	"context"
	"slices"
	"strings"
	"time"

	"comanda/handlers/shop/report"
	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/views"
)

// The names of the tables.
const (
	TableSales       = "sales"
	TableArticles    = "articles"
	TableDepartments = "departments"
	TableCashiers    = "cashiers"
	TableCashierDays = "cashier_days"
	TableExceptions  = "exceptions"
	TableDebts       = "debts"
)

type cells = []spreadsheet.Cell

func newTable(say report.Words, name string, columns ...[]string) spreadsheet.Table {
	t := spreadsheet.Table{Name: say(name)}
	for _, column := range slices.Concat(columns...) {
		t.Header = append(t.Header, say(column))
	}
	return t
}

// number is an empty cell for nil.
func number(a *money.Amount) spreadsheet.Cell {
	if a == nil {
		return spreadsheet.Cell{}
	}
	return spreadsheet.Number(a.String())
}

// Tables writes a report's tables. None has subtotals, so their columns can be added up.
type Tables struct {
	Query
	Report
	Say report.Words
}

func (x Tables) figureColumns() []string {
	if !x.Costs {
		return []string{"currency", "total", "net"}
	}
	return []string{"currency", "total", "net", "without_cost", "cost", "profit"}
}

func (x Tables) figureCells(code string, f Figures) cells {
	return cells{spreadsheet.Text(code), number(&f.Total), number(&f.Net), number(f.WithoutCost), number(f.Cost), number(f.Profit)}[:len(x.figureColumns())]
}

func (x Tables) comparedColumns() []string {
	if !x.Costs {
		return append(x.figureColumns(), "total_before")
	}
	return append(x.figureColumns(), "total_before", "profit_before")
}

func (x Tables) comparedCells(code string, c Compared) cells {
	return append(x.figureCells(code, c.Figures), number(&c.Before.Total), number(c.Before.Profit))[:len(x.comparedColumns())]
}

func tallyColumns() (all []string) {
	for _, kind := range till.ExceptionKinds() {
		all = append(all, string(kind))
	}
	return all
}

func tallyCells(tallies []Tally) (all cells) {
	for _, kind := range till.ExceptionKinds() {
		var amount money.Amount
		for _, t := range tallies {
			if t.Kind != kind {
				continue
			}
			amount = t.Amount
			if kind == till.OpenedNoSale { // it has no amount, so its column counts
				amount = money.Whole(t.Count)
			}
		}
		all = append(all, number(&amount))
	}
	return all
}

func (x Tables) seller(s Seller) spreadsheet.Cell {
	if s.Web {
		return spreadsheet.Text(x.Say("on_web"))
	}
	return spreadsheet.Text(s.Who)
}

// Table returns one of the tables that the report holds, and false for any other name.
func (x Tables) Table(name string) (spreadsheet.Table, bool) {
	text := spreadsheet.Text
	var t spreadsheet.Table
	add := func(parts ...cells) { t.Rows = append(t.Rows, slices.Concat(parts...)) }
	switch name {
	case TableSales:
		t = newTable(x.Say, name, []string{"from", "count"}, x.comparedColumns(), x.lossColumns())
		when := spreadsheet.Day
		if x.Step() == report.Hour {
			when = spreadsheet.Time
		}
		for _, in := range x.Sales {
			for _, s := range in.Steps {
				add(cells{when(s.From), spreadsheet.Count(*s.Count)}, x.comparedCells(in.Currency, s.Compared), x.lossCells(in.Currency, s.From))
			}
		}
	case TableArticles:
		t = newTable(x.Say, name, []string{"sku", "article", "department", "quantity", "quantity_before"}, x.comparedColumns())
		for _, in := range x.Sales {
			for _, a := range in.Articles {
				add(cells{text(a.SKU), text(a.Name), text(a.Department), number(a.Quantity), number(a.Before.Quantity)}, x.comparedCells(in.Currency, a.Compared))
			}
		}
	case TableDepartments:
		t = newTable(x.Say, name, []string{"department"}, x.comparedColumns())
		for _, in := range x.Sales {
			for _, d := range in.Departments {
				add(cells{text(d.Name)}, x.comparedCells(in.Currency, d.Compared))
			}
		}
	case TableCashiers:
		t = newTable(x.Say, name, []string{"cashier", "count"}, x.comparedColumns(), tallyColumns())
		for _, in := range x.Sales {
			for _, c := range in.Cashiers {
				add(cells{x.seller(c.Seller), spreadsheet.Count(*c.Count)}, x.comparedCells(in.Currency, c.Compared), tallyCells(c.Exceptions))
			}
		}
	case TableCashierDays:
		t = newTable(x.Say, name, []string{"from", "cashier", "count"}, x.figureColumns(), tallyColumns())
		for _, in := range x.Sales {
			for _, d := range in.CashierDays {
				add(cells{spreadsheet.Day(d.From), x.seller(d.Seller), spreadsheet.Count(*d.Count)}, x.figureCells(in.Currency, d.Figures), tallyCells(d.Exceptions))
			}
		}
	default:
		return t, false
	}
	return t, true
}

// Exceptions has a row for each person's share of an exception that the filter asks for, newest first. It reads a page in
// each transaction.
func Exceptions(ctx context.Context, db *store.DB, f views.ExceptionFilter, zone *time.Location, say report.Words) (spreadsheet.Table, error) {
	t := newTable(say, TableExceptions, []string{"time", "number", "cashier", "till", "kind", "currency", "amount", "article", "quantity", "list_price", "price", "note",
		"approver", "shared_with", "booked_by", "as_booked"})
	f.Limit = 500
	for {
		var page []till.Entry
		err := db.View(ctx, func(tx *outbox.Tx) (err error) {
			page, err = views.In(tx).TillExceptions(f)
			return err
		})
		if err != nil {
			return t, err
		}
		for _, e := range page {
			t.Rows = append(t.Rows, exceptionRows(e, f, zone, say)...)
			f.BeforeAt, f.BeforeSeq = e.At, e.Seq
		}
		if len(page) < f.Limit {
			return t, nil
		}
	}
}

func exceptionRows(e till.Entry, f views.ExceptionFilter, zone *time.Location, say report.Words) (rows []cells) {
	text := spreadsheet.Text
	var asBooked *money.Amount
	if e.WasMistyped() {
		asBooked = &e.Total
	}
	for _, x := range e.Exceptions() {
		shares := e.Shares(x)
		for _, share := range shares {
			if !f.Has(share.Who, x.Kind) {
				continue
			}
			head := cells{spreadsheet.Time(time.UnixMilli(e.At).In(zone)), text(e.Number.String()), text(share.Who), text(e.Till), text(say(string(x.Kind))),
				text(string(e.Currency)), number(&share.Amount)}
			tail := cells{text(noteOf(e, x)), text(e.Approver), text(others(shares, share.Who)), text(e.Who), number(asBooked)}
			rows = append(rows, slices.Concat(head, lineCells(x.Line), tail))
		}
	}
	return rows
}

// noteOf is the entry's note, or the reason of its last correction.
func noteOf(e till.Entry, x till.Exception) string {
	note := e.Note
	if x.Kind != till.Mistyped {
		return note
	}
	for _, by := range e.Restated.By {
		if by.Of == e.Number {
			note = by.Note
		}
	}
	return note
}

// others names those who share an exception with a person.
func others(shares []till.Share, who string) string {
	var names []string
	for _, share := range shares {
		if share.Who != who {
			names = append(names, share.Who)
		}
	}
	return strings.Join(names, ", ")
}

func lineCells(l *till.Line) cells {
	if l == nil {
		return make(cells, 4)
	}
	var listed *money.Amount
	if !l.Listed.IsZero() {
		listed = &l.Listed
	}
	return cells{spreadsheet.Text(l.Name), number(&l.Quantity), number(listed), number(&l.Price)}
}

// Debts is the table of who owes.
func Debts(debtors []Debtor, say report.Words) spreadsheet.Table {
	t := newTable(say, TableDebts, []string{"customer_id", "customer", "currency", "owes", "since", "days", "over_30_days", "last_payment"})
	for _, d := range debtors {
		var paid spreadsheet.Cell
		if !d.PaidAt.IsZero() {
			paid = spreadsheet.Day(d.PaidAt)
		}
		t.Rows = append(t.Rows, cells{spreadsheet.Text(d.CustomerID), spreadsheet.Text(d.Name), spreadsheet.Text(d.Currency), number(&d.Owes),
			spreadsheet.Day(d.Since), spreadsheet.Count(d.Days), number(&d.Old), paid})
	}
	return t
}
