package orders

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/reports"
	"comanda/handlers/shop/report"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/views"
)

// directSource stands in a filter for the sender without a name. No source can be called so.
const directSource = "/"

// ordersSheet is a page of the orders that fit a search and filters.
type ordersSheet struct {
	views.OrderList
	Asked     url.Values // the search and the filters that are set
	Chosen    []chosenFilter
	Today     string
	Customers []shop.Customer // of the credit book, if they fit the search
	Ticket    string          // the search, if it is also a ticket's number
	Cashiers  reports.CashiersFound
	Found     foundTickets // of an outbox
}

// chosenFilter is a filter that is set, with the address of the list without it.
type chosenFilter struct{ Label, Without string }

// with returns the address of the list with one field changed; "" removes it.
func (s *ordersSheet) with(name, value string) string {
	asked := maps.Clone(s.Asked)
	asked.Set(name, value)
	if value == "" {
		asked.Del(name)
	}
	return strings.TrimSuffix("/orders?"+asked.Encode(), "?")
}

func (c *Pages) orders(v *page.Visit) error {
	if given := v.QueryParams(); given.Has("id") {
		if given.Has("receipt") {
			return c.receiptOf(v, given.Get("id"))
		}
		return c.orderOf(v, given.Get("id"))
	}
	now := c.DB.Now().In(c.Zone)
	s := ordersSheet{Asked: url.Values{}, Today: now.Format(time.DateOnly)}
	f, err := s.readFilter(v, now)
	if err != nil {
		return err
	}
	findTickets := func(tx *outbox.Tx) error {
		if !v.Uses.Outbox || f.Before+f.After != 0 {
			return nil
		}
		return s.Found.read(tx, f.Text)
	}
	err = v.ViewByUses(func(tx *outbox.Tx) (err error) {
		err = tx.Together(func() error { return s.readBeside(tx, f) }, func() (err error) { s.OrderList, err = views.In(tx).ListOrders(f); return err })
		if f.Customer != "" && len(s.Rows) > 0 {
			s.Chosen[len(s.Chosen)-1].Label = v.Lang.Buyer(s.Rows[0].CustomerName)
		}
		return err
	}, findTickets)
	if err != nil {
		return err
	}
	hasOrders := len(s.Rows)+len(s.Held) > 0
	if v.Uses.NoShop() && !hasOrders && len(s.Chosen) == 0 {
		return v.Show(http.StatusOK, "found", page.Sheet{Query: f.Text, Body: newFoundView(v.Lang, f.Text, s.Found)})
	}
	if f.Source != nil && !slices.Contains(s.Sources, *f.Source) {
		s.Sources = append(s.Sources, *f.Source)
	}
	isLive := f.Before+f.After == 0 && f.Text+f.Buyer == ""
	return v.Show(http.StatusOK, "orders", page.Sheet{Live: isLive, Every: 30, Query: f.Text, Body: newOrdersView(v.Lang, &s)})
}

// readFilter reads the query string, and fills Asked and Chosen.
func (s *ordersSheet) readFilter(v *page.Visit, now time.Time) (f views.OrderFilter, err error) {
	bad := page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	fields := []string{"q", "state", "source", "from", "to", "name", "customer"}
	for _, name := range fields {
		if value := v.QueryParam(name); len(value) > 1600 {
			return f, bad
		} else if value != "" {
			s.Asked.Set(name, value)
		}
	}
	get := s.Asked.Get
	f = views.OrderFilter{Text: get("q"), Buyer: get("name"), Customer: get("customer"), State: get("state"), Limit: page.PageRows}
	from, badFrom := report.PeriodOf(report.Day, get("from"), now)
	to, badTo := report.PeriodOf(report.Day, get("to"), now)
	if badFrom != nil || badTo != nil || (f.State != "" && !slices.Contains(views.OrderStates, f.State)) {
		return f, bad
	}
	for _, name := range fields[1:] {
		label := get(name)
		switch {
		case label == "":
			continue
		case name == "state":
			label = v.Lang.Say("orders.state." + label)
		case name == "source":
			f.Source = new(strings.TrimPrefix(label, directSource))
			label = v.Lang.Source(*f.Source)
		case name == "from":
			f.From, label = from.From.UnixMilli(), "≥ "+from.From.Format(v.Lang.Region.Day)
		case name == "to":
			f.To, label = to.To.UnixMilli(), "≤ "+to.From.Format(v.Lang.Region.Day)
		}
		s.Chosen = append(s.Chosen, chosenFilter{label, s.with(name, "")})
	}
	if f.After, err = page.After(v); err != nil {
		return f, err
	}
	f.Before, err = page.Before(v)
	return f, err
}

