package creditlist

import (
	"math"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// wholeBook is the credit book in memory, since a list would ask for most of it row by row.
type wholeBook struct {
	mark    int64
	mode    string
	used    []shop.Source
	limits  []shop.Credit // by customer and currency
	limitOf map[[2]string]string
	byID    map[string]shop.Customer
	called  map[string][]shop.Customer // by their folded ids and names
}

func (b *wholeBook) read(tx *outbox.Tx) error {
	var customers []shop.Customer
	err := tx.Together(db.Into(&b.mark, shop.In(tx).CreditMark), db.Into(&b.mode, shop.In(tx).BookMode), db.Into(&b.used, shop.In(tx).Sources),
		func() (err error) { b.limits, err = shop.In(tx).Credits("", "", "", math.MaxInt32); return err },
		func() (err error) {
			customers, err = views.In(tx).Customers(views.CustomerQuery{Limit: -1})
			return err
		})
	b.limitOf, b.byID, b.called = map[[2]string]string{}, map[string]shop.Customer{}, map[string][]shop.Customer{}
	for _, l := range b.limits {
		b.limitOf[[2]string{l.CustomerID, l.Currency}], b.byID[l.CustomerID] = l.Limit, shop.Customer{ID: l.CustomerID}
	}
	slices.SortFunc(customers, func(a, b shop.Customer) int { return strings.Compare(a.ID, b.ID) })
	for _, c := range customers {
		id, name := shop.Fold(c.ID), shop.Fold(c.Name)
		b.byID[c.ID], b.called[id] = c, append(b.called[id], c)
		if name != "" && name != id {
			b.called[name] = append(b.called[name], c)
		}
	}
	return err
}

// find is outbox.Tx.FindCustomer.
func (b *wholeBook) find(text string) []shop.Customer {
	const most = 20
	if c, known := b.byID[text]; known {
		return []shop.Customer{c}
	}
	all := b.called[shop.Fold(text)]
	return slices.Clone(all[:min(len(all), most)])
}
