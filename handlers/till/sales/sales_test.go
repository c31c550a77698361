package sales

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/shop/report"
	"comanda/handlers/text/spreadsheet"
	"comanda/schema/book"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/views"
)

const (
	monday  = "2026-03-02"
	tuesday = "2026-03-03"
	threeA  = `{"sku":"A","quantity":"3"}`
)

func TestProfitKeepsTheCostOfItsMoment(t *testing.T) {
	t.Parallel()
	for restock, want := range map[bool]string{true: "-17.40 -15.00 0.00 -5.00", false: "-17.40 -15.00 0.00 -15.00"} {
		s := newShop(t)
		sale := s.sell(till.Cash, threeA)
		s.reads(s.report(report.Day, "").Figures, "52.20 45.00 0.00 15.00")
		s.pass(1)
		s.article("A", "17.40", "12", "16")
		s.takeBack(sale, restock)
		day := s.report(report.Day, tuesday)
		s.reads(day.Figures, want)
		s.reads(day.Before, "52.20 45.00 0.00 15.00")
		s.reads(s.report(report.Day, monday).Figures, "52.20 45.00 0.00 15.00")
		s.same(s.report(report.Week, "").Articles[0].Quantity, "2")
	}
}

func TestSalesWithoutACostStandApart(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.article("B", "20", "", "0")
	s.article("C", "11.60", "", "16")
	s.sell(till.Cash, `{"sku":"B"},{"sku":"C"},{"name":"Copies","price":"5"}`)
	s.reads(s.report(report.Day, "").Figures, "36.60 35.00 35.00 <nil>")
	s.article("B", "20", "15", "0") // a later cost changes no past sale
	s.sell(till.Cash, threeA)
	day := s.report(report.Day, "")
	s.reads(day.Figures, "88.80 80.00 35.00 15.00")
	s.same(day.Margin(), "33")
	s.same(len(Ranked(day.Articles, ByProfit)), "1")

	hidden := text(s.read(Query{Period: s.period(report.Day, ""), Goods: true}))
	if strings.Contains(hidden, "cost") || strings.Contains(hidden, "profit") {
		t.Errorf("a reader who sees no costs gets %s", hidden)
	}
}

func TestWebOrderHasItsPriceAndTheCostOfItsMoment(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.order("W1", "99.60", `{"sku":"A","quantity":3,"price":"23.20"},{"sku":"unknown","quantity":1,"price":"30.00"}`)
	s.article("A", "17.40", "12", "16") // before the order is summed
	s.article("A", "17.40", "13", "16")
	s.order("W2", "23.20", `{"sku":"A","quantity":1}`)
	s.article("A", "17.40", "14", "0")
	day := s.report(report.Day, "")
	s.reads(day.Figures, "92.80 80.00 0.00 37.00")
	s.same(fmt.Sprint(*day.Count, day.Articles[0].Quantity, day.Cashiers[0].Web), "2 4 true")
	s.carryOut()

	s.pass(1)
	s.giveBack(shop.NewPart{OrderID: "W1", Lines: []shop.PartLine{{SKU: "A", Quantity: "1"}}, Restock: true})
	s.reads(s.report(report.Day, "").Figures, "-23.20 -20.00 0.00 -10.00")
	s.pass(1)
	s.giveBack(shop.NewPart{OrderID: "W1", Lines: []shop.PartLine{{SKU: "A", Quantity: "1"}}})
	s.reads(s.report(report.Day, "").Figures, "-23.20 -20.00 0.00 -20.00")
	s.pass(1)
	s.giveBack(shop.NewPart{OrderID: "W2", Amount: "5.80"})
	s.reads(s.report(report.Day, "").Figures, "-5.80 -5.00 0.00 -5.00")
	s.pass(1)
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).Book("W2", "web", book.Report{Ends: book.Cancelled, Out: &book.StockOut{None: true}})
	})
	s.reads(s.report(report.Day, "").Figures, "-17.40 -15.00 0.00 -2.00")
	s.reads(s.report(report.Day, monday).Figures, "92.80 80.00 0.00 37.00")
	s.same(s.report(report.Week, "").Articles[0].Quantity, "1")
}

func TestNewCodeKeepsTheCostOfEarlierWebOrders(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.order("W1", "17.40", `{"sku":"A","quantity":1}`)
	s.put(till.ArticleForm{SKU: "A", NewSKU: "A-2", Price: "17.40", Cost: "12", TaxRate: "16", Currency: "MXN"})
	s.reads(s.report(report.Day, "").Figures, "17.40 15.00 0.00 5.00")
}

