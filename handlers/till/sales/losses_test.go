package sales

import (
	"fmt"
	"strings"
	"testing"

	"comanda/handlers/shop/report"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/stock"
)

func (s *testShop) move(sku string, act till.StockAction) (m till.Move) {
	s.Helper()
	act.ID = s.request().ID
	s.update(func(tx *outbox.Tx) (err error) { m, _, err = stock.In(tx).MoveStock(sku, act, s.who); return err })
	return m
}

func (s *testShop) receive(quantity, cost till.Typed) till.Move {
	s.Helper()
	return s.move("A", till.StockAction{Kind: till.Received, Quantity: quantity, Cost: cost})
}

func (s *testShop) lose(quantity till.Typed) till.Move {
	s.Helper()
	return s.move("A", till.StockAction{Kind: till.Lost, Quantity: quantity})
}

func (s *testShop) count(quantity till.Typed) till.Move {
	s.Helper()
	return s.move("A", till.StockAction{Kind: till.Counted, Quantity: quantity})
}

func (s *testShop) correctStock(subject till.Subject, seq int64, was, is till.Typed) {
	s.Helper()
	c := till.StockCorrection{Request: s.request(), Subject: subject, Seq: &seq, Was: was, Is: is, Reason: "typo"}
	s.update(func(tx *outbox.Tx) error { _, err := journal.In(tx).CorrectStock("A", c); return err })
}

func (s *testShop) articleA() (a till.Article) {
	s.Helper()
	s.view(func(tx *outbox.Tx) (err error) { a, _, err = stock.In(tx).Article("A"); return err })
	return a
}

// lost checks a day's losses as "kind quantity cost", the newest first.
func (s *testShop) lost(date, want string) Report {
	s.Helper()
	r := s.read(Query{Period: s.period(report.Day, date), Costs: true, WithLosses: true})
	var all []string
	for _, l := range r.LossList {
		all = append(all, fmt.Sprint(l.Kind, " ", l.Quantity, " ", l.Cost))
	}
	s.same(strings.Join(all, ", "), want)
	return r
}

func TestLossesKeepTheCostOfTheirMoment(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.receive("20", "")
	s.takeBack(s.sell(till.Cash, threeA), false) // the profit has this piece
	s.carryOut()
	s.lose("2")
	s.receive("5", "12")
	s.count("17")
	s.article("A", "17.40", "13", "16")
	s.count("18")
	var noCost till.ArticlePatch
	noCost.Set(till.FieldCost, "")
	s.update(func(tx *outbox.Tx) error { _, _, err := stock.In(tx).PatchArticle("A", noCost, "test"); return err })
	s.lose("1")
	r := s.lost(monday, "written_off 1 <nil>, surplus 1 13.00, missing 3 36.00, written_off 2 20.00")
	s.same(text(r.Losses), `[{"currency":"MXN","written_off":{"count":2,"without_cost":1,"cost":"20.00"},"missing":{"count":1,"without_cost":0,"cost":"36.00"},`+
		`"surplus":{"count":1,"without_cost":0,"cost":"13.00"},"profit":"0.00","profit_after_losses":"-43.00"}]`)

	// A day without sales has its losses, each currency by itself.
	s.pass(1)
	s.lose("1")
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "U", Name: "Cheese", Unit: till.Kilo, Cost: "9.99", Currency: "USD"}, "test")
		return err
	})
	s.move("U", till.StockAction{Kind: till.Lost, Quantity: "0.25"})
	r = s.lost(tuesday, "written_off 0.25 2.50, written_off 1 <nil>")
	s.same(fmt.Sprint(r.Losses[0].WrittenOff.Cost, r.Losses[1].WrittenOff.Cost), "<nil> 2.50")
	s.same(len(s.read(Query{Period: s.period(report.Day, ""), WithLosses: true}).Losses), "0")
}

func TestOpeningStockIsNoGain(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sell(till.Cash, threeA)
	s.receive("10", "")
	s.carryOut()
	s.count("60")
	s.lost(monday, "")

	storetest.Exec(t, s.db.Path(), `UPDATE articles SET untracked = 1`)
	s.sell(till.Cash, threeA)
	s.carryOut()
	storetest.Exec(t, s.db.Path(), `UPDATE articles SET untracked = 0`)
	s.count("57")
	s.move("A", till.StockAction{Kind: till.Counted, Quantity: "70", IsOpening: true})
	s.lost(monday, "")
	s.count("71")
	s.lost(monday, "surplus 1 10.00")
}

