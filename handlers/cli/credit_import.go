package cli

import (
	"cmp"
	"context"
	"fmt"

	"comanda/handlers/shop/creditlist"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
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
	server, _, _ := s.asServer(c.fileFlag) // `comanda config check` tells of faults in the settings
	read := func(columns spreadsheet.Choice) listimport.List[creditlist.Plan] {
		return creditlist.ReadAs(data, creditlist.Choices{Currency: c.Currency, Decimal: c.Decimal, Columns: columns, Source: c.Source,
			Sources: creditlist.Presets(server.Sources), SkipOdd: c.SkipOdd})
	}
	ctx := s.ctx
	if c.Yes {
		ctx = context.WithoutCancel(ctx) // an interrupted write would leave its outcome unknown
	}
	printJSON := func(plan creditlist.Plan) error { return s.json(plan) }
	job := listImport[creditlist.Plan]{importFlags: c.importFlags, db: c.DB, asJSON: c.JSON, columns: columns, read: read,
		json: printJSON, changes: s.limitChanges, end: limitsEnd}
	return job.run(ctx, s)
}

func (s *session) limitChanges(plan creditlist.Plan) error {
	return s.table(func(row func(...string)) {
		for i, c := range plan.Changes {
			if i == 0 {
				row("customer", "name", "before", "limit", "currency")
			}
			row(c.CustomerID, c.Name, cmp.Or(c.LimitBefore, "new"), c.Limit, c.Currency)
		}
	})
}

func limitsEnd(plan creditlist.Plan) string {
	changes, odd := plural(len(plan.Changes), "change"), oddRows(plan.Odd)
	switch {
	case len(plan.Changes) == 0:
		return fmt.Sprintf("nothing to change: the book has the list's %s already%s", plural(plan.Unchanged, "limit"), odd)
	case plan.Applied:
		return fmt.Sprintf("%s made, %d unchanged%s; balances and other customers are as before", changes, plan.Unchanged, odd)
	}
	return fmt.Sprintf("%s to make, %d unchanged%s; nothing was changed yet: add --yes", changes, plan.Unchanged, odd)
}
