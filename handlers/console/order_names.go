package console

import (
	"cmp"
	"html/template"
	"slices"

	"comanda/store"
)

// orderName shows an order by the shop's number, with its id as the tooltip, or else by its id. A sale goes by its number.
func orderName(number, id string) template.HTML {
	text := func(s string) string { return template.HTMLEscapeString(visible(s)) }
	if number == "" {
		return template.HTML("<bdi>" + text(paperName(id)) + "</bdi>")
	}
	return template.HTML(`<bdi title="` + text(id) + `">` + text(number) + "</bdi>")
}

// orderNames has the names of the orders that a page shows, by id.
type orderNames map[string]store.OrderName

// Of is orderName for an id.
func (n orderNames) Of(id string) template.HTML { return orderName(n[id].Number, id) }

// nameOrders reads the names of some rows' orders.
func nameOrders[T any](tx *store.Tx, rows []T, id func(T) string) (orderNames, error) {
	ids := make([]string, len(rows))
	for i, row := range rows {
		ids[i] = id(row)
	}
	return tx.OrderNames(ids...)
}

// aggregates names what some tickets belong to.
type aggregates struct {
	orderNames
	Word string // the message that heads them: they are called orders only if all are
}

func nameAggregates(tx *store.Tx, tickets ...store.Ticket) (a aggregates, err error) {
	ofOrder, err := tx.OfOrders(tickets...)
	if err != nil {
		return a, err
	}
	a.Word = "rail.order"
	if slices.ContainsFunc(tickets, func(t store.Ticket) bool { return !ofOrder[t.ID] }) {
		a.Word = "aggregate.word"
	}
	a.orderNames, err = nameOrders(tx, tickets, func(t store.Ticket) string { return t.AggregateID })
	return a, err
}

// articleNames has the names that an order gives its articles, by SKU.
type articleNames map[string]string

func articleNamesOf(o *store.Order) articleNames {
	names := articleNames{}
	if o != nil {
		for _, l := range o.SoldLines() {
			names[l.SKU] = l.Name
		}
	}
	return names
}

// Of is an article's name, or else its SKU, made visible.
func (n articleNames) Of(sku string) string { return visible(cmp.Or(n[sku], sku)) }

// namedOrder is a decided order as a form or a list names it.
type namedOrder struct {
	store.Order
	Customer string // the label; "" if the order is not decided
	Articles articleNames
}

func readNamed(tx *store.Tx, orderID string) (n namedOrder, decided bool, err error) {
	var names map[string]store.OrderName
	err = tx.Together(
		func() (err error) { n.Order, decided, err = tx.Order(orderID); return err },
		func() (err error) { names, err = tx.OrderNames(orderID); return err })
	n.OrderName, n.Articles = names[orderID], articleNamesOf(&n.Order)
	if err != nil || !decided {
		return n, false, err
	}
	n.Customer, err = labelOf(tx, n.CustomerID, n.Buyer)
	return n, true, err
}

// labelOf is a customer's name in the book, or else the buyer's name on an order, or else the id.
func labelOf(tx *store.Tx, id, buyer string) (string, error) {
	c, _, err := tx.Customer(id)
	c.Buyer = buyer
	return c.Label(), err
}
