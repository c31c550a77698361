package report

import (
	"maps"
	"math"
	"slices"
	"time"

	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// TillMoney is the money of all tills in one currency. Cash counts as it was rounded.
type TillMoney struct {
	Currency till.Currency `json:"currency"`
	Ways     []WayTotal    `json:"by_way"`
	Rounding money.Amount  `json:"rounding"` // what the shop has gained by rounding cash
	CashIn   money.Amount  `json:"cash_in"`  // without floats
	CashOut  money.Amount  `json:"cash_out"`
}

// WayTotal is the money that came and went in one way of payment.
type WayTotal struct {
	Way       till.Way     `json:"way"`
	Sold      money.Amount `json:"sold"`
	Returned  money.Amount `json:"returned"`
	Collected money.Amount `json:"collected"` // payments of debt; those of all ways lower the way "account"
	Net       money.Amount `json:"net"`
}

// Closing is the closing of a drawer. It belongs to the period in which the drawer was counted.
type Closing struct {
	Number     string        `json:"number"`
	Till       string        `json:"till"`
	Who        string        `json:"who"`
	At         time.Time     `json:"at"`
	Currency   till.Currency `json:"currency"`
	Expected   money.Amount  `json:"expected"`
	Counted    money.Amount  `json:"counted"`
	Difference money.Amount  `json:"difference"` // below 0 if cash is missing
}

func (r *Report) readTill(tx *store.Tx) error {
	from, to := r.From.UnixMilli(), r.To.UnixMilli()
	totals, err := tx.TillTotals(from, to)
	if err != nil {
		return err
	}
	for _, c := range slices.Sorted(maps.Keys(totals)) {
		r.Till = append(r.Till, tillMoney(c, totals[c]))
	}
	closings, err := tx.TillEntries(store.JournalFilter{Kind: till.Closing, From: from, Until: to, Limit: math.MaxInt32})
	for _, e := range slices.Backward(closings) {
		r.Closings = append(r.Closings, Closing{e.Number.String(), e.Till, e.Who, time.UnixMilli(e.At).In(r.From.Location()), e.Currency,
			e.Closing.Expected, e.Closing.Counted, e.Closing.Difference})
	}
	return err
}

func tillMoney(c till.Currency, s till.Sums) TillMoney {
	sum := func(k till.Kind, w till.Way) money.Amount { return s.Amount(k, w).Like(c.Zero()) }
	m := TillMoney{c, []WayTotal{}, s.Rounding().Like(c.Zero()), sum(till.CashIn, ""), sum(till.CashOut, "")}
	for _, w := range till.Ways() {
		t := WayTotal{Way: w, Sold: sum(till.Sale, w), Returned: sum(till.Return, w), Collected: sum(till.Payment, w).Sub(sum(till.Unpayment, w))}
		if w == till.Account {
			t.Collected = sum(till.Unpayment, "").Sub(sum(till.Payment, ""))
		}
		t.Net = t.Sold.Sub(t.Returned).Add(t.Collected)
		if !t.Sold.IsZero() || !t.Returned.IsZero() || !t.Collected.IsZero() {
			m.Ways = append(m.Ways, t)
		}
	}
	return m
}

// tillSheets are the tables by way of payment and of the closings, as far as they have rows.
func (r Report) tillSheets(say Words) []spreadsheet.Table {
	text, numbers := spreadsheet.Text, func(cells []spreadsheet.Cell, amounts ...money.Amount) []spreadsheet.Cell {
		for _, a := range amounts {
			cells = append(cells, spreadsheet.Number(a.String()))
		}
		return cells
	}
	ways := say.headed("by_way", "from", "to", "way", "currency", "sold", "returned", "collected", "net")
	for _, m := range r.Till {
		for _, w := range m.Ways {
			ways.Rows = append(ways.Rows, numbers([]spreadsheet.Cell{spreadsheet.Day(r.From), spreadsheet.Day(r.Last()), text(say(string(w.Way))), text(string(m.Currency))},
				w.Sold, w.Returned, w.Collected, w.Net))
		}
	}
	closings := say.headed("closings", "date", "number", "till", "cashier", "currency", "expected", "counted", "difference")
	for _, c := range r.Closings {
		closings.Rows = append(closings.Rows, numbers([]spreadsheet.Cell{spreadsheet.Time(c.At), text(c.Number), text(c.Till), text(c.Who), text(string(c.Currency))},
			c.Expected, c.Counted, c.Difference))
	}
	return slices.DeleteFunc([]spreadsheet.Table{ways, closings}, func(t spreadsheet.Table) bool { return len(t.Rows) == 0 })
}
