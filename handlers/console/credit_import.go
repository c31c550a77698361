package console

import (
	"net/http"

	"comanda/handlers/creditlist"
	"comanda/handlers/internal/listimport"
	"comanda/handlers/spreadsheet"
)

type importView struct {
	listView[creditlist.Plan]
	Options creditlist.Choices
	Changes clipped[creditlist.Change]
}

func (c *Console) importPage(v *visit) error {
	return v.show(http.StatusOK, "import", sheet{Body: importView{}})
}

// importCredit shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Console) importCredit(v *visit, file *upload) error {
	f := file.Fields
	opt := creditlist.Choices{Currency: f.Get("currency"), Decimal: f.Get("decimal"), Source: f.Get("source"), Sources: c.opt.Presets, SkipOdd: true}
	read := func(columns spreadsheet.Choice) listimport.List[creditlist.Plan] {
		opt.Columns = columns
		return creditlist.ReadAs(file.data, opt)
	}
	view, err := importList(v, file, listKind[creditlist.Plan]{"import.field.", creditlist.Fields, read})
	if err != nil {
		return err
	}
	if view.wantsOddRows() {
		return view.downloadOddRows(v)
	}
	p, page := view.Plan, importView{listView: view, Options: opt}
	switch {
	case !p.Applied:
		page.Changes = clip(p.Changes)
	case len(p.Changes) == 0:
		page.Done = v.lang.say("import.nothing")
	default:
		page.Done = v.lang.say("import.done", "N", len(p.Changes))
	}
	if p.Applied && len(p.Odd) == 0 {
		return v.done("/customers", page.Done)
	}
	hasQuestion := p.Doubts.Has(creditlist.OwnIDs) || p.Doubts.Has(creditlist.NoIDs) || p.Odd.Has(spreadsheet.AmbiguousNumber)
	page.Asks = !p.Applied && (hasQuestion || len(p.Faults) > 0)
	return v.show(page.status(), "import", sheet{Path: "/credit/import", Body: page})
}
