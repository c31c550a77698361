package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"comanda/handlers/report"
	"comanda/store"
)

// centreSheet is the boxes of a chain and their money.
type centreSheet struct {
	report.Chain
	Date, Previous, Next string // as in daySheet
}

// centre is GET /centre?span=week&date=2026-11-30.
func (c *Console) centre(v *visit) error {
	now, s := c.opt.DB.Now().In(c.opt.Zone), centreSheet{Date: v.QueryParam("date")}
	period, err := report.PeriodOf(cmp.Or(v.QueryParam("span"), report.Day), s.Date, now)
	if err != nil {
		return refusal{http.StatusBadRequest, "error.filter", ""}
	}
	if err := v.view(func(tx *store.Tx) (err error) { s.Chain, err = report.ReadChain(tx, period); return err }); err != nil {
		return err
	}
	s.Previous = period.From.Add(-time.Second).Format(time.DateOnly)
	if period.To.Before(now) {
		s.Next = period.To.Format(time.DateOnly)
	}
	return v.show(http.StatusOK, "centre", sheet{Live: true, Every: 60, Body: &s})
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
func (c *Console) boxOrders(v *visit) error {
	const shown = 50
	s := boxOrdersSheet{States: store.OrderStates, BoxFilter: store.BoxFilter{
		Box: v.QueryParam("box"), State: v.QueryParam("state"), ID: strings.TrimSpace(v.QueryParam("id")), After: v.QueryParam("after"), Limit: shown + 1}}
	if s.State != "" && !slices.Contains(s.States, s.State) {
		return refusal{http.StatusBadRequest, "error.filter", ""}
	}
	err := v.view(func(tx *store.Tx) (err error) {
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
	return v.show(http.StatusOK, "box_orders", sheet{Body: &s})
}

// centreSentences are the counter's lines about this box's centre, and about this centre's boxes. No customer waits for either.
func (v *visit) centreSentences(s *counterSheet) (all []sentence) {
	for _, t := range s.Targets {
		switch {
		case t.Name != store.Centre:
		case t.Paused != nil:
			all = append(all, sentence{"warn", v.lang.say("centre.say_paused"), "", "/attention"})
		case t.OfflineSince != nil:
			all = append(all, sentence{"good", v.lang.say("centre.say_offline", "Time", v.lang.near(*t.OfflineSince, s.Now)), "", "/relay"})
		}
	}
	if slices.ContainsFunc(s.Boxes, func(b store.Box) bool { return b.Silent }) {
		return append(all, sentence{"warn", v.lang.say("centre.say_silent"), "", "/centre"})
	}
	if len(s.Boxes) > 0 {
		all = append(all, sentence{"good", v.lang.say("centre.say_boxes"), "", "/centre"})
	}
	return all
}
