package console

import (
	"bytes"
	"context"
	"net/http"

	"comanda/handlers/internal/listimport"
	"comanda/handlers/spreadsheet"
)

// listView is what the page of any import shows.
type listView[P listimport.Plan] struct {
	listimport.Result[P]
	File                       *upload // nil before one was sent
	Columns                    columnChoice
	Faults, Odd, Doubts, Notes clipped[string]
	OddRows                    int    // that are left out
	Stale                      bool   // the shop's data have changed since the preview
	Asks                       bool   // the form of choices is open
	Done                       string // what was saved, if odd rows remain to be shown
}

// listKind is what the page knows of one kind of list. Its list must leave odd rows out, since the page shows them.
type listKind[P listimport.Plan] struct {
	words  string // the prefix of its fields' names in the catalogue
	fields []string
	read   func(spreadsheet.Choice) listimport.List[P]
}

// importList previews an uploaded list. If the form has the digest of that preview, it makes the changes.
func importList[P listimport.Plan](v *visit, file *upload, kind listKind[P]) (listView[P], error) {
	shown := file.Fields.Get("shown")
	request := listimport.Request{Columns: spreadsheet.Choice{}, Write: shown != "", Shown: shown, Who: v.who()}
	for _, field := range kind.fields {
		if file.Fields.Has("column_" + field) {
			request.Columns[field] = file.Fields.Get("column_" + field)
		}
	}
	ctx := v.Request().Context()
	if request.Write {
		ctx = context.WithoutCancel(ctx) // a long list is finished after its page was closed
	}
	result, err := listimport.Run(ctx, v.console.opt.DB, kind.read, request)
	if err != nil {
		return listView[P]{}, err
	}
	summary, layout := result.Plan.Summary(), result.Layout
	return listView[P]{Result: result, File: file, Stale: request.Write && !summary.Applied,
		Columns: columnChoice{kind.words, kind.fields, layout.Header, layout.Chosen(), layout.Found()},
		Faults:  v.lang.remarks(summary.Faults), Doubts: v.lang.remarks(summary.Doubts), Notes: v.lang.remarks(summary.Notes),
		Odd: v.lang.remarks(summary.Odd), OddRows: listimport.CountRows(summary.Odd)}, nil
}

func (l listView[P]) wantsOddRows() bool { return l.File.Fields.Has("download") && l.OddRows > 0 }

// downloadOddRows sends a workbook, in which a spreadsheet keeps the digits of barcodes.
func (l listView[P]) downloadOddRows(v *visit) error {
	var book bytes.Buffer
	if err := spreadsheet.WriteXLSX(&book, l.Layout.OddRows(l.Plan.Summary().Odd, v.lang.code)...); err != nil {
		return err
	}
	v.Response().Header().Set("Content-Disposition", `attachment; filename="comanda-`+v.lang.say("import.odd_file")+`.xlsx"`)
	return v.Blob(http.StatusOK, spreadsheet.TypeXLSX, book.Bytes())
}

// status is that of a page that shows a plan.
func (l listView[P]) status() int {
	switch {
	case l.Done != "":
		return http.StatusOK
	case l.Faults.Count() > 0:
		return http.StatusUnprocessableEntity
	case l.Stale:
		return http.StatusConflict
	case l.OddRows > 0:
		return http.StatusUnprocessableEntity
	}
	return http.StatusOK
}
