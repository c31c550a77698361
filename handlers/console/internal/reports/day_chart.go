package reports

import (
	"fmt"
	"strconv"

	"comanda/handlers/console/internal/page"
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

// moneyScale places the two bars of each step.
type moneyScale struct {
	steps int
	most  string
}

// drawnSize is an amount as exactly as a drawing needs it.
func drawnSize(amount string) float64 {
	size, _ := strconv.ParseFloat(amount, 64) // a step without money has ""
	return size
}

func drawnPercent(f float64) string { return fmt.Sprintf("%.2f%%", f) }

func (s moneyScale) width() string { return drawnPercent(100 / float64(s.steps) * 0.4) }

func (s moneyScale) bar(place float64, amount string) moneyBar {
	var height float64
	if drawnSize(amount) > 0 {
		height = max(1, drawnSize(amount)/drawnSize(s.most)*(moneyChartAxis-moneyChartTop))
	}
	return moneyBar{drawnPercent(place * (100 / float64(s.steps))), drawnPercent(moneyChartAxis - height), drawnPercent(height)}
}

func newMoneyChart(r report.Report, code string, where page.Region) moneyChart {
	scale := moneyScale{steps: len(r.Steps)}
	c := moneyChart{Bars: make([]moneyBars, len(r.Steps)), Most: "0", Width: scale.width()}
	for i, step := range r.Steps {
		b := &c.Bars[i]
		for _, t := range step.ByCurrency {
			if t.Currency == code {
				b.Total = t
			}
		}
		for _, amount := range []string{b.Sold.Amount, b.Returned.Amount} {
			if drawnSize(amount) > drawnSize(c.Most) {
				c.Most = amount
			}
		}
		if r.Span == report.Day {
			b.When = step.From.Format(where.Hours)
			if step.From.Hour()%6 == 0 {
				b.Tick = b.When
			}
		} else {
			b.When = step.From.Format(where.Day)
			if r.Span == report.Week || i%4 == 0 {
				b.Tick = strconv.Itoa(step.From.Day())
			}
		}
	}
	scale.most = c.Most
	for i := range c.Bars {
		b := &c.Bars[i]
		b.SoldBar, b.ReturnedBar = scale.bar(float64(i), b.Sold.Amount), scale.bar(float64(i)+0.4, b.Returned.Amount)
	}
	return c
}
