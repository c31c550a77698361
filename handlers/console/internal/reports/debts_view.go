package reports

import (
	"cmp"
	"maps"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/sales"
	"comanda/schema/money"
)

// debtsView is a page of those who owe.
type debtsView struct {
	Tabs      []link
	Sums      []debtSumView // of all pages
	Rows      []debtorRow
	Pager     pager
	Downloads downloadLinks
}

type debtSumView struct {
	Customers int
	Owed, Old string
}

type debtorRow struct {
	Href, Name, Owes string
	Since            int64
	OrEarlier        bool
	Age              string // "" if it is unknown
	Old              string // what is owed for over 30 days, or ""
	PaidAt           int64  // 0 for never
}

// DebtSum is the sum of the debts in a currency.
type DebtSum struct {
	Currency  string
	Customers int
	Owed, Old money.Amount
}

func newDebtsView(v *page.Visit, all []sales.Debtor, pageNumber int) debtsView {
	here := reportAddress{path: "/reports/debts"}
	debtors, previous, next := pageOf(all, pageNumber)
	view := debtsView{Tabs: newReportTabs(v, here), Pager: newPager(here, previous, next), Downloads: newDownloadLinks(here, "")}
	for _, sum := range sumDebts(all) {
		view.Sums = append(view.Sums, debtSumView{
			Customers: sum.Customers,
			Owed:      v.Lang.Amount(sum.Owed.String(), sum.Currency),
			Old:       v.Lang.Amount(sum.Old.String(), sum.Currency),
		})
	}
	for _, d := range debtors {
		view.Rows = append(view.Rows, newDebtorRow(v.Lang, d))
	}
	return view
}

// sumDebts sorts its sums by currency.
func sumDebts(debtors []sales.Debtor) (sums []DebtSum) {
	byCurrency := map[string]DebtSum{}
	for _, d := range debtors {
		had := byCurrency[d.Currency]
		byCurrency[d.Currency] = DebtSum{Currency: d.Currency, Customers: had.Customers + 1, Owed: had.Owed.Add(d.Owes), Old: had.Old.Add(d.Old)}
	}
	for _, currency := range slices.Sorted(maps.Keys(byCurrency)) {
		sums = append(sums, byCurrency[currency])
	}
	return sums
}

func newDebtorRow(l *page.Language, d sales.Debtor) debtorRow {
	row := debtorRow{
		Href:      page.CustomerPath(d.CustomerID),
		Name:      cmp.Or(d.Name, d.CustomerID),
		Owes:      l.Amount(d.Owes.String(), d.Currency),
		Since:     d.Since.UnixMilli(),
		OrEarlier: d.OrEarlier,
	}
	// An old debt that was entered by hand today is not 0 days old.
	if d.Days != 0 || !d.OrEarlier {
		row.Age = l.Say("reports.days", "N", d.Days)
	}
	if !d.Old.IsZero() {
		row.Old = l.Amount(d.Old.String(), d.Currency)
	}
	if !d.PaidAt.IsZero() {
		row.PaidAt = d.PaidAt.UnixMilli()
	}
	return row
}
