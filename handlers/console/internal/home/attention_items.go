package home

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
	"comanda/store/shop"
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
	Body    shop.Text
	Sides   []side

	sent func() (*order.Order, error) // reads the order that it carries, or nil; may be nil itself
}

// side is one field of an order as it was decided, beside a later word.
type side struct{ Field, Decided, Later string }

// IsChanged reports whether the later word differs.
func (s side) IsChanged() bool { return s.Decided != s.Later }

// itemKind is a kind of item that is settled by a note alone: nothing is sent, and no order changes.
type itemKind struct {
	list   func(l *page.Language, tx *outbox.Tx, limit int) ([]item, error) // the open ones, newest first
	settle func(tx *outbox.Tx, id, who, reason string) (bool, error)
	reopen func(tx *outbox.Tx, id, who string) (bool, error)
}

var itemKinds = map[string]itemKind{
	"differ": {differingItems,
		func(tx *outbox.Tx, id, who, reason string) (bool, error) {
			return shop.In(tx).SettleDifference(id, who, reason)
		},
		func(tx *outbox.Tx, id, who string) (bool, error) {
			return shop.In(tx).ReopenDifference(id, who)
		}},
	"refused": {refusedItems,
		func(tx *outbox.Tx, id, who, reason string) (bool, error) {
			return shop.In(tx).DismissRefused(page.RowID(id), who, reason)
		},
		func(tx *outbox.Tx, id, who string) (bool, error) {
			return shop.In(tx).ReopenRefused(page.RowID(id), who)
		}},
	"aside": {asideItems, closeAside,
		func(tx *outbox.Tx, id, who string) (bool, error) {
			return shop.In(tx).ReopenDelivery(page.RowID(id), who)
		}},
}

// readItems lists the newest open items of a kind, or the one with the given id. The first page.ShownItems get their sides.
func readItems(v *page.Visit, tx *outbox.Tx, kind itemKind, id string, limit int) ([]item, error) {
	all, err := kind.list(v.Lang, tx, min(limit, acts.MostAtOnce))
	all = slices.DeleteFunc(all, func(i item) bool { return id != "" && i.ID != id })
	return all, cmp.Or(err, compareAll(v, tx, all[:min(len(all), page.ShownItems)]))
}

func compareAll(v *page.Visit, tx *outbox.Tx, items []item) error {
	compared, err := outbox.Map(tx, items, func(i item) (item, error) { err := i.compare(v.Lang, tx); return i, err })
	copy(items, compared)
	return err
}

func differingItems(l *page.Language, tx *outbox.Tx, limit int) (all []item, err error) {
	events, err := shop.In(tx).DifferingEvents(0, limit)
	reason := l.Say("item.differs")
	for _, e := range events {
		all = append(all, item{ID: e.EventID, OrderID: e.OrderID, At: e.ReceivedAt, Reason: reason, sent: func() (*order.Order, error) {
			whole, _, err := shop.In(tx).Event(e.EventID)
			return orderIn(whole.Body), err
		}})
	}
	return all, err
}

func refusedItems(l *page.Language, tx *outbox.Tx, limit int) (all []item, err error) {
	bodies, err := shop.In(tx).RefusedBodies(0, limit)
	unreadable := l.Say("item.unreadable")
	for _, r := range bodies {
		all = append(all, item{ID: strconv.FormatInt(r.ID, 10), OrderID: r.OrderID, At: r.ReceivedAt, Reason: l.SayOr("item.problem."+r.Problem, unreadable),
			Said: r.Problem + ": " + r.Detail, Body: r.Body, sent: func() (*order.Order, error) { return orderIn(r.Body), nil }})
	}
	return all, err
}

func asideItems(l *page.Language, tx *outbox.Tx, limit int) (all []item, err error) {
	aside, err := shop.In(tx).Deliveries("", shop.DeliveryAside, 0, limit)
	for _, d := range aside {
		id := strconv.FormatInt(d.ID, 10)
		all = append(all, item{ID: id, OrderID: d.OrderID, Link: "/deliveries/" + id, At: d.ReceivedAt, Reason: l.Say("item.aside", "Source", d.Source), Said: d.Reason})
	}
	return all, err
}

func closeAside(tx *outbox.Tx, id, who, reason string) (bool, error) {
	if closed, err := shop.In(tx).CloseDelivery(page.RowID(id)); err != nil || !closed {
		return false, err
	}
	return true, tx.Log(who, "delivery closed", fmt.Sprintf("delivery %d", page.RowID(id)), reason)
}

// noticeItems lists the decided orders that their shop has changed. They are closed like held orders.
func noticeItems(v *page.Visit, tx *outbox.Tx) (all []item, err error) {
	sales, err := shop.In(tx).SaleNotices(0, page.ShownItems)
	for _, s := range sales {
		one := item{ID: fmt.Sprint(s.Seq, " ", s.OrderID), OrderID: s.OrderID, Link: page.OrderPath(s.OrderID), At: *cmp.Or(s.SettledAt, &s.FirstAt),
			Reason: v.Lang.Say("item.notice"), Said: s.Notice}
		if read := orders.NewMappedSale(s).Read; read != nil {
			one.sent = func() (*order.Order, error) { return triage.Sale{Sale: read}.Left(), nil }
		}
		all = append(all, one)
	}
	return all, cmp.Or(err, compareAll(v, tx, all))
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
func (i *item) compare(l *page.Language, tx *outbox.Tx) error {
	named, decided, err := page.ReadNamed(tx, i.OrderID)
	row := named.Order
	i.Number = row.Number
	if err != nil || !decided || i.sent == nil {
		return err
	}
	i.Link = page.OrderPath(i.OrderID)
	later, err := i.sent()
	if err != nil || later == nil {
		return err
	}
	first := triage.Standing(row)
	i.Sides = []side{{l.Say("item.amount"), l.Amount(row.Amount, row.Currency), l.Amount(later.Amount.String(), later.Currency)}}
	differs, err := triage.Differs(tx, *first, *later)
	if err != nil {
		return err
	}
	if first.Unpaid && !later.Unpaid {
		i.Sides = append(i.Sides, side{l.Say("order.payment"), l.Say("order.payment.open"), l.Say("order.payment.made")})
	}
	if slices.Contains(differs, "deposit") {
		i.Sides = append(i.Sides, side{l.Say("item.deposit"), l.Amount(first.Deposit.String(), row.Currency), l.Amount(later.Deposit.String(), later.Currency)})
	}
	if slices.Contains(differs, "customer_id") {
		i.Sides = append(i.Sides, side{l.Say("item.customer"), page.Visible(first.CustomerID), page.Visible(later.CustomerID)})
	}
	if slices.Contains(differs, "line_items") {
		i.Sides = append(i.Sides, side{l.Say("item.articles"), linesNotIn(first, later), linesNotIn(later, first)})
	}
	return nil
}

// linesNotIn lists the articles of an order that the other has not, or in another quantity.
func linesNotIn(o, other *order.Order) string {
	var parts []string
	for _, line := range o.Lines {
		if !slices.ContainsFunc(other.Lines, func(l order.Line) bool { return l.JSON() == line.JSON() }) {
			parts = append(parts, fmt.Sprint(line.Amount(), " × ", page.Visible(line.SKU)))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "–")
}
