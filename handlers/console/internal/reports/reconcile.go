package reports

import (
	"bytes"
	"fmt"
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/reconcile"
	"comanda/handlers/text/spreadsheet"
)

func (c *Pages) reconcilePage(v *page.Visit) error {
	return v.Show(http.StatusOK, "reconcile", page.Sheet{Body: newEmptyReconcileView(v)})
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
	return v.Show(status, "reconcile", page.Sheet{Path: "/reconcile", Body: newReconcileView(v, file, r)})
}
