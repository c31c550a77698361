package uses

import (
	"slices"

	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// OffersSetUp reports whether the welcome page may set a shop up: the database is empty, or holds only simulated orders.
// Its cost does not grow with the number of orders.
func OffersSetUp(tx *outbox.Tx) (bool, error) {
	var (
		isEmpty, usesTill, hasLimits bool

		traces    views.Traces
		accounts  []login.Account
		targets   []outbox.Target
		customers []shop.Customer
	)
	readCustomer := func() (err error) {
		customers, err = views.In(tx).Customers(views.CustomerQuery{Limit: 1})
		return err
	}
	err := tx.Together(db.Into(&isEmpty, views.In(tx).IsEmptyShop), db.Into(&usesTill, journal.In(tx).UsesTill), db.Into(&hasLimits, shop.In(tx).HasCreditLimits),
		db.Into(&traces, views.In(tx).Traces), db.Into(&accounts, login.In(tx).Accounts), db.Into(&targets, tx.Targets), readCustomer)
	if err != nil {
		return false, err
	}
	switch {
	case isEmpty:
		return true, nil
	case traces.OrderAt == 0: // so it holds something else, such as an application's tickets
		return false, nil
	case len(accounts) > 0, usesTill:
		return false, nil
	case hasLimits, len(customers) > 0:
		return false, nil
	case traces.SourceAt > 0, traces.HasBoxes:
		return false, nil
	case len(traces.Effects) > 0, slices.ContainsFunc(targets, outbox.Target.Real):
		return false, nil
	}
	hasService, err := asksCreditService(tx)
	if err != nil {
		return false, err
	}
	if hasService {
		return false, nil
	}
	named, err := hasNamedSender(tx)
	if err != nil {
		return false, err
	}
	return !named, nil
}

// hasNamedSender reports whether an order has come from a sender of --source, which leaves no row among the sources.
func hasNamedSender(tx *outbox.Tx) (bool, error) {
	const quarter = 15 * 60 * 1000 // ms
	totals, err := views.In(tx).Totals(0, (tx.Now()/quarter+1)*quarter)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(totals.BySource, func(t views.SourceTotal) bool { return t.Source != "" }), nil
}

// byCreditService are triage.SourceRemote and triage.SourceSilent, which this package can't import.
var byCreditService = []string{"remote", "book: remote silent"}

// asksCreditService reports whether the newest order was put to the service of --credit-url, which leaves no other trace.
func asksCreditService(tx *outbox.Tx) (bool, error) {
	newest, err := shop.In(tx).Orders(0, 1)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(newest, func(o shop.Order) bool {
		return slices.Contains(byCreditService, o.CreditSource)
	}), nil
}
