package reports

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/report"
	"comanda/store/centre"
	"comanda/store/outbox"
	"comanda/store/views"
)

// centre is GET /centre?span=week&date=2026-11-30.
func (c *Pages) centre(v *page.Visit) error {
	now := c.DB.Now().In(c.Zone)
	period, err := report.PeriodOf(cmp.Or(v.QueryParam("span"), report.Day), v.QueryParam("date"), now)
	if err != nil {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	var chain report.Chain
	if err := v.View(func(tx *outbox.Tx) (err error) { chain, err = report.ReadChain(tx, period); return err }); err != nil {
		return err
	}
	return v.Show(http.StatusOK, "centre", page.Sheet{Live: true, Every: 60, Body: newCentreView(v, chain, now)})
}

// boxOrdersSheet is a page of forwarded orders. It offers no act.
type boxOrdersSheet struct {
	centre.BoxFilter
	Boxes []centre.Box
	Rows  []centre.BoxOrder
	More  string // the order after which the next page begins, or ""
}

// boxOrders is GET /centre/orders?box=norte&state=refunded&id=ORD-1.
func (c *Pages) boxOrders(v *page.Visit) error {
	const shown = 50
	s := boxOrdersSheet{BoxFilter: centre.BoxFilter{
		Box: v.QueryParam("box"), State: v.QueryParam("state"), ID: strings.TrimSpace(v.QueryParam("id")), After: v.QueryParam("after"), Limit: shown + 1}}
	if s.State != "" && !slices.Contains(views.OrderStates, s.State) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	err := v.View(func(tx *outbox.Tx) (err error) {
		if s.Boxes, err = centre.In(tx).Boxes(); err == nil {
			s.Rows, err = centre.In(tx).BoxOrders(s.BoxFilter)
		}
		return err
	})
	if err != nil {
		return err
	}
	if len(s.Rows) > shown {
		s.Rows, s.More = s.Rows[:shown], s.Rows[shown-1].OrderID
	}
	return v.Show(http.StatusOK, "box_orders", page.Sheet{Body: newBoxOrdersView(v.Lang, s)})
}
