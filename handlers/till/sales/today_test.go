package sales

import (
	"testing"
	"time"

	"comanda/handlers/shop/report"
	"comanda/schema/till"
	"comanda/store/outbox"
)

// Today has the figures of the day's report, beside those of the same weekday up to the same time.
func TestToday(t *testing.T) {
	s := newShop(t)
	s.article("B", "100", "", "0")
	s.sell(till.Cash, `{"sku":"A","quantity":"2"}`)
	s.now.Add(time.Hour.Milliseconds())
	s.sell(till.Cash, `{"sku":"B"}`) // later in the day than now
	s.now.Add(-time.Hour.Milliseconds())
	s.pass(6)
	s.sell(till.Cash, `{"sku":"B"}`) // yesterday
	s.pass(1)
	s.sell(till.Cash, `{"sku":"A","quantity":"3"}`)
	s.sell(till.Cash, `{"sku":"B","price":"90"}`)
	s.cash(till.CashOut, "5", "gas")
	s.cash(till.Float, "5", "")
	s.cash(till.Float, "6", "") // routine

	for range 2 { // before and after the sums have caught up
		var all []Today
		s.view(func(tx *outbox.Tx) (err error) { all, err = ReadToday(tx, s.zone, true, 1); return err })
		if len(all) != 1 {
			t.Fatalf("%d currencies", len(all))
		}
		today := all[0]
		if text(today.Figures) != text(s.report(report.Day, "").Figures) || today.Total.String() != "142.20" {
			t.Errorf("today is %s", text(today.Figures))
		}
		if today.WeekAgo.Total.String() != "34.80" {
			t.Errorf("a week ago is %s", text(today.WeekAgo))
		}
		if len(today.Best) != 1 || today.Best[0].Name != "Article B" {
			t.Errorf("the best are %s", text(today.Best))
		}
		if len(today.GivenAway) != 1 {
			t.Fatalf("those who gave something away are %s", text(today.GivenAway))
		}
		s.same(tallied(today.GivenAway[0]), "price_lowered 10.00, cash_out 5.00")
		s.sum()
	}
}
