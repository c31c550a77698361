package home

import (
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/schema/health"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// askedOrder is an order with open questions. Its tickets that need a person are shown here too, and under no cause.
type askedOrder struct {
	Lines []orders.OrderLine // its own alone, as the part orderlines takes it
	Asks  []orders.Question
	Stuck []orders.StuckStep
}

// readAsked reads a page of the orders with open questions, newest first.
func (s *attentionSheet) readAsked(v *page.Visit, tx *outbox.Tx, below int64) error {
	rows, err := shop.In(tx).OpenQuestions(below, page.ShownItems+1)
	if err != nil {
		return err
	}
	if len(rows) > page.ShownItems {
		rows, s.Older = rows[:page.ShownItems], rows[page.ShownItems-1].Seq
	}
	s.Questions, err = outbox.Map(tx, rows, func(row shop.Questioned) (askedOrder, error) { return readAskedOrder(v, tx, row.OrderID) })
	return err
}

func readAskedOrder(v *page.Visit, tx *outbox.Tx, orderID string) (one askedOrder, err error) {
	story, err := views.In(tx).BriefStory(orderID)
	if err != nil {
		return one, err
	}
	line, err := orders.TicketLine(v, tx, orderID, "", "")
	if err != nil {
		return one, err
	}
	one.Lines = []orders.OrderLine{line}
	if story.Money == nil {
		return one, nil
	}
	one.Lines[0].Amount = v.Lang.Amount(story.Money.Amount.String(), story.Money.Currency)
	one.Asks, one.Stuck = orders.QuestionsOf(v, *story.Money, "/attention"), orders.StuckSteps(v, tx, story, "/attention")
	return one, nil
}

// askedClauses says how many orders wait for an answer. Those of which too much has gone back come first, by themselves.
func askedClauses(l *page.Language, n Needs) (all []string) {
	twice := n.number(health.MoneyQuestions, "Twice")
	maybe := n.number(health.MoneyQuestions, "MaybeTwice")
	overpaid := n.number(health.MoneyQuestions, "Overpaid")
	for _, c := range []struct {
		word string
		n    int64
	}{{"say.twice", twice}, {"say.overpaid", overpaid}, {"say.maybe_twice", maybe}, {"say.asked", n.Asked - twice - overpaid - maybe}} {
		if c.n > 0 {
			all = append(all, l.Say(c.word, "N", c.n))
		}
	}
	return all
}
