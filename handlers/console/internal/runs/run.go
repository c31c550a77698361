package runs

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store"
)

// runSheet is the page of one run.
type runSheet struct {
	Run      store.Run
	Input    jsonExcerpt
	Says     page.Sentence // what it waits for, or how it has ended
	Offers   []string
	Ticket   int64  // the one that a person must see to, or 0
	Supply   string // the form for the result that it waits for, or ""
	Steps    []StepOfRun
	Drawings []runDrawing
}

func RunTitle(l *page.Language, r store.Run) string {
	return l.Say("run.heading", "ID", strconv.FormatInt(r.ID, 10), "Workflow", page.Visible(r.Workflow))
}

// runID is the id in the path. Any other text than a number names no run.
func runID(v *page.Visit) int64 { return page.RowID(v.ID()) }

func readStory(v *page.Visit) (story store.RunStory, err error) {
	err = v.View(func(tx *store.Tx) error {
		story, err = tx.RunStory(runID(v))
		return err
	})
	return story, err
}

// run is GET /runs/{id}.
func (c *Pages) run(v *page.Visit) error {
	var story store.RunStory
	var steps []StepOfRun
	var at relayFacts
	err := v.View(func(tx *store.Tx) (err error) {
		story, err = tx.RunStory(runID(v))
		if err != nil {
			return err
		}
		steps = stepsOf(story)
		for i := range steps {
			steps[i].showMostUrgent()
		}
		return tx.Together(
			func() error { return readShownTickets(tx, story.Run, steps) },
			func() error { return at.read(tx, c.TargetNames) })
	})
	if err != nil {
		return err
	}
	s := runSheet{
		Run:      story.Run,
		Input:    excerptOf(story.Input),
		Says:     runSentence(v.Lang, story, steps, at),
		Offers:   story.Offers,
		Steps:    steps,
		Drawings: drawRun(v.Lang, steps),
	}
	s.offerRemedy(story)
	return v.Show(http.StatusOK, "run", page.Sheet{Live: true, Every: 15, Title: RunTitle(v.Lang, s.Run), Body: &s})
}

// CancelsAgain is isCancelledAgain for the template.
func (s *runSheet) CancelsAgain() bool { return isCancelledAgain(s.Run) }

// offerRemedy leads to the ticket or the form with which a person ends the run's wait.
func (s *runSheet) offerRemedy(story store.RunStory) {
	cause := s.Run.WaitsFor
	ref := waitedFor(s.Run)
	if cause == workflow.WaitsMissingResult {
		s.Supply = supplyPath(s.Run.ID, ref)
	}
	if cause == "" || slices.Contains(CausesOfTheRun, cause) {
		return
	}
	for _, t := range story.Steps {
		if t.Ref == ref {
			s.Ticket = t.TicketID
		}
	}
}

func waitedFor(r store.Run) workflow.Ref {
	return workflow.Ref{Step: r.WaitsStep, Item: r.WaitsItem, Undo: r.WaitsUndo}
}

// elementsSheet is a page of one step's elements.
type elementsSheet struct {
	Run            store.Run
	Step           StepOfRun
	Previous, Next string // addresses, or ""
}

// runStep is GET /runs/{id}/step?name=notify&from=20.
func (c *Pages) runStep(v *page.Visit) error {
	from, err := indexIn(v.QueryParam("from"))
	if err != nil {
		return err
	}
	var s elementsSheet
	err = v.View(func(tx *store.Tx) error {
		story, err := tx.RunStory(runID(v))
		if err != nil {
			return err
		}
		steps := slices.DeleteFunc(stepsOf(story), func(step StepOfRun) bool { return step.Name != v.QueryParam("name") })
		if len(steps) == 0 || from >= len(steps[0].all) {
			return store.ErrNotFound
		}
		steps[0].Shown = steps[0].all[from:min(from+elementsOnAPage, len(steps[0].all))]
		s.Run = story.Run
		s.Step = steps[0]
		return readShownTickets(tx, story.Run, steps)
	})
	if err != nil {
		return err
	}
	pageFrom := func(first int) string {
		return page.RunPath(s.Run.ID) + "/step?" + string(page.QueryWith("name", s.Step.Name, "from", first))
	}
	if from > 0 {
		s.Previous = pageFrom(max(0, from-elementsOnAPage))
	}
	if from+elementsOnAPage < len(s.Step.all) {
		s.Next = pageFrom(from + elementsOnAPage)
	}
	return v.Show(http.StatusOK, "run_step", page.Sheet{Live: true, Every: 30, Title: RunTitle(v.Lang, s.Run), Body: &s})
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
	Run    store.Run
	Step   string // "" for the ticket that has started it
	Label  string // the step, with the index of the element
	IsUndo bool
	Result string // whole
}

// ReadTicketsRun returns nil for a ticket without a run.
func ReadTicketsRun(tx *store.Tx, ticket int64) (*TicketsRun, error) {
	run, err := tx.RunOfTicket(ticket)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	of := &TicketsRun{Run: run}
	if run.ID == ticket {
		return of, nil
	}
	story, err := tx.RunStory(run.ID)
	if err != nil {
		return nil, err
	}
	for _, t := range story.Steps {
		if t.TicketID == ticket {
			of.Step = t.Step
			of.Label = stepLabel(story.Definition, t.Ref)
			of.IsUndo = t.Undo
			of.Result = excerptUpTo(t.Result, wholeResultBytes).Text
		}
	}
	return of, nil
}
