package api

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts"
	"comanda/handlers/server/problem"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// How long a page is.
const (
	defaultLimit = 50
	mostLimit    = 500
)

// page is one page of a list. Next is the cursor of the following one, nil on the last page.
type page[T any] struct {
	Items []T     `json:"items"`
	Next  *string `json:"next"`
}

// list is a request for a page.
type list struct {
	values url.Values
	limit  int
}

// readList reads cursor, limit and the filters that the list knows. A name that it does not know is an
// error: a filter that is ignored would show everybody's rows.
func readList(c echo.Context, filters ...string) (list, error) {
	values, err := readQuery(c, append([]string{"cursor", "limit"}, filters...)...)
	if err != nil {
		return list{}, err
	}
	l := list{values: values, limit: defaultLimit}
	if given := values.Get("limit"); given != "" {
		n, err := strconv.Atoi(given)
		if err != nil || n < 1 || n > mostLimit {
			return list{}, problem.BadRequest(fmt.Sprintf("limit must be a whole number from 1 to %d", mostLimit))
		}
		l.limit = n
	}
	return l, nil
}

// readQuery refuses any parameter but the named ones.
func readQuery(c echo.Context, names ...string) (url.Values, error) {
	values, err := url.ParseQuery(c.Request().URL.RawQuery)
	if err != nil {
		return nil, problem.BadRequest("the query string is not well formed")
	}
	for name := range values {
		if !slices.Contains(names, name) {
			return nil, problem.BadRequest(fmt.Sprintf("there is no parameter %q here", name))
		}
	}
	return values, nil
}

// A cursor is opaque to the client: the kind of list and the key of the last row seen, in base64url.
// A cursor of another list is an error, not a wrong page.
func cursor(kind, key string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(kind + ":" + key))
}

// after returns the key after which the page begins, "" for the first page.
func (l list) after(kind string) (string, error) {
	given := l.values.Get("cursor")
	if given == "" {
		return "", nil
	}
	plain, err := base64.RawURLEncoding.DecodeString(given)
	key, mine := strings.CutPrefix(string(plain), kind+":")
	if err != nil || !mine {
		return "", problem.BadRequest("cursor must be the next of a page of this same list")
	}
	return key, nil
}

// before is after for lists that run down by number; 0 is the first page.
func (l list) before(kind string) (int64, error) {
	key, err := l.after(kind)
	if err != nil || key == "" {
		return 0, err
	}
	n, err := strconv.ParseInt(key, 10, 64)
	if err != nil || n < 1 {
		return 0, problem.BadRequest("cursor must be the next of a page of this same list")
	}
	return n, nil
}

// readPage runs read for one row more than the page holds; that row tells whether there is a next page.
func readPage[T any](ctx context.Context, db *store.DB, l list, kind string, key func(T) string,
	read func(tx *outbox.Tx, limit int) ([]T, error)) (page[T], error) {
	var rows []T
	err := db.View(ctx, func(tx *outbox.Tx) (err error) {
		rows, err = read(tx, l.limit+1)
		return err
	})
	if err != nil {
		return page[T]{}, fmt.Errorf("read a list: %w", err)
	}
	rows, more := shop.Page(rows, l.limit)
	p := page[T]{Items: rows}
	if more {
		next := cursor(kind, key(rows[len(rows)-1]))
		p.Next = &next
	}
	return p, nil
}

func number(n int64) string { return strconv.FormatInt(n, 10) }

// listOrders is GET /api/orders, newest decision first. With ?q= it is the orders whose id begins with
// that text, by id.
func (s *Service) listOrders(c echo.Context) error {
	l, err := readList(c, "q")
	if err != nil {
		return err
	}
	ctx := c.Request().Context()
	if q := l.values.Get("q"); q != "" {
		after, err := l.after("search")
		if err != nil {
			return err
		}
		p, err := readPage(ctx, s.DB, l, "search", func(o shop.Order) string { return o.OrderID },
			func(tx *outbox.Tx, limit int) ([]shop.Order, error) {
				return shop.In(tx).SearchOrders(q, after, limit)
			})
		return ok(c, p, err)
	}
	before, err := l.before("orders")
	if err != nil {
		return err
	}
	p, err := readPage(ctx, s.DB, l, "orders", func(o shop.Order) string { return number(o.Seq) },
		func(tx *outbox.Tx, limit int) ([]shop.Order, error) { return shop.In(tx).Orders(before, limit) })
	return ok(c, p, err)
}

