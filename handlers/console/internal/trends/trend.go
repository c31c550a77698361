package trends

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	runpages "comanda/handlers/console/internal/runs"
	"comanda/schema/health"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/trend"
	"comanda/store/views"
)

// span is how far the charts look back.
type span struct {
	name       string
	step, tick time.Duration
	points     int
}

var spans = []span{
	{name: "hour", step: time.Minute, points: 60, tick: 15 * time.Minute},
	{name: "day", step: 30 * time.Minute, points: 48, tick: 6 * time.Hour},
	{name: "week", step: 3 * time.Hour, points: 56, tick: 24 * time.Hour},
}

// trendSheet is what is read for the page of an effect or a workflow.
type trendSheet struct {
	name       string
	span       span
	isWorkflow bool
	now        int64

	target         *acts.Target // nil if it is not set up
	targets        []acts.Target
	trend          trend.Trend
	hour           Hour
	spikes         health.List
	pending        []views.OpenTicket
	failures       []outbox.Attempt
	runs           []runview.Listed
	runCounts      runpages.RunCounts
	workflow       workflow.Definition
	queued         runs.QueuedRuns
	oldDefinitions int64 // runs
	schedules      []scheduleRow
}

// trend is GET /trend?name=card.charge&span=day.
func (c *Pages) trend(v *page.Visit) error {
	chosen := slices.IndexFunc(spans, func(s span) bool { return s.name == cmp.Or(v.QueryParam("span"), spans[0].name) })
	if chosen < 0 || !page.IsPlainText(v.QueryParams()) {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	s := trendSheet{name: v.QueryParam("name"), span: spans[chosen]}
	readTarget := func(tx *outbox.Tx) error {
		targets, err := acts.Targets(tx, c.TargetNames)
		s.targets = targets
		s.target = targetNamed(targets, c.targetOf(s.name))
		return err
	}
	err := v.ViewByUses(readTarget, func(tx *outbox.Tx) error {
		s.isWorkflow = slices.Contains(v.Uses.Workflows, s.name)
		return s.read(tx, c)
	})
	if err != nil {
		return err
	}
	isKnown := s.target != nil || s.isWorkflow || slices.Contains(v.Uses.Effects, s.name)
	if !isKnown {
		return outbox.ErrNotFound
	}
	return v.Show(http.StatusOK, "trend", page.Sheet{Live: true, Every: 15, Title: page.Visible(s.name), Body: newTrendView(v.Lang, &s)})
}

// targetOf is the name under which the requests of a ticket type are counted.
func (c *Pages) targetOf(effectType string) string {
	return cmp.Or(c.LedgerTypes[effectType], effectType)
}

func targetNamed(targets []acts.Target, name string) *acts.Target {
	for i := range targets {
		if targets[i].Name == name {
			return &targets[i]
		}
	}
	return nil
}

func (s *trendSheet) read(tx *outbox.Tx, c *Pages) error {
	s.now = tx.Now()
	target := c.targetOf(s.name)
	return tx.Together(
		db.Into(&s.spikes, trend.In(tx).Spikes),
		func() (err error) {
			s.trend, err = trend.In(tx).Trend(target, s.span.step, s.span.points)
			return err
		},
		func() (err error) { s.hour, err = ReadHour(tx, target); return err },
		func() (err error) { s.failures, err = trend.In(tx).LatestFailures(target); return err },
		func() (err error) { s.schedules, err = c.readSchedules(tx); return err },
		func() error { return s.readPending(tx, c.LedgerTypes) },
		func() error { return s.readRuns(tx) })
}

// readPending reads all ticket types of a built-in target. The gateways of a family share theirs.
func (s *trendSheet) readPending(tx *outbox.Tx, targetOf map[string]string) error {
	types := []string{s.name}
	for effectType, target := range targetOf {
		if target == outbox.Family(s.name) && effectType != s.name {
			types = append(types, effectType)
		}
	}
	lists, err := outbox.Map(tx, types, views.In(tx).PendingTickets)
	s.pending = slices.Concat(lists...)
	return err
}

// readRuns reads a workflow's definition, its counts, and its latest runs that need a person or have not completed.
func (s *trendSheet) readRuns(tx *outbox.Tx) error {
	if !s.isWorkflow {
		return nil
	}
	var definitions []workflow.Definition
	var queues map[string]runs.QueuedRuns
	var oldDefinitions map[string]int64
	err := tx.Together(db.Into(&definitions, runs.In(tx).Workflows), db.Into(&queues, runs.In(tx).CountQueuedRuns),
		db.Into(&oldDefinitions, runs.In(tx).CountOldDefinitions), func() error { return s.runCounts.Read(tx) })
	if err != nil {
		return err
	}
	s.queued, s.oldDefinitions = queues[s.name], oldDefinitions[s.name]
	for _, d := range definitions {
		if d.Name == s.name {
			s.workflow = d
		}
	}
	const ofEachKind = 5
	filters := []runs.RunFilter{{Waiting: true}, {State: workflow.Failed}, {State: workflow.RolledBack}}
	lists, err := outbox.Map(tx, filters, func(f runs.RunFilter) ([]runview.Listed, error) {
		f.Workflow = s.name
		f.Limit = ofEachKind
		return runview.List(tx, f)
	})
	s.runs = slices.Concat(lists...)
	return err
}
