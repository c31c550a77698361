package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"comanda/handlers/settings"
	"comanda/handlers/shop/report"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/sales"
	"comanda/schema/money"
	"comanda/store"
	"comanda/store/outbox"
)

// wholeReport is the money of a period, its sales and losses, and the debts and the stock of today.
type wholeReport struct {
	report.Report
	Before  report.Period      `json:"before"`
	Sales   []sales.InCurrency `json:"sales"`
	Debtors []sales.Debtor     `json:"debtors"`
	Losses  []sales.Losses     `json:"losses"`
	Stock   []sales.StockValue `json:"stock"`

	lossList []sales.Loss
}

// query is that of a command, whose user can read the file and so sees costs.
func (r wholeReport) query() sales.Query {
	return sales.Query{Period: r.Period, Costs: true, Goods: true, WithLosses: true}
}

// read reports whether the figures are complete.
func (r *wholeReport) read(tx *outbox.Tx, period report.Period, withSales bool) (complete bool, err error) {
	if r.Report, err = report.Read(tx, period); err != nil {
		return false, err
	}
	if !withSales {
		return r.Behind == 0, nil
	}
	sold, err := sales.Read(tx, r.query())
	if err != nil {
		return false, err
	}
	r.Before, r.Sales = sold.Before, sold.Sales
	r.Losses = sold.Losses
	r.lossList = sold.LossList
	stock, err := sales.ReadStock(tx)
	if err != nil {
		return false, err
	}
	r.Stock = stock.Values
	r.Debtors, err = sales.Debtors(tx, period.From.Location())
	return r.Behind == 0 && !sold.Behind, err
}

func inEnglish(name string) string { return name }

// printTable prints one of the reports' tables as CSV.
func (s *session) printTable(db *store.DB, r wholeReport, name string) (err error) {
	x := sales.Tables{Query: r.query(), Report: sales.Report{Before: r.Before, Sales: r.Sales, LossList: r.lossList}, Say: inEnglish}
	t, known := x.Table(name)
	switch {
	case known:
	case name == sales.TableDebts:
		t = sales.Debts(r.Debtors, inEnglish)
	case name == sales.TableLosses:
		t, err = sales.LossTable(s.ctx, db, r.lossList, inEnglish, inEnglish)
	case name == sales.TableStock:
		t = sales.StockTable(sales.StockReport{Values: r.Stock}, inEnglish)
	case name == sales.TableExceptions:
		t, err = sales.Exceptions(s.ctx, db, x.ExceptionFilter(r.Period, nil, ""), r.From.Location(), inEnglish)
	default:
		err = settings.Usage(fmt.Errorf("%q is no table: say sales, articles, departments, cashiers, cashier_days, exceptions, debts, losses or stock", name))
	}
	if err != nil {
		return err
	}
	return spreadsheet.WriteCSV(s.data(), t)
}

func orDash(a *money.Amount) string {
	if a == nil {
		return "-"
	}
	return a.String()
}

// printSales prints the sales and profit of a currency, its best sellers and its cashiers.
func (s *session) printSales(in sales.InCurrency) error {
	s.printf("\narticles and free lines, in %s\n", s.show(in.Currency))
	err := s.table(func(row func(...string)) {
		line := func(name, n string, f sales.Figures) {
			row(name, n, f.Total.String(), f.Net.String(), orDash(f.WithoutCost), orDash(f.Profit))
		}
		counted := func(name string, f sales.Figures) { line(name, strconv.FormatInt(*f.Count, 10), f) }
		row("OF", "NUMBER", "TOTAL", "NET OF TAX", "WITHOUT COST", "PROFIT")
		counted("this period", in.Figures)
		counted("the period before", in.Before)
		const best = 10
		for _, a := range in.Articles[:min(len(in.Articles), best)] {
			if !a.Unsold() {
				line("article "+a.Name, a.Quantity.String(), a.Figures)
			}
		}
		for _, d := range in.Departments {
			line("department "+cmp.Or(d.Name, "(none)"), "", d.Figures)
		}
		for _, c := range in.Cashiers {
			counted(sellerName(c.Seller), c.Figures)
		}
	})
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(in.Cashiers, func(c sales.Cashier) bool { return len(c.Exceptions) > 0 }) {
		return nil
	}
	s.printf("\n")
	return s.table(func(row func(...string)) {
		row("WHO", "EXCEPTION", "NUMBER", "AMOUNT")
		for _, c := range in.Cashiers {
			for _, t := range c.Exceptions {
				row(sellerName(c.Seller), string(t.Kind), strconv.FormatInt(t.Count, 10), t.Amount.String())
			}
		}
	})
}

func sellerName(s sales.Seller) string {
	if s.Web {
		return "the web"
	}
	return "cashier " + cmp.Or(s.Who, "(no login)")
}
