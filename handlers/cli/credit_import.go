package cli

import (
	"cmp"
	"context"
	"fmt"

	"comanda/handlers/creditlist"
	"comanda/store"
)

type creditImportCmd struct {
	spreadsheetFlags
	Yes      bool   `env:"-" help:"Make the changes. Without it they are only shown."`
	Currency string `env:"-" placeholder:"CODE" help:"The currency of rows that name none; the book's if it has only one."`
	fileFlag
	jsonFlag
}

func (c *creditImportCmd) Run(s *session) error {
	data, err := c.content()
	if err != nil {
		return err
	}
	list := creditlist.Read(data, creditlist.Options{Currency: c.Currency, Decimal: c.Decimal})
	var plan creditlist.Plan
	err = s.open(c.DB, store.Options{}, func(db *store.DB) error {
		if c.Yes {
			return db.Update(context.WithoutCancel(s.ctx), func(tx *store.Tx) (err error) {
				plan, err = list.Apply(tx, "", who())
				return err
			})
		}
		return db.View(s.ctx, func(tx *store.Tx) (err error) {
			plan, err = list.Plan(tx)
			return err
		})
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		err = s.json(plan)
	case len(plan.Faults) > 0:
		s.remarks("", plan.Faults)
	default:
		err = s.importPlan(plan)
	}
	if len(plan.Faults) > 0 {
		return fmt.Errorf("%s has %s, so nothing was changed: mend the list and import it again", c.File, plural(len(plan.Faults), "fault"))
	}
	return err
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
