package page

import (
	"bytes"
	"context"
	"net/http"

	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
)

// ListView is what the page of any import shows.
type ListView[P listimport.Plan] struct {
	listimport.Result[P]
	File                       *Upload // nil before one was sent
	Columns                    ColumnChoice
	Faults, Odd, Doubts, Notes Clipped[string]
	OddRows                    int    // that are left out
	Stale                      bool   // the shop's data have changed since the preview
	Done                       string // what was saved, if odd rows remain to be shown
}

// ListKind is what the page knows of one kind of list. Its list must leave odd rows out, since the page shows them.
type ListKind[P listimport.Plan] struct {
	Words  string // the prefix of its fields' names in the catalogue
	Fields []string
	Read   func(spreadsheet.Choice) listimport.List[P]
}

// ImportList previews an uploaded list. If the form has the digest of that preview, it makes the changes.
func ImportList[P listimport.Plan](v *Visit, file *Upload, kind ListKind[P]) (ListView[P], error) {
	shown := file.Fields.Get("shown")
	request := listimport.Request{Columns: spreadsheet.Choice{}, Write: shown != "", Shown: shown, Who: v.Who()}
	for _, field := range kind.Fields {
		if file.Fields.Has("column_" + field) {
			request.Columns[field] = file.Fields.Get("column_" + field)
		}
	}
	ctx := v.Request().Context()
	if request.Write {
		ctx = context.WithoutCancel(ctx) // a long list is finished after its page was closed
	}
	result, err := listimport.Run(ctx, v.Site.DB, kind.Read, request)
	if err != nil {
		return ListView[P]{}, err
	}
	summary, layout := result.Plan.Summary(), result.Layout
	return ListView[P]{Result: result, File: file, Stale: request.Write && !summary.Applied,
		Columns: ColumnChoice{kind.Words, kind.Fields, layout.Header, layout.Chosen(), layout.Found()},
		Faults:  v.Lang.Remarks(summary.Faults), Doubts: v.Lang.Remarks(summary.Doubts), Notes: v.Lang.Remarks(summary.Notes),
		Odd: v.Lang.Remarks(summary.Odd), OddRows: listimport.CountRows(summary.Odd)}, nil
}

func (l ListView[P]) WantsOddRows() bool { return l.File.Fields.Has("download") && l.OddRows > 0 }

// DownloadOddRows sends a workbook, in which a spreadsheet keeps the digits of barcodes.
func (l ListView[P]) DownloadOddRows(v *Visit) error {
	var book bytes.Buffer
	if err := spreadsheet.WriteXLSX(&book, l.Layout.OddRows(l.Plan.Summary().Odd, v.Lang.Code)...); err != nil {
		return err
	}
	v.Response().Header().Set("Content-Disposition", `attachment; filename="comanda-`+v.Lang.Say("import.odd_file")+`.xlsx"`)
	return v.Blob(http.StatusOK, spreadsheet.TypeXLSX, book.Bytes())
}

// Status is that of a page that shows a plan.
func (l ListView[P]) Status() int {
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
