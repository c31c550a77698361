package runview

import (
	"errors"
	"fmt"
	"slices"

	"comanda/handlers/acts/compensation"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
)

// waitForPerson continues "the run waits".
func (r Run) waitForPerson() (cause, advice string) {
	ref := workflow.Ref{Step: r.WaitsStep, Item: r.WaitsItem, Undo: r.WaitsUndo}
	step := r.name(ref)
	ticket := r.ticket(ref).ID
	cancel := r.cancelAdvice()
	orCancel := ""
	if cancel != "" {
		orCancel = ", or " + cancel
	}
	switch r.WaitsFor {
	case workflow.WaitsRestored:
		cause, advice = r.waitAfterRestore()
	case workflow.WaitsInDoubt:
		cause = fmt.Sprintf("it is not known whether %s has happened", step)
		advice = fmt.Sprintf("ask its service, then `comanda tickets resolve %d --happened --reason TEXT`, or the same with --not-happened", ticket)
		if slices.Contains(r.story.Offers, runs.RunContinue) {
			advice = fmt.Sprintf("`comanda runs continue %d` repeats it if its service still remembers the key; or else %s", r.ID, advice)
		}
	case workflow.WaitsStalled:
		cause = fmt.Sprintf("the outcome of %s is still open after an hour, and the run can't stop without it", step)
		advice = fmt.Sprintf("any polling goes on, and `comanda tickets show %d` has the responses. Once its service has a final outcome, "+
			"`comanda tickets resolve %[1]d --happened --reason TEXT` states it, or the same with --not-happened", ticket)
	case workflow.WaitsBlocked:
		cause = fmt.Sprintf("%s is pending, and %s", step, r.ticket(ref).Detail)
		advice = fmt.Sprintf("do that at the service, and the run goes on by itself. To leave the step done instead, "+
			"`comanda tickets resolve %d --not-happened --reason TEXT`, and then discard that ticket", ticket)
	case workflow.WaitsParked:
		cause = step + " has not happened, and is no longer tried"
		detail := r.ticket(ref).Detail
		if detail != "" {
			cause += " (" + detail + ")"
		}
		advice = r.retryOrDiscard(ref)
	case workflow.WaitsRefused:
		cause = step + " was rejected"
		advice = r.retryOrDiscard(ref)
		if r.OldDefinition {
			advice += ". Without a refresh, a retry sends the old payload"
		} else {
			advice += fmt.Sprintf(". If its payload is wrong, first fix the expression, restart comanda and run `comanda runs refresh %d`", r.ID)
		}
	case workflow.WaitsMissingResult:
		cause = step + " has happened, and its result is missing"
		advice = r.supplyCommand(ref)
		if r.ticket(ref).ChildID != 0 {
			advice += fmt.Sprintf(", with the child's results by step, as far as this run reads them. One was missing, or they exceed %d KiB: see `comanda runs show %d`",
				workflow.MaxResult>>10, r.ticket(ref).ChildID)
			break
		}
		advice += fmt.Sprintf("; `comanda tickets show %d` says how it was done, and a lookup gives a result only with lookup-result", ticket)
	case workflow.WaitsExpression:
		cause = fmt.Sprintf("an expression of %s has failed: %s", r.wholeName(ref), r.WaitsDetail)
		advice = fmt.Sprintf("fix it in the settings or in your Go program, restart, then `comanda runs refresh %d`%s", r.ID, orCancel)
		for _, name := range r.story.Replaceable {
			advice += fmt.Sprintf(". If the signal's data is wrong instead, replace it: %s", r.supplyCommand(workflow.Ref{Step: name}))
		}
		if AwaitsLimitValue(r.Run) {
			advice += ". An input can't be changed, so give the expression a default, as in .input.account // \"none\""
		}
	case workflow.WaitsMemory:
		cause = fmt.Sprintf("the expressions of %s, with the results that they read, need more memory than the process can spare", r.wholeName(ref))
		advice = fmt.Sprintf("restart comanda with more memory, or with expressions that need less and then `comanda runs refresh %d`%s", r.ID, orCancel)
	case workflow.WaitsCrashes:
		cause = fmt.Sprintf("planning %s crashes the process", r.wholeName(ref))
		advice = fmt.Sprintf("find the cause in the log, then `comanda runs continue %d` tries again, or `comanda runs refresh %[1]d` with changed expressions%s", r.ID, orCancel)
	case workflow.WaitsTreeLimit:
		cause = fmt.Sprintf("%s would give its tree more than %d descendants, which is the limit", r.wholeName(ref), workflow.MaxDescendants)
		advice = fmt.Sprintf("cancel the tree's topmost run, or restart comanda with a narrower each and then `comanda runs refresh %d`", r.ID)
	case workflow.WaitsNoEffect:
		if r.WaitsDetail == r.step(ref.Step).Workflow || r.WaitsDetail == r.Workflow {
			cause = fmt.Sprintf("%s needs the workflow %s, which is not set up", r.wholeName(ref), r.WaitsDetail)
			advice = "start comanda with that workflow" + orCancel
			break
		}
		cause = fmt.Sprintf("%s needs the effect %s, which is not set up", r.wholeName(ref), r.WaitsDetail)
		advice = fmt.Sprintf("start comanda with [effect.%s] or its Go function%s", r.WaitsDetail, orCancel)
	case workflow.WaitsKeyTaken:
		cause = "another ticket has the idempotency key of one of its steps"
		advice = cancel
	case workflow.WaitsIrreversible:
		cause = step + " is done and has no undo"
		if r.step(ref.Step).Workflow != "" {
			cause = "the child of " + step + " has done a step that can't be undone"
		}
		advice = fmt.Sprintf("`comanda runs continue %d` goes on with the rollback all the same; `comanda runs end %[1]d` ends the run as it stands, as failed", r.ID)
		if r.ParentID == 0 && r.FailedStep != "" && !r.Cancelled {
			advice += fmt.Sprintf(", and `comanda runs rerun %d` then does the rest", r.ID)
		}
	case workflow.WaitsLatePivot:
		cause = step + ", its pivot, has turned out done, so the rollback is stopped"
		advice = fmt.Sprintf("redo by hand what was withdrawn or undone, then `comanda runs continue %d` goes forward with the remaining steps; "+
			"`comanda runs end %[1]d` ends the run as it stands, as failed", r.ID)
		if !slices.Contains(r.story.Offers, runs.RunContinue) {
			advice = fmt.Sprintf("a rerun has taken over its remaining steps, so end it by `comanda runs end %d`, and see to the rerun", r.ID)
		}
	case workflow.WaitsDefinition:
		cause = "its workflow has changed since the rerun was confirmed, and no longer fits the steps that it has kept"
		advice = fmt.Sprintf("`comanda runs continue %d` goes on with the definition of that time%s", r.ID, orCancel)
	case workflow.WaitsLateSuccess:
		cause = "step " + ref.Step + " has turned out done in the run that it repeats, and would take effect twice"
		advice = fmt.Sprintf("`comanda runs show %d` has that run. Undo its step by hand, then `comanda runs continue %d`%s",
			r.KeptFrom, r.ID, orCancel)
	case workflow.WaitsLostRow:
		cause = step + " is done, but its row is missing in the application's table comanda_tx_results"
		outcome := "cancels the run, and does not undo that step"
		if ref.Undo {
			outcome = "lets the rollback end without that undo, which you then redo by hand"
		}
		advice = fmt.Sprintf("look for its work in the application's tables. If a restore has taken that back, "+
			"`comanda runs cancel %d --not-sent %s` %s. If the row was only pruned, or you have redone the work by hand, "+
			"`comanda runs continue %[1]d` takes it as done", r.ID, ref.Step, outcome)
		if r.blockingPivot != "" {
			advice = "say by `comanda tickets resolve` whether step " + r.blockingPivot + " has happened, and " + advice
		}
	case workflow.WaitsCatchUp:
		cause = fmt.Sprintf("a lost database may have had the signal of %s, and gone on", step)
		advice = "send the lost signals again, then `comanda restore --caught-up`"
	default:
		cause = string(r.WaitsFor)
	}
	return "for attention: " + cause, advice
}

