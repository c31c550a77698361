package orders

import (
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store/shop"
)

// sourcesView is the page of the connected shops.
type sourcesView struct {
	Sources  []sourceCard
	HasAny   bool // also a removed one, whose messages can still be listed
	HasShops bool
}

type sourceCard struct {
	Name            string
	IsTrial         bool
	TicketFacts     *ticketSourceFacts // in place of Facts, for a source with tickets
	Removed         *removedNote       // nil while the settings have this source
	IsWebhookSilent bool
	IsRefusing      bool     // its latest webhook was refused
	Gap             *gapForm // nil unless its list has lost days
	Facts           *sourceFacts
	PullError       string
	PullAdvice      string
	ListDenied      string
	Counts          []deliveryCount
	Aside           *asideView // nil without set-aside deliveries
}

type removedNote struct {
	Waiting int64 // deliveries
}

type gapForm struct {
	Text   string
	Source string
	To     int64
}

type sourceFacts struct {
	Way         string
	Latency     string       // "" without a list that is being read
	Last        *deliveryRow // nil before the first
	LiveAt      *int64       // nil during the trial
	PulledAt    int64        // 0 before the first pull
	IsPullNoted bool         // pulls are more frequent than PulledAt is written
	HasWebhook  bool
	FoundByPull int64
}

type ticketSourceFacts struct {
	Path string
	Last *deliveryRow // nil before the first
}

type deliveryCount struct {
	Href  string
	Label string
	Count int64
}

// asideView lists a source's newest set-aside deliveries.
type asideView struct {
	Source     string
	Heading    string
	Advice     string
	RetryCount int64 // how many one press of the button retries
	Rows       []asideRow
}

type asideRow struct {
	ID         int64
	Href       string
	ReceivedAt int64
	Reason     string
}

func newSourcesView(l *page.Language, all []sourceSheet) *sourcesView {
	view := &sourcesView{HasAny: len(all) > 0}
	for _, s := range all {
		view.HasShops = view.HasShops || !s.AddsTickets
		needsPerson := s.Waiting > 0 || s.AsideN > 0 || s.HasGap()
		switch {
		case !s.IsRemoved:
			card := newSourceCard(l, s)
			card.IsRefusing = s.RefusedAt != 0
			view.Sources = append(view.Sources, card)
		case needsPerson:
			view.Sources = append(view.Sources, newRemovedSourceCard(l, s))
		}
	}
	return view
}

// newRemovedSourceCard has only what the source has left for a person.
func newRemovedSourceCard(l *page.Language, s sourceSheet) sourceCard {
	return sourceCard{Name: s.Name, Removed: &removedNote{Waiting: s.Waiting}, Gap: newGapForm(l, s), Counts: deliveryCounts(l, s),
		Aside: newAsideView(l, s)}
}

func newGapForm(l *page.Language, s sourceSheet) *gapForm {
	if !s.HasGap() {
		return nil
	}
	return &gapForm{Text: gapText(l, s.Name, s.GapFrom, s.GapTo), Source: s.Name, To: s.GapTo}
}

func newSourceCard(l *page.Language, s sourceSheet) sourceCard {
	if s.AddsTickets {
		return newTicketSourceCard(l, s)
	}
	card := sourceCard{
		Name:            s.Name,
		IsTrial:         s.LiveAt == nil,
		IsWebhookSilent: s.WebhookSilent(),
		Gap:             newGapForm(l, s),
		Facts:           new(newSourceFacts(l, s)),
		Counts:          deliveryCounts(l, s),
		PullError:       s.PullError,
		ListDenied:      s.ListDenied,
		Aside:           newAsideView(l, s),
	}
	if s.Advice != "" {
		card.PullAdvice = l.Say(s.Advice)
	}
	return card
}

func newTicketSourceCard(l *page.Language, s sourceSheet) sourceCard {
	facts := &ticketSourceFacts{Path: "/webhooks/" + s.Name, Last: lastDelivery(l, s)}
	return sourceCard{Name: s.Name, TicketFacts: facts, Counts: deliveryCounts(l, s), Aside: newAsideView(l, s)}
}

func deliveryCounts(l *page.Language, s sourceSheet) (all []deliveryCount) {
	for _, n := range s.Counts {
		href := pathWith("/deliveries", "source", s.Name, "state", n.State)
		all = append(all, deliveryCount{Href: href, Label: newDeliveryState(l, n.State, s.AddsTickets).Label, Count: n.N})
	}
	return all
}

func newSourceFacts(l *page.Language, s sourceSheet) sourceFacts {
	facts := sourceFacts{
		Way:         l.Say("sources.way.webhook"),
		LiveAt:      s.LiveAt,
		PulledAt:    s.PulledAt,
		IsPullNoted: s.ReliesOnList() && s.PullError == "",
		HasWebhook:  !s.ByList,
		FoundByPull: s.Pulled,
	}
	if s.ByList {
		facts.Way = l.Say("sources.way.list")
	}
	if s.PullError == "" {
		facts.Latency = lateness(l, s.Source)
	}
	facts.Last = lastDelivery(l, s)
	return facts
}

// lastDelivery is the refusal if that has come last, and nil before anything has come.
func lastDelivery(l *page.Language, s sourceSheet) *deliveryRow {
	if s.RefusedAt != 0 {
		refused := deliveryState{Code: "refused", Label: l.Say("sources.refused")}
		return &deliveryRow{Href: "/attention", ReceivedAt: s.RefusedAt, State: refused}
	}
	if s.Last == nil {
		return nil
	}
	return new(newDeliveryRow(l, *s.Last, s.AddsTickets))
}

// lateness says how long an order of a source's list can take to arrive; "" without a list.
func lateness(l *page.Language, s shop.Source) string {
	if s.PaceMS == 0 {
		return ""
	}
	minutes := (s.PaceMS + time.Minute.Milliseconds() - 1) / time.Minute.Milliseconds()
	if s.ReliesOnList() {
		return l.Say("sources.late.list", "N", minutes)
	}
	return l.Say("sources.late.webhook", "N", minutes)
}

func newAsideView(l *page.Language, s sourceSheet) *asideView {
	if len(s.Aside) == 0 {
		return nil
	}
	view := &asideView{Source: s.Name, RetryCount: min(s.AsideN, acts.MostAtOnce)}
	view.Heading = sayOfSource(l, s.AddsTickets, "attention.aside", "N", s.AsideN)
	view.Advice = sayOfSource(l, s.AddsTickets, "attention.do.aside")
	for _, d := range s.Aside {
		view.Rows = append(view.Rows, asideRow{ID: d.ID, Href: deliveryPath(d.ID), ReceivedAt: d.ReceivedAt, Reason: d.Reason})
	}
	return view
}
