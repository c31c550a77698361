package runs

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// anyCause is the value of the filter "waiting" for all runs that need a person. Its other values are causes.
const anyCause = "1"

// runsSheet is the filters of a page of runs, and what was read for them.
type runsSheet struct {
	Workflow       string
	State          string
	Waiting        string
	Queued         string // "no" leaves the queued runs out
	Search         string // a key or an aggregate
	Step, Cause    string
	Status         string
	runview.Period                // as it was typed
	period         runview.Period // as a filter takes it
	Before         int64

	WrongField string // of the filter, which then lists nothing

	Limits    *login.Limits // of the visitor
	Workflows []string      // that the filter offers

	Counts RunCounts
	Runs   []runview.Listed
	Older  int64 // the id below which the next page begins; 0 on the last page
	Keyed  int64 // the run whose key is Search, or 0

	// If Search is a key without a run, one of these may say why.
	Ticket *outbox.Ticket
	Pruned bool
}

func readFilters(v *page.Visit) (runsSheet, error) {
	s := runsSheet{
		Limits:   v.Limits(),
		Workflow: v.QueryParam("workflow"),
		State:    v.QueryParam("state"),
		Waiting:  v.QueryParam("waiting"),
		Queued:   v.QueryParam("queued"),
		Search:   strings.TrimSpace(v.QueryParam("q")),
		Step:     strings.TrimSpace(v.QueryParam("step")),
		Cause:    v.QueryParam("cause"),
		Status:   strings.TrimSpace(v.QueryParam("status")),
		Period:   runview.Period{Since: strings.TrimSpace(v.QueryParam("since")), Until: strings.TrimSpace(v.QueryParam("until"))},
	}
	s.period = s.Period
	if first, _, isTime := v.Lang.Region.Span(s.Since, v.Lang.Zone); isTime {
		s.period.Since = first.Format(time.RFC3339Nano)
	}
	if _, next, isTime := v.Lang.Region.Span(s.Until, v.Lang.Zone); isTime { // so a time from the list includes its own run
		s.period.Until = next.Format(time.RFC3339Nano)
	}
	knowsState := s.State == "" || slices.Contains(runview.States, workflow.State(s.State))
	knowsCause := s.Waiting == "" || s.Waiting == anyCause || slices.Contains(CausesOfTheRun, workflow.WaitCause(s.Waiting))
	knowsQueued := s.Queued == "" || s.Queued == "no"
	if !knowsState || !knowsCause || !knowsQueued || !page.IsPlainText(v.QueryParams()) {
		return s, page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	}
	return s, nil
}

// filters has the pairs for ListPath.
func (s *runsSheet) filters() []any {
	return []any{"workflow", s.Workflow, "state", s.State, "waiting", s.Waiting, "q", s.Search, "step", s.Step, "cause", s.Cause,
		"status", s.Status, "since", s.Since, "until", s.Until, "queued", s.Queued}
}

// runs is GET /runs?workflow=checkout&state=running&waiting=1&q=KEY&since=2h.
func (c *Pages) runs(v *page.Visit) error {
	s, err := readFilters(v)
	if err != nil {
		return err
	}
	s.Before, err = page.Before(v)
	if err != nil {
		return err
	}
	filter, err := s.filter().ForStore(c.DB.Now().In(c.Zone))
	status := http.StatusOK
	var wrong runview.FieldError
	switch {
	case errors.As(err, &wrong):
		s.WrongField, status = wrong.Field, http.StatusBadRequest
	case err != nil:
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.filter", Detail: err.Error()}
	}
	filter.Before = s.Before
	filter.Limit = page.PageRows + 1
	err = v.View(func(tx *outbox.Tx) error {
		return tx.Together(
			func() error { return s.readCounts(tx) },
			func() error { return s.readRuns(tx, filter) })
	})
	if err != nil {
		return err
	}
	if s.Limits == nil {
		s.Workflows = v.Uses.Workflows
	}
	if s.Keyed != 0 && len(s.Runs) == 1 { // or else the key is also the aggregate of other runs
		return v.Back(page.RunPath(s.Keyed))
	}
	return v.Show(status, "runs", page.Sheet{Live: s.Before == 0 && s.WrongField == "", Every: 30, Body: newRunsView(v, &s)})
}

// filter is that of the list, and of the acts that it offers.
func (s *runsSheet) filter() runview.Filter {
	f := runview.Filter{Workflow: s.Workflow, State: workflow.State(s.State), AggregateID: s.Search, Waiting: s.Waiting != "",
		Unqueued: s.Queued != "", Step: s.Step, Cause: s.Cause, Status: s.Status, Period: s.period}
	if s.Waiting != anyCause {
		f.Cause = cmp.Or(s.Cause, s.Waiting)
	}
	return f
}

func (s *runsSheet) readCounts(tx *outbox.Tx) (err error) {
	if err := s.Counts.Read(tx); err != nil {
		return err
	}
	if s.Limits == nil {
		return nil
	}
	s.Workflows, err = runview.WorkflowsWithin(tx, s.Limits)
	s.Counts.keepOnly(s.Workflows)
	return err
}

func (s *runsSheet) readRuns(tx *outbox.Tx, filter runs.RunFilter) (err error) {
	if s.WrongField != "" {
		return nil
	}
	s.Runs, err = runview.ListWithin(tx, s.Limits, filter)
	if err != nil {
		return err
	}
	if len(s.Runs) > page.PageRows {
		s.Runs = s.Runs[:page.PageRows]
		s.Older = s.Runs[page.PageRows-1].ID
	}
	if s.Search == "" || s.Before != 0 {
		return nil
	}
	return s.findKey(tx)
}

// findKey puts the run with the searched key first, whatever the other filters say, since a key names one run.
func (s *runsSheet) findKey(tx *outbox.Tx) error {
	run, err := runs.In(tx).RunByKey(s.Search)
	if errors.Is(err, outbox.ErrNotFound) {
		return s.explainKey(tx)
	}
	if err != nil {
		return err
	}
	if s.Limits != nil {
		story, err := runs.In(tx).RunOutline(run.ID)
		if err != nil {
			return err
		}
		if err := runview.CheckRead(tx, s.Limits, story); err != nil {
			return err
		}
	}
	s.Keyed = run.ID
	others := slices.DeleteFunc(s.Runs, func(r runview.Listed) bool { return r.ID == run.ID })
	first, err := runview.Describe(tx, run)
	s.Runs = append(first, others...)
	return err
}

// explainKey looks for what the database has of a key before its run has started, and after that was pruned.
func (s *runsSheet) explainKey(tx *outbox.Tx) error {
	if s.Limits != nil { // the key may be any ticket's
		return nil
	}
	tickets, err := tx.Tickets(outbox.TicketFilter{Key: s.Search, Limit: 1, Brief: true})
	if err != nil {
		return err
	}
	if len(tickets) > 0 {
		s.Ticket = &tickets[0]
		return nil
	}
	pruned, err := tx.PrunedTicket(s.Search)
	s.Pruned = pruned != nil
	return err
}