// readBeside finds the customers, the cashiers and the ticket that a search may mean besides orders.
func (s *ordersSheet) readBeside(tx *outbox.Tx, f views.OrderFilter) error {
	if shop.Fold(f.Text) == "" || f.Before+f.After != 0 {
		return nil
	}
	hit, found, err := views.In(tx).Find(f.Text)
	if err != nil {
		return err
	}
	if found && hit.Kind == "ticket" {
		s.Ticket = hit.ID
	}
	return tx.Together(func() error { return s.Cashiers.Read(tx, f.Text) }, func() (err error) {
		s.Customers, err = views.In(tx).Customers(views.CustomerQuery{Text: f.Text, Limit: 5})
		return err
	})
}

// findPruned looks a key up as Find does: as it was typed, and then without the spaces around it.
func findPruned(tx *outbox.Tx, q string) (*outbox.PrunedKey, error) {
	each, err := outbox.Map(tx, slices.Compact([]string{q, strings.TrimSpace(q)}), tx.PrunedTicket)
	return cmp.Or(each...), err
}

// search is GET /search?q=. An exact id or key leads straight to its page. A bare number does so only if it is
// no other order's amount or number. Any other text leads to the list.
func (c *Pages) search(v *page.Visit) error {
	q := v.QueryParam("q")
	if q == "" {
		return v.Back("/orders")
	}
	var hit views.Hit
	var found bool
	var pruned *outbox.PrunedKey
	var paper till.Entry // one that belongs to no order, such as a closing
	var run runs.Run
	err := v.View(func(tx *outbox.Tx) (err error) {
		run, err = runs.In(tx).RunByKey(q)
		if err != nil && !errors.Is(err, outbox.ErrNotFound) {
			return err
		}
		if hit, found, err = views.In(tx).Find(q); err == nil && !found {
			paper, _, err = journal.In(tx).TillEntry(q)
		}
		if err == nil && hit.ID != q { // a pruned ticket's key leads to its aggregate, which may have no page
			pruned, err = findPruned(tx, q)
		}
		if err == nil && found && strings.Trim(q, "#0123456789 ") == "" {
			var list views.OrderList
			list, err = views.In(tx).ListOrders(views.OrderFilter{Text: q, Limit: 2})
			found = !slices.ContainsFunc(append(list.Rows, list.Held...), func(o views.OrderRow) bool { return hit != views.Hit{Kind: "order", ID: o.OrderID} })
		}
		if err == nil && found && hit.Kind == "event" {
			var e shop.Event
			e, _, err = shop.In(tx).Event(hit.ID)
			hit.ID = e.OrderID
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case run.ID != 0:
		return v.Back(page.RunPath(run.ID))
	case paper.Seq != 0:
		return v.Back("/till/paper/" + paper.Number.String())
	case pruned != nil && !outbox.MovesOrder(pruned.EffectType):
		return v.Back("/rail?" + url.Values{"key": {pruned.Key}}.Encode())
	case !found:
		return v.Back("/orders?" + url.Values{"q": {q}}.Encode())
	case hit.Kind == "ticket":
		return v.Back("/tickets/" + url.PathEscape(hit.ID))
	}
	return v.Back(page.OrderPath(hit.ID))
}
