package cli

import (
	"cmp"
	"context"

	"comanda/handlers/creditlist"
)

type creditImportCmd struct {
	importFlags
	Currency string   `env:"-" placeholder:"CODE" help:"The currency of rows that name none; the book's if it has only one."`
	Column   []string `env:"-" sep:"none" placeholder:"FIELD=NAME" help:"The column of id, name, surname, limit or currency; - for none. May be repeated."`
	Source   string   `env:"-" placeholder:"NAME" help:"The source whose customers the list's ids are; - for your own. A vendor's export is recognised."`
	fileFlag
	jsonFlag
}

func (c *creditImportCmd) Run(s *session) error {
	columns, err := chosenColumns(c.Column, creditlist.Fields)
	if err != nil {
		return err
	}
	data, err := c.content()
	if err != nil {
		return err
	}
	server, _, _ := s.asServer(c.fileFlag, "") // `comanda config check` tells of faults in the settings
	list := creditlist.ReadAs(data, creditlist.Choices{Currency: c.Currency, Decimal: c.Decimal, Columns: columns, Source: c.Source, Sources: creditlist.Presets(server.Sources)})
	ctx := s.ctx
	if c.Yes {
		ctx = context.WithoutCancel(ctx) // an interrupted write would leave its outcome unknown
	}
	job := listImport[creditlist.Plan]{importFlags: c.importFlags, db: c.DB, asJSON: c.JSON, list: list, show: s.importPlan}
	return job.run(ctx, s)
}

func (s *session) importPlan(plan creditlist.Plan) error {
	err := s.table(func(row func(...string)) {
		for i, c := range plan.Changes {
			if i == 0 {
				row("customer", "name", "before", "limit", "currency")
			}
			row(c.CustomerID, c.Name, cmp.Or(c.LimitBefore, "new"), c.Limit, c.Currency)
		}
	})
	s.remarks("doubt: ", plan.Doubts)
	s.remarks("note: ", plan.Notes)
	switch changes := plural(len(plan.Changes), "change"); {
	case len(plan.Changes) == 0:
		s.printf("nothing to change: the book has the list's %s already\n", plural(plan.Unchanged, "limit"))
	case plan.Applied:
		s.printf("%s made, %d unchanged; balances and other customers are as before\n", changes, plan.Unchanged)
	default:
		s.printf("%s to make, %d unchanged; nothing was changed yet: add --yes\n", changes, plan.Unchanged)
	}
	return err
}
