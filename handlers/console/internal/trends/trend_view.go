package trends

import (
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/runs"
	"comanda/schema/health"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/trend"
	"comanda/store/views"
)

// trendView is the page of an effect or a workflow.
type trendView struct {
	Says     []page.Sentence
	Stopped  []acts.Target // that hold its tickets or its steps back
	Facts    []fact
	ListLink tab // to its tickets or its runs
	Tabs     []tab

	Charts  []chart // none without samples
	Ticks   []tick
	Columns []column

	Failures  []outbox.Attempt
	Runs      []runs.Row
	Schedules []scheduleRow
}

type fact struct {
	Label, Value string
	Href         string // "" unless the value is a link
}

type tab struct {
	Label, Href string
	IsCurrent   bool
}

// column has the numbers of one point, for the pointer and for a table.
type column struct {
	X, Width int
	Time     string
	Sum      summary
}

func newTrendView(l *page.Language, s *trendSheet) trendView {
	view := trendView{
		Says:      l.TroubleSentences(slices.DeleteFunc(s.spikes, func(t health.Problem) bool { return t.Subject != s.name })),
		Facts:     s.facts(l),
		ListLink:  tab{Label: l.Say("nav.runs"), Href: runs.ListPath("workflow", s.name)},
		Ticks:     ticksOf(l, s.trend, s.span.tick),
		Columns:   columnsOf(l, s.trend, s.now),
		Failures:  s.failures,
		Runs:      runs.NewRows(l, s.runs),
		Schedules: slices.DeleteFunc(s.schedules, func(r scheduleRow) bool { return r.Ticket != s.name }),
	}
	if !s.isWorkflow {
		view.Says = append(view.Says, s.hour.Symptoms().Sentences(l)...)
		view.ListLink = tab{Label: l.Say("nav.rail"), Href: "/rail"}
	}
	if !s.isWorkflow && outbox.IsOwnEffect(s.name) {
		view.ListLink.Href += "?" + string(page.QueryWith("type", s.name))
	}
	for i := range view.Says {
		view.Says[i].Link = "" // to this page
	}
	steps := s.workflow.Steps
	for _, t := range s.targets {
		isOwn := s.target != nil && s.target.Name == t.Name
		isOfStep := slices.ContainsFunc(steps, func(step workflow.Step) bool { return step.Effect == t.Name || step.Undo == t.Name })
		holdsBack := t.State != outbox.TargetUp || t.Rate != ""
		if holdsBack && (isOwn || isOfStep) {
			view.Stopped = append(view.Stopped, t)
		}
	}
	for _, other := range spans {
		href := page.TrendPath(s.name) + "&span=" + other.name
		view.Tabs = append(view.Tabs, tab{Label: l.Say("trend.span." + other.name), Href: href, IsCurrent: other == s.span})
	}
	if len(view.Columns) > 0 {
		view.Charts = s.charts(l)
	}
	return view
}

func (s *trendSheet) facts(l *page.Language) []fact {
	pending := fact{Label: l.Say("trend.pending"), Value: l.Number(int64(len(s.pending)))}
	if slices.ContainsFunc(s.pending, func(t views.OpenTicket) bool { return t.Partial }) {
		pending.Value += "+"
	}
	oldest := s.queued.OldestAge.Milliseconds()
	for _, t := range s.pending {
		oldest = max(oldest, t.Waited(s.now))
	}
	facts := []fact{pending, {Label: l.Say("trend.queue_age"), Value: l.Age(oldest)}}
	if s.isWorkflow {
		facts = append(facts,
			fact{Label: l.Say("runs.in_state.running"), Value: l.Number(s.runCounts.InState(s.name, workflow.Running) - s.queued.N)},
			fact{Label: l.Say("runs.in_state.rolling_back"), Value: l.Number(s.runCounts.InState(s.name, workflow.RollingBack))})
		if s.oldDefinitions > 0 {
			href := runs.ListPath("workflow", s.name, "cause", "old_definition")
			facts = append(facts, fact{Label: l.Say("trend.old_definition"), Value: l.Number(s.oldDefinitions), Href: href})
		}
		return append(facts, s.queueFacts(l)...)
	}
	if s.target == nil {
		return facts
	}
	breaker := fact{Label: l.Say("trend.breaker"), Value: l.Say("trend.breaker_closed")}
	if s.target.OfflineSince != nil {
		breaker.Value = l.Say("trend.breaker_open")
	}
	facts = append(facts, breaker)
	if s.target.Guarantee() != "" {
		facts = append(facts, fact{Label: l.Say("trend.delivery"), Value: s.target.Guarantee()})
	}
	return facts
}

// queueFacts are those of a workflow with max-runs or exclusive. Its queue may outlast either key.
func (s *trendSheet) queueFacts(l *page.Language) (facts []fact) {
	w := s.workflow
	if w.MaxRuns > 0 {
		limit := l.Number(int64(w.MaxRuns))
		if w.MaxRunsBy != "" {
			limit = l.Say("trend.max_runs_by", "Limit", limit, "Expression", page.Visible(w.MaxRunsBy))
		}
		facts = append(facts, fact{Label: l.Say("trend.max_runs"), Value: limit})
	}
	hasQueue := w.MaxRuns > 0 || w.Exclusive != "" || s.queued.N > 0
	if hasQueue {
		facts = append(facts, fact{Label: l.Say("trend.queued_runs"), Value: l.Number(s.queued.N)})
	}
	if s.queued.N > 0 {
		age := l.Age(s.queued.OldestAge.Milliseconds())
		facts = append(facts, fact{Label: l.Say("trend.oldest_queued_run"), Value: age, Href: page.RunPath(s.queued.OldestID)})
	}
	return facts
}

func (s *trendSheet) charts(l *page.Language) []chart {
	whole := newSummary(l, s.trend.Sum(0, s.span.points))
	per := l.Say("trend.per." + s.span.name)
	throughput := barChart(l, s.trend, outbox.SampleOK)
	throughput.Title = l.Say("trend.requests", "Per", per, "All", whole.Total)
	failures := barChart(l, s.trend, outbox.SampleOK+1)
	failures.Title = l.Say("trend.failures", "Per", per, "All", whole.Failed, "Share", whole.Share)
	latency := latencyChart(l, s.trend)
	latency.Title = l.Say("trend.latency")
	if s.isWorkflow {
		throughput.Title = l.Say("trend.runs", "Per", per, "All", whole.Total)
		latency.Title = l.Say("runs.duration")
	}
	return []chart{throughput, failures, latency}
}

// columnsOf lists the points that have samples, newest first.
func columnsOf(l *page.Language, t trend.Trend, now int64) (columns []column) {
	pitch := chartWidth / len(t.Points)
	for i, p := range slices.Backward(t.Points) {
		if p.Total() > 0 {
			at := t.From + int64(i)*t.Step.Milliseconds()
			columns = append(columns, column{X: i * pitch, Width: pitch, Time: l.Near(at, now), Sum: newSummary(l, p)})
		}
	}
	return columns
}
