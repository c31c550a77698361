package runs

import (
	"fmt"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// The acts of a person on a run.
const (
	RunCancel   = "cancel"   // withdraw its unsent steps, and roll it back. Past a pivot it is RunEnd
	RunContinue = "continue" // after a restore, a lost row, a rollback's question, a failed child, or a plan that has failed
	RunEnd      = "end"      // after a rollback's question, a failed child or a departure: compensate nothing more, and end it as failed
	RunRefresh  = "refresh"  // take today's definition
	RunSupply   = "supply"   // a result that is missing, that of a failed child, or new data for a signal
	RunSignal   = "signal"   // to a step that waits for it, or will
	RunDismiss  = "dismiss"  // an ended run whose steps stay done, so that it no longer needs a person
)

// RunAction is a person's act on one run.
type RunAction struct {
	Do  string // RunCancel or one of its fellows
	Who string

	// InBulk says that the act takes several runs, so the person may not know which steps of this one are done.
	InBulk bool
	// ByFilter makes RunCancel leave out a run past its pivot. That run is returned with IsSpared.
	ByFilter bool
	// ByWorkflow says that the filter names the run's workflow, so an ancestor's pivot does not spare it.
	ByWorkflow bool

	// Of RunCancel, for a rollback that waits since it can't make the tickets of a step which a lost database may have sent:
	// the name of that step, by which the operator confirms that it was not sent. Likewise for a step that has lost its row.
	NotSent string

	// Of RunCancel: what Tx.DoneSteps has returned for the person's preview. The act is refused if more is done by now. With nil,
	// the person has seen nothing, so the run asks and alerts as after a cancellation by a ticket.
	DoneSteps []string
	// Of RunCancel for several runs: the time of its preview in Unix milliseconds, or 0. The rollback asks about no step that was
	// done by then. A later one counts as done after the cancellation.
	PreviewedAt int64

	// Of RunRefresh. It may be nil. After its Forecast, a run that today's expressions would stop is refused, unless DespiteError.
	Checks       *RefreshChecks
	DespiteError bool

	// Of RunSupply.
	Step   string
	Item   int
	Result string // JSON

	// Of RunSignal, whose data is Result.
	Signal string
	Key    string // by which the operator has named the run, or "". The first key of a chain has the signal kept for its next run
}

// RunConflict is the reason why an act on a run is refused.
type RunConflict struct {
	Run   int64
	State workflow.State
	Code  string // a key of runRefusals, for translations

	RerunKey string           // of the rerun that stands in the way, or ""
	Misfit   *workflow.Misfit // with DoesNotFit
	Step     string           // that has used the data which a supply would change, or ""
}

// The codes that callers tell apart.
const (
	MoreDone   = "more_done" // refuses an outdated RunAction.DoneSteps
	Unchanged  = "unchanged" // a refresh has nothing to do
	DoesNotFit = "misfit"    // a refresh leaves the run as it is
)

var runRefusals = map[string]string{
	"ended":          "has ended",
	"no_alert":       "has nothing to dismiss: it is dismissed already, or has not ended with steps that need attention",
	"rolling_back":   "is being rolled back already",
	"ending":         "is ending already",
	"pivot_open":     "can't be cancelled while its pivot is in flight or in doubt, since that step can't be undone: wait for its outcome, or ask its service and use `comanda tickets resolve`",
	MoreDone:         "has done more steps than the preview showed, so it was not cancelled: look at it again with `comanda runs show`",
	"asks":           "waits for your decision about a step that can't be undone: continue the run, or end it",
	"not_asking":     "waits for no decision about a step that can't be undone: to stop a run, cancel it",
	"maybe_sent":     "is being rolled back already, and waits for a step that a lost database may have sent: if it was not, name it as not sent",
	"other_step":     "is in no rollback that waits to hear whether this step was sent, and has not lost that step's row: `comanda runs show` names the step",
	"lost_row":       "has a done step without its row in comanda_tx_results: continue it if that was pruned, or name the step as not sent",
	"not_held":       "does not wait after a restore or a failover, nor for a decision about its rollback, so there is nothing to continue",
	Unchanged:        "has today's definition already: fix the workflow in the settings, and start comanda with them",
	DoesNotFit:       "keeps its old definition",
	"not_missing":    "has no such step that is done and lacks its result, and no such signal whose data has failed an expression",
	"data_used":      "has already used a part of this signal's data that yours would change, so keep that part as it is",
	"unknown_signal": "has no step that waits for a signal with this name",
	"second_signal":  "has this signal already",
	"compensated":    "is a rerun, and an earlier run has undone a signal with the same data",
	repeated:         "has taken a signal with the same data already, or another run of its chain has",
	hasKeptRerun:     "can't go forward, since a rerun that keeps what is done has taken over its remaining steps: end the run",
	rerunIsPending:   "has a rerun that is about to start and keeps its steps: undo nothing by hand, or first discard the rerun's ticket",
	"late_signal":    "does not wait for this signal any more",
}

func (c *RunConflict) Error() string {
	text := fmt.Sprintf("run %d %s", c.Run, runRefusals[c.Code])
	if c.Misfit != nil {
		text += ": " + c.Misfit.String()
	}
	if c.Step != "" {
		text += " (see the step " + c.Step + ")"
	}
	if c.RerunKey != "" {
		text += fmt.Sprintf(" (the rerun has the key %q)", c.RerunKey)
	}
	return text
}

// conflict returns the error for a key of runRefusals.
func (tx *Tx) conflict(r Run, refusal string) error {
	c := &RunConflict{Run: r.ID, State: r.State, Code: refusal}
	if refusal == hasKeptRerun || refusal == rerunIsPending {
		rerun, err := tx.keptRerunOf(r)
		if err != nil {
			return err
		}
		c.RerunKey = rerun.key
	}
	return c
}

// ActOnRun carries out a person's act, and returns the run as it stands then. The error is a *RunConflict if its state does
// not allow that, ErrRefused for a result that can't be one, or ErrNotFound.
func (tx *Tx) ActOnRun(id int64, a RunAction) (Run, error) {
	r, err := tx.Run(id)
	if err != nil {
		return r, err
	}
	if a.DoneSteps != nil && r.NextID != 0 {
		return r, tx.conflict(r, MoreDone)
	}
	if a.Do == RunCancel && r.NextID != 0 { // a quick chain would outrun its operator
		r, err = tx.RunByKey(r.chainKey())
		if err != nil {
			return r, err
		}
		id = r.ID
	}
	if a.Do == RunCancel && a.ByFilter {
		r.IsSpared, err = tx.isSpared(r, a)
		if err != nil {
			return r, err
		}
		if r.IsSpared {
			r.EndsChain, err = tx.endChain(r, a.Who)
			return r, err
		}
	}
	refusal, err := tx.refusalOf(r, a)
	if err != nil {
		return r, err
	}
	if refusal != "" {
		return r, tx.conflict(r, refusal)
	}
	mark := tx.markSeen
	if a.InBulk {
		mark = tx.markInBulk
	}
	if err := mark(r, a); err != nil {
		return r, err
	}

	var code outbox.ActionCode
	detail := a.Step
	switch a.Do {
	case RunCancel:
		code = outbox.LogRunCancelled
		if a.NotSent != "" {
			detail = "not sent: " + a.NotSent
		}
		err = tx.cancel(r, a)
	case RunContinue:
		code = outbox.LogRunContinued
		err = tx.resume(r)
	case RunEnd:
		code = outbox.LogRunEnded
		err = tx.stop(r, sqlEnd, stopCause{isOperator: true})
	case RunDismiss:
		code = outbox.LogRunDismissed
		err = tx.dismiss(id)
	case RunRefresh:
		code = outbox.LogRunRefreshed
		err = tx.refreshIfItFits(r, a)
	case RunSupply:
		code = outbox.LogRunSupplied
		err = tx.supply(r, a)
	case RunSignal:
		code = outbox.LogRunSignalled
		detail = a.Signal
		err = tx.signal(r, a)
	default:
		err = fmt.Errorf("there is no act %q on a run", a.Do)
	}
	if err != nil {
		return r, err
	}
	if err := tx.closeDifferences(r, a.Do); err != nil {
		return r, err
	}
	if err := outbox.LogAs(tx.outbox, a.Who, code, fmt.Sprint("run ", id), detail); err != nil {
		return r, err
	}
	outbox.MadeDue(tx.outbox)
	return tx.Run(id)
}

// refusalOf returns a key of runRefusals, or "".
func (tx *Tx) refusalOf(r Run, a RunAction) (string, error) {
	switch {
	case a.Do == RunDismiss && r.WaitsFor != workflow.WaitsUncompensated:
		return "no_alert", nil
	case a.Do == RunDismiss:
		return tx.refusalOfDismissal(r)
	case r.State.Ended():
		return "ended", nil
	case a.Do == RunCancel:
		return tx.refusalOfConfirmation(r, a)
	case a.Do == RunContinue && r.WaitsFor == workflow.WaitsLatePivot:
		return tx.refusalOfGoingForward(r)
	case a.Do == RunContinue && !r.mayContinue():
		return tx.refusalOfRepeat(r)
	case a.Do == RunEnd && !r.awaitsDecision() && r.WaitsFor != workflow.WaitsChildFailed:
		return tx.refusalOfEnd(r)
	case a.Do == RunSupply:
		return tx.refusalOfSupply(r, a)
	case a.Do == RunSignal:
		return tx.refusalOfNewSignal(r, a)
	}
	return "", nil
}

func (r Run) mayContinue() bool {
	mayPlanAgain := r.WaitsFor == workflow.WaitsCrashes || r.WaitsFor == workflow.WaitsMemory
	asks := r.awaitsDecision() || r.waitsAsRerun() || r.WaitsFor == workflow.WaitsChildFailed || r.WaitsFor == workflow.WaitsLostRow
	return r.held || asks || mayPlanAgain
}

const (
	// The next plan finds out whether it still needs a person.
	replan = `due = 1, version = version + 1, waits_for = CASE WHEN held = 1 OR ` + asksAboutRow + ` THEN waits_for ELSE '' END`

	sqlReplan = `UPDATE runs SET ` + replan + ` WHERE id = $1`
)

// awaitsDecision reports whether a step that can't be undone has stopped the run's rollback.
func (r Run) awaitsDecision() bool {
	return r.WaitsFor == workflow.WaitsIrreversible || r.WaitsFor == workflow.WaitsLatePivot
}

const (
	sqlContinue  = goOn + ` WHERE id = $1`
	sqlGoForward = goOn + `, cancelled = 0, called_off = 0, stalled = 0, state = 'running' WHERE id = $1`
)

func (tx *Tx) resume(r Run) (err error) {
	switch {
	case r.WaitsFor == workflow.WaitsLostRow: // a hold after a restore is another question, and stays
		return tx.takeStepAsDone(r)
	case r.held, r.WaitsFor == workflow.WaitsInDoubt, r.WaitsFor == workflow.WaitsChild:
		err = tx.continueAfterRestore(r)
	case r.waitsAsRerun():
		err = tx.continueRerun(r)
	case r.WaitsFor == workflow.WaitsLatePivot:
		return tx.goOn(r, sqlGoForward)
	case r.WaitsFor == workflow.WaitsIrreversible:
		err = tx.acceptIrreversible(r)
	case r.WaitsFor == workflow.WaitsChildFailed:
		err = tx.decideOnChild(r.ID, workflow.Ref{Step: r.WaitsStep, Item: r.WaitsItem}, workflow.Discarded)
	}
	if err != nil {
		return err
	}
	return tx.goOn(r, sqlContinue)
}

const sqlAcknowledge = `UPDATE run_steps AS s SET acknowledged = 1 WHERE run_id` + inList + ` AND undo = 0
	AND (child IN ('left_steps', 'failed') OR ` + isDoneStep + `)`

func (tx *Tx) acceptIrreversible(r Run) error {
	if err := tx.sql.Do(sqlAcknowledge, db.IDList([]int64{r.ID})); err != nil {
		return err
	}
	isOfAnotherRun := strings.Contains(r.WaitsStep, "/")
	if !isOfAnotherRun {
		return nil
	}
	return tx.acceptBeside(r.ID)
}

// goOn runs an act's statement, and lets the steps that the run has held back meet the gate again.
func (tx *Tx) goOn(r Run, statement string) error {
	if err := tx.sql.Do(statement, r.ID); err != nil {
		return err
	}
	if !r.held && !r.awaitsDecision() {
		return nil
	}
	return tx.releaseSteps([]int64{r.ID})
}