func TestWaitingTicketIsNoDifference(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.count("20")
	s.sell(till.Cash, threeA)
	s.count("17")
	s.pass(1)
	s.count("16")
	s.pass(1)
	s.carryOut()
	s.lost(monday, "")
	s.lost(tuesday, "missing 1 10.00")
	s.lost("", "")
}

func TestPartsOfACountMakeOneDifference(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.count("70")
	fridge := s.count("43")
	s.sell(till.Cash, `{"sku":"A"}`)
	s.carryOut()
	s.pass(1)
	s.move("A", till.StockAction{Kind: till.Counted, Quantity: "24", AddsTo: fridge.Seq})
	s.same(s.articleA().Stock, "66")
	s.lost(monday, "missing 3 30.00")
	s.move("A", till.StockAction{Kind: till.Counted, Quantity: "68", Replaces: fridge.Seq})
	s.lost(monday, "missing 1 10.00")
	s.lost(tuesday, "")

	err := s.db.AtTill(t.Context(), func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).MoveStock("A", till.StockAction{ID: "late", Kind: till.Counted, Quantity: "5", AddsTo: fridge.Seq}, "test")
		return err
	})
	if err == nil {
		t.Error("a part is added to a count that was replaced")
	}
}

func TestCorrectedQuantityLeavesNoFalseLoss(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.count("30")
	loss := s.lose("20")
	delivery := s.receive("240", "")
	s.pass(1)
	s.correctStock(till.OfQuantity, loss.Seq, "20", "2")
	s.same(s.articleA().Stock, "268")
	s.lost(monday, "written_off 2 20.00")

	count := s.count("510")
	s.correctStock(till.OfQuantity, count.Seq, "510", "51")
	s.lost(tuesday, "missing 217 2170.00")

	// The count has put the level right, and has taken the errors for missing goods.
	s.pass(1)
	s.correctStock(till.OfQuantity, delivery.Seq, "240", "24")
	s.lost(tuesday, "missing 1 10.00")
	s.correctStock(till.OfQuantity, loss.Seq, "2", "0")
	s.lost(monday, "")
	s.lost(tuesday, "missing 3 30.00")
	s.lost("", "")
	s.same(s.articleA().Stock, "51")
}

func TestStockValue(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.receive("7", "2.1983")
	for _, a := range []struct {
		form till.ArticleForm
		act  till.StockAction
	}{
		{till.ArticleForm{SKU: "K", Unit: till.Kilo, Price: "100", Cost: "60", Department: "Dairy"}, till.StockAction{Kind: till.Counted, Quantity: "1.5"}},
		{till.ArticleForm{SKU: "N", Price: "5", Department: "Dairy"}, till.StockAction{Kind: till.Counted, Quantity: "4"}},
		{till.ArticleForm{SKU: "Z", Price: "5", Cost: "4"}, till.StockAction{Kind: till.Lost, Quantity: "4"}},
		{till.ArticleForm{SKU: "O", Price: "5", Cost: "4", Archived: true}, till.StockAction{Kind: till.Counted, Quantity: "4"}},
		{till.ArticleForm{SKU: "H", Cost: "9999999999", Department: "Typos"}, till.StockAction{Kind: till.Counted, Quantity: "9999999"}},
	} {
		a.form.Name = a.form.SKU
		s.put(a.form)
		s.move(a.form.SKU, a.act)
	}
	var r StockReport
	s.view(func(tx *outbox.Tx) (err error) { r, err = ReadStock(tx); return err })
	s.same(text(r.Values[0].Held), `{"articles":4,"at_cost":"105.39","at_price":"291.80","without_cost":2,"without_price":1,"below_zero":1,"archived":1}`)
	s.same(fmt.Sprint(r.Values[0].Departments[0].Name, r.Values[0].Departments[0].AtCost, r.BelowZero), "Dairy90.00 [Z]")
}
