package cli

import (
	"context"
	"fmt"

	"comanda/handlers/internal/listimport"
	"comanda/store"
)

// importFlags are shared by the commands that import a list.
type importFlags struct {
	spreadsheetFlags
	Yes bool `env:"-" help:"Make the changes. Without it they are only shown."`
}

// listImport is one run of such a command.
type listImport[P listimport.Plan] struct {
	importFlags
	db     string
	asJSON bool
	list   listimport.List[P]
	show   func(P) error // prints a plan without faults
}

// run previews the list or imports it, and prints the plan. A list with faults fails.
func (i listImport[P]) run(ctx context.Context, s *session) error {
	var plan P
	err := s.open(i.db, store.Options{}, func(db *store.DB) (err error) {
		plan, err = listimport.Run(ctx, db, i.list, listimport.Request{Write: i.Yes, Who: who()})
		return err
	})
	if err != nil {
		return err
	}
	faults := plan.Summary().Faults
	switch {
	case i.asJSON:
		err = s.json(plan)
	case len(faults) > 0:
		s.remarks("", faults)
	default:
		err = i.show(plan)
	}
	if len(faults) > 0 {
		return fmt.Errorf("%s has %s, so nothing was changed: mend the list and import it again", i.File, plural(len(faults), "fault"))
	}
	return err
}
