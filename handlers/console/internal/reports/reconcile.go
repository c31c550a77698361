package reports

import (
	"bytes"
	"fmt"
	"net/http"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/reconcile"
	"comanda/handlers/spreadsheet"
)

type reconcileView struct {
	File          *page.Upload // nil before one was sent
	Report        *reconcile.Report
	Groups        []page.Clipped[reconcile.Finding]
	Faults, Notes page.Clipped[string]
	Columns       page.ColumnChoice
	Asks          bool // the form of choices is open
	lang          *page.Language
}

// Day writes a day of the report as the visitor's region does.
func (r reconcileView) Day(day string) string {
	t, err := time.ParseInLocation(time.DateTime, day+" 12:00:00", r.lang.Zone)
	if err != nil {
		return day
	}
	return r.lang.Time(t.UnixMilli(), r.lang.Region.Day)
}

func (c *Pages) reconcilePage(v *page.Visit) error {
	return v.Show(http.StatusOK, "reconcile", page.Sheet{Body: reconcileView{}})
}

// reconcile compares a statement, and shows the differences or sends them as a workbook.
func (c *Pages) reconcile(v *page.Visit, file *page.Upload) error {
	field := file.Fields.Get
	opt := reconcile.Options{From: field("from"), To: field("to"), Zone: c.Zone, Who: v.Who(), Book: field("book"), Anew: file.Fields.Has("chosen"),
		Layout: reconcile.Layout{Columns: file.ChosenColumns(reconcile.Fields), RefundType: field("refund_type"), Decimal: field("decimal"), Dates: field("dates"), Gateway: field("gateway")}}
	r, err := reconcile.Run(v.Request().Context(), c.DB, file.Data, opt)
	status := http.StatusOK
	switch {
	case err != nil:
		return err
	case len(r.Faults) > 0:
		status = http.StatusUnprocessableEntity
	case file.Fields.Has("download"):
		var book bytes.Buffer
		if err := spreadsheet.WriteXLSX(&book, r.Table(v.Lang.Code, c.Zone)); err != nil {
			return err
		}
		v.Response().Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="%s-%s-%s.xlsx"`, v.Lang.Say("reconcile.file_name"), r.From, r.To))
		return v.Blob(status, spreadsheet.TypeXLSX, book.Bytes())
	}
	shown := reconcileView{File: file, Report: r, Faults: v.Lang.Remarks(r.Faults), Notes: v.Lang.Remarks(r.Notes),
		Columns: page.ColumnChoice{Words: "reconcile.field.", Fields: reconcile.Fields, Header: r.Header, Chosen: r.Layout.Columns, Found: r.Columns},
		Asks:    len(r.Faults) > 0 || r.Notes.Has(reconcile.NoRefundRows), lang: v.Lang}
	for _, group := range r.Groups() {
		shown.Groups = append(shown.Groups, page.Clip(group))
	}
	return v.Show(status, "reconcile", page.Sheet{Path: "/reconcile", Body: shown})
}
