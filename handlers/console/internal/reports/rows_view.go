package reports

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/sales"
	"comanda/schema/money"
)

// salesRow is what an article, a department or a cashier has sold.
type salesRow struct {
	Href    string
	Name    string
	Total   string
	Share   string // the width of its bar, or "" for no bar
	Detail  string
	Remarks []remark // after Detail
	Tallies []tallyView
}

type remark struct {
	Text   string
	IsLoss bool
}

// tallyView is a cashier's exceptions of one kind.
type tallyView struct {
	Label  string
	Count  int64
	Sum    string // "" for acts without money
	Shared string // says how much of Sum is shared with others, or is ""
}

// inCurrency words the figures of a report in one of its currencies.
type inCurrency struct {
	ReportWords
	sheet    *reportSheet
	currency string
}

func (s *reportSheet) in(l *page.Language, currency string) inCurrency {
	return inCurrency{ReportWords: ReportWords{Lang: l}, sheet: s, currency: currency}
}

func (c inCurrency) money(a money.Amount) string { return c.Lang.Amount(a.String(), c.currency) }

// remarks are the profit of some figures, and their total in the period before.
func (c inCurrency) remarks(f sales.Compared) (all []remark) {
	if f.Profit != nil {
		all = append(all, remark{Text: c.Lang.Say("reports.profit_of", "Sum", c.money(*f.Profit)), IsLoss: f.Profit.Sign() < 0})
	}
	if hasUncosted(f.Figures) {
		all = append(all, remark{Text: c.Lang.Say("reports.without_cost_of", "Sum", c.money(*f.WithoutCost))})
	}
	if !f.Before.Total.IsZero() {
		all = append(all, remark{Text: c.Lang.Say("reports.before_of", "Sum", c.money(f.Before.Total))})
	}
	return all
}

func (c inCurrency) tallies(exceptions []sales.Tally) (all []tallyView) {
	for _, t := range exceptions {
		all = append(all, tallyView{
			Label:  c.Lang.Say("reports.column." + string(t.Kind)),
			Count:  t.Count,
			Sum:    c.TallySum(t, c.currency),
			Shared: c.TallyShared(t, c.currency),
		})
	}
	return all
}

func (c inCurrency) articleRows(articles []sales.Article) (rows []salesRow) {
	for _, a := range articles {
		row := salesRow{
			Href:    page.ArticlePath(a.SKU),
			Name:    a.Name,
			Total:   c.money(a.Total),
			Detail:  c.Lang.Say("reports.unsold"),
			Remarks: c.remarks(a.Compared),
		}
		if !a.Unsold() {
			row.Detail = c.Lang.Say("reports.quantity_of", "Quantity", c.Lang.Shelf(*a.Quantity, a.Unit))
		}
		rows = append(rows, row)
	}
	return rows
}

func (c inCurrency) cashierRows(cashiers []sales.Cashier) (rows []salesRow) {
	for _, cashier := range cashiers {
		row := salesRow{
			Href:    c.sheet.address.to("/reports/cashiers", "who", ":"+cashier.Who),
			Name:    c.Seller(cashier.Seller),
			Total:   c.money(cashier.Total),
			Detail:  c.Lang.Say("reports.count", "N", salesCount(cashier.Figures)),
			Remarks: c.remarks(cashier.Compared),
			Tallies: c.tallies(cashier.Exceptions),
		}
		if cashier.Web {
			row.Href = ordersHref(c.sheet.Period)
		}
		rows = append(rows, row)
	}
	return rows
}

// departmentRows takes the departments with the largest first, and the total of all sales.
func (c inCurrency) departmentRows(departments []sales.Department, total money.Amount) (rows []salesRow) {
	for _, d := range departments {
		rows = append(rows, salesRow{
			Href:    c.sheet.address.to("/reports/articles", "department", ":"+d.Name),
			Name:    cmp.Or(d.Name, c.Lang.Say("reports.no_department")),
			Total:   c.money(d.Total),
			Share:   shareWidth(d.Total, departments[0].Total),
			Detail:  cmp.Or(c.Percent(sales.Percent(d.Total, total)), "–"),
			Remarks: c.remarks(d.Compared),
		})
	}
	return rows
}

// shareWidth is the width of the bar of a part beside the largest one.
func shareWidth(part, largest money.Amount) string {
	share := sales.Percent(part, largest)
	if share == nil || share.Sign() < 0 {
		return "0%"
	}
	return share.String() + "%"
}