func TestWebLinesWithoutAPriceOrWithADiscount(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.article("B", "20", "15", "0")
	s.order("unpriced", "50", `{"sku":"A","quantity":2},{"sku":"B","quantity":1}`)
	s.reads(s.report(report.Day, "").Figures, "0.00 0.00 0.00 <nil>")
	s.order("coupon", "36", `{"sku":"B","quantity":2,"price":"20"}`)
	s.reads(s.report(report.Day, "").Figures, "36.00 36.00 0.00 6.00")
}

func TestOrderCountsForNoYoungerArticle(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const lines = `{"sku":"A","quantity":1,"price":"17.40"},{"sku":"B","quantity":1,"price":"20"}`
	s.order("summed before", "37.40", lines)
	s.sum()
	s.order("summed after", "37.40", lines)
	s.article("B", "20", "15", "0")
	s.reads(s.report(report.Day, "").Figures, "34.80 30.00 0.00 10.00")
	s.update(func(tx *outbox.Tx) error { return views.In(tx).DropIndex() })
	s.reads(s.report(report.Day, "").Figures, "34.80 30.00 0.00 10.00")
}

func TestMatchedLineCounts(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.article("B", "20", "15", "0")
	s.order("W", "40", `{"sku":"web-b","quantity":2,"price":"20"}`)
	s.carryOut()
	s.sum()
	s.update(func(tx *outbox.Tx) error {
		lines, err := stock.In(tx).UnmatchedLines(stock.LineOpen, 0, 1)
		if err != nil {
			return err
		}
		_, err = stock.In(tx).MatchLine(lines[0].ID, stock.LineMatch{SKU: "B"}, "test")
		return err
	})
	s.reads(s.report(report.Day, "").Articles[0].Figures, "40.00 40.00 0.00 10.00")
}

func TestEndsAreThoseOfTheWholeList(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for i, quantity := range []int{3, 9, 5, 1, 6, 8, 4, 2} {
		s.article(fmt.Sprint("S", i), "10", "6", "0")
		s.sell(till.Cash, fmt.Sprintf(`{"sku":"S%d","quantity":"%d"}`, i, quantity))
	}
	q := Query{Period: s.period(report.Day, ""), Costs: true, Goods: true}
	whole := s.read(q).Sales[0]
	q.Ends = 2
	ends := s.read(q).Sales[0]
	s.same(text(ends.Articles), text(slices.Concat(whole.Articles[:2], whole.Articles[6:8])))
	s.same(text(ends.Departments), text(whole.Departments))
	s.same(ends.Unlisted, "1")
}

func TestDepartmentsListAddsUpToItsTotal(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.put(till.ArticleForm{SKU: "B", Name: "B", Price: "20", Department: "Drinks"})
	s.sell(till.Cash, `{"sku":"A"},{"sku":"B"},{"name":"Copies","price":"5"}`)
	s.put(till.ArticleForm{SKU: "B", Name: "B", Price: "20", Department: "Beer"})
	s.sell(till.Cash, `{"sku":"B","quantity":"2"}`)
	for department, want := range map[string]string{"Drinks": "20.00: B 20.00, free 0.00", "Beer": "40.00: B 40.00, free 0.00", "": "22.40: A 17.40, free 5.00"} {
		in := s.read(Query{Period: s.period(report.Day, ""), Goods: true, Department: &department}).Sales[0]
		s.same(fmt.Sprint(len(in.Departments), len(in.Articles)), "1 1")
		s.same(fmt.Sprintf("%v: %s %v, free %v", in.Departments[0].Total, in.Articles[0].SKU, in.Articles[0].Total, in.FreeLines), want)
	}
}

func TestBestAndWorstSellers(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.put(till.ArticleForm{SKU: "B", Name: "B", Price: "1", Cost: "0.4310", Department: "=1+1"})
	s.article("C", "5", "", "0")
	s.sell(till.Cash, threeA+`,{"sku":"B","quantity":"10"},{"name":"Copies","price":"5"}`)
	s.order("W", "17.40", `{"sku":"A","quantity":1}`)
	day := s.report(report.Day, "")
	skus := func(all []Article) (text string) {
		for _, a := range all {
			text += a.SKU
		}
		return text
	}
	s.same(skus(day.Articles)+" "+skus(Ranked(day.Articles, ByQuantity)), "ABC BAC")
	s.reads(day.Departments[0].Figures, "74.60 65.00 5.00 20.00")
	s.reads(day.Departments[1].Figures, "10.00 10.00 0.00 5.69")

	table, _ := Tables{Query{Period: s.period(report.Day, ""), Costs: true}, Report{Sales: []InCurrency{day}}, func(name string) string { return name }}.Table(TableDepartments)
	var file bytes.Buffer
	s.check(spreadsheet.WriteCSV(&file, table))
	s.same(strings.Fields(file.String())[2], "'=1+1,MXN,10.00,10.00,0.00,4.31,5.69,0.00,")

	since := s.now.Load()
	s.view(func(tx *outbox.Tx) error {
		sold, err := views.In(tx).SoldSince([]string{"A", "C"}, since)
		s.same(sold, "map[A:4 C:0]")
		s.check(err)
		best, err := views.In(tx).BestSold(since, 5)
		s.same(best, "[B A]")
		return err
	})
	s.put(till.ArticleForm{SKU: "B", Name: "B", Archived: true})
	s.view(func(tx *outbox.Tx) error {
		best, err := views.In(tx).BestSold(since, 1)
		s.same(best, "[A]")
		return err
	})
}

