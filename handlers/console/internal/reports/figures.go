package reports

import (
	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/sales"
	"comanda/schema/money"
	"comanda/schema/till"
)

// ReportWords write a report's figures in the visitor's language.
type ReportWords struct{ Lang *page.Language }

// Percent writes a share, or "" for nil.
func (w ReportWords) Percent(a *money.Amount) string {
	if a == nil {
		return ""
	}
	return w.Lang.Shelf(*a, "") + "\u00a0%"
}

// Change writes by how much a figure has risen or fallen, or "" if there is nothing to compare it with.
func (w ReportWords) Change(now, before money.Amount) string {
	change := sales.Percent(now.Sub(before), before)
	switch {
	case change == nil:
		return ""
	case change.Sign() > 0:
		return "▲\u00a0" + w.Percent(change)
	case change.Sign() < 0:
		return "▼\u00a0" + w.Percent(new(change.Neg()))
	}
	return w.Lang.Say("reports.same")
}

// ReturnsOf adds up the returns that some cashiers have taken.
func (ReportWords) ReturnsOf(cashiers []sales.Cashier) (sum money.Amount) {
	for _, c := range cashiers {
		for _, t := range c.Exceptions {
			if t.Kind == till.ReturnTaken {
				sum = sum.Add(t.Amount)
			}
		}
	}
	return sum
}

// TallySum is "" for acts without money.
func (w ReportWords) TallySum(t sales.Tally, currency string) string {
	if t.Kind == till.OpenedNoSale {
		return ""
	}
	return w.Lang.Amount(t.Amount.String(), currency)
}

// TallyShared says how much of a person's sum is a share of what stands with several. It is "" if nothing is.
func (w ReportWords) TallyShared(t sales.Tally, currency string) string {
	switch {
	case t.Shared.IsZero():
		return ""
	case t.Shared.Equal(t.Amount):
		return w.Lang.Say("reports.shared_whole")
	}
	return w.Lang.Say("reports.shared_part", "Sum", w.Lang.Amount(t.Shared.String(), currency))
}

// Seller names a person at the till, or the web.
func (w ReportWords) Seller(s sales.Seller) string {
	switch {
	case s.Web:
		return w.Lang.Say("reports.column.on_web")
	case s.Who == "":
		return w.Lang.Say("reports.no_login")
	}
	return page.Visible(s.Who)
}

// salesCount is the number of sales behind some figures.
func salesCount(f sales.Figures) int64 {
	if f.Count == nil {
		return 0
	}
	return *f.Count
}

// hasUncosted reports whether something was sold that has no cost. It is false for a reader who may not see costs.
func hasUncosted(f sales.Figures) bool { return f.WithoutCost != nil && !f.WithoutCost.IsZero() }
