package sales

import (
	"fmt"
	"testing"

	"comanda/handlers/shop/report"
	"comanda/schema/till"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/stock"
	"comanda/store/views"
)

// profits checks those of the days from Monday on: with the backlog, summed, and after a recount.
func (s *testShop) profits(want string) {
	s.Helper()
	for range 2 {
		var all []string
		for _, day := range s.report(report.Week, monday).Steps {
			if day.Profit != nil {
				all = append(all, day.Profit.String())
			}
		}
		s.same(all, want)
		s.update(func(tx *outbox.Tx) error { return views.In(tx).DropIndex() })
		s.sum()
	}
}

func (s *testShop) presentCost() (cost stock.ArticleCost) {
	s.Helper()
	s.view(func(tx *outbox.Tx) error {
		costs, _, err := stock.In(tx).ArticleCosts("A", 0, 1)
		cost = costs[0]
		return err
	})
	return cost
}

// A piece sells for 15.00 without tax. Each day has a sale at the till and one on the web.
func TestCorrectedCostChangesExactlyItsSales(t *testing.T) {
	t.Parallel()
	for source, mistype := range map[string]func(*testShop){
		"delivery": func(s *testShop) { s.receive("10", "1.20") },
		"edit":     func(s *testShop) { s.article("A", "17.40", "1.20", "16") },
		"import": func(s *testShop) {
			was := s.articleA()
			a := was
			cost, err := till.Typed("1.20").Cost(a.Currency)
			s.check(err)
			a.Cost = &cost
			s.update(func(tx *outbox.Tx) error {
				mark, _ := stock.In(tx).StockMark()
				_, _, err := stock.In(tx).ImportPiece(stock.ArticlesPiece{Changes: []stock.ArticleChange{{Article: a, Was: &was}}, Mark: mark}, "test")
				return err
			})
		},
	} {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			s := newShop(t)
			trade := func() till.Entry {
				s.order("W"+s.request().ID, "17.40", `{"sku":"A","quantity":1,"price":"17.40"}`)
				return s.sell(till.Cash, threeA)
			}
			s.article("B", "5", "1.20", "0")
			s.article("A", "17.40", "1.20", "16") // it really was that cheap once
			first := trade()
			s.article("A", "17.40", "10", "16")
			s.pass(1)
			mistype(s)
			wrong := s.presentCost()
			s.same(wrong.Source, source)
			sale := trade()
			s.sell(till.Cash, `{"sku":"B"}`)
			s.lose("1")
			s.carryOut()
			s.pass(1)
			s.takeBack(sale, true)
			s.takeBack(first, true)
			s.profits("[55.20 59.00 -27.60]")

			s.pass(1)
			s.correctStock(till.OfCost, wrong.Seq, "1.20", "11")
			s.same(s.articleA().Cost, "11.00")
			trade()
			s.profits("[55.20 19.80 -17.80 16.00]")

			// A second correction also reaches the sales since the first, and leaves a later cost alone.
			s.pass(1)
			s.receive("10", "11")
			trade()
			s.correctStock(till.OfCost, wrong.Seq, "11", "12")
			s.same(s.articleA().Cost, "11.00")
			s.pass(1)
			s.takeBack(sale, true)
			s.profits("[55.20 15.80 -16.80 12.00 16.00 -3.00]")
			s.lost(tuesday, "written_off 1 12.00")
		})
	}
}

// The sweep of a correction takes several steps, and the reports say so until it is done.
func TestCorrectionOfALongPast(t *testing.T) {
	testrun.Slow(t, "hundreds of sales")
	t.Parallel()
	s := newShop(t)
	const sales = 300
	for i := range sales {
		s.sell(till.Cash, `{"sku":"A"}`)
		s.order(fmt.Sprint("W", i), "17.40", `{"sku":"A","quantity":1,"price":"17.40"}`)
	}
	s.sum()
	s.correctStock(till.OfCost, 0, "10", "12")
	q := Query{Period: s.period(report.Day, ""), Costs: true}
	s.same(s.read(q).Behind, "true")
	s.check(s.db.Views.Index(t.Context(), views.IndexSet, nil)) // as the server's job does
	r := s.read(q)
	s.same(fmt.Sprint(r.Behind, r.Sales[0].Profit), "false 1800.00")
}