// withAdviceToRepeat puts a retry first for a response that was not understood, since that gets the step's result too.
func (r Run) withAdviceToRepeat(tx *outbox.Tx, advice string) (string, error) {
	ticket := r.ticket(workflow.Ref{Step: r.WaitsStep, Item: r.WaitsItem, Undo: r.WaitsUndo})
	if r.WaitsFor != workflow.WaitsInDoubt || !ticket.isInReview {
		return advice, nil
	}
	offers, err := shop.Operator(tx).TicketOffers(ticket.ID)
	if errors.Is(err, outbox.ErrNotFound) { // another program has deleted it
		return advice, nil
	}
	if !slices.Contains(offers, outbox.ActRetry) {
		return advice, err
	}
	return fmt.Sprintf("`comanda tickets show %d` says why. If you fix the effect's settings and restart comanda, "+
		"`comanda tickets retry %[1]d` repeats the request under its key; or else %s", ticket.ID, advice), nil
}

// cancelAdvice is for a run that can't make the tickets of a step. It is "" where a cancellation would be refused.
func (r Run) cancelAdvice() string {
	if !slices.Contains(r.Offers, runs.RunCancel) {
		return ""
	}
	if r.WaitsUndo {
		return ""
	}
	if r.State == workflow.RollingBack || r.Cancelled {
		return fmt.Sprintf("check that the lost database has not sent step %s, then `comanda runs cancel %d --not-sent %[1]s`", r.WaitsStep, r.ID)
	}
	return fmt.Sprintf("`comanda runs cancel %d`", r.ID)
}

func (r Run) retryOrDiscard(ref workflow.Ref) string {
	t := r.ticket(ref)
	confirmation := ""
	if t.isInReview {
		confirmation = " --confirm 'send again'"
	}
	advice := fmt.Sprintf("`comanda tickets retry %d%s`, or `comanda tickets discard %[1]d --reason TEXT`", t.ID, confirmation)
	switch {
	case ref.Undo:
		advice += ", which leaves the rollback incomplete"
	case compensation.DiscardRollsBack(r.story):
		advice += ", which rolls the run back, as a cancellation does"
	}
	return advice
}
