package report

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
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

// Closing is the closing of a drawer. It belongs to the period in which the drawer was counted. Its figures are the
// corrected ones.
type Closing struct {
	Number     string        `json:"number"`
	Till       string        `json:"till"`
	Who        string        `json:"who"`
	At         time.Time     `json:"at"`
	Currency   till.Currency `json:"currency"`
	Expected   money.Amount  `json:"expected"`
	Counted    money.Amount  `json:"counted"`
	Difference money.Amount  `json:"difference"` // below 0 if cash is missing

	// WorkedBy are those with whom the difference stands. It may be empty.
	WorkedBy []string `json:"worked_by,omitempty"`

	Stays           *money.Amount `json:"stays,omitempty"`            // nil if the closing did not say
	TakenOut        *money.Amount `json:"taken_out,omitempty"`        // the rest of Counted
	FloatDifference *money.Amount `json:"float_difference,omitempty"` // of the shift's float against what had stayed; nil if they were not compared
	AsBooked        *till.Count   `json:"as_booked,omitempty"`        // nil unless it was corrected
}

func closingOf(booked till.Entry, zone *time.Location) Closing {
	e := booked.Current()
	c := Closing{
		Number: e.Number.String(), Till: e.Till, Who: e.Who, At: time.UnixMilli(e.At).In(zone), Currency: e.Currency,
		Expected: e.Closing.Expected, Counted: e.Closing.Counted, Difference: e.Closing.Difference,
		WorkedBy: e.StandsWith, Stays: e.Closing.Stays, TakenOut: e.Closing.TakenOut,
	}
	if e.Handover != nil && e.Handover.Counted != nil {
		c.FloatDifference = &e.Handover.Difference
	}
	if booked.Restated != nil {
		c.AsBooked = booked.Closing
	}
	return c
}

// laterCells are those of the columns after "difference".
func (c Closing) laterCells() []spreadsheet.Cell {
	amounts := []*money.Amount{c.Stays, c.TakenOut, c.FloatDifference, nil, nil}
	if c.AsBooked != nil {
		amounts = []*money.Amount{c.Stays, c.TakenOut, c.FloatDifference, &c.AsBooked.Counted, &c.AsBooked.Difference}
	}
	cells := []spreadsheet.Cell{spreadsheet.Text(strings.Join(c.WorkedBy, ", "))}
	for _, a := range amounts {
		var cell spreadsheet.Cell
		if a != nil {
			cell = spreadsheet.Number(a.String())
		}
		cells = append(cells, cell)
	}
	return cells
}

func (r *Report) readTill(tx *outbox.Tx) error {
	from, to := r.From.UnixMilli(), r.To.UnixMilli()
	totals, err := journal.In(tx).TillTotals(from, to)
	if err != nil {
		return err
	}
	for _, c := range slices.Sorted(maps.Keys(totals)) {
		r.Till = append(r.Till, tillMoney(c, totals[c]))
	}
	if err := r.roundTakings(tx); err != nil {
		return err
	}
	closings, err := journal.In(tx).TillEntries(journal.JournalFilter{Kind: till.Closing, From: from, Until: to, Limit: math.MaxInt32})
	for _, e := range slices.Backward(closings) {
		r.Closings = append(r.Closings, closingOf(e, r.From.Location()))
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
	closings := say.headed("closings", "date", "number", "till", "cashier", "currency", "expected", "counted", "difference",
		"worked_by", "stays", "taken_out", "float_difference", "counted_as_booked", "difference_as_booked")
	for _, c := range r.Closings {
		row := numbers([]spreadsheet.Cell{spreadsheet.Time(c.At), text(c.Number), text(c.Till), text(c.Who), text(string(c.Currency))}, c.Expected, c.Counted, c.Difference)
		closings.Rows = append(closings.Rows, append(row, c.laterCells()...))
	}
	return slices.DeleteFunc([]spreadsheet.Table{ways, closings}, func(t spreadsheet.Table) bool { return len(t.Rows) == 0 })
}
