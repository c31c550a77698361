package reports

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/report"
	"comanda/store"
)

// centreSheet is the boxes of a chain and their money.
type centreSheet struct {
	report.Chain
	Date, Previous, Next string // as in daySheet
}

// centre is GET /centre?span=week&date=2026-11-30.
func (c *Pages) centre(v *page.Visit) error {
	now, s := c.DB.Now().In(c.Zone), centreSheet{Date: v.QueryParam("date")}
	period, err := report.PeriodOf(cmp.Or(v.QueryParam("span"), report.Day), s.Date, now)
	if err != nil {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	if err := v.View(func(tx *store.Tx) (err error) { s.Chain, err = report.ReadChain(tx, period); return err }); err != nil {
		return err
	}
	s.Previous = period.From.Add(-time.Second).Format(time.DateOnly)
	if period.To.Before(now) {
		s.Next = period.To.Format(time.DateOnly)
	}
	return v.Show(http.StatusOK, "centre", page.Sheet{Live: true, Every: 60, Body: &s})
}

// boxOrdersSheet is a page of forwarded orders. It offers no act.
type boxOrdersSheet struct {
	store.BoxFilter
	Boxes  []store.Box
	States []string
	Rows   []store.BoxOrder
	More   string // the order after which the next page begins, or ""
}

// boxOrders is GET /centre/orders?box=norte&state=refunded&id=ORD-1.
func (c *Pages) boxOrders(v *page.Visit) error {
	const shown = 50
	s := boxOrdersSheet{States: store.OrderStates, BoxFilter: store.BoxFilter{
		Box: v.QueryParam("box"), State: v.QueryParam("state"), ID: strings.TrimSpace(v.QueryParam("id")), After: v.QueryParam("after"), Limit: shown + 1}}
	if s.State != "" && !slices.Contains(s.States, s.State) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	err := v.View(func(tx *store.Tx) (err error) {
		if s.Boxes, err = tx.Boxes(); err == nil {
			s.Rows, err = tx.BoxOrders(s.BoxFilter)
		}
		return err
	})
	if err != nil {
		return err
	}
	if len(s.Rows) > shown {
		s.Rows, s.More = s.Rows[:shown], s.Rows[shown-1].OrderID
	}
	return v.Show(http.StatusOK, "box_orders", page.Sheet{Body: &s})
}
