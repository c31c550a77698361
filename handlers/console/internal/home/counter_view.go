package home

import (
	"html/template"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
)

// counterView is the first page. The part of a use that the box does not have is nil.
type counterView struct {
	Headline    page.Sentence
	Also        []page.Sentence
	Missing     []settings.MissingTarget
	PaidRefunds []settings.PaidRefund // the part paidrefunds reads them from the sheet's Body
	OffersSetUp bool

	// The owner's steps lead the page until the till has sales to show.
	StepsAboveTill, StepsBelowTill []string

	Till      *tillView
	Orders    *ordersView
	Targets   []acts.Target // none beside Orders, which lists them itself
	Workflows *workflowsView
	Outbox    *outboxView
	LastHour  *lastHourView
	Lesson    *lessonView
}

// newCounterView takes at least one sentence, the most important first.
func newCounterView(v *page.Visit, s *CounterSheet, says []page.Sentence) counterView {
	l := v.Lang
	view := counterView{Headline: says[0], Also: says[1:], PaidRefunds: s.PaidRefunds}
	if v.MayOperate() {
		view.Missing = s.Restore.Missing
		view.OffersSetUp = s.OffersSetUp
		if s.Till != nil && len(s.Till.Sales) > 0 {
			view.StepsBelowTill = s.Left
		} else {
			view.StepsAboveTill = s.Left
		}
	}
	if s.Till != nil {
		view.Till = newTillView(v, s)
	}
	if s.Orders != nil {
		view.Orders = newOrdersView(l, s)
	} else {
		view.Targets = s.Standing
	}
	if s.Workflows != nil {
		view.Workflows = newWorkflowsView(l, s.Workflows)
	}
	if s.Outbox != nil {
		view.Outbox = newOutboxView(v, s.Outbox)
	}
	if s.Till == nil && !s.First && !v.Uses.NoShop() {
		view.LastHour = newLastHourView(l, s)
	}
	if v.Uses.Lesson() {
		view.Lesson = newLessonView(l, s)
	}
	return view
}

// columnsToATime is how many columns of the chart share a time on its axis. The style sheet has room for three times.
const columnsToATime = chartColumns / 3

// lastHourView is the chart of orders and effects.
type lastHourView struct {
	Chart        page.Chart
	EffectsLabel string
	Times        []int64 // on the axis, in Unix milliseconds
}

func newLastHourView(l *page.Language, s *CounterSheet) *lastHourView {
	view := &lastHourView{Chart: s.Chart, EffectsLabel: l.Say("chart.effects")}
	if s.Outbox != nil {
		view.EffectsLabel = l.Say("chart.tickets")
	}
	for i, column := range s.Chart.Columns {
		if i%columnsToATime == 0 {
			view.Times = append(view.Times, column.From)
		}
	}
	return view
}

// lessonView explains how an order is handled, and has the relay's figures.
type lessonView struct {
	Graph                      template.HTML
	Oldest, Heartbeat, Holders string
	Shop                       string // "" without a name
}

func newLessonView(l *page.Language, s *CounterSheet) *lessonView {
	view := &lessonView{Graph: s.Graph, Oldest: l.Say("counter.nothing_waits"), Holders: "–", Shop: s.Shop}
	if s.Oldest != 0 {
		view.Oldest = l.Age(s.Oldest)
	}
	switch {
	case s.Paused:
		view.Heartbeat = l.Say("counter.paused")
	case s.LastPass != nil:
		view.Heartbeat = l.Say("counter.ago", "Age", l.Age(*s.LastPass))
	default:
		view.Heartbeat = l.Say("counter.no_relay")
	}
	var holders []string
	for _, r := range s.Relays {
		holders = append(holders, l.Say("counter.process", "PID", strconv.Itoa(r.PID)))
	}
	if len(holders) > 0 {
		view.Holders = strings.Join(holders, ", ")
	}
	return view
}
