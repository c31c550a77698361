package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/mapping"
	"comanda/handlers/order"
	"comanda/handlers/triage"
	"comanda/store"
)

// item is a refused body, a differing event, a delivery that was set aside or a notice, in the shop's words.
type item struct {
	ID      string
	OrderID string // "" if it is not known
	Number  string // the shop's, or ""
	Link    string // the page with more, or ""
	At      int64
	Reason  string
	Said    string // the program's own explanation, in English
	Body    store.Text
	Sides   []side

	sent func() (*order.Order, error) // reads the order that it carries, or nil; may be nil itself
}

// side is one field of an order as it was decided, beside a later word.
type side struct{ Field, Decided, Later string }

// itemKind is a kind of item that is settled by a note alone: nothing is sent, and no order changes.
type itemKind struct {
	list   func(l *language, tx *store.Tx, limit int) ([]item, error) // the open ones, newest first
	settle func(tx *store.Tx, id, who, reason string) (bool, error)
	reopen func(tx *store.Tx, id, who string) (bool, error)
}

var itemKinds = map[string]itemKind{
	"differ": {differingItems, (*store.Tx).SettleDifference, (*store.Tx).ReopenDifference},
	"refused": {refusedItems,
		func(tx *store.Tx, id, who, reason string) (bool, error) {
			return tx.DismissRefused(rowID(id), who, reason)
		},
		func(tx *store.Tx, id, who string) (bool, error) { return tx.ReopenRefused(rowID(id), who) }},
	"aside": {asideItems, closeAside,
		func(tx *store.Tx, id, who string) (bool, error) { return tx.ReopenDelivery(rowID(id), who) }},
}

// rowID reads a number; any other text names no row.
func rowID(id string) int64 {
	n, _ := strconv.ParseInt(id, 10, 64)
	return n
}

// readItems lists the newest open items of a kind, or the one with the given id. The first shownItems get their sides.
func (v *visit) readItems(tx *store.Tx, kind itemKind, id string, limit int) ([]item, error) {
	all, err := kind.list(v.lang, tx, min(limit, acts.MostAtOnce))
	all = slices.DeleteFunc(all, func(i item) bool { return id != "" && i.ID != id })
	return all, cmp.Or(err, v.compareAll(tx, all[:min(len(all), shownItems)]))
}

func (v *visit) compareAll(tx *store.Tx, items []item) error {
	compared, err := store.Map(tx, items, func(i item) (item, error) { err := i.compare(v.lang, tx); return i, err })
	copy(items, compared)
	return err
}

func differingItems(l *language, tx *store.Tx, limit int) (all []item, err error) {
	events, err := tx.DifferingEvents(0, limit)
	reason := l.say("item.differs")
	for _, e := range events {
		all = append(all, item{ID: e.EventID, OrderID: e.OrderID, At: e.ReceivedAt, Reason: reason, sent: func() (*order.Order, error) {
			whole, _, err := tx.Event(e.EventID)
			return orderIn(whole.Body), err
		}})
	}
	return all, err
}

func refusedItems(l *language, tx *store.Tx, limit int) (all []item, err error) {
	bodies, err := tx.RefusedBodies(0, limit)
	unreadable := l.say("item.unreadable")
	for _, r := range bodies {
		all = append(all, item{ID: strconv.FormatInt(r.ID, 10), OrderID: r.OrderID, At: r.ReceivedAt, Reason: l.sayOr("item.problem."+r.Problem, unreadable),
			Said: r.Problem + ": " + r.Detail, Body: r.Body, sent: func() (*order.Order, error) { return orderIn(r.Body), nil }})
	}
	return all, err
}

func asideItems(l *language, tx *store.Tx, limit int) (all []item, err error) {
	aside, err := tx.Deliveries("", store.DeliveryAside, 0, limit)
	for _, d := range aside {
		id := strconv.FormatInt(d.ID, 10)
		all = append(all, item{ID: id, OrderID: d.OrderID, Link: "/deliveries/" + id, At: d.ReceivedAt, Reason: l.say("item.aside", "Source", d.Source), Said: d.Reason})
	}
	return all, err
}

func closeAside(tx *store.Tx, id, who, reason string) (bool, error) {
	if closed, err := tx.CloseDelivery(rowID(id)); err != nil || !closed {
		return false, err
	}
	return true, tx.Log(who, "delivery closed", fmt.Sprintf("delivery %d", rowID(id)), reason)
}

// noticeItems lists the decided orders that their shop has changed. They are closed like held orders.
func (v *visit) noticeItems(tx *store.Tx) (all []item, err error) {
	sales, err := tx.SaleNotices(0, shownItems)
	for _, s := range sales {
		one := item{ID: fmt.Sprint(s.Seq, " ", s.OrderID), OrderID: s.OrderID, Link: orderPath(s.OrderID), At: *cmp.Or(s.SettledAt, &s.FirstAt),
			Reason: v.lang.say("item.notice"), Said: s.Notice}
		if read := newMappedSale(s).Read; read != nil {
			one.sent = func() (*order.Order, error) { return triage.Sale{Sale: read}.Left(), nil }
		}
		all = append(all, one)
	}
	return all, cmp.Or(err, v.compareAll(tx, all))
}

// orderIn reads the order of a webhook's body or of a mapped sale; nil if the body is invalid or was pruned.
func orderIn(body []byte) *order.Order {
	if o, err := order.Decode(body); err == nil {
		return o
	}
	if s, err := mapping.Read(body); err == nil {
		return s.Order
	}
	return nil
}

// compare puts the decided order beside the item's: both amounts, and the other fields where they differ.
func (i *item) compare(l *language, tx *store.Tx) error {
	named, decided, err := readNamed(tx, i.OrderID)
	row := named.Order
	i.Number = row.Number
	if err != nil || !decided || i.sent == nil {
		return err
	}
	i.Link = orderPath(i.OrderID)
	later, err := i.sent()
	if err != nil || later == nil {
		return err
	}
	first := triage.Standing(row)
	i.Sides = []side{{l.say("item.amount"), l.amount(row.Amount, row.Currency), l.amount(later.Amount.String(), later.Currency)}}
	differs, err := triage.Differs(tx, *first, *later)
	if err != nil {
		return err
	}
	if first.Unpaid && !later.Unpaid {
		i.Sides = append(i.Sides, side{l.say("order.payment"), l.say("order.payment.open"), l.say("order.payment.made")})
	}
	if slices.Contains(differs, "deposit") {
		i.Sides = append(i.Sides, side{l.say("item.deposit"), l.amount(first.Deposit.String(), row.Currency), l.amount(later.Deposit.String(), later.Currency)})
	}
	if slices.Contains(differs, "customer_id") {
		i.Sides = append(i.Sides, side{l.say("item.customer"), visible(first.CustomerID), visible(later.CustomerID)})
	}
	if slices.Contains(differs, "line_items") {
		i.Sides = append(i.Sides, side{l.say("item.articles"), linesNotIn(first, later), linesNotIn(later, first)})
	}
	return nil
}

// linesNotIn lists the articles of an order that the other has not, or in another quantity.
func linesNotIn(o, other *order.Order) string {
	var parts []string
	for _, line := range o.Lines {
		if !slices.ContainsFunc(other.Lines, func(l order.Line) bool { return l.JSON() == line.JSON() }) {
			parts = append(parts, fmt.Sprint(line.Amount(), " × ", visible(line.SKU)))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "–")
}
