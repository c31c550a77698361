package orders

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	shopapi "comanda/handlers/shop/vendor"
	"comanda/schema/health"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// shownAside is how many set-aside deliveries are shown for each source.
const shownAside = 20

// sourceSheet is the state of one source.
type sourceSheet struct {
	shop.Source
	AddsTickets bool
	Last        *shop.Delivery // nil before the first
	Counts      []shop.DeliveryCount
	Pulled      int64 // orders found by a pull, without a webhook
	Aside       []shop.Delivery
	AsideN      int64
	Waiting     int64
	RefusedAt   int64 // 0 unless its latest webhook was refused
	IsRemoved   bool
	Advice      string // the id of the text that says why its list can't be read, or ""
}

func (c *Pages) sources(v *page.Visit) error {
	var all []sourceSheet
	err := v.View(func(tx *outbox.Tx) error {
		known, err := acts.AllSources(tx, nil, c.TicketSources)
		if err != nil {
			return err
		}
		refusedAt, err := shop.In(tx).RefusedLast()
		if err != nil {
			return err
		}
		counts, err := shop.In(tx).DeliveryCounts()
		all = make([]sourceSheet, len(known))
		for i := 0; i < len(known) && err == nil; i++ {
			all[i], err = readSource(tx, known[i], counts)
			all[i].RefusedAt = refusedAt[known[i].Name]
			all[i].IsRemoved = c.IsRemoved(known[i].Source, tx.Now())
		}
		return err
	})
	if err != nil {
		return err
	}
	for i, s := range all {
		if s.PullError != "" {
			all[i].Advice = c.listAdvice(s.Name)
		}
	}
	return v.Show(http.StatusOK, "sources", page.Sheet{Live: true, Every: 30, Body: newSourcesView(v.Lang, all)})
}

// listAdvice names the text for a list that can't be read. The cause is unknown if another process met the failure.
func (c *Pages) listAdvice(source string) string {
	var failure error
	if c.ListFailure != nil {
		failure = c.ListFailure(source)
	}
	if shopapi.IsOutage(failure) {
		return "sources.pull_error.outage"
	}
	refused, isRefused := errors.AsType[*shopapi.Refused](failure)
	if isRefused && (refused.Status == http.StatusUnauthorized || refused.Status == http.StatusForbidden) {
		return "sources.pull_error.key"
	}
	return "sources.pull_error.other"
}

func readSource(tx *outbox.Tx, known acts.Source, counts []shop.DeliveryCount) (s sourceSheet, err error) {
	s.Source, s.AddsTickets = known.Source, known.AddsTickets
	last := int64(0)
	for _, n := range counts {
		if n.Source != known.Name {
			continue
		}
		s.Counts, last = append(s.Counts, n), max(last, n.Last)
		switch n.State {
		case shop.DeliveryAside:
			s.AsideN = n.N
		case shop.DeliveryWaiting:
			s.Waiting = n.N
		}
	}
	if !known.ByList { // else they are all its orders
		s.Pulled = known.FoundByPull
	}
	newest, found, err := shop.In(tx).DeliveryRow(last)
	if err != nil || !found {
		return s, err
	}
	s.Last = &newest
	s.Aside, err = shop.In(tx).Deliveries(known.Name, shop.DeliveryAside, 0, shownAside)
	return s, err
}

// SourceSentences reports failing lists, their gaps and silent webhooks. A failing list hides the silent webhook of its
// source, since no order arrives.
func SourceSentences(v *page.Visit, troubles health.List) (all []page.Sentence) {
	for _, t := range troubles {
		switch {
		case t.Code == health.ListFails:
			all = append(all, page.Sentence{Level: "bad", Text: v.Lang.Say("say.list_fails", "Name", t.Subject), Link: "/sources"})
		case t.Code == health.ListGap:
			all = append(all, page.Sentence{Level: "warn", Text: gapText(v.Lang, t.Subject, t.Number("FromMS"), t.Number("ToMS")), Link: "/sources"})
		case t.Code == health.WebhookSilent && !troubles.Has(health.ListFails, t.Subject):
			all = append(all, page.Sentence{Level: "warn", Text: v.Lang.Say("say.webhook_silent", "Name", t.Subject), Link: "/sources"})
		}
	}
	return all
}

// gapText says which days a source's list no longer had.
func gapText(l *page.Language, source string, from, to int64) string {
	return l.Say("say.list_gap", "Name", source, "From", l.Time(from, l.Region.Day), "To", l.Time(to, l.Region.Day))
}

