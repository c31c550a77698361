package backup

import (
	"cmp"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/ops/recovery"
	"comanda/store/repair"
)

// RepairLosses lists the records that a repaired file lacks, in a shopkeeper's words. The template "repairlosses" shows it.
type RepairLosses struct {
	Lines        []lossLine
	Consequences []string
}

type lossLine struct {
	What, HowMany string
	Names         string // of some of the lost ones, or ""
}

// tableWords name the tables that a shopkeeper knows as a thing of their own. Any other goes by its topic.
var tableWords = map[string]string{
	"orders":         "repair.what.orders",
	"till_journal":   "repair.what.till_entries",
	"credit_entries": "repair.what.debts",
	"customers":      "repair.what.customers",
	"credit_limits":  "repair.what.limits",
	"articles":       "repair.what.articles",
	"stock_moves":    "repair.what.stock_moves",
	"outbox":         "repair.what.tickets",
	"accounts":       "repair.what.users",
	"tokens":         "repair.what.tokens",
	"sessions":       "repair.what.logins",
}

const mostLostNames = 10

// lossGroup adds up the tables that have the same words.
type lossGroup struct {
	word                      string
	matters                   bool
	missing, rebuilt, suspect int64
	isExact                   bool
	names                     []string
}

// NewRepairLosses lists first the records that a shop would miss.
func NewRepairLosses(l *page.Language, report *repair.Report) *RepairLosses {
	view := &RepairLosses{}
	if report.NewestLost {
		view.Lines = append(view.Lines, lossLine{What: l.Say("repair.what.newest"), HowMany: l.Say("repair.count.unknown")})
	}
	groups := groupLosses(report.Losses)
	for _, matters := range []bool{true, false} {
		for _, g := range groups {
			if g.matters == matters {
				view.Lines = append(view.Lines, g.line(l))
			}
		}
	}
	view.Consequences = stillCounted(l, *report)
	if report.Money {
		view.Consequences = append(view.Consequences, l.Say("repair.money"))
	}
	if report.Unnamed && !l.NoShop {
		view.Consequences = append(view.Consequences, l.Say("repair.unnamed"))
	}
	for _, loss := range report.Losses {
		if loss.Emptied {
			view.Consequences = append(view.Consequences, l.Say("repair.emptied", "Table", loss.Table))
		}
	}
	for _, guard := range report.Closed {
		view.Consequences = append(view.Consequences, l.SayOr("repair.closed."+guard, guard))
	}
	return view
}

func groupLosses(losses []repair.Loss) (groups []*lossGroup) {
	for _, loss := range losses {
		word := cmp.Or(tableWords[loss.Table], "repair.topic."+loss.Topic)
		i := slices.IndexFunc(groups, func(g *lossGroup) bool { return g.word == word })
		if i < 0 {
			i = len(groups)
			groups = append(groups, &lossGroup{word: word, isExact: true})
		}
		g := groups[i]
		g.matters = g.matters || recovery.Matters(loss)
		g.isExact = g.isExact && loss.Exact
		g.missing += recovery.MissingRows(loss)
		g.rebuilt += loss.Rebuilt
		g.suspect += loss.Suspect
		if loss.Topic == "application" {
			g.names = append(g.names, loss.Table)
		} else if recovery.HasReadableKeys(loss) {
			g.names = append(g.names, loss.Names...)
		}
	}
	return groups
}

func (g *lossGroup) line(l *page.Language) lossLine {
	var counts []string
	switch {
	case g.missing > 0 && g.isExact:
		counts = append(counts, l.Say("repair.count.exact", "N", g.missing))
	case g.missing > 0:
		counts = append(counts, l.Say("repair.count.at_least", "N", g.missing))
	case !g.isExact || g.rebuilt+g.suspect == 0:
		counts = append(counts, l.Say("repair.count.unknown"))
	}
	if g.rebuilt > 0 {
		counts = append(counts, l.Say("repair.count.rebuilt", "N", g.rebuilt))
	}
	if g.suspect > 0 {
		counts = append(counts, l.Say("repair.count.suspect", "N", g.suspect))
	}
	names := strings.Join(g.names, ", ")
	areReceipts := g.word == tableWords["till_journal"] // the owner compares each with its paper
	if len(g.names) > mostLostNames && !areReceipts {
		names = strings.Join(g.names[:mostLostNames], ", ") + ", …"
	}
	return lossLine{What: l.Say(g.word), HowMany: strings.Join(counts, "; "), Names: names}
}