func TestWhatTheCashiersDid(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.article("bottle", "60", "", "0")
	s.cash(till.Float, "500", "")
	sale := s.sell(till.Cash, `{"sku":"bottle","price":"1"},{"sku":"bottle","price":"65","quantity":"2"},{"sku":"A","discount":"2.40"},{"name":"Ice","price":"9"}`)
	s.sum()
	s.pass(1)
	s.who = "ana"
	s.sell(till.Cash, threeA)
	s.takeBack(sale, true)
	s.cash(till.CashOut, "230", "gas")
	s.cash(till.Closing, "457.20", "")
	week := s.period(report.Week, "")
	for range 2 { // with a backlog, and without
		r := s.read(Query{Period: week})
		s.same(tallied(r.Sales[0].Cashiers[0]), "discount 2.40, price_lowered 59.00, price_raised 10.00, free_line 9.00, cash_missing 9.50 (9.50 shared)")
		s.same(tallied(r.Sales[0].Cashiers[1]), "return 1.00, cash_out 230.00, cash_missing 9.50 (9.50 shared)")
		day := r.Sales[0].CashierDays[1]
		s.same(fmt.Sprint(day.From.Format(time.DateOnly), " ", day.Who, " ", day.Total), tuesday+" ana 51.20")
		s.same(s.kindsByPage(r.ExceptionFilter(week, nil, "")), "[closing out return sale]")
		s.same(s.kindsByPage(r.ExceptionFilter(week, new("eva"), "")), "[closing sale]")
		s.same(s.kindsByPage(r.ExceptionFilter(week, nil, till.CashTakenOut)), "[out]")
		s.same(s.kindsByPage(r.ExceptionFilter(s.period(report.Day, monday), nil, "")), "[sale]")
		s.view(func(tx *outbox.Tx) error {
			names, err := views.In(tx).TillPeople()
			s.same(names, "[ana eva]")
			return err
		})
		s.sum()
	}
}

// kindsByPage reads pages of one entry.
func (s *testShop) kindsByPage(f views.ExceptionFilter) (kinds []till.Kind) {
	f.Limit = 1
	for range 10 {
		var page []till.Entry
		s.view(func(tx *outbox.Tx) (err error) { page, err = views.In(tx).TillExceptions(f); return err })
		if len(page) == 0 {
			break
		}
		kinds, f.BeforeAt, f.BeforeSeq = append(kinds, page[0].Kind), page[0].At, page[0].Seq
	}
	return kinds
}

func TestRunningPeriodIsComparedUpToTheSameMoment(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sell(till.Cash, `{"sku":"A"}`)
	s.pass(3)
	s.sell(till.Cash, threeA)
	s.pass(5)
	week := s.report(report.Week, "")
	s.same(fmt.Sprint(week.Total, week.SoFar.Total, week.Before.Total, week.Steps[3].Before.Total), "0.00 17.40 69.60 52.20")
	s.same(s.report(report.Week, monday).SoFar, "<nil>")
}

func TestPeriodsOfAnyLength(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.sell(till.Cash, threeA)
	for _, c := range [][3]string{
		{"2017-01-01", "2026-12-31", "10 2007-01-02 52.20"},
		{"2026-01-15", "2026-04-01", "4 2025-10-30 52.20"},
		{tuesday, "2026-03-04", "2 2026-03-01 0.00"},
	} {
		p, err := s.period(report.Day, c[0]).Through(c[1], s.clock())
		s.check(err)
		r := s.read(Query{Period: p})
		s.same(fmt.Sprint(len(r.Sales[0].Steps), " ", r.Before.FirstDay(), " ", r.Sales[0].Total), c[2])
	}
	s.same(len(s.report(report.Year, "").Steps), "12")
	s.same(s.read(Query{Period: s.period(report.Month, "1970-01-01"), Goods: true}).Sales, "[]")
	for _, end := range []string{"2026-03-01", "2090-01-01", "soon"} {
		if _, err := s.period(report.Day, "").Through(end, s.clock()); err == nil {
			t.Errorf("a period may end on %s", end)
		}
	}
}

