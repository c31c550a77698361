package home

import (
	"html/template"
	"maps"
	"net/http"
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/acts"
	"comanda/handlers/acts/graph"
	"comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/offsite"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/setup"
	"comanda/handlers/shop/uses"
	"comanda/schema/health"
	"comanda/schema/till"
	"comanda/store/centre"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// The chart's span and resolution.
const (
	chartSpan    = int64(60 * 60 * 1000) // ms
	chartColumns = 12
)

// CounterSheet is what is read for the first page: how the box stands, and a part for each of its uses.
type CounterSheet struct {
	Till   *TillPart
	Orders *OrdersPart
	Outbox *outboxPart
	Graph  template.HTML // of the lesson

	Workflows *workflowsPart

	Targets  []acts.Target
	Standing []acts.Target // those that the page lists; an outbox's are on their effects' cards
	To       acts.Connected
	Boxes    []centre.Box
	Sources  []shop.Source
	Unread   []shop.ReadProblem
	Needs    Needs
	Stuck    []views.OpenTicket
	Waiting  []views.OpenTicket
	AtTarget int64 // of Waiting
	Shop     string
	Oldest   int64 // age of the oldest of Waiting, ms; 0 for none
	Paused   bool
	LastPass *int64 // ms ago
	Relays   []outbox.Relay
	Now      int64
	Chart    page.Chart
	First    bool   // the box waits for its first order
	Real     bool   // some effects go out for real
	Host     string // for the sample curl command
	File     string
	Sample   bool            // show the button that sends a sample order
	Backup   *whole.Newest   // nil unless money or a till is real, and comanda makes the backups
	Offsite  *offsite.Status // nil without a bucket
	Restore  afterRestore
	Left     []string // of the owner's steps
	Signed   bool     // orders need a signature or a token, so the sample curl command would be refused

	refusedAt map[string]int64 // by source, if its latest webhook was refused
	ByCode    bool             // the visitor came in by the code, and there is no user

	SourceVendors, TargetVendors map[string]string // by name, for those that a preset has set up

	PaidRefunds []settings.PaidRefund // that the owner has not confirmed
	BelowZero   []till.Drawer

	OffersSetUp bool

	empty    bool
	noOrders bool // a trial order would be refused

	Risks backup.Risks
}

// counter is GET /: the first page.
func (c *Pages) counter(v *page.Visit) error {
	you := access.VisitorOf(v.Context)
	if c.IsShut() && you.MayOperate() {
		return c.BackupPages.RestorePage(v)
	}
	if c.IsShut() {
		return v.ShowUnusable()
	}
	ofServer := c.serverTroubles()
	s := CounterSheet{Host: v.Request().Host, File: c.DB.Path(), ByCode: you.ByCode}
	s.noOrders = c.SettingsPages.RefusesTrialOrder(v)
	s.Signed = c.NoUnsigned || s.noOrders
	s.Sample = c.IsDemo
	readStatus := func(tx *outbox.Tx) error {
		readSteps := func() (err error) { s.Left, err = c.SettingsPages.StepsLeft(tx); return err }
		readRest := func() error { return s.read(tx, c) }
		return tx.Together(readSteps, readRest)
	}
	readParts := func(tx *outbox.Tx) error { return s.readParts(tx, c, v.Uses, you.SeesCosts()) }
	if err := v.ViewByUses(readStatus, readParts); err != nil {
		return err
	}
	troubles := s.troubles(s.Restore.untold(ofServer, c.DB.Held()))
	untouched := s.empty && len(troubles.AtLeast(health.Fault)) == 0 && s.Needs.badge() == ""
	if untouched && !v.QueryParams().Has("try") {
		view := settings.WelcomeView{NoOrders: s.noOrders}
		return v.Show(http.StatusOK, "welcome", page.Sheet{Live: true, Body: view}) // the first order turns it into the shop's status
	}
	s.FinishParts(v, c)
	says := sentencesAfterRestore(v, &s, troubles)
	view := newCounterView(v, &s, says)
	return v.Show(http.StatusOK, "counter", page.Sheet{Live: true, Every: 15, Needs: s.Needs.badge(), Body: view})
}

// readParts reads the part of each use.
func (s *CounterSheet) readParts(tx *outbox.Tx, c *Pages, u uses.Set, costs bool) error {
	var reads []func() error
	if u.Counter {
		s.Till = new(TillPart)
		reads = append(reads, func() error { return s.Till.read(tx, c.Zone, costs, &c.lowRanked) })
	}
	if u.WebShop || u.Lesson() {
		s.Orders = new(OrdersPart)
		reads = append(reads, func() error { return s.Orders.read(tx, c.Zone, u.Counter) })
	}
	if !u.Counter && !u.HasSources { // a working shop need not ask
		reads = append(reads, func() (err error) {
			s.OffersSetUp, err = uses.OffersSetUp(tx)
			return err
		})
	}
	if u.Outbox {
		s.Outbox = new(outboxPart)
		effects := slices.DeleteFunc(slices.Clone(u.Effects), func(name string) bool { return slices.Contains(u.Workflows, name) })
		reads = append(reads, func() error { return s.Outbox.read(tx, effects, c.LedgerTypes) })
	}
	if len(u.Workflows) > 0 {
		s.Workflows = new(workflowsPart)
		reads = append(reads, func() error { return s.Workflows.read(tx, u.Workflows) })
	}
	return tx.Together(reads...)
}

// FinishParts gives the parts their words, and what they share with the sentences.
func (s *CounterSheet) FinishParts(v *page.Visit, c *Pages) {
	s.First = s.First && s.Till == nil && s.Outbox == nil
	s.OffersSetUp = s.OffersSetUp && !c.DB.Held()
	if s.Till != nil {
		s.Till.Lang = v.Lang
	}
	if s.Till != nil && s.Backup != nil { // the sentence on backups asks for one, so the step would say it twice
		s.Left = slices.DeleteFunc(s.Left, func(step string) bool { return step == "backups" })
	}
	if s.Orders != nil {
		s.Orders.Owed, s.Orders.Failed = owedText(v.Lang, s.Waiting), owedText(v.Lang, unasked(s.Stuck))
	}
	if s.Orders != nil && c.Setup != nil {
		running := c.Setup.Running()
		s.SourceVendors, s.TargetVendors = vendorsByName(running.Sources), vendorsByName(running.Targets)
	}
	if s.Outbox != nil {
		s.Outbox.add(s, c.LedgerTypes)
	}
	if s.Workflows != nil {
		s.Workflows.add(s)
	}
	if v.Uses.Lesson() {
		s.Graph = template.HTML(c.Graph.OfLesson().SVG(graph.SVGOptions{Words: v.Lang.Graph})) // SVG escapes its input
	}
	showsIdle := s.Orders != nil && (s.Till == nil || s.needsGateway())
	s.Standing = slices.DeleteFunc(slices.Clone(s.Targets), func(t acts.Target) bool {
		isLeftToOutbox := s.Outbox != nil && (s.Outbox.shows(t.Name) || s.Outbox.isQuiet(t))
		return isLeftToOutbox || page.IsWorkflow(t) || (!showsIdle && page.IsIdleBuiltIn(t))
	})
}

func vendorsByName(entries []setup.Entry) map[string]string {
	names := map[string]string{}
	for _, e := range entries {
		names[e.Name] = settings.VendorName(e.Preset)
	}
	return names
}

// isSimplyConnected reports whether a target goes to a vendor, and there is nothing more to say of it.
func (s *CounterSheet) isSimplyConnected(t acts.Target) bool {
	isSlowed := t.Rate != "" || t.Cautious()
	return s.TargetVendors[t.Name] != "" && t.Real() && t.State == outbox.TargetUp && !isSlowed
}

// needsGateway reports whether a counter that has taken orders misses a gateway: it has a source, or refunds that are not the till's.
func (s *CounterSheet) needsGateway() bool {
	p := s.Orders
	hasRefunds := p.Owed != "" || p.Failed != "" || slices.Contains(slices.Collect(maps.Values(p.Simulated)), true)
	return hasRefunds || len(s.Sources) > 0
}

// showsUnconnected reports whether a target's chip says that it is not connected.
func (s *CounterSheet) showsUnconnected() bool {
	isUnconnected := func(t acts.Target) bool { return t.Till && !t.Real() && !t.OwnStock() }
	isOnCard := func(t acts.Target) bool { return isUnconnected(t) && s.Outbox != nil && s.Outbox.shows(t.Name) }
	return slices.ContainsFunc(s.Standing, isUnconnected) || slices.ContainsFunc(s.Targets, isOnCard)
}

// dropRemovedSources also drops their troubles, which no read would ever end.
func (s *CounterSheet) dropRemovedSources(c *Pages) {
	isRemoved := map[string]bool{}
	for _, one := range s.Sources {
		isRemoved[one.Name] = c.IsRemoved(one, s.Now)
	}
	s.Sources = slices.DeleteFunc(s.Sources, func(one shop.Source) bool { return isRemoved[one.Name] })
	s.Unread = slices.DeleteFunc(s.Unread, func(t shop.ReadProblem) bool { return isRemoved[t.Name] })
}

// troubles gathers the server's troubles and those that the sheet has read.
func (s *CounterSheet) troubles(ofServer health.List) health.List {
	var ofSources, unread health.List
	for _, one := range s.Sources {
		ofSources = append(ofSources, one.Problems()...)
	}
	for _, t := range s.Unread {
		unread = append(unread, t.Trouble())
	}
	return health.Gather(ofSources, ofServer, s.Needs.troubles, unread)
}

func (s *CounterSheet) read(tx *outbox.Tx, c *Pages) (err error) {
	s.Risks = backup.Risks{MakesWholeBackups: c.Keeper != nil}
	s.Now = tx.Now()
	var newest []shop.Order
	err = tx.Together(db.Into(&s.empty, views.In(tx).IsEmptyShop), db.Into(&s.Stuck, views.In(tx).StuckTickets), db.Into(&s.Waiting, views.In(tx).WaitingTickets),
		db.Into(&s.AtTarget, tx.CountAtTarget), db.Into(&s.Boxes, centre.In(tx).Boxes), db.Into(&s.Sources, shop.In(tx).Sources), db.Into(&s.Shop, tx.Shop),
		db.Into(&s.Paused, tx.Paused), db.Into(&s.Relays, tx.Relays), db.Into(&s.Unread, shop.In(tx).ReadTroubles),
		db.Into(&s.BelowZero, journal.In(tx).DrawersBelowZero), db.Into(&s.refusedAt, shop.In(tx).RefusedLast),
		func() (err error) { s.Needs, err = readNeeds(tx); return err },
		func() (err error) { s.Targets, err = acts.Targets(tx, c.TargetNames); return err },
		func() (err error) { s.To, err = acts.ReadConnected(tx); return err },
		func() (err error) { newest, err = shop.In(tx).Orders(0, 1); return err },
		func() error { return s.Restore.read(tx, c) },
		func() (err error) { s.PaidRefunds, err = c.SettingsPages.UnconfirmedRefunds(tx); return err },
		func() error { return s.readChart(tx) })
	usesTill := slices.ContainsFunc(s.Targets, func(t acts.Target) bool { return t.Till })
	s.Real = slices.ContainsFunc(s.Targets, func(t acts.Target) bool {
		return t.Real() && t.Name != outbox.Centre && !outbox.IsOwnEffect(t.Name)
	})
	s.First = len(newest)+len(s.Sources)+len(s.Boxes) == 0 && !usesTill
	s.dropRemovedSources(c)
	for _, t := range s.Waiting {
		s.Oldest = max(s.Oldest, t.Waited(s.Now))
	}
	for _, r := range s.Relays {
		ago := max(0, s.Now-r.LastPassAt)
		if r.LastPassAt > 0 && (s.LastPass == nil || ago < *s.LastPass) {
			s.LastPass = &ago
		}
	}
	if err != nil {
		return err
	}
	s.Offsite, err = c.BackupPages.OffsiteStatus(tx)
	if err != nil {
		return err
	}
	if c.Keeper != nil && c.Break == nil && (s.To.Gateway || usesTill) {
		status, err := c.BackupPages.BackupStatus(tx)
		s.Backup = &status.Newest
		return err
	}
	return nil
}

func (s *CounterSheet) readChart(tx *outbox.Tx) error {
	end := s.Now - s.Now%(chartSpan/chartColumns) + chartSpan/chartColumns // aligned, so that columns don't shift between refreshes
	buckets, err := shop.In(tx).Activity(end-chartSpan, end, chartColumns)
	s.Chart = page.NewChart(buckets, chartSpan/chartColumns)
	return err
}
