package customers

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/creditlist"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
)

func (c *Pages) importPage(v *page.Visit) error {
	return v.Show(http.StatusOK, "import", page.Sheet{Body: newEmptyImportView(v)})
}

// importCredit shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Pages) importCredit(v *page.Visit, file *page.Upload) error {
	f := file.Fields
	opt := creditlist.Choices{Currency: f.Get("currency"), Decimal: f.Get("decimal"), Source: f.Get("source"), Sources: c.Presets, SkipOdd: true}
	read := func(columns spreadsheet.Choice) listimport.List[creditlist.Plan] {
		opt.Columns = columns
		return creditlist.ReadAs(file.Data, opt)
	}
	list, err := page.ImportList(v, file, page.ListKind[creditlist.Plan]{Words: "import.field.", Fields: creditlist.Fields, Read: read})
	if err != nil {
		return err
	}
	if list.WantsOddRows() {
		return list.DownloadOddRows(v)
	}
	if list.Plan.Applied {
		list.Done = importedText(v.Lang, len(list.Plan.Changes))
	}
	if list.Plan.Applied && len(list.Plan.Odd) == 0 {
		return v.Done("/customers", list.Done)
	}
	return v.Show(list.Status(), "import", page.Sheet{Path: "/credit/import", Body: newImportView(v, list, opt)})
}
