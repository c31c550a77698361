package backup

import (
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/recovery"
	"comanda/store/repair"
)

// A restore forgets each act whole, so the act is entered again. A repair loses a part of an act, and the sums that the act
// has moved stay as they are, unless they were damaged too and had to be added up from the remaining rows.

func drawersLackEntries(r repair.Report) bool {
	wereAddedUp := slices.Contains(r.Recounted, "drawers") || slices.Contains(r.Recounted, "till_totals")
	return wereAddedUp && recovery.LacksRows(r, "till_journal")
}

func debtsLackEntries(r repair.Report) bool {
	return slices.Contains(r.Recounted, "credit_balances") && recovery.LacksRows(r, "credit_entries")
}

// repairSteps are all that a repair can ask for, in their order. None enters an act again.
var repairSteps = []struct {
	RestoredStep
	isDue func(repair.Report) bool // nil for a step that follows every loss
}{
	{RestoredStep{Name: "losses"}, nil},
	{RestoredStep{Name: "lost_lists", Links: []stepLink{{"/customers", "nav.customers"}, {"/articles", "nav.articles"}}},
		func(r repair.Report) bool {
			return recovery.LacksRows(r, "articles", "customers", "credit_limits")
		}},
	{RestoredStep{Name: "lost_debts", Links: []stepLink{{"/customers", "nav.customers"}}}, debtsLackEntries},
	{RestoredStep{Name: "lost_cash", Links: []stepLink{{"/till/drawer", "till_drawer.title"}}}, drawersLackEntries},
	{RestoredStep{Name: OldOrders}, nil},
	{RestoredStep{Name: "lost_stock", Links: []stepLink{{"/articles/stock?kind=counted", "stock.title.counted"}}},
		func(r repair.Report) bool { return recovery.LacksRows(r, "articles") }},
}

// stepsAfterRepair is for a repair that has not lost the newest commits.
func stepsAfterRepair(r repair.Report) (steps []RestoredStep) {
	for _, step := range repairSteps {
		if step.isDue == nil || step.isDue(r) {
			steps = append(steps, step.RestoredStep)
		}
	}
	return steps
}

// isTickable reports whether a step of that name has a button of its own.
func isTickable(name string) bool {
	all := slices.Clone(restoredSteps)
	for _, step := range repairSteps {
		all = append(all, step.RestoredStep)
	}
	return name != OldOrders && slices.ContainsFunc(all, func(s RestoredStep) bool { return s.Name == name })
}

// stillCounted tells which sums include the lost rows, so that the owner does not enter those again.
func stillCounted(l *page.Language, r repair.Report) (sentences []string) {
	switch {
	case drawersLackEntries(r):
		sentences = append(sentences, l.Say("repair.counted.till_but_drawer"))
	case recovery.LacksRows(r, "till_journal"):
		sentences = append(sentences, l.Say("repair.counted.till"))
	case recovery.LacksRows(r, "orders"):
		sentences = append(sentences, l.Say("repair.counted.orders"))
	}
	if recovery.LacksRows(r, "credit_entries") && !debtsLackEntries(r) {
		sentences = append(sentences, l.Say("repair.counted.debts"))
	}
	if recovery.LacksRows(r, "stock_moves") && !recovery.LacksRows(r, "articles") {
		sentences = append(sentences, l.Say("repair.counted.stock"))
	}
	return sentences
}
