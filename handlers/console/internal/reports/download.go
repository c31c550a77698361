package reports

import (
	"bytes"
	"fmt"
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/sales"
)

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
