package console

import (
	"bytes"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"comanda/handlers/internal/sales"
	"comanda/handlers/report"
	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
)

// reportWords write a report's figures in the visitor's language.
type reportWords struct{ lang *language }

// Percent writes a share, or "" for nil.
func (w reportWords) Percent(a *money.Amount) string {
	if a == nil {
		return ""
	}
	return w.lang.shelf(*a, "") + "\u00a0%"
}

// Change writes by how much a figure has risen or fallen, or "" if there is nothing to compare it with.
func (w reportWords) Change(now, before money.Amount) string {
	change := sales.Percent(now.Sub(before), before)
	switch {
	case change == nil:
		return ""
	case change.Sign() > 0:
		return "▲\u00a0" + w.Percent(change)
	case change.Sign() < 0:
		return "▼\u00a0" + w.Percent(new(change.Neg()))
	}
	return w.lang.say("reports.same")
}

// ReturnsOf adds up the returns that some cashiers have taken.
func (reportWords) ReturnsOf(cashiers []sales.Cashier) (sum money.Amount) {
	for _, c := range cashiers {
		for _, t := range c.Exceptions {
			if t.Kind == till.ReturnTaken {
				sum = sum.Add(t.Amount)
			}
		}
	}
	return sum
}

// Part is a part in per cent of a whole, or nil.
func (reportWords) Part(part, whole money.Amount) *money.Amount { return sales.Percent(part, whole) }

// Share is the width of the bar of a part beside the largest one.
func (reportWords) Share(part, largest money.Amount) string {
	share := sales.Percent(part, largest)
	if share == nil || share.Sign() < 0 {
		return "0%"
	}
	return share.String() + "%"
}

// Seller names a person at the till, or the web.
func (w reportWords) Seller(s sales.Seller) string {
	switch {
	case s.Web:
		return w.lang.say("reports.column.on_web")
	case s.Who == "":
		return w.lang.say("reports.no_login")
	}
	return visible(s.Who)
}

// salesChart is the sales of each step beside those of the period before. Its geometry is that of a moneyChart.
type salesChart struct {
	Bars  []salesBars
	Most  money.Amount
	Width string
}

// salesBars are the two bars of a step.
type salesBars struct {
	sales.Step
	When, Tick        string
	NowBar, BeforeBar moneyBar
}

func stepName(from time.Time, step string, where region) string {
	layouts := map[string]string{report.Hour: where.hours, report.Day: where.day, report.Month: "01/2006", report.Year: "2006"}
	return from.Format(layouts[step])
}

func newSalesChart(steps []sales.Step, step string, where region) salesChart {
	scale := moneyScale{steps: len(steps)}
	c := salesChart{Width: scale.width()}
	for _, s := range steps {
		c.Most = money.Max(c.Most, money.Max(s.Total, s.Before.Total))
	}
	scale.most = c.Most.String()
	ticks := map[string]int{report.Hour: 4, report.Day: 8, report.Month: 12, report.Year: 5}[step] // so many fit a phone
	for i, s := range steps {
		b := salesBars{Step: s, When: stepName(s.From, step, where),
			BeforeBar: scale.bar(float64(i), s.Before.Total.String()), NowBar: scale.bar(float64(i)+0.4, s.Total.String())}
		switch {
		case i%((len(steps)+ticks-1)/ticks) != 0:
		case step == report.Day:
			b.Tick = strconv.Itoa(s.From.Day())
		case step == report.Month:
			b.Tick = s.From.Format("01")
		default:
			b.Tick = b.When
		}
		c.Bars = append(c.Bars, b)
	}
	return c
}

func (v *visit) reportColumn(name string) string { return v.lang.say("reports.column." + name) }

func (s *reportSheet) fileName(table string) string {
	return table + "-" + s.FirstDay() + "-" + s.LastDay()
}

// downloadSales refuses incomplete figures, since a file would carry no warning.
func (v *visit) downloadSales(s *reportSheet) error {
	if s.Behind {
		return refusal{http.StatusServiceUnavailable, "reports.behind", ""}
	}
	name := v.QueryParam("table")
	t, known := sales.Tables{Query: s.Query, Report: s.Report, Say: v.reportColumn}.Table(name)
	lacksGoods := !s.Goods && (name == sales.TableArticles || name == sales.TableDepartments)
	if !known || lacksGoods {
		return refusal{http.StatusBadRequest, "error.filter", ""}
	}
	return v.downloadTable(t, s.fileName(name))
}

func (v *visit) downloadTable(t spreadsheet.Table, name string) error {
	return v.downloadSheets(name, v.QueryParam("format"), t, []spreadsheet.Table{t})
}

// downloadSheets answers with one table as CSV, or with several as a workbook.
func (v *visit) downloadSheets(name, format string, asCSV spreadsheet.Table, sheets []spreadsheet.Table) (err error) {
	var file bytes.Buffer
	kind := spreadsheet.TypeXLSX
	switch format {
	case "csv":
		file.WriteString(spreadsheet.BOM)
		kind, err = spreadsheet.TypeCSV, spreadsheet.WriteCSV(&file, asCSV)
	case "xlsx":
		err = spreadsheet.WriteXLSX(&file, sheets...)
	default:
		err = refusal{http.StatusBadRequest, "error.filter", ""}
	}
	if err != nil {
		return err
	}
	v.Response().Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="comanda-%s.%s"`, name, format))
	return v.Blob(http.StatusOK, kind, file.Bytes())
}
