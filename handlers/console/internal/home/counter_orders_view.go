package home

import (
	"runtime"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store/shop"
)

// ordersView is the part of a web shop, and of the lesson.
type ordersView struct {
	Today        *ordersTodayView // nil while the box waits for its first order
	FirstOrder   *firstOrderView
	OffersSample bool
	Connections  *connectionsView // nil without any
}

type ordersTodayView struct {
	Totals  []totalView
	IsHeld  bool         // without Totals: an order has come, and waits undecided
	Refunds *refundsView // nil if none is open
}

// totalView is today's orders in one currency.
type totalView struct {
	Source      string // "" unless it tells several totals apart
	Sold        string
	Orders      int64
	Returned    string
	IsSimulated bool   // Returned may be
	Cancelled   string // "" without any
}

// refundsView has the sums of the refunds that are on their way, and of those that need a person. One may be "".
type refundsView struct{ Owed, Failed string }

// firstOrderView has the commands with which a newcomer sends an order.
type firstOrderView struct {
	IsReal      bool // some effects go out for real
	IsOnWindows bool
	Webhook     string // its address
	File        string // the database
}

type connectionsView struct {
	Sources []sourceRow
	Targets []targetRow
}

type sourceRow struct {
	Vendor, Name string
	State        string
	Level        string // of State's chip; "" for a plain one
	PulledAt     int64  // 0 for never
}

type targetRow struct {
	Target            acts.Target
	Vendor            string // "" unless a preset has set it up
	IsSimplyConnected bool
}

func newOrdersView(l *page.Language, s *CounterSheet) *ordersView {
	view := &ordersView{OffersSample: s.Sample, Connections: newConnectionsView(l, s)}
	if !s.First {
		view.Today = newOrdersTodayView(l, s)
	}
	if s.First && !s.Signed {
		view.FirstOrder = &firstOrderView{
			IsReal:      s.Real,
			IsOnWindows: runtime.GOOS == "windows",
			Webhook:     "http://" + s.Host + "/webhooks/orders",
			File:        s.File,
		}
	}
	return view
}

func newOrdersTodayView(l *page.Language, s *CounterSheet) *ordersTodayView {
	p := s.Orders
	view := &ordersTodayView{IsHeld: p.Held}
	for _, t := range p.Today {
		total := totalView{
			Sold:        l.Amount(t.Sold.Amount, t.Currency),
			Orders:      t.Sold.N,
			Returned:    l.Amount(t.Returned.Amount, t.Currency),
			IsSimulated: p.Simulated[t.Currency] && s.To.SimulatesRefunds(),
		}
		if s.Till != nil && len(p.Today) > 1 {
			total.Source = l.Source(t.Source)
		}
		if t.Cancelled.N != 0 {
			total.Cancelled = l.Amount(t.Cancelled.Amount, t.Currency)
		}
		view.Totals = append(view.Totals, total)
	}
	if p.Owed != "" || p.Failed != "" {
		view.Refunds = &refundsView{Owed: p.Owed, Failed: p.Failed}
	}
	return view
}

func newConnectionsView(l *page.Language, s *CounterSheet) *connectionsView {
	if len(s.Sources) == 0 && len(s.Standing) == 0 {
		return nil
	}
	view := &connectionsView{}
	for _, source := range s.Sources {
		view.Sources = append(view.Sources, newSourceRow(l, source, s.SourceVendors[source.Name], s.refusedAt[source.Name] != 0))
	}
	for _, t := range s.Standing {
		row := targetRow{Target: t, Vendor: s.TargetVendors[t.Name], IsSimplyConnected: s.isSimplyConnected(t)}
		view.Targets = append(view.Targets, row)
	}
	return view
}

func newSourceRow(l *page.Language, source shop.Source, vendor string, isRefusing bool) sourceRow {
	row := sourceRow{Vendor: page.Visible(vendor), Name: source.Name, PulledAt: source.PulledAt}
	if vendor == "" {
		row.Vendor = l.Say("settings.kind.source")
	}
	switch {
	case isRefusing, len(source.Problems()) > 0:
		row.State = l.Say("home.source_troubled")
		row.Level = "warning"
	case source.LiveAt != nil:
		row.State = l.Say("home.source_live")
		row.Level = "ok"
	default:
		row.State = l.Say("home.source_trial")
	}
	return row
}
