package console

import (
	"comanda/schema/trouble"
	"comanda/store"
)

// askedOrder is an order with open questions. Its tickets that need a person are shown here too, and under no cause.
type askedOrder struct {
	orderLine
	Asks  []question
	Stuck []stuckStep
}

// readAsked reads a page of the orders with open questions, newest first.
func (s *attentionSheet) readAsked(v *visit, tx *store.Tx, below int64) error {
	rows, err := tx.OpenQuestions(below, shownItems+1)
	if err != nil {
		return err
	}
	if len(rows) > shownItems {
		rows, s.Older = rows[:shownItems], rows[shownItems-1].Seq
	}
	s.Questions, err = store.Map(tx, rows, func(row store.Questioned) (askedOrder, error) { return v.askedOrder(tx, row.OrderID) })
	return err
}

func (v *visit) askedOrder(tx *store.Tx, orderID string) (one askedOrder, err error) {
	story, err := tx.BriefStory(orderID)
	if err != nil {
		return one, err
	}
	if one.orderLine, err = v.ticketLine(tx, orderID, "", ""); err != nil || story.Money == nil {
		return one, err
	}
	one.Amount = v.lang.amount(story.Money.Amount.String(), story.Money.Currency)
	one.Asks, one.Stuck = v.questions(*story.Money, "/attention"), v.stuckSteps(tx, story, "/attention")
	return one, nil
}

// askedClauses says how many orders wait for an answer. Those of which too much has gone back come first, by themselves.
func (l *language) askedClauses(n needs) (all []string) {
	twice := n.number(trouble.MoneyQuestions, "Twice")
	maybe := n.number(trouble.MoneyQuestions, "MaybeTwice")
	overpaid := n.number(trouble.MoneyQuestions, "Overpaid")
	for _, c := range []struct {
		word string
		n    int64
	}{{"say.twice", twice}, {"say.overpaid", overpaid}, {"say.maybe_twice", maybe}, {"say.asked", n.Asked - twice - overpaid - maybe}} {
		if c.n > 0 {
			all = append(all, l.say(c.word, "N", c.n))
		}
	}
	return all
}
