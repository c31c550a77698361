package reports

import (
	"bytes"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/sales"
	"comanda/handlers/report"
	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
)

// ReportWords write a report's figures in the visitor's language.
type ReportWords struct{ Lang *page.Language }

// Percent writes a share, or "" for nil.
func (w ReportWords) Percent(a *money.Amount) string {
	if a == nil {
		return ""
	}
	return w.Lang.Shelf(*a, "") + "\u00a0%"
}

// Change writes by how much a figure has risen or fallen, or "" if there is nothing to compare it with.
func (w ReportWords) Change(now, before money.Amount) string {
	change := sales.Percent(now.Sub(before), before)
	switch {
	case change == nil:
		return ""
	case change.Sign() > 0:
		return "▲\u00a0" + w.Percent(change)
	case change.Sign() < 0:
		return "▼\u00a0" + w.Percent(new(change.Neg()))
	}
	return w.Lang.Say("reports.same")
}

// ReturnsOf adds up the returns that some cashiers have taken.
func (ReportWords) ReturnsOf(cashiers []sales.Cashier) (sum money.Amount) {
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
func (ReportWords) Part(part, whole money.Amount) *money.Amount { return sales.Percent(part, whole) }

// Share is the width of the bar of a part beside the largest one.
func (ReportWords) Share(part, largest money.Amount) string {
	share := sales.Percent(part, largest)
	if share == nil || share.Sign() < 0 {
		return "0%"
	}
	return share.String() + "%"
}

// Seller names a person at the till, or the web.
func (w ReportWords) Seller(s sales.Seller) string {
	switch {
	case s.Web:
		return w.Lang.Say("reports.column.on_web")
	case s.Who == "":
		return w.Lang.Say("reports.no_login")
	}
	return page.Visible(s.Who)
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

func stepName(from time.Time, step string, where page.Region) string {
	layouts := map[string]string{report.Hour: where.Hours, report.Day: where.Day, report.Month: "01/2006", report.Year: "2006"}
	return from.Format(layouts[step])
}

func newSalesChart(steps []sales.Step, step string, where page.Region) salesChart {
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

// columnNames translates the headings of a table.
func columnNames(l *page.Language) func(string) string {
	return func(name string) string { return l.Say("reports.column." + name) }
}

func (s *reportSheet) fileName(table string) string {
	return table + "-" + s.FirstDay() + "-" + s.LastDay()
}

// downloadSales refuses incomplete figures, since a file would carry no warning.
func downloadSales(v *page.Visit, s *reportSheet) error {
	if s.Behind {
		return page.Refusal{Status: http.StatusServiceUnavailable, Word: "reports.behind"}
	}
	name := v.QueryParam("table")
	t, known := sales.Tables{Query: s.Query, Report: s.Report, Say: columnNames(v.Lang)}.Table(name)
	lacksGoods := !s.Goods && (name == sales.TableArticles || name == sales.TableDepartments)
	if !known || lacksGoods {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	return downloadTable(v, t, s.fileName(name))
}

func downloadTable(v *page.Visit, t spreadsheet.Table, name string) error {
	return downloadSheets(v, name, v.QueryParam("format"), t, []spreadsheet.Table{t})
}

// downloadSheets answers with one table as CSV, or with several as a workbook.
func downloadSheets(v *page.Visit, name, format string, asCSV spreadsheet.Table, sheets []spreadsheet.Table) (err error) {
	var file bytes.Buffer
	kind := spreadsheet.TypeXLSX
	switch format {
	case "csv":
		file.WriteString(spreadsheet.BOM)
		kind, err = spreadsheet.TypeCSV, spreadsheet.WriteCSV(&file, asCSV)
	case "xlsx":
		err = spreadsheet.WriteXLSX(&file, sheets...)
	default:
		err = page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	if err != nil {
		return err
	}
	v.Response().Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="comanda-%s.%s"`, name, format))
	return v.Blob(http.StatusOK, kind, file.Bytes())
}
