package runs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// timelineView has a run's steps on one time axis.
type timelineView struct {
	Middle, End string // the axis's labels, counted from the run's start
	Rows        []timelineRow
}

// timelineRow unfolds to the step's card.
type timelineRow struct {
	Step  stepView
	Lanes []lane // the step's, and that of its undo if there is one
}

// lane has a bar for the whole time of a step, and those of its attempts above it. What shows of the first is a wait.
type lane struct {
	Name     string
	IsUndo   bool
	State    stateView
	Bars     []timeBar
	Duration string
}

type timeBar struct {
	X, Width    string // in percent of the axis
	Tone, Title string
}

// interval is in Unix milliseconds.
type interval struct{ from, to int64 }

func (i interval) length() time.Duration {
	return time.Duration(max(0, i.to-i.from)) * time.Millisecond
}

// timeline lays the steps out, each after those that it depends on.
type timeline struct {
	lang  *page.Language
	axis  interval
	spans []runs.StepSpan
	ends  map[string]int64 // of the steps so far
	now   int64            // or the run's end; it may lie beyond the axis
}

func newTimelineView(v *page.Visit, run runs.Run, steps []StepOfRun, spans []runs.StepSpan, now int64) timelineView {
	t := timeline{lang: v.Lang, axis: interval{run.StartedAt, now}, spans: spans, ends: map[string]int64{}}
	if run.EndedAt != nil {
		t.axis.to = *run.EndedAt
	}
	t.now = t.axis.to
	if run.WaitsFor != "" { // a night of waiting for a person would squeeze all that has happened
		t.axis.to = lastActivity(run, steps, spans)
	}
	view := timelineView{Middle: v.Lang.Duration(t.axis.length() / 2), End: v.Lang.Duration(t.axis.length())}
	for _, step := range steps {
		view.Rows = append(view.Rows, timelineRow{Step: newStepView(v, step), Lanes: t.lanesOf(run, step)})
	}
	return view
}

func lastActivity(run runs.Run, steps []StepOfRun, spans []runs.StepSpan) int64 {
	last := run.StartedAt
	for _, span := range spans {
		last = max(last, span.From, span.To)
	}
	for _, ticket := range shownTickets(steps) {
		for _, a := range ticket.Tries {
			last = max(last, *cmp.Or(a.EndedAt, &a.BegunAt))
		}
	}
	return last
}

func (t timeline) lanesOf(run runs.Run, step StepOfRun) []lane {
	span, hasBegun := t.spanOfStep(step)
	t.ends[step.Name] = span.to
	state, undoState := step.statesApart(run)
	lanes := []lane{{Name: step.Name, State: newStateView(t.lang, state)}}
	if hasBegun {
		t.draw(&lanes[0], step, span)
	}
	if undoState == "" {
		return lanes
	}
	undo := lane{Name: step.Name, IsUndo: true, State: newStateView(t.lang, undoState)}
	span, hasBegun = t.spanOfTickets(step, true)
	if hasBegun {
		t.draw(&undo, step, span)
	}
	return append(lanes, undo)
}

// statesApart tells how a step stands without its undos, and how those stand. The second is "" without any.
func (s StepOfRun) statesApart(run runs.Run) (ofStep, ofUndo stepState) {
	var forward, undos []stepElement
	for _, e := range s.all {
		forward = append(forward, stepElement{State: stepElement{Do: e.Do}.stateIn(run)})
		if e.Undo != nil {
			undos = append(undos, e)
		}
	}
	if s.State == stepUndoStuck { // it may not have a ticket yet
		undos = append(undos, stepElement{State: stepUndoStuck})
	}
	if len(undos) == 0 || len(forward) == 0 {
		return s.State, ""
	}
	return slices.MinFunc(forward, byUrgency).State, slices.MinFunc(undos, byUrgency).State
}

// spanOfTickets lets an unfinished child last until now, since its work is not on this run's axis.
func (t timeline) spanOfTickets(step StepOfRun, isUndo bool) (_ interval, found bool) {
	openUntil := t.axis.to
	if step.Workflow != "" && !isUndo {
		openUntil = t.now
	}
	for _, span := range t.spans {
		if span.Step == step.Name && span.IsUndo == isUndo {
			return interval{span.From, cmp.Or(span.To, openUntil)}, true
		}
	}
	return interval{}, false
}

// spanOfStep lets the wait for a signal begin when the steps before it have ended, since no row has that time.
func (t timeline) spanOfStep(step StepOfRun) (_ interval, hasBegun bool) {
	ready := t.axis.from
	for _, name := range step.After {
		ready = max(ready, t.ends[name])
	}
	span, hasTickets := t.spanOfTickets(step, false)
	switch {
	case step.State == stepWaiting:
		return interval{ready, t.now}, true
	case step.State == stepTimedOut, step.State == stepWaited:
		timeout, _ := runview.ReadAge(step.Timeout) // the definition was validated
		return interval{ready, min(t.axis.to, ready+timeout.Milliseconds())}, true
	case !hasTickets:
		return interval{ready, ready}, false
	case step.Signal != "":
		return interval{ready, max(ready, span.to)}, true
	}
	return span, true
}

// mostAttemptBars are drawn for one ticket. They are its latest.
const mostAttemptBars = 20

func (t timeline) draw(into *lane, step StepOfRun, span interval) {
	into.Duration = t.lang.Duration(span.length())
	into.Bars = []timeBar{t.bar(span, "idle", into.Duration)}
	if step.Workflow != "" && !into.IsUndo { // its attempt has only started the child
		return
	}
	for _, ticket := range shownTickets([]StepOfRun{step}) {
		if ticket.Undo != into.IsUndo {
			continue
		}
		for _, a := range ticket.Tries[max(0, len(ticket.Tries)-mostAttemptBars):] {
			into.Bars = append(into.Bars, t.attemptBar(a))
		}
	}
}

func (t timeline) attemptBar(a outbox.Attempt) timeBar {
	if a.EndedAt == nil || a.Outcome == nil {
		return t.bar(interval{a.BegunAt, t.axis.to}, "info", t.lang.Say("run.step.in_flight"))
	}
	span := interval{a.BegunAt, *a.EndedAt}
	title := t.lang.SayOr("outcome."+*a.Outcome, *a.Outcome) + ", " + t.lang.Duration(span.length())
	if a.HTTPStatus != 0 {
		title += fmt.Sprint(", HTTP ", a.HTTPStatus)
	}
	if slices.Contains([]string{"done", "pending", "found", "confirmed"}, *a.Outcome) {
		return t.bar(span, "good", title)
	}
	return t.bar(span, "bad", title)
}

// bar stays visible however short its span is, and on the axis whatever the clock has done.
func (t timeline) bar(span interval, tone, title string) timeBar {
	const leastWidth = 0.8
	percent := func(at int64) float64 { return 100 * float64(at-t.axis.from) / float64(max(1, t.axis.to-t.axis.from)) }
	x := min(max(percent(span.from), 0), 100-leastWidth)
	width := max(min(percent(span.to), 100)-x, leastWidth)
	return timeBar{X: fmt.Sprintf("%.1f%%", x), Width: fmt.Sprintf("%.1f%%", width), Tone: tone, Title: title}
}