// findOrders is GET /api/search.
func (s *Service) findOrders(c echo.Context) error {
	_, text, err := readSearch(c)
	if err != nil {
		return err
	}
	if text == "" {
		return problem.BadRequest("q must say what to find, such as an order's number or a customer's name")
	}
	var found acts.Found
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		found, err = acts.Find(tx, text, defaultLimit)
		return err
	})
	return ok(c, found, err)
}

// ticketPage is a page of tickets.
type ticketPage struct {
	page[outbox.Ticket]
	Pruned *outbox.PrunedKey `json:"pruned,omitempty"` // of the key that was asked for, if its ticket is gone
}

// mostPageBytes is how many bytes of tickets a page holds, as JSON. It ends early at that.
const mostPageBytes = 4 << 20

// listTickets is GET /api/tickets, newest first. order_id is the older name of aggregate_id.
func (s *Service) listTickets(c echo.Context) error {
	l, err := readList(c, "status", "effect_type", "aggregate_id", "order_id", "idempotency_key")
	if err != nil {
		return err
	}
	if l.values.Has("aggregate_id") && l.values.Has("order_id") {
		return problem.BadRequest("aggregate_id and order_id are one filter: give one of them")
	}
	f := outbox.TicketFilter{Status: l.values.Get("status"), EffectType: l.values.Get("effect_type"), Key: l.values.Get("idempotency_key"),
		AggregateID: cmp.Or(l.values.Get("aggregate_id"), l.values.Get("order_id")), Brief: true}
	if f.Status != "" && !outbox.IsStatus(f.Status) {
		return problem.BadRequest("status must be pending, processing, done, dead, review or discarded")
	}
	if l.values.Has("idempotency_key") && f.Key == "" {
		return problem.BadRequest("idempotency_key must not be empty")
	}
	if f.Before, err = l.before("tickets"); err != nil {
		return err
	}
	var p ticketPage
	p.page, err = readPage(c.Request().Context(), s.DB, l, "tickets", func(t outbox.Ticket) string { return number(t.ID) },
		func(tx *outbox.Tx, limit int) (_ []outbox.Ticket, err error) {
			if p.Pruned, err = tx.PrunedTicket(f.Key); err != nil {
				return nil, err
			}
			f.Limit = limit
			return tx.Tickets(f)
		})
	if err != nil {
		return err
	}
	err = p.endAtMostBytes()
	return ok(c, p, err)
}

// endAtMostBytes keeps at least one ticket, so that the next page begins further on.
func (p *ticketPage) endAtMostBytes() error {
	size := 0
	for i, t := range p.Items {
		encoded, err := json.Marshal(t)
		if err != nil {
			return err
		}
		size += len(encoded)
		if size > mostPageBytes && i > 0 {
			next := cursor("tickets", number(p.Items[i-1].ID))
			p.Items, p.Next = p.Items[:i], &next
			return nil
		}
	}
	return nil
}

// listLedger is GET /api/ledger, by key.
func (s *Service) listLedger(c echo.Context) error {
	l, err := readList(c)
	if err != nil {
		return err
	}
	after, err := l.after("ledger")
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "ledger", func(r outbox.LedgerRow) string { return r.EffectKey },
		func(tx *outbox.Tx, limit int) ([]outbox.LedgerRow, error) { return tx.Ledger(after, limit) })
	return ok(c, p, err)
}

// listEffects is GET /api/effects, newest first.
func (s *Service) listEffects(c echo.Context) error {
	l, err := readList(c)
	if err != nil {
		return err
	}
	before, err := l.before("effects")
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "effects", func(r outbox.EffectRow) string { return number(r.ID) },
		func(tx *outbox.Tx, limit int) ([]outbox.EffectRow, error) { return tx.Effects(before, limit) })
	return ok(c, p, err)
}
