package console

import (
	"bytes"
	"fmt"
	"net/http"
	"time"

	"comanda/handlers/reconcile"
	"comanda/handlers/spreadsheet"
)

type reconcileView struct {
	File          *upload // nil before one was sent
	Report        *reconcile.Report
	Groups        []clipped[reconcile.Finding]
	Faults, Notes clipped[string]
	Columns       columnChoice
	Asks          bool // the form of choices is open
	lang          *language
}

// Day writes a day of the report as the visitor's region does.
func (r reconcileView) Day(day string) string {
	t, err := time.ParseInLocation(time.DateTime, day+" 12:00:00", r.lang.zone)
	if err != nil {
		return day
	}
	return r.lang.time(t.UnixMilli(), r.lang.region.day)
}

func (c *Console) reconcilePage(v *visit) error {
	return v.show(http.StatusOK, "reconcile", sheet{Body: reconcileView{}})
}

// reconcile compares a statement, and shows the differences or sends them as a workbook.
func (c *Console) reconcile(v *visit, file *upload) error {
	field := file.Fields.Get
	opt := reconcile.Options{From: field("from"), To: field("to"), Zone: c.opt.Zone, Who: v.who(), Book: field("book"), Anew: file.Fields.Has("chosen"),
		Layout: reconcile.Layout{Columns: file.chosenColumns(reconcile.Fields), RefundType: field("refund_type"), Decimal: field("decimal"), Dates: field("dates"), Gateway: field("gateway")}}
	r, err := reconcile.Run(v.Request().Context(), c.opt.DB, file.data, opt)
	status := http.StatusOK
	switch {
	case err != nil:
		return err
	case len(r.Faults) > 0:
		status = http.StatusUnprocessableEntity
	case file.Fields.Has("download"):
		var book bytes.Buffer
		if err := spreadsheet.WriteXLSX(&book, r.Table(v.lang.code, c.opt.Zone)); err != nil {
			return err
		}
		v.Response().Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="%s-%s-%s.xlsx"`, v.lang.say("reconcile.file_name"), r.From, r.To))
		return v.Blob(status, spreadsheet.TypeXLSX, book.Bytes())
	}
	page := reconcileView{File: file, Report: r, Faults: v.lang.remarks(r.Faults), Notes: v.lang.remarks(r.Notes),
		Columns: columnChoice{"reconcile.field.", reconcile.Fields, r.Header, r.Layout.Columns, r.Columns},
		Asks:    len(r.Faults) > 0 || r.Notes.Has(reconcile.NoRefundRows), lang: v.lang}
	for _, group := range r.Groups() {
		page.Groups = append(page.Groups, clip(group))
	}
	return v.show(status, "reconcile", sheet{Path: "/reconcile", Body: page})
}
