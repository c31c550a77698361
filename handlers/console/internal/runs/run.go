package runs

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// RunTitle names a run by its workflow and its id.
func RunTitle(l *page.Language, r runs.Run) string {
	return l.Say("run.heading", "ID", strconv.FormatInt(r.ID, 10), "Workflow", page.Visible(r.Workflow))
}

// runID is the id in the path. Any other text than a number names no run.
func runID(v *page.Visit) int64 { return page.RowID(v.ID()) }

// outlineOf reads the run in the path, if the visitor may.
func outlineOf(v *page.Visit, tx *outbox.Tx) (runs.RunStory, error) {
	story, err := runs.In(tx).RunOutline(runID(v))
	if err != nil {
		return story, err
	}
	return story, runview.CheckRead(tx, v.Limits(), story)
}

func readStory(v *page.Visit) (story runs.RunStory, err error) {
	err = v.View(func(tx *outbox.Tx) error {
		story, err = outlineOf(v, tx)
		return err
	})
	return story, err
}

// run is GET /runs/{id}.
func (c *Pages) run(v *page.Visit) error {
	var story runs.RunStory
	var steps []StepOfRun
	var at relayFacts
	var spans []runs.StepSpan
	var fault *runs.RunFault
	var rerun runs.Run
	err := v.View(func(tx *outbox.Tx) (err error) {
		story, err = outlineOf(v, tx)
		if err != nil {
			return err
		}
		steps = stepsOf(story)
		for i := range steps {
			steps[i].showMostUrgent()
		}
		return tx.Together(
			func() error { return readShownTickets(tx, story, steps) },
			func() (err error) { spans, err = runs.In(tx).StepSpans(story.ID); return err },
			func() (err error) { fault, err = runs.In(tx).RunFault(story.Run); return err },
			func() (err error) { rerun, err = readRerunOf(tx, story.Run); return err },
			func() error { return at.read(tx, c.TargetNames) })
	})
	if err != nil {
		return err
	}
	view := newRunView(v, story, steps, at)
	view.Offers = append(view.Offers, rerunOffers(v, story.Run, rerun)...)
	view.Timeline = newTimelineView(v, story.Run, steps, spans, at.now)
	addsToHeadline := fault != nil && (fault.Message != "" || fault.Status != 0) && view.ExpressionError == ""
	if addsToHeadline {
		view.Fault = wordFault(v.Lang, fault, excerptBytes)
	}
	return v.Show(http.StatusOK, "run", page.Sheet{Live: true, Every: 15, Title: RunTitle(v.Lang, story.Run), Body: view})
}

func waitedFor(r runs.Run) workflow.Ref {
	return workflow.Ref{Step: r.WaitsStep, Item: r.WaitsItem, Undo: r.WaitsUndo}
}

// runStep is GET /runs/{id}/step?name=notify&from=20.
func (c *Pages) runStep(v *page.Visit) error {
	from, err := indexIn(v.QueryParam("from"))
	if err != nil {
		return err
	}
	var run runs.Run
	var step StepOfRun
	err = v.View(func(tx *outbox.Tx) error {
		story, err := outlineOf(v, tx)
		if err != nil {
			return err
		}
		steps := slices.DeleteFunc(stepsOf(story), func(s StepOfRun) bool { return s.Name != v.QueryParam("name") })
		if len(steps) == 0 || from >= len(steps[0].all) {
			return outbox.ErrNotFound
		}
		steps[0].Shown = steps[0].all[from:min(from+elementsOnAPage, len(steps[0].all))]
		run = story.Run
		step = steps[0]
		return readShownTickets(tx, story, steps)
	})
	if err != nil {
		return err
	}
	view := newElementsView(v, run, step, from)
	return v.Show(http.StatusOK, "run_step", page.Sheet{Live: true, Every: 30, Title: RunTitle(v.Lang, run), Body: view})
}

// indexIn reads the index of an element; "" is the first.
func indexIn(given string) (int, error) {
	if given == "" {
		return 0, nil
	}
	invalid := page.Refusal{Status: http.StatusBadRequest, Word: "error.filter"}
	index, err := strconv.Atoi(given)
	if err != nil {
		return 0, invalid
	}
	if index < 0 || index >= workflow.MaxElements {
		return 0, invalid
	}
	return index, nil
}

// TicketsRun is what a ticket's page says of the run that the ticket has started or belongs to.
type TicketsRun struct {
	Run    runs.Run
	Step   string // "" for the ticket that has started it
	Label  string // the step, with the index of the element
	IsUndo bool
	Result string // whole

	isSignal bool // unless it has a Step
}

// ReadTicketsRun returns nil for a ticket without a run.
func ReadTicketsRun(tx *outbox.Tx, ticket int64) (*TicketsRun, error) {
	run, err := runs.In(tx).RunOfTicket(ticket)
	if errors.Is(err, outbox.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	of := &TicketsRun{Run: run}
	if run.ID == ticket {
		return of, nil
	}
	of.isSignal = true
	story, err := runs.In(tx).RunOutline(run.ID)
	if err != nil {
		return nil, err
	}
	for _, t := range story.Steps {
		if t.TicketID == ticket {
			of.Step = t.Step
			of.Label = stepLabel(story.Definition, t.Ref)
			of.IsUndo = t.Undo
			result, err := readResult(tx, story, t)
			if err != nil {
				return nil, err
			}
			of.Result, _ = excerptUpTo(result, wholeResultBytes)
		}
	}
	return of, nil
}
