package runview

import (
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/acts/compensation"
	"comanda/handlers/acts/ticketact"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Report is the result of an act, or its preview.
type Report struct {
	Text    string `json:"text"` // one sentence
	Preview bool   `json:"preview"`
	Runs    []One  `json:"runs"`    // those that the act is for
	Refused []One  `json:"refused"` // those whose state does not allow it

	// PastPivot has the runs that a cancellation by filter leaves out. They finish, and their chains end.
	PastPivot []One `json:"past_pivot,omitempty"`
	// LeftOut has the overtaken runs that a refresh by filter does not take. They wait for an operator, and have not passed their pivots.
	LeftOut []One `json:"left_out,omitempty"`
	// Skipped has the runs that continuing all restored runs leaves to their numbers, or to an act on a step in review.
	Skipped []One `json:"skipped,omitempty"`
	// Choices counts Runs by their open choices, in an act with Branched.
	Choices []ChoiceCount `json:"choices,omitempty"`

	Previewed string `json:"previewed,omitempty"` // of a preview: the mark that binds the act to these runs

	// Compensation is what a cancellation does to the steps. A preview has it, and so has an act on one run, which needs no preview.
	Compensation compensation.Summary `json:"compensation,omitzero"`
}

// HasEffect reports whether the act changes any run, or may.
func (r Report) HasEffect() bool { return len(r.Runs) > 0 || len(r.PastPivot) > 0 }

// EndsChains reports whether a run of PastPivot is to be the last of its chain.
func (r Report) EndsChains() bool {
	return slices.ContainsFunc(r.PastPivot, func(one One) bool { return one.endsChain })
}

// One is the result of an act for one run.
type One struct {
	ID       int64  `json:"id"`
	Key      string `json:"idempotency_key,omitempty"`
	Workflow string `json:"workflow,omitempty"`
	State    string `json:"state"`            // as it is now; NotStarted, or "unknown" if there is no such run
	Why      string `json:"reason,omitempty"` // of a refusal

	// Misfit is why a refresh leaves the run with its old definition, or nil.
	Misfit *workflow.Misfit `json:"misfit,omitempty"`
	// SentAtOnce names the steps that a refresh lets go out now.
	SentAtOnce []string `json:"sent_at_once,omitempty"`

	// OvertakenRun is the topmost run that a refresh may let go on or leaves out, if its aggregate has a later run of the same workflow.
	OvertakenRun int64 `json:"overtaken_run,omitempty"`

	waitedFor   workflow.WaitCause // before the act
	startedAt   int64
	isCurrent   bool // a refresh would change nothing
	isPastPivot bool // see Report.PastPivot
	endsChain   bool // with isPastPivot
	isLeftOut   bool // see Report.LeftOut
	isSkipped   bool // see Report.Skipped
	isHeldBack  bool // it is refused because of unread rows

	mayHaveBranched bool
	choice          *workflow.Choice
}

func oneOf(r runs.Run) One {
	return One{ID: r.ID, Key: outbox.Shortened(r.Key), Workflow: r.Workflow, State: string(r.State), waitedFor: r.WaitsFor, startedAt: r.StartedAt,
		mayHaveBranched: r.MayHaveBranched, choice: r.OpenChoice}
}

func (a Action) report(all []One, compensated compensation.Summary, isPreview bool) Report {
	r := Report{Preview: isPreview, Runs: []One{}, Refused: []One{}, Compensation: compensated}
	for _, one := range all {
		switch {
		case one.isPastPivot:
			r.PastPivot = append(r.PastPivot, one)
		case one.isSkipped:
			r.Skipped = append(r.Skipped, one)
		case one.isLeftOut:
			r.LeftOut = append(r.LeftOut, one)
		case one.Why == "":
			r.Runs = append(r.Runs, one)
		case one.isCurrent && a.Filter.IsSet(): // nobody has named it, and so a repeated act succeeds
		default:
			r.Refused = append(r.Refused, one)
		}
	}
	if a.Branched {
		r.Choices = countChoices(r.Runs)
	}
	r.Text = a.says(r)
	for _, clause := range compensated.Clauses() {
		r.Text += "; " + clause
	}
	if n, names := r.SentAtOnce(); n == 1 {
		r.Text += "; 1 step goes out at once: " + names
	} else if n > 1 {
		r.Text += fmt.Sprintf("; %d steps go out at once: %s", n, names)
	}
	if len(r.PastPivot) > 0 {
		r.Text += "; " + countRuns(len(r.PastPivot)) + " left out, since a run past its pivot finishes with its children, and only its chain ends"
	}
	if len(r.Refused) > 0 {
		r.Text += "; " + countRuns(len(r.Refused)) + " left alone"
	}
	if len(r.Skipped) > 0 {
		r.Text += "; " + countRuns(len(r.Skipped)) + " skipped, since each needs a decision of its own"
	}
	if len(r.LeftOut) > 0 {
		r.Text += "; " + ticketact.LeftOutText(r.LeftOutRuns())
	}
	if r.OvertakenRuns() != "" {
		r.Text += "; " + ticketact.OvertakenWarning + r.OvertakenRuns()
	}
	return r
}

// SentAtOnce counts those of One.SentAtOnce, and lists their names.
func (r Report) SentAtOnce() (n int, names string) {
	var all []string
	for _, one := range r.Runs {
		all = append(all, one.SentAtOnce...)
	}
	return len(all), strings.Join(slices.Compact(slices.Sorted(slices.Values(all))), ", ")
}

// WouldStop reports whether a refresh has left the run alone only for an expression's error, which a person may accept.
func (one One) WouldStop() bool { return one.Misfit != nil && one.Misfit.Code == workflow.MisfitStop }

// OvertakenRuns lists each One.OvertakenRun. It is "" without any.
func (r Report) OvertakenRuns() string {
	var ids []int64
	for _, one := range r.Runs {
		ids = append(ids, one.OvertakenRun)
	}
	return ticketact.ListRuns(ids)
}

func (a Action) says(r Report) string {
	n := len(r.Runs)
	switch {
	case n == 0 && len(r.PastPivot) > 0:
		return "this cancels no run"
	case n == 0 && len(r.Skipped) > 0:
		return "this continues no run"
	case n == 0 && len(r.LeftOut) > 0:
		return "this refreshes no run"
	case n == 0 && a.Do == runs.RunDismiss && len(r.Refused) == 0:
		return "this does nothing: no run that matches has ended with steps that need attention"
	case n == 0 && a.Branched && len(r.Refused) == 0:
		return "this does nothing: no run that matches may have taken another branch"
	case n == 0 && a.Restored && len(r.Refused) == 0:
		return "this does nothing: no run waits after a restore or a failover"
	case n == 0 && a.Filter.IsSet() && len(r.Refused) == 0:
		return "this does nothing: no unfinished run matches and needs it"
	case n == 0:
		return "this does nothing"
	case a.NotSent != "" && r.Runs[0].waitedFor == workflow.WaitsLostRow:
		return "this cancels the run, on your word that a restore has taken back the missing work of step " + a.NotSent
	case a.NotSent != "":
		return "this goes on with the rollback, on your word that step " + a.NotSent + " was not sent"
	case a.Do == runs.RunCancel && r.Compensation.Names(compensation.PivotOpen) != "":
		return "this cancels " + countRuns(n) + ", but a run at a pivot in doubt awaits its outcome, and goes on if that pivot has happened"
	case a.Do == runs.RunCancel && r.Compensation.Names(compensation.StaysIfDone) != "":
		return "this cancels " + countRuns(n) + ": unsent steps are withdrawn, but a step in flight or in doubt may still happen"
	case a.Do == runs.RunCancel:
		return "this cancels " + countRuns(n) + ": unsent steps are withdrawn"
	case a.Branched:
		return "this continues " + countRuns(n) + ", and each decides its choice anew: one that went another way in the lost database, or had other step names there, " +
			"sends its new steps in addition, so ask the services, and cancel such a run first"
	case a.Do == runs.RunContinue:
		return continuesText(r.Runs)
	case a.Do == runs.RunEnd:
		return "this ends " + countRuns(n) + " as failed: done steps stay done, and nothing more is undone"
	case a.Do == runs.RunDismiss:
		return "this dismisses " + countRuns(n) + ", and sends nothing"
	case a.Do == runs.RunSignal:
		return "this sends the signal " + a.Signal
	case a.Do == runs.RunRefresh:
		return "this gives " + countRuns(n) + " today's definition; a rejected step or undo that only gets a new payload then needs `comanda tickets retry`"
	}
	return "this stores the result of step " + a.Step
}

// continuesText has a clause for each cause, since that decides in which direction a run goes on.
func continuesText(runs []One) string {
	counts := map[workflow.WaitCause]int{}
	for _, one := range runs {
		counts[one.waitedFor]++
	}
	var clauses []string
	add := func(cause workflow.WaitCause, format string) {
		if counts[cause] > 0 {
			clauses = append(clauses, fmt.Sprintf(format, countRuns(counts[cause])))
		}
	}
	add(workflow.WaitsRestored, "this continues %s; unfinished steps count as perhaps sent")
	add("", "this continues the whole tree of %s; unfinished steps count as perhaps sent")
	add(workflow.WaitsChild, "this repeats the steps in doubt below %s under their keys, if their services still remember those")
	add(workflow.WaitsChildFailed, "this lets %s count a child as not happened; what that child has left done is not undone")
	add(workflow.WaitsInDoubt, "this repeats the steps in doubt of %s under their keys, if their services still remember those")
	add(workflow.WaitsIrreversible, "this continues the rollback of %s, although a step that can't be undone stays done")
	add(workflow.WaitsLatePivot, "this takes %s forward with the remaining steps; steps that were withdrawn or undone are not sent again")
	add(workflow.WaitsMemory, "this plans %s again, with the memory that the process has now")
	add(workflow.WaitsLostRow, "this continues %s, and takes the step that lacks its row as done, so a rollback would undo it")
	add(workflow.WaitsDefinition, "this continues %s with the definition under which the rerun was confirmed")
	add(workflow.WaitsLateSuccess, "this continues %s, although a step then takes effect TWICE")
	add(workflow.WaitsCrashes, "this plans %s again, which may crash the process again")
	return strings.Join(clauses, "; ")
}

func countRuns(n int) string {
	if n == 1 {
		return "1 run"
	}
	return fmt.Sprintf("%d runs", n)
}
