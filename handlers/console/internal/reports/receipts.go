package reports

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/handlers/text/spreadsheet"
)

// exportTime replaces the server's limits for a download of receipts, since a year of them takes minutes on a small box.
const exportTime = 30 * time.Minute

// downloadReceipts is GET /day/receipts?span=month&date=2026-11-30&format=xlsx.
func (c *Pages) downloadReceipts(v *page.Visit) error {
	format := v.QueryParam("format")
	kind := map[string]string{"csv": spreadsheet.TypeCSV, "xlsx": spreadsheet.TypeXLSX}[format]
	period, err := report.ReceiptsPeriod(cmp.Or(v.QueryParam("span"), report.Day), v.QueryParam("date"), c.DB.Now().In(c.Zone))
	if err != nil || kind == "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	limits, until := http.NewResponseController(v.Response()), time.Now().Add(exportTime)
	_, _ = limits.SetReadDeadline(until), limits.SetWriteDeadline(until) // a server without deadlines has none to move

	out := &download{visit: v, kind: kind, name: fmt.Sprintf("comanda-receipts-%s-%s.%s", period.Span, period.FirstDay(), format)}
	receipts, totals := report.Receipts(v.Request().Context(), c.DB, period, func(name string) string { return v.Lang.Say("receipts.column." + name) })
	if format == "csv" {
		err = spreadsheet.StreamCSV(out, receipts)
	} else {
		err = spreadsheet.StreamXLSX(out, receipts, totals)
	}
	if err != nil && v.Response().Committed {
		c.Log.Warn("a download of receipts was cut off", "error", err)
		panic(http.ErrAbortHandler) // the browser must not take a part for the whole
	}
	return err
}

// download sends its headers with the first bytes, so that an earlier error is still shown as a page.
type download struct {
	visit      *page.Visit
	kind, name string
}

func (d *download) Write(p []byte) (int, error) {
	w := d.visit.Response()
	if !w.Committed {
		w.Header().Set("Content-Type", d.kind)
		w.Header().Set("Content-Disposition", `attachment; filename="`+d.name+`"`)
		if d.kind == spreadsheet.TypeCSV {
			_, _ = io.WriteString(w, spreadsheet.BOM) // the next write fails too
		}
	}
	return w.Write(p)
}
