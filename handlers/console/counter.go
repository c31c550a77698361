package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"comanda/handlers/acts"
	"comanda/store"
)

// The chart's span and resolution.
const (
	chartSpan    = int64(60 * 60 * 1000) // ms
	chartColumns = 12
)

// patience is how long tickets may wait without a relay pass before the counter warns, in milliseconds.
const patience = int64(60 * 1000)

// counterSheet is the data of the first page.
type counterSheet struct {
	Says     []sentence // the most important first
	Targets  []acts.Target
	Counts   store.Counts
	NeedYou  int64 // the total of items that need a person
	Stuck    int64 // tickets
	Held     int64 // held orders with an urgent cause
	Noticed  int64 // decided orders that the shop has changed since
	Aside    int64 // deliveries that can't be used
	Refused  int64 // orders that were refused and have not arrived since
	Waiting  int64
	AtTarget int64 // of Waiting
	Shop     string
	Orders   int64 // decided in the last hour
	Safe     int64 // orders that wait for an offline target
	Oldest   int64 // age of the oldest pending ticket, ms; 0 for none
	Paused   bool
	LastPass *int64 // ms ago
	Relays   []store.Relay
	Now      int64
	Chart    chart
	First    bool   // no order has come yet
	Real     bool   // some effects go out for real
	Host     string // for the sample curl command
	File     string
	Sample   bool // show the button that sends a sample order
}

// sentence is one line of the counter's status, with its severity.
type sentence struct {
	Level string // "bad", "warn" or "good"
	Text  string
	Said  string // the program's own explanation in English, or ""
	Link  string // the page with details, or ""
}

// counter is GET /: the shop's status.
func (c *Console) counter(v *visit) error {
	reasons, warnings := c.ready() // outside the transaction, since it may wait for the disk
	s := counterSheet{Host: v.Request().Host, File: c.opt.DB.Path(), Sample: c.opt.Sample != nil}
	err := v.view(func(tx *store.Tx) error { return s.read(tx, c.opt) })
	if err != nil {
		return err
	}
	s.Says = v.sentences(&s, reasons, warnings)
	return v.show(http.StatusOK, "counter", sheet{Live: true, Every: 15, Body: &s})
}

func (s *counterSheet) read(tx *store.Tx, opt Options) (err error) {
	s.Now = tx.Now()
	if s.Counts, err = tx.Counts(); err != nil {
		return err
	}
	s.Stuck, s.Waiting = s.Counts.Dead+s.Counts.Review, s.Counts.Waiting()
	if err := s.readSales(tx); err != nil {
		return err
	}
	s.NeedYou = s.Stuck + s.Held + s.Noticed + s.Aside + s.Refused
	if s.Targets, err = acts.Targets(tx, opt.TargetNames); err != nil {
		return err
	}
	s.Real = slices.ContainsFunc(s.Targets, func(t acts.Target) bool { return t.Real() })
	if s.Safe, err = tx.WaitingOrders(s.cutOff(opt.LedgerTypes)...); err != nil {
		return err
	}
	if s.AtTarget, err = tx.CountAtTarget(); err != nil {
		return err
	}
	if s.Shop, err = tx.Shop(); err != nil {
		return err
	}
	if s.Oldest, err = tx.OldestPending(); err != nil {
		return err
	}
	if s.Paused, err = tx.Paused(); err != nil {
		return err
	}
	if s.Relays, err = tx.Relays(); err != nil {
		return err
	}
	for _, r := range s.Relays {
		ago := max(0, s.Now-r.LastPassAt)
		if r.LastPassAt > 0 && (s.LastPass == nil || ago < *s.LastPass) {
			s.LastPass = &ago
		}
	}
	return s.readOrders(tx)
}

// readOrders reads the chart, and whether the first order is still to come.
func (s *counterSheet) readOrders(tx *store.Tx) error {
	end := s.Now - s.Now%(chartSpan/chartColumns) + chartSpan/chartColumns // aligned, so that columns don't shift between refreshes
	buckets, err := tx.Activity(end-chartSpan, end, chartColumns)
	if err != nil {
		return err
	}
	s.Chart = newChart(buckets, chartSpan/chartColumns)
	for _, b := range buckets {
		s.Orders += b.Orders
	}
	newest, err := tx.Orders(0, 1)
	if err != nil || len(newest) > 0 {
		return err
	}
	known, err := tx.Sources() // with one, orders come from the shop's own system
	s.First = len(known) == 0
	return err
}

// readSales counts held and refused orders, notices and deliveries that were set aside.
func (s *counterSheet) readSales(tx *store.Tx) error {
	causes, err := readCauses(tx)
	if err != nil {
		return err
	}
	for _, c := range urgent(causes) {
		s.Held += c.N
	}
	if s.Noticed, err = tx.NoticeCount(); err != nil {
		return err
	}
	if s.Refused, err = tx.RefusedCount(); err != nil {
		return err
	}
	s.Aside, err = tx.AsideCount()
	return err
}

