package creditlist

import (
	"math"
	"slices"
	"strings"

	"comanda/store"
)

// wholeBook is the credit book in memory, since a list would ask for most of it row by row.
type wholeBook struct {
	mark    int64
	mode    string
	used    []store.Source
	limits  []store.Credit // by customer and currency
	limitOf map[[2]string]string
	byID    map[string]store.Customer
	called  map[string][]store.Customer // by their folded ids and names
}

func (b *wholeBook) read(tx *store.Tx) error {
	var customers []store.Customer
	err := tx.Together(store.Into(&b.mark, tx.CreditMark), store.Into(&b.mode, tx.BookMode), store.Into(&b.used, tx.Sources),
		func() (err error) { b.limits, err = tx.Credits("", "", "", math.MaxInt32); return err },
		func() (err error) { customers, err = tx.Customers(store.CustomerQuery{Limit: -1}); return err })
	b.limitOf, b.byID, b.called = map[[2]string]string{}, map[string]store.Customer{}, map[string][]store.Customer{}
	for _, l := range b.limits {
		b.limitOf[[2]string{l.CustomerID, l.Currency}], b.byID[l.CustomerID] = l.Limit, store.Customer{ID: l.CustomerID}
	}
	slices.SortFunc(customers, func(a, b store.Customer) int { return strings.Compare(a.ID, b.ID) })
	for _, c := range customers {
		id, name := store.Fold(c.ID), store.Fold(c.Name)
		b.byID[c.ID], b.called[id] = c, append(b.called[id], c)
		if name != "" && name != id {
			b.called[name] = append(b.called[name], c)
		}
	}
	return err
}

// find is store.Tx.FindCustomer.
func (b *wholeBook) find(text string) []store.Customer {
	const most = 20
	if c, known := b.byID[text]; known {
		return []store.Customer{c}
	}
	all := b.called[store.Fold(text)]
	return slices.Clone(all[:min(len(all), most)])
}
