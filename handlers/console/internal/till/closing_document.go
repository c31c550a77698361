package till

import (
	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/paper"
	"comanda/handlers/till/sales"
	"comanda/schema/till"
)

// allWays is the way of a closing's sums over all ways.
const allWays till.Way = ""

// addClosing adds the sums of a drawer. Returns and cash that was taken out are negative in each of its sections.
func (w paperWriter) addClosing(doc *paper.Document, e till.Entry, withExceptions []till.Entry) {
	count := *e.Closing
	doc.Add(w.exceptions(withExceptions))
	// The sums over all ways come first. Cash comes last, since the count follows it.
	for _, way := range []till.Way{allWays, till.Card, till.Transfer, till.Account, till.Cash} {
		doc.Add(w.waySums(count, way))
	}
	doc.Add(w.handover(e.Handover))
	doc.Add(w.cashCount(count))
	doc.Add(w.whatStays(count))
}

func (w paperWriter) exceptions(entries []till.Entry) paper.Block {
	b := paper.Block{Heading: w.say("reports.exceptions")}
	for _, tally := range sales.Tallies(entries) {
		amount := tally.Amount
		if tally.Kind == till.ReturnTaken || tally.Kind == till.CashTakenOut {
			amount = amount.Neg()
		}
		b.Add(w.counted(w.say("reports.column."+string(tally.Kind)), tally.Count), w.bare(amount))
		if tally.Kind == till.CashTakenOut {
			b.Pairs = append(b.Pairs, w.cashOutReasons(entries)...)
		}
	}
	return b
}

func (w paperWriter) cashOutReasons(entries []till.Entry) (all []paper.Pair) {
	for _, e := range entries {
		if e.Kind == till.CashOut {
			all = append(all, paper.Pair{Label: "· " + page.Visible(e.Note), Value: w.bare(e.Current().Total.Neg()), IsQuote: true})
		}
	}
	return all
}

// waySums are the sums of a closing in one way of payment, or over all ways.
func (w paperWriter) waySums(count till.Count, way till.Way) (b paper.Block) {
	for _, sum := range count.Sums {
		isOfGoods := sum.Kind == till.Sale || sum.Kind == till.Return
		if sum.Way != way || (way == allWays && !isOfGoods) {
			continue
		}
		amount := sum.Amount
		if sum.Kind.PaysOut() {
			amount = amount.Neg()
		}
		b.Add(w.counted(w.say("paper.sums."+string(sum.Kind)), sum.Count), w.bare(amount))
	}
	if len(b.Pairs) == 0 {
		return b
	}
	if way == allWays {
		b.Add(w.say("receipts.column.rounding"), w.bareUnlessZero(count.Rounding))
		return b
	}
	b.Heading = w.say("till.way." + string(way))
	if way != till.Cash { // its total is the expected cash
		b.AddStyled(w.say("paper.total"), w.bare(count.Sums.Net(way)), paper.Bold)
	}
	return b
}

func (w paperWriter) cashCount(count till.Count) (b paper.Block) {
	b.AddStyled(w.say("paper.expected"), w.withCurrency(count.Expected), paper.Bold)
	b.AddStyled(w.say("paper.counted"), w.withCurrency(count.Counted), paper.Bold)
	switch {
	case count.Difference.Sign() < 0:
		b.AddStyled(w.say("paper.short"), w.withCurrency(count.Difference.Neg()), paper.Grand)
	case count.Difference.IsZero():
		b.AddStyled(w.say("paper.difference"), w.withCurrency(count.Difference), paper.Grand)
	default:
		b.AddStyled(w.say("paper.over"), w.withCurrency(count.Difference), paper.Grand)
	}
	return b
}
