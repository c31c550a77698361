package customers

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/creditlist"
	"comanda/handlers/internal/listimport"
	"comanda/handlers/spreadsheet"
)

type importView struct {
	page.ListView[creditlist.Plan]
	Options creditlist.Choices
	Changes page.Clipped[creditlist.Change]
}

func (c *Pages) importPage(v *page.Visit) error {
	return v.Show(http.StatusOK, "import", page.Sheet{Body: importView{}})
}

// importCredit shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Pages) importCredit(v *page.Visit, file *page.Upload) error {
	f := file.Fields
	opt := creditlist.Choices{Currency: f.Get("currency"), Decimal: f.Get("decimal"), Source: f.Get("source"), Sources: c.Presets, SkipOdd: true}
	read := func(columns spreadsheet.Choice) listimport.List[creditlist.Plan] {
		opt.Columns = columns
		return creditlist.ReadAs(file.Data, opt)
	}
	view, err := page.ImportList(v, file, page.ListKind[creditlist.Plan]{Words: "import.field.", Fields: creditlist.Fields, Read: read})
	if err != nil {
		return err
	}
	if view.WantsOddRows() {
		return view.DownloadOddRows(v)
	}
	p, shown := view.Plan, importView{ListView: view, Options: opt}
	switch {
	case !p.Applied:
		shown.Changes = page.Clip(p.Changes)
	case len(p.Changes) == 0:
		shown.Done = v.Lang.Say("import.nothing")
	default:
		shown.Done = v.Lang.Say("import.done", "N", len(p.Changes))
	}
	if p.Applied && len(p.Odd) == 0 {
		return v.Done("/customers", shown.Done)
	}
	hasQuestion := p.Doubts.Has(creditlist.OwnIDs) || p.Doubts.Has(creditlist.NoIDs) || p.Odd.Has(spreadsheet.AmbiguousNumber)
	shown.Asks = !p.Applied && (hasQuestion || len(p.Faults) > 0)
	return v.Show(shown.Status(), "import", page.Sheet{Path: "/credit/import", Body: shown})
}