// cutOff are the ticket types whose target is out of reach.
func (s *counterSheet) cutOff(ledgerTypes map[string]string) (types []string) {
	for _, t := range s.Targets {
		if t.OfflineSince == nil {
			continue
		}
		types = append(types, t.Name) // an effect of the settings, which may be another process's
		for ticket, target := range ledgerTypes {
			if store.Family(t.Name) == target {
				types = append(types, ticket)
			}
		}
	}
	return types
}

// sentences returns the status lines, the worst first. A pause of all relays precedes them: no ticket moves until it ends.
func (v *visit) sentences(s *counterSheet, reasons, warnings []string) []sentence {
	var all []sentence
	if s.Paused && !slices.ContainsFunc(reasons, func(r string) bool { return strings.Contains(r, store.NotAdopted) }) {
		all = append(all, sentence{"warn", v.lang.say("say.paused", "N", s.Waiting), "", "/relay"})
	}
	for _, r := range reasons {
		all = append(all, sentence{"bad", v.lang.say("say.not_ready"), r, "/truth"})
	}
	if s.Stuck > 0 {
		all = append(all, sentence{"bad", v.lang.say("say.need_you", "N", s.Stuck), "", "/attention"})
	}
	if s.Held > 0 {
		all = append(all, sentence{"bad", v.lang.say("say.held", "N", s.Held), "", "/waiting"})
	}
	if s.Refused > 0 {
		all = append(all, sentence{"bad", v.lang.say("attention.refused", "N", s.Refused), "", "/attention#refused"})
	}
	if s.Aside > 0 {
		all = append(all, sentence{"bad", v.lang.say("say.aside", "N", s.Aside), "", "/sources"})
	}
	if s.Noticed > 0 {
		all = append(all, sentence{"bad", v.lang.say("say.noticed", "N", s.Noticed), "", "/attention"})
	}
	all = append(all, v.targetSentences(s)...)
	if !s.Paused && s.Waiting > 0 && s.Oldest > patience && (s.LastPass == nil || *s.LastPass > patience) {
		all = append(all, sentence{"bad", v.lang.say("say.nobody", "N", s.Waiting), "", "/relay"})
	}
	for _, w := range warnings {
		all = append(all, sentence{"warn", "", w, "/truth"})
	}
	if s.AtTarget > 0 {
		all = append(all, sentence{"good", v.lang.say("say.at_target", "N", s.AtTarget), "", "/rail?status=pending"})
	}
	if len(all) > 0 {
		return all
	}
	switch {
	case s.First:
		return []sentence{{"good", v.lang.say("say.first"), "", ""}}
	case s.Waiting > 0:
		return []sentence{{"good", v.lang.say("say.under_way", "N", s.Waiting), "", "/rail?status=pending"}}
	}
	return []sentence{{"good", v.lang.say("say.well"), "", ""}}
}

// targetSentences reports targets that are not being sent to. If several real targets are all offline, it blames the network.
func (v *visit) targetSentences(s *counterSheet) (all []sentence) {
	var real, offline []acts.Target
	for _, t := range s.Targets {
		if t.Real() && t.Address != store.SeveralGateways {
			real = append(real, t)
		}
		switch {
		case t.Paused != nil && *t.Paused == "answer":
			all = append(all, sentence{"bad", v.lang.say("say.target_refuses", "Target", v.lang.target(t.Name)), "", "/attention"})
		case t.Paused != nil:
			all = append(all, sentence{"warn", v.lang.say("say.target_paused", "Target", v.lang.target(t.Name)), "", "/relay"})
		case t.OfflineSince != nil:
			offline = append(offline, t)
		case t.Until > 0 && t.HeldLong(s.Now):
			until := v.lang.time(t.Until, "2006-01-02 15:04")
			all = append(all, sentence{"warn", v.lang.say("say.target_held", "Target", v.lang.target(t.Name), "Until", until), "", "/relay#t-" + t.Name})
		}
	}
	if len(offline) == 0 {
		return all
	}
	since := slices.MinFunc(offline, func(a, b acts.Target) int { return cmp.Compare(*a.OfflineSince, *b.OfflineSince) })
	at := v.lang.time(*since.OfflineSince, "15:04")
	if len(offline) == len(real) && len(real) > 1 {
		return append([]sentence{{"warn", v.lang.say("say.internet_down", "Since", at, "N", s.Safe), "", "/rail?status=pending"}}, all...)
	}
	for _, t := range offline {
		all = append(all, sentence{"warn", v.lang.say("say.target_offline", "Target", v.lang.target(t.Name), "Since", at, "N", s.Safe), "", "/rail?status=pending"})
	}
	return all
}
