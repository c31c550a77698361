package console

import (
	"net/http"

	"comanda/handlers/creditlist"
	"comanda/store"
)

type importView struct {
	File                  *upload // nil before one was sent
	Options               creditlist.Choices
	Columns               columnChoice
	Plan                  creditlist.Plan
	Changes               clipped[creditlist.Change]
	Faults, Doubts, Notes clipped[string]
	Asks                  bool // the form of choices is open
	Stale                 bool // the book has changed since the preview
}

func (c *Console) importPage(v *visit) error {
	return v.show(http.StatusOK, "import", sheet{Body: importView{}})
}

// importCredit shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Console) importCredit(v *visit, file *upload) (err error) {
	opt := creditlist.Choices{Currency: file.Fields.Get("currency"), Decimal: file.Fields.Get("decimal"),
		Columns: file.chosenColumns(creditlist.Fields), Source: file.Fields.Get("source"), Sources: c.opt.Presets}
	list, shown := creditlist.ReadAs(file.data, opt), file.Fields.Get("shown")
	var p creditlist.Plan
	if shown == "" {
		err = v.view(func(tx *store.Tx) (err error) {
			p, err = list.Plan(tx)
			return err
		})
	} else {
		p, err = list.Import(v.Request().Context(), c.opt.DB, shown, v.who())
	}
	status := http.StatusOK
	switch {
	case err != nil:
		return err
	case p.Applied && len(p.Changes) == 0:
		return v.done("/customers", v.lang.say("import.nothing"))
	case p.Applied:
		return v.done("/customers", v.lang.say("import.done", "N", len(p.Changes)))
	case len(p.Faults) > 0:
		status = http.StatusUnprocessableEntity
	case shown != "":
		status = http.StatusConflict
	}
	page := importView{File: file, Options: opt, Plan: p, Changes: clip(p.Changes), Stale: shown != "",
		Faults: v.lang.remarks(p.Faults), Doubts: v.lang.remarks(p.Doubts), Notes: v.lang.remarks(p.Notes),
		Columns: columnChoice{"import.field.", creditlist.Fields, list.Header, opt.Columns, list.Columns},
		Asks:    len(p.Faults) > 0 || p.Doubts.Has(creditlist.OwnIDs) || p.Doubts.Has(creditlist.NoIDs)}
	return v.show(status, "import", sheet{Path: "/credit/import", Body: page})
}
