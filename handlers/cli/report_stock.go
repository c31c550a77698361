package cli

import (
	"cmp"
	"strconv"
	"strings"

	"comanda/handlers/till/sales"
)

// printLosses prints the written-off goods and the differences of counts, and the profit that they leave.
func (s *session) printLosses(all []sales.Losses) error {
	for _, in := range all {
		s.printf("\nlosses at cost, in %s; --table losses lists them\n", s.show(in.Currency))
		err := s.table(func(row func(...string)) {
			row("GOODS", "NUMBER", "COST", "WITHOUT COST")
			for _, kind := range sales.LossKinds() {
				sum := in.Of(kind)
				row(strings.ReplaceAll(string(kind), "_", " "), strconv.Itoa(sum.Count), orDash(sum.Cost), strconv.Itoa(sum.WithoutCost))
			}
		})
		if err != nil {
			return err
		}
		if in.ProfitAfter != nil {
			s.printf("the profit of %s is %s after these\n", in.Profit, in.ProfitAfter)
		}
	}
	return nil
}

// printStock prints the value of the present stock.
func (s *session) printStock(all []sales.StockValue) error {
	for _, in := range all {
		s.printf("\nthe stock now, in %s: at cost without tax, and at prices with tax\n", s.show(in.Currency))
		err := s.table(func(row func(...string)) {
			line := func(name string, h sales.Held) {
				row(name, strconv.Itoa(h.Articles), orDash(h.AtCost), orDash(h.AtPrice), strconv.Itoa(h.WithoutCost), strconv.Itoa(h.BelowZero))
			}
			row("OF", "ARTICLES", "AT COST", "AT PRICES", "WITHOUT COST", "BELOW ZERO")
			line("all", in.Held)
			for _, d := range in.Departments {
				line("department "+cmp.Or(d.Name, "(none)"), d.Held)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}
