package console

import (
	"fmt"
	"strconv"

	"comanda/handlers/report"
	"comanda/store"
)

// moneyChart is the sold and returned money of one currency over time. Its geometry is in percent, so that the labels
// keep their size on a phone.
type moneyChart struct {
	Bars  []moneyBars
	Most  string // the amount at the top line
	Width string // of a bar
}

// moneyBars are the two bars of an hour or a day.
type moneyBars struct {
	store.Total          // zero for a step without money
	When, Tick           string
	SoldBar, ReturnedBar moneyBar
}

type moneyBar struct{ X, Y, Height string }

// The top line and the axis of the template's chart.
const moneyChartTop, moneyChartAxis = 14, 86

func newMoneyChart(r report.Report, code string, where region) moneyChart {
	size := func(amount string) float64 { f, _ := strconv.ParseFloat(amount, 64); return f } // only for drawing
	percent := func(f float64) string { return fmt.Sprintf("%.2f%%", f) }
	pitch := 100 / float64(len(r.Steps))
	c := moneyChart{Bars: make([]moneyBars, len(r.Steps)), Most: "0", Width: percent(pitch * 0.4)}
	for i, step := range r.Steps {
		b := &c.Bars[i]
		for _, t := range step.ByCurrency {
			if t.Currency == code {
				b.Total = t
			}
		}
		for _, amount := range []string{b.Sold.Amount, b.Returned.Amount} {
			if size(amount) > size(c.Most) {
				c.Most = amount
			}
		}
		if r.Span == report.Day {
			b.When = step.From.Format(where.hours)
			if step.From.Hour()%6 == 0 {
				b.Tick = b.When
			}
		} else {
			b.When = step.From.Format(where.day)
			if r.Span == report.Week || i%4 == 0 {
				b.Tick = strconv.Itoa(step.From.Day())
			}
		}
	}
	bar := func(place float64, amount string) moneyBar {
		var height float64
		if size(amount) > 0 {
			height = max(1, size(amount)/size(c.Most)*(moneyChartAxis-moneyChartTop))
		}
		return moneyBar{percent(place * pitch), percent(moneyChartAxis - height), percent(height)}
	}
	for i := range c.Bars {
		b := &c.Bars[i]
		b.SoldBar, b.ReturnedBar = bar(float64(i), b.Sold.Amount), bar(float64(i)+0.4, b.Returned.Amount)
	}
	return c
}
