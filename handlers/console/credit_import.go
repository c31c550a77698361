package console

import (
	"net/http"

	"comanda/handlers/creditlist"
)

type importView struct {
	listView[creditlist.Plan]
	Options creditlist.Choices
	Columns columnChoice
	Changes clipped[creditlist.Change]
	Doubts  clipped[string]
}

func (c *Console) importPage(v *visit) error {
	return v.show(http.StatusOK, "import", sheet{Body: importView{}})
}

// importCredit shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Console) importCredit(v *visit, file *upload) error {
	opt := creditlist.Choices{Currency: file.Fields.Get("currency"), Decimal: file.Fields.Get("decimal"),
		Columns: file.chosenColumns(creditlist.Fields), Source: file.Fields.Get("source"), Sources: c.opt.Presets}
	list := creditlist.ReadAs(file.data, opt)
	view, err := importList(v, file, list)
	if err != nil {
		return err
	}
	p := view.Plan
	if p.Applied && len(p.Changes) == 0 {
		return v.done("/customers", v.lang.say("import.nothing"))
	}
	if p.Applied {
		return v.done("/customers", v.lang.say("import.done", "N", len(p.Changes)))
	}
	view.Asks = len(p.Faults) > 0 || p.Doubts.Has(creditlist.OwnIDs) || p.Doubts.Has(creditlist.NoIDs)
	page := importView{listView: view, Options: opt, Changes: clip(p.Changes), Doubts: v.lang.remarks(p.Doubts),
		Columns: columnChoice{"import.field.", creditlist.Fields, list.Header, opt.Columns, list.Columns}}
	return v.show(view.status(), "import", sheet{Path: "/credit/import", Body: page})
}