// Months are read from those of UTC, which begin at other hours than the shop's.
func TestMonthHasTheSalesOfItsOwnHours(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	var sold []time.Time
	for _, first := range []time.Month{time.April, time.May} {
		for hours := -16; hours <= 16; hours++ {
			at := time.Date(2026, first, 1, hours, 20, 0, 0, time.UTC)
			s.now.Store(at.UnixMilli())
			s.sell(till.Cash, fmt.Sprintf(`{"sku":"A","quantity":"%d"}`, 1+len(sold)))
			sold = append(sold, at)
		}
	}
	s.sum()
	for _, minutes := range []int{-12 * 60, -6 * 60, 0, 5*60 + 45, 14 * 60} {
		s.zone = time.FixedZone("shop", minutes*60)
		want := 0
		for i, at := range sold {
			if at.In(s.zone).Month() == time.April {
				want += 1 + i
			}
		}
		s.same(s.report(report.Month, "2026-04-15").Articles[0].Quantity, fmt.Sprint(want))
	}
}

func TestWhoOwesSinceWhen(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	owes := func(want string) {
		t.Helper()
		var all []Debtor
		s.view(func(tx *outbox.Tx) (err error) { all, err = Debtors(tx, s.zone); return err })
		s.same(fmt.Sprint(all[0].Owes, " ", all[0].Days, " ", all[0].Old, " ", !all[0].PaidAt.IsZero()), want)
	}
	s.sell(till.Account, threeA)
	s.pass(35)
	newer := s.sell(till.Account, `{"sku":"A","quantity":"40"}`)
	s.pass(5)
	for range 20 { // a return lowers its own sale, and not the oldest debt
		s.takeBack(newer, true)
	}
	owes("400.20 40 52.20 false")
	s.pay("50")
	owes("350.20 40 2.20 true")
	mistake := s.pay("10")
	owes("340.20 5 0.00 true")
	s.update(func(tx *outbox.Tx) error {
		_, _, err := journal.In(tx).TakeBackPayment("lupe", mistake, "", "test")
		return err
	})
	owes("350.20 40 2.20 true")

	var day report.Report
	s.view(func(tx *outbox.Tx) (err error) { day, err = report.Read(tx, s.period(report.Day, "")); return err })
	s.same(fmt.Sprint(len(day.BySource), " ", day.BySource[0].Source, " ", day.BySource[0].Collected), "1 (till) {1 50.00}")
}

// Whenever the sums are written, dropped or left behind, and by however many at once, they equal those made anew.
func TestSalesAgreeWhenEverSummed(t *testing.T) {
	testrun.Slow(t, "many rows")
	t.Parallel()
	s, r := newShop(t), rand.New(rand.NewPCG(1, 70))
	const articles = 150
	for i := range articles {
		s.article(fmt.Sprint("S", i), "10", "6", "0")
	}
	var sold int
	for step := range 120 {
		s.now.Add(r.Int64N(3 * time.Hour.Milliseconds()))
		switch n := r.IntN(10); {
		case n < 4:
			var lines []string
			for range 1 + r.IntN(100) {
				lines = append(lines, fmt.Sprintf(`{"sku":"S%d"}`, r.IntN(articles)))
			}
			s.takeBack(s.sell(till.Cash, strings.Join(lines, ",")), true)
			sold += len(lines) - 1
		case n < 6:
			id := fmt.Sprint("W", step)
			s.order(id, "30", `{"sku":"S1","quantity":3}`)
			s.sum()
			s.giveBack(shop.NewPart{OrderID: id, Amount: "10", Lines: []shop.PartLine{{SKU: "S1", Quantity: "1"}}, Restock: true})
			sold += 2
		case step%40 == 6:
			s.update(func(tx *outbox.Tx) error { return views.In(tx).DropIndex() })
		default:
			done := make(chan error)
			go func() { done <- s.db.Views.Index(t.Context(), 1, nil) }()
			s.sum()
			s.check(<-done)
		}
	}
	year := s.report(report.Year, "")
	s.reads(year.Figures, fmt.Sprintf("%d.00 %[1]d.00 0.00 %d.00", 10*sold, 4*sold))
	s.update(func(tx *outbox.Tx) error { return views.In(tx).DropIndex() })
	s.same(text(s.report(report.Year, "")), text(year))
}
