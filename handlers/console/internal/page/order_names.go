package page

import (
	"cmp"
	"html/template"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// orderName shows an order by the shop's number, with its id as the tooltip, or else by its id. A sale goes by its number.
func orderName(number, id string) template.HTML {
	text := func(s string) string { return template.HTMLEscapeString(Visible(s)) }
	if number == "" {
		return template.HTML("<bdi>" + text(PaperName(id)) + "</bdi>")
	}
	return template.HTML(`<bdi title="` + text(id) + `">` + text(number) + "</bdi>")
}

// OrderNames has the names of the orders that a page shows, by id.
type OrderNames map[string]shop.OrderName

// Of is orderName for an id.
func (n OrderNames) Of(id string) template.HTML { return orderName(n[id].Number, id) }

// NameOrders reads the names of some rows' orders.
func NameOrders[T any](tx *outbox.Tx, rows []T, id func(T) string) (OrderNames, error) {
	ids := make([]string, len(rows))
	for i, row := range rows {
		ids[i] = id(row)
	}
	return shop.In(tx).OrderNames(ids...)
}

// Aggregates names what some tickets belong to.
type Aggregates struct {
	OrderNames
	Word string // the message that heads them: they are called orders only if all are
}

func NameAggregates(tx *outbox.Tx, tickets ...outbox.Ticket) (a Aggregates, err error) {
	ofOrder, err := shop.In(tx).OfOrders(tickets...)
	if err != nil {
		return a, err
	}
	a.Word = "rail.order"
	if slices.ContainsFunc(tickets, func(t outbox.Ticket) bool { return !ofOrder[t.ID] }) {
		a.Word = "aggregate.word"
	}
	a.OrderNames, err = NameOrders(tx, tickets, func(t outbox.Ticket) string { return t.AggregateID })
	return a, err
}

// ArticleNames has the names that an order gives its articles, by SKU.
type ArticleNames map[string]string

func ArticleNamesOf(o *shop.Order) ArticleNames {
	names := ArticleNames{}
	if o != nil {
		for _, l := range o.SoldLines() {
			names[l.SKU] = l.Name
		}
	}
	return names
}

// Of is an article's name, or else its SKU, made visible.
func (n ArticleNames) Of(sku string) string { return Visible(cmp.Or(n[sku], sku)) }

// NamedOrder is a decided order as a form or a list names it.
type NamedOrder struct {
	shop.Order
	Customer string // the label; "" if the order is not decided
	Articles ArticleNames
}

func ReadNamed(tx *outbox.Tx, orderID string) (n NamedOrder, decided bool, err error) {
	var names map[string]shop.OrderName
	err = tx.Together(
		func() (err error) { n.Order, decided, err = shop.In(tx).Order(orderID); return err },
		func() (err error) { names, err = shop.In(tx).OrderNames(orderID); return err })
	n.OrderName, n.Articles = names[orderID], ArticleNamesOf(&n.Order)
	if err != nil || !decided {
		return n, false, err
	}
	n.Customer, err = LabelOf(tx, n.CustomerID, n.Buyer)
	return n, true, err
}

// LabelOf is a customer's name in the book, or else the buyer's name on an order, or else the id.
func LabelOf(tx *outbox.Tx, id, buyer string) (string, error) {
	c, _, err := shop.In(tx).Customer(id)
	c.Buyer = buyer
	return c.Label(), err
}

// IDAmong is a customer's id if another of a list has the same name, and otherwise "". The id may be a former name.
func IDAmong(c shop.Customer, list []shop.Customer) string {
	isNamesake := func(other shop.Customer) bool {
		return other.ID != c.ID && shop.Fold(other.Label()) == shop.Fold(c.Label())
	}
	if c.ID == c.Label() || !slices.ContainsFunc(list, isNamesake) {
		return ""
	}
	return c.ID
}

// Note is one note for all lines, or none.
func (n ArticleNames) Note(lines []book.Line) []string {
	parts := make([]string, len(lines))
	for i, line := range lines {
		parts[i] = line.Quantity.Short().String() + " × " + n.Of(line.SKU)
	}
	return slices.DeleteFunc([]string{strings.Join(parts, ", ")}, func(s string) bool { return s == "" })
}
