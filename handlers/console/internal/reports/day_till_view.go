package reports

import (
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/schema/money"
)

// tillMoneyView is the till's money in one currency, by the way it was paid.
type tillMoneyView struct {
	Currency        string
	Ways            []wayRow
	CashIn, CashOut string
	Rounding        string // "" without any
}

type wayRow struct{ Label, Sold, Returned, Collected, Net string }

// closingRow is one count of a drawer.
type closingRow struct {
	Number, Href      string
	At                int64
	Till, Who         string
	Expected, Counted string
	Difference        drawerChip

	// These are "" where they tell nothing.
	WorkedBy, Stays, Float          string
	ExpectedAtFirst, CountedAtFirst string
}

// drawerChip says whether a drawer held what it should.
type drawerChip struct {
	Text    string
	IsRight bool
}

func newTillMoneyView(l *page.Language, m report.TillMoney) tillMoneyView {
	sum := func(a money.Amount) string { return l.Amount(a.String(), string(m.Currency)) }
	view := tillMoneyView{Currency: string(m.Currency), CashIn: sum(m.CashIn), CashOut: sum(m.CashOut)}
	if !m.Rounding.IsZero() {
		view.Rounding = sum(m.Rounding)
	}
	for _, w := range m.Ways {
		view.Ways = append(view.Ways, wayRow{
			Label:     l.Say("day.column." + string(w.Way)),
			Sold:      sum(w.Sold),
			Returned:  sum(w.Returned),
			Collected: sum(w.Collected),
			Net:       sum(w.Net),
		})
	}
	return view
}

func newClosingRow(l *page.Language, c report.Closing) closingRow {
	currency := string(c.Currency)
	row := closingRow{
		Number:     c.Number,
		Href:       "/till/paper/" + c.Number,
		At:         c.At.UnixMilli(),
		Till:       c.Till,
		Who:        c.Who,
		Expected:   l.Amount(c.Expected.String(), currency),
		Counted:    l.Amount(c.Counted.String(), currency),
		Difference: newDrawerChip(l, c.Difference, currency),
	}
	say := func(word string, a money.Amount) string { return l.Say(word, "Sum", l.Amount(a.String(), currency)) }
	workedAlone := len(c.WorkedBy) == 0 || slices.Equal(c.WorkedBy, []string{c.Who})
	if !workedAlone {
		row.WorkedBy = l.Say("day.worked_by", "Names", l.People(c.WorkedBy))
	}
	if c.Stays != nil {
		row.Stays = say("day.stays", *c.Stays)
	}
	if c.FloatDifference != nil && !c.FloatDifference.IsZero() {
		row.Float = l.Say("day.float", "Verdict", newDrawerChip(l, *c.FloatDifference, currency).Text)
	}
	if c.AsBooked != nil && !c.AsBooked.Expected.Equal(c.Expected) {
		row.ExpectedAtFirst = say("corrected.at_first", c.AsBooked.Expected)
	}
	if c.AsBooked != nil && !c.AsBooked.Counted.Equal(c.Counted) {
		row.CountedAtFirst = say("corrected.at_first", c.AsBooked.Counted)
	}
	return row
}

// newDrawerChip words a closing's difference as the page Drawer does.
func newDrawerChip(l *page.Language, difference money.Amount, currency string) drawerChip {
	switch {
	case difference.Sign() < 0:
		return drawerChip{Text: l.Say("till.drawer.short", "Amount", l.Amount(difference.Neg().String(), currency))}
	case difference.Sign() > 0:
		return drawerChip{Text: l.Say("till.drawer.over", "Amount", l.Amount(difference.String(), currency))}
	}
	return drawerChip{Text: l.Say("till.drawer.right"), IsRight: true}
}
