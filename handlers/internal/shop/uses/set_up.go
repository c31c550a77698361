package uses

import (
	"slices"

	"comanda/store"
)

// OffersSetUp reports whether the welcome page may set a shop up: the database is empty, or holds only simulated orders.
// Its cost does not grow with the number of orders.
func OffersSetUp(tx *store.Tx) (bool, error) {
	var (
		isEmpty, usesTill, hasLimits bool

		traces    store.Traces
		accounts  []store.Account
		targets   []store.Target
		customers []store.Customer
	)
	readCustomer := func() (err error) {
		customers, err = tx.Customers(store.CustomerQuery{Limit: 1})
		return err
	}
	err := tx.Together(store.Into(&isEmpty, tx.IsEmptyShop), store.Into(&usesTill, tx.UsesTill), store.Into(&hasLimits, tx.HasCreditLimits),
		store.Into(&traces, tx.Traces), store.Into(&accounts, tx.Accounts), store.Into(&targets, tx.Targets), readCustomer)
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
	case len(traces.Effects) > 0, slices.ContainsFunc(targets, store.Target.Real):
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
func hasNamedSender(tx *store.Tx) (bool, error) {
	const quarter = 15 * 60 * 1000 // ms
	totals, err := tx.Totals(0, (tx.Now()/quarter+1)*quarter)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(totals.BySource, func(t store.SourceTotal) bool { return t.Source != "" }), nil
}

// byCreditService are triage.SourceRemote and triage.SourceSilent, which this package can't import.
var byCreditService = []string{"remote", "book: remote silent"}

// asksCreditService reports whether the newest order was put to the service of --credit-url, which leaves no other trace.
func asksCreditService(tx *store.Tx) (bool, error) {
	newest, err := tx.Orders(0, 1)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(newest, func(o store.Order) bool {
		return slices.Contains(byCreditService, o.CreditSource)
	}), nil
}
