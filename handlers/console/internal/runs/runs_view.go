package runs

import (
	"cmp"
	"fmt"
	"slices"

	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/runs"
)

// runsView is a page of runs.
type runsView struct {
	Restored           int64 // runs of all workflows that wait after a restore
	OffersRestoredActs bool
	Tabs               []runsTab
	Filter             filterView
	OmitsQueued        bool
	BulkActs           []link // on the runs that match it

	// If the search is a key without a run, one of these may say why.
	OnlyTicket *onlyTicketView
	IsPruned   bool

	Runs         []Row
	EmptyText    string // in place of Runs
	OffersManual bool   // beside EmptyText
	NewestHref   string // "" on the first page
	OlderHref    string // "" on the last page
}

// runsTab is a state, or the runs that need a person, or all runs.
type runsTab struct {
	Label, Href string
	Count       string // "" with a search, a position or a period, which the counts ignore
	IsCurrent   bool
}

// filterView is the form above the list.
type filterView struct {
	State, Waiting, Search string
	Step, Status           string
	runview.Period
	Workflows   []workflowOption
	Causes      []causeOption
	OffersClear bool

	IsWrong map[string]bool // by field
	Problem string          // what the wrong one takes
}

type workflowOption struct {
	Name       string
	IsSelected bool
}

type causeOption struct {
	Cause, Label string
	IsSelected   bool
}

// onlyTicketView is a ticket that has not started its run.
type onlyTicketView struct {
	Link   link
	Status string
}

func newRunsView(v *page.Visit, s *runsSheet) runsView {
	l := v.Lang
	view := runsView{
		Restored:           CountWaiting(s.Counts.Waiting, "", workflow.WaitsRestored),
		OffersRestoredActs: v.MayOperate(),
		Tabs:               newRunsTabs(l, s),
		Filter:             newFilterView(l, s, s.Workflows),
		OmitsQueued:        s.Queued != "",
		IsPruned:           s.Pruned,
		Runs:               NewRows(l, s.Runs),
	}
	if s.Ticket != nil {
		view.OnlyTicket = &onlyTicketView{Link: ticketLink(l, s.Ticket.ID), Status: s.Ticket.State()}
	}
	switch {
	case len(s.Runs) > 0, s.WrongField != "":
	case s.Before != 0:
		view.EmptyText = l.Say("pages.end")
	case s.filter().IsSet():
		view.EmptyText = l.Say("runs.none")
	default:
		view.EmptyText = l.Say("runs.empty")
		view.OffersManual = s.Limits == nil
	}
	if v.MayOperate() && s.actFilter().IsSet() {
		view.BulkActs = s.bulkActs(l)
	}
	if v.MayOperate() && s.isOfEndedRuns() && len(s.Runs) > 0 {
		view.BulkActs = append(view.BulkActs, link{Label: l.Say("rerun.offer_all"), Href: rerunPath(s.filters()...)})
	}
	filters := s.filters()
	if s.Before != 0 {
		view.NewestHref = ListPath(filters...)
	}
	if s.Older != 0 {
		view.OlderHref = fmt.Sprintf("/runs?before=%d&%s", s.Older, page.QueryWith(filters...))
	}
	return view
}

// bulkActs offers the acts that a listed run needs. An older run may need a refresh although none of this page does.
func (s *runsSheet) bulkActs(l *page.Language) (offers []link) {
	offer := func(do string, needs func(runview.Listed) bool) {
		isActedOn := func(r runview.Listed) bool {
			matchesFilter := r.AggregateID == cmp.Or(s.Search, r.AggregateID) // a key is no filter
			return matchesFilter && needs(r)
		}
		if slices.ContainsFunc(s.Runs, isActedOn) {
			offers = append(offers, link{Label: l.Say("runs_matching.offer." + do), Href: s.matchingPath() + "&do=" + do})
		}
	}
	offer(runs.RunRefresh, func(r runview.Listed) bool { return r.OldDefinition || (s.Older != 0 && !r.State.Ended()) })
	offer(runs.RunCancel, func(r runview.Listed) bool { return r.GoesForward() || (s.State != "" && !r.State.Ended()) })
	offer(runs.RunDismiss, func(r runview.Listed) bool { return r.WaitsFor == workflow.WaitsUncompensated })
	return offers
}

func newRunsTabs(l *page.Language, s *runsSheet) []runsTab {
	newTab := func(label, state, waiting string, n int64) runsTab {
		ofTab := *s
		ofTab.State = state
		ofTab.Waiting = waiting
		ofTab.Queued = ""
		tab := runsTab{Label: label, Href: ListPath(ofTab.filters()...)}
		if s.Search+s.Step+s.Cause+s.Status+s.Since+s.Until == "" {
			tab.Count = l.Number(n)
		}
		if s.Waiting != "" { // a single cause has no tab of its own
			tab.IsCurrent = waiting != ""
		} else {
			tab.IsCurrent = waiting == "" && state == s.State && s.Queued == ""
		}
		return tab
	}
	tabs := []runsTab{
		newTab(l.Say("runs.all"), "", "", s.Counts.InState(s.Workflow, "")),
		newTab(l.Say("runs.need_person"), "", anyCause, CountWaiting(s.Counts.Waiting, s.Workflow)),
	}
	for _, state := range runview.States {
		label := l.Say("runs.in_state." + string(state))
		tabs = append(tabs, newTab(label, string(state), "", s.Counts.InState(s.Workflow, state)))
	}
	return tabs
}

func newFilterView(l *page.Language, s *runsSheet, workflows []string) filterView {
	view := filterView{State: s.State, Waiting: s.Waiting, Search: s.Search, Step: s.Step, Status: s.Status, Period: s.Period,
		OffersClear: s.filter().IsSet()}
	if s.WrongField != "" {
		view.IsWrong = map[string]bool{s.WrongField: true}
		view.Problem = l.Say("runs.wrong." + s.WrongField)
	}
	for _, cause := range runs.RunCauses() {
		view.Causes = append(view.Causes, causeOption{Cause: cause, Label: l.RunCause(cause), IsSelected: cause == s.Cause})
	}
	if s.Workflow != "" && !slices.Contains(workflows, s.Workflow) {
		workflows = append(slices.Clone(workflows), s.Workflow)
	}
	for _, name := range workflows {
		view.Workflows = append(view.Workflows, workflowOption{Name: name, IsSelected: name == s.Workflow})
	}
	return view
}
