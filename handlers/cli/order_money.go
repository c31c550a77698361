package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/acts"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

type orderMoneyCmd struct {
	Order string `arg:"" name:"order-id" help:"The order's id, or its number at the shop."`
	fileFlag
	jsonFlag
}

// Run prints an order's statement.
func (c *orderMoneyCmd) Run(s *session) error {
	var story views.Story
	var to acts.Connected
	err := s.viewOrder(c.DB, &c.Order, func(tx *outbox.Tx) error {
		statement, err := shop.In(tx).Statement(c.Order)
		if err != nil {
			return err
		}
		if story, err = views.In(tx).BriefStory(c.Order); err != nil {
			return err
		}
		story.Money = &statement
		to, err = acts.ReadConnected(tx)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(story.Money)
	}
	s.printf("order %s: %s %s\n", s.show(c.Order), story.Money.Amount, s.show(story.Money.Currency))
	if err := s.figures(*story.Money); err != nil {
		return err
	}
	if err := s.entries(story, to); err != nil {
		return err
	}
	s.copies(*story.Money, c.DB)
	s.questions(*story.Money, c.DB)
	return nil
}

var figureTexts = map[string]string{
	"deposit": "as a deposit", "reported": "only reported by the shop", "simulated": "simulated, so no money moved",
	"overpaid": "gone back beyond what was paid", "off_debt": "taken off the debt", "owed_to_customer": "owed to the customer",
	"perhaps_owed": "owed, unless it was paid elsewhere", "owed_by_customer": "owed by the customer", "left": "left to give back", "beyond": "paid beyond the new total",
}

func (s *session) figures(statement book.Statement) error {
	return s.table(func(row func(...string)) {
		for _, f := range acts.Figures(statement) {
			indent := "  "
			if f.OfLast {
				indent = "    "
			}
			row(indent+cmp.Or(figureTexts[f.Name], strings.ReplaceAll(f.Name, "_", " ")), f.Amount.String())
		}
	})
}

var entryTexts = map[string]string{
	"stuck": "needs attention", "reported": "reported by the shop", "simulated": "simulated: no money moved", "replaced": "simulated, and paid for real since",
	"off_debt": "taken off the debt", "dispute_pending": "disputed", "dispute_done": "charged back", "dispute_failed": "dispute closed",
}

func (s *session) entries(story views.Story, to acts.Connected) error {
	all := acts.Entries(*story.Money)
	if len(all) == 0 {
		return nil
	}
	s.printf("\n")
	return s.table(func(row func(...string)) {
		row("refund", "return", "amount", "way", "state", "at", "notes")
		for _, e := range all {
			refund, promise, way := "-", "-", "-"
			if e.Refund != nil {
				refund, way = fmt.Sprint(e.Refund.ID), textOrDash(string(e.Refund.Way))
			}
			if e.Return != nil {
				promise = cmp.Or(e.Return.ID, e.Return.Key)
			}
			state := cmp.Or(entryTexts[e.State], strings.ReplaceAll(e.State, "_", " "))
			row(refund, promise, e.Amount.String(), way, state, instant(e.At), textOrDash(strings.Join(entryNotes(e, story, to), "; ")))
		}
	})
}

func entryNotes(e acts.Entry, story views.Story, to acts.Connected) (notes []string) {
	if r := e.Refund; r != nil {
		if r.Reference != "" {
			notes = append(notes, r.Reference)
		}
		if acts.PaidAtTill(story, e) {
			notes = append(notes, "at the till")
		} else if r.Origin == book.Elsewhere {
			notes = append(notes, "made outside comanda")
		}
		if slices.ContainsFunc(r.Movements, book.Movement.IsOurRecord) {
			notes = append(notes, "recorded at the shop")
		}
		if r.Flaw == book.Zero {
			notes = append(notes, "articles only")
		} else if r.Flaw != "" {
			notes = append(notes, "flaw: "+strings.ReplaceAll(string(r.Flaw), "_", " "))
		}
		for _, record := range r.Joined {
			by := "amount"
			if acts.JoinedByHand(*story.Money, record) {
				by = "a person"
			}
			notes = append(notes, fmt.Sprintf("joined by %s with record %d", by, record))
		}
	}
	if e.First {
		for _, l := range e.Return.Lines {
			notes = append(notes, l.Quantity.Short().String()+" × "+l.SKU)
		}
		if stock := acts.StockOf(story, e.Return.Return, to); stock != "" {
			notes = append(notes, stock.String())
		}
	}
	return notes
}
