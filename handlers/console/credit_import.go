package console

import (
	"net/http"

	"comanda/handlers/creditlist"
	"comanda/handlers/spreadsheet"
	"comanda/store"
)

type importView struct {
	File                  *upload // nil before one was sent
	Options               creditlist.Options
	Plan                  creditlist.Plan
	Changes               clipped[creditlist.Change]
	Faults, Doubts, Notes clipped[string]
	Asks                  bool // a choice can mend a fault
	Stale                 bool // the book has changed since the preview
}

func (c *Console) importPage(v *visit) error {
	return v.show(http.StatusOK, "import", sheet{Body: importView{}})
}

// importCredit shows what a list would change. With the digest of that preview, it makes the changes.
func (c *Console) importCredit(v *visit) error {
	file, err := v.upload()
	if err != nil {
		return err
	}
	opt := creditlist.Options{Currency: file.Fields.Get("currency"), Decimal: file.Fields.Get("decimal")}
	list, shown := creditlist.Read(file.data, opt), file.Fields.Get("shown")
	var p creditlist.Plan
	if shown == "" {
		err = v.view(func(tx *store.Tx) (err error) {
			p, err = list.Plan(tx)
			return err
		})
	} else {
		who := v.who()
		err = c.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) (err error) {
			p, err = list.Apply(tx, shown, who)
			return err
		})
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
		Asks: p.Faults.Has(creditlist.NoCurrency) || p.Faults.Has(spreadsheet.AmbiguousNumber) || opt != creditlist.Options{}}
	return v.show(status, "import", sheet{Path: "/credit/import", Body: page})
}