// closeGap is POST /sources/gap, by which a person says that the days which a list no longer had are seen to.
func (c *Pages) closeGap(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	to, err := strconv.ParseInt(f.Get("to"), 10, 64)
	if err != nil {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	var closed bool
	err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
		closed, err = shop.In(tx).CloseGap(v.Who(), f.Get("source"), to)
		return err
	})
	if err != nil {
		return err
	}
	if !closed {
		return v.Done("/sources", v.Lang.Say("result.nothing"))
	}
	return v.Done("/sources", v.Lang.Say("sources.gap.closed"))
}

// retryDeliveries is POST /deliveries/retry. It takes a delivery's id, or a source's name for its newest set-aside
// deliveries. They are read again with the current settings.
func (c *Pages) retryDeliveries(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	act := acts.DeliveryAction{Who: v.Who(), Close: f.Has("close")}
	id, noID := strconv.ParseInt(f.Get("id"), 10, 64)
	source := f.Get("source")
	if noID != nil && source == "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	err = v.View(func(tx *outbox.Tx) (err error) {
		act.IDs = []int64{id}
		if noID != nil {
			if act.IDs, err = asideOf(tx, source); err != nil {
				return err
			}
		}
		act.Sources, err = c.served(tx)
		act.Sources = append(act.Sources, c.TicketSources...)
		return err
	})
	if err != nil {
		return err
	}
	to := page.OwnPath(f.Get("back"))
	if to == "/" {
		to = "/sources"
	}
	if len(act.IDs) == 0 { // another press of the button was faster
		return v.Done(to, v.Lang.Say("result.nothing"))
	}
	r, err := act.Carry(v.Request().Context(), c.DB)
	switch {
	case err != nil:
		return page.ActRefusal(err)
	case len(r.Deliveries) == 0:
		return page.Refusal{Status: http.StatusUnprocessableEntity, Word: "error.retry", Detail: r.Refused[0].Why}
	case act.Close:
		return v.Done(to, v.Lang.Say("settle.done", "N", len(r.Deliveries)))
	}
	return v.Done(to, v.Lang.Say("result.read_again", "N", len(r.Deliveries)))
}

// asideOf returns a source's newest set-aside deliveries, up to the limit of one act.
func asideOf(tx *outbox.Tx, source string) (ids []int64, err error) {
	aside, err := shop.In(tx).Deliveries(source, shop.DeliveryAside, 0, acts.MostAtOnce)
	for _, d := range aside {
		ids = append(ids, d.ID)
	}
	return ids, err
}

// served returns the sources that a running server has.
func (c *Pages) served(tx *outbox.Tx) (names []string, err error) {
	known, err := shop.In(tx).Sources()
	for _, s := range known {
		if !c.IsRemoved(s, tx.Now()) {
			names = append(names, s.Name)
		}
	}
	return names, err
}

// shopSources are the names of the sources that are shops. The deliveries of any other add tickets.
func shopSources(tx *outbox.Tx) (names []string, err error) {
	known, err := shop.In(tx).Sources()
	for _, s := range known {
		names = append(names, s.Name)
	}
	return names, err
}

// deliveriesSheet is a page of deliveries.
type deliveriesSheet struct {
	Source     string
	State      string
	Deliveries []shop.Delivery
	Shops      []string // see shopSources
	Older      int64    // the id that the next page begins below; 0 on the last page
}

func (c *Pages) deliveries(v *page.Visit) error {
	s := deliveriesSheet{Source: v.QueryParam("source"), State: v.QueryParam("state")}
	if s.State != "" && !slices.Contains(shop.DeliveryStates(), s.State) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	first, err := page.Before(v)
	if err != nil {
		return err
	}
	err = v.View(func(tx *outbox.Tx) (err error) {
		s.Deliveries, err = shop.In(tx).Deliveries(s.Source, s.State, first, page.PageRows+1)
		if err != nil {
			return err
		}
		s.Shops, err = shopSources(tx)
		return err
	})
	if err != nil {
		return err
	}
	if len(s.Deliveries) > page.PageRows {
		s.Deliveries = s.Deliveries[:page.PageRows]
		s.Older = s.Deliveries[page.PageRows-1].ID
	}
	return v.Show(http.StatusOK, "deliveries", page.Sheet{Live: first == 0, Every: 30, Body: newDeliveriesView(v.Lang, s)})
}
