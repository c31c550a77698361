package console

import (
	"net/http"
	"slices"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/acts"
	"comanda/handlers/internal/whole"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/schema/trouble"
	"comanda/store"
)

// The chart's span and resolution.
const (
	chartSpan    = int64(60 * 60 * 1000) // ms
	chartColumns = 12
)

// counterSheet is the data of the first page.
type counterSheet struct {
	Says      []sentence // the most important first
	Targets   []acts.Target
	To        acts.Connected
	Boxes     []store.Box
	Sources   []store.Source
	Unread    []store.ReadTrouble
	Needs     needs
	Stuck     []store.OpenTicket
	Waiting   []store.OpenTicket
	AtTarget  int64         // of Waiting
	Today     []store.Total // by currency
	Shop      string
	Oldest    int64 // age of the oldest pending ticket, ms; 0 for none
	Paused    bool
	LastPass  *int64 // ms ago
	Relays    []store.Relay
	Now       int64
	Chart     chart
	First     bool   // no order has come yet
	Real      bool   // some effects go out for real
	Host      string // for the sample curl command
	File      string
	Sample    bool            // show the button that sends a sample order
	Simulated map[string]bool // by currency: today's refunds may have been simulated
	Backup    *whole.Newest   // nil unless money or a till is real, and comanda makes the backups
	Break     bool            // invite to "Break it"
	Restore   afterRestore
	Left      []string // of the owner's steps
	Signed    bool     // orders need a signature, so the sample curl command would be refused

	PaidRefunds []paidRefund // that the owner has not confirmed
	BelowZero   []till.Drawer

	empty bool
}

// counter is GET /: the shop's status.
func (c *Console) counter(v *visit) error {
	loss, looking := c.opt.Recovery.State()
	if loss != nil && !looking && access.VisitorOf(v.Context).MayOperate() {
		return c.restorePage(v)
	}
	ofServer := c.serverTroubles()
	s := counterSheet{Host: v.Request().Host, File: c.opt.DB.Path(), Sample: c.opt.Sample != nil, Break: c.opt.Break != nil, Signed: c.opt.NoUnsigned}
	err := v.view(func(tx *store.Tx) (err error) {
		return tx.Together(func() (err error) { s.Left, err = c.stepsLeft(tx); return err }, func() error { return s.read(tx, c.opt) })
	})
	if err != nil {
		return err
	}
	troubles := s.troubles(s.Restore.untold(ofServer, c.opt.DB.Held()))
	untouched := s.empty && len(troubles.AtLeast(trouble.Fault)) == 0 && s.Needs.badge() == ""
	if untouched && !v.QueryParams().Has("try") {
		return v.show(http.StatusOK, "welcome", sheet{Live: true}) // the first order turns it into the shop's status
	}
	s.Says = append(v.sentencesAfterRestore(&s, troubles), v.riskSentences(troubles)...)
	return v.show(http.StatusOK, "counter", sheet{Live: true, Every: 15, Needs: s.Needs.badge(), Body: &s})
}

// troubles gathers the server's troubles and those that the sheet has read.
func (s *counterSheet) troubles(ofServer trouble.List) trouble.List {
	var ofSources, unread trouble.List
	for _, one := range s.Sources {
		if one.Served(s.Now) { // also by another server
			ofSources = append(ofSources, one.TroubleList()...)
		}
	}
	for _, t := range s.Unread {
		unread = append(unread, t.Trouble())
	}
	return trouble.Gather(ofSources, ofServer, s.Needs.troubles, unread)
}

func (s *counterSheet) read(tx *store.Tx, opt Options) (err error) {
	s.Now = tx.Now()
	var newest []store.Order
	err = tx.Together(store.Into(&s.empty, tx.IsEmptyShop), store.Into(&s.Stuck, tx.StuckTickets), store.Into(&s.Waiting, tx.WaitingTickets),
		store.Into(&s.AtTarget, tx.CountAtTarget), store.Into(&s.Boxes, tx.Boxes), store.Into(&s.Sources, tx.Sources), store.Into(&s.Shop, tx.Shop),
		store.Into(&s.Oldest, tx.OldestPending), store.Into(&s.Paused, tx.Paused), store.Into(&s.Relays, tx.Relays), store.Into(&s.Unread, tx.ReadTroubles),
		store.Into(&s.BelowZero, tx.DrawersBelowZero),
		func() (err error) { s.Needs, err = readNeeds(tx); return err },
		func() (err error) { s.Targets, err = acts.Targets(tx, opt.TargetNames); return err },
		func() (err error) { s.To, err = acts.ReadConnected(tx); return err },
		func() (err error) { newest, err = tx.Orders(0, 1); return err },
		func() error { return s.Restore.read(tx, opt) },
		func() (err error) { s.PaidRefunds, err = opt.unconfirmedRefunds(tx); return err },
		func() error { return s.readToday(tx, opt.Zone) },
		func() error { return s.readChart(tx) })
	usesTill := slices.ContainsFunc(s.Targets, func(t acts.Target) bool { return t.Till })
	s.Real = slices.ContainsFunc(s.Targets, func(t acts.Target) bool { return t.Real() && t.Name != store.Centre && !store.IsOwnEffect(t.Name) })
	s.First = len(newest)+len(s.Sources)+len(s.Boxes) == 0 && !usesTill
	for _, r := range s.Relays {
		ago := max(0, s.Now-r.LastPassAt)
		if r.LastPassAt > 0 && (s.LastPass == nil || ago < *s.LastPass) {
			s.LastPass = &ago
		}
	}
	if err != nil {
		return err
	}
	if opt.Keeper != nil && opt.Break == nil && (s.To.Gateway || usesTill) {
		status, err := opt.backupStatus(tx)
		s.Backup = &status.Newest
		return err
	}
	return nil
}

func (s *counterSheet) readChart(tx *store.Tx) error {
	end := s.Now - s.Now%(chartSpan/chartColumns) + chartSpan/chartColumns // aligned, so that columns don't shift between refreshes
	buckets, err := tx.Activity(end-chartSpan, end, chartColumns)
	s.Chart = newChart(buckets, chartSpan/chartColumns)
	return err
}

// readToday reads the totals since the shop's midnight.
func (s *counterSheet) readToday(tx *store.Tx, zone *time.Location) error {
	year, month, day := time.UnixMilli(s.Now).In(zone).Date()
	from := time.Date(year, month, day, 0, 0, 0, 0, zone)
	totals, err := tx.Totals(from.UnixMilli(), from.AddDate(0, 0, 1).UnixMilli())
	if err != nil {
		return err
	}
	atTill, err := tx.TillTotals(from.UnixMilli(), from.AddDate(0, 0, 1).UnixMilli())
	s.Today, s.Simulated = totals.ByCurrency, map[string]bool{}
	for _, t := range s.Today {
		returned, _ := money.Parse(t.Returned.Amount) // the store wrote it
		s.Simulated[t.Currency] = returned.Above(atTill[till.Currency(t.Currency)].Amount(till.Return, ""))
	}
	return err
}
