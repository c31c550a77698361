package runview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/acts/compensation"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// explain says in one sentence what a run waits for or how it has ended, and names the command that helps, if one does.
func (r Run) explain(tx *outbox.Tx) (summary, advice string, err error) {
	if r.WaitsFor == workflow.WaitsUncompensated {
		advice = fmt.Sprintf("finish or undo its work by hand, then `comanda runs dismiss %d`", r.ID)
		if !slices.Contains(r.story.Offers, runs.RunDismiss) {
			advice = "undo nothing by hand, since a rerun that keeps what is done is about to start"
		}
		return r.ending() + r.whyUncompensated() + r.notes(), advice, nil
	}
	if r.State.Ended() {
		return r.ending() + r.notes(), "", nil
	}
	var cause string
	switch {
	case r.BlockedBy != nil:
		cause, advice = r.waitForOtherRun(*r.BlockedBy)
	case r.WaitsFor != "":
		cause, advice = r.waitForPerson()
		advice, err = r.withAdviceToRepeat(tx, advice)
	case r.Queued && r.IsLimited:
		cause = r.limitQueue()
	default:
		cause, advice, err = r.waitForRelay(tx)
	}
	if err != nil {
		return "", "", err
	}
	cause += r.notes()
	if compensation.IsEnding(r.Run) {
		return "the run is ending without a rollback, and waits " + cause, advice, err
	}
	if AwaitsDecision(r.Run) {
		return fmt.Sprintf("the run began to roll back%s, and waits %s", r.whyRolledBack(), cause), advice, err
	}
	if r.State == workflow.RollingBack {
		return fmt.Sprintf("the run is rolling back%s, and waits %s", r.whyRolledBack(), cause), advice, err
	}
	note, err := cancellationNote(tx, r.Run)
	return "the run waits " + cause + note, advice, err
}

func (r Run) limitQueue() string {
	if r.LimitValue == "" {
		return "in the queue of max-runs"
	}
	return fmt.Sprintf("in the queue of max-runs for %q", r.LimitValue)
}

func cancellationNote(tx *outbox.Tx, r runs.Run) (string, error) {
	awaits, err := runs.In(tx).CancellationAwaits(r)
	if !awaits {
		return "", err
	}
	return "; its cancellation is committed, so no new step begins unless it has reached its pivot", err
}

func (r Run) whyUncompensated() string {
	t := r.ticket(workflow.Ref{Step: r.WaitsStep, Item: r.WaitsItem})
	var why string
	switch {
	case t.ChildID != 0 && !HasHappened(t.Status):
		why = fmt.Sprintf("its child, run %d, has failed halfway", t.ChildID)
	case r.step(r.WaitsStep).Pivot:
		why = "its pivot " + r.WaitsStep + " is done"
	default:
		why = "step " + r.WaitsStep + " has happened in spite of the cancellation"
	}
	return "; it needs attention, because " + why + "; these steps stay done: " + strings.Join(r.StaysDone, ", ")
}

// MisfitAdvice tells an operator what to do with a run that a refresh leaves as it is.
const MisfitAdvice = "Let such a run finish, cancel it, or deploy without the change that does not fit"

// notes are the last clauses of the summary.
func (r Run) notes() (text string) {
	if r.RerunAs != "" {
		text += "; it was rerun under the key " + outbox.Shortened(r.RerunAs) + ", and its signals and cancellations go there"
	}
	if r.KeptFrom != 0 {
		text += fmt.Sprintf("; it is a rerun of run %d, and keeps any step that stayed done there", r.KeptFrom)
	}
	if r.OldDefinition && r.Misfit != nil {
		text += "; it has an old definition, and a refresh would leave it so: " + r.Misfit.String() + ". " + MisfitAdvice
	} else if r.OldDefinition {
		text += fmt.Sprintf("; it has an old definition, and `comanda runs refresh %d` gives it today's", r.ID)
	}
	if r.undoneSteps != "" {
		text += "; undone already: " + r.undoneSteps
	}
	if len(r.story.DeadSignals) > 0 {
		text += fmt.Sprintf("; ticket %d is a signal that no step takes, and needs attention", r.story.DeadSignals[0])
	}
	if DeadlineEndsWait(r.story) {
		text += "; its deadline still applies, and rolls it back at " + instant(r.DeadlineAt)
	}
	if TimersAreHeld(r.story) {
		text += "; no timeout or deadline fires before `comanda restore --caught-up`"
	}
	if r.blockingPivot != "" {
		text += fmt.Sprintf("; it can't be cancelled until the outcome of its pivot %s is known", r.blockingPivot)
	}
	return text
}

func (r Run) ending() string {
	switch r.State {
	case workflow.Cancelled:
		if r.CancelledBy == "exclusive" {
			return "the run was dropped before it began, in favour of another run for its aggregate"
		}
	case workflow.Completed:
		if r.NextID != 0 {
			return fmt.Sprintf("the run has completed, and run %d has followed it", r.NextID)
		}
		return "the run has completed"
	case workflow.Failed:
		if r.CancelledBy != "" {
			return "nothing is undone, since a lost database may have rolled the run back, or completed it and sent the undo of its parent's step"
		}
		if r.Cancelled {
			return "the run has failed, since a person has ended it as it stood"
		}
		return "the run has failed, since " + r.failure("was discarded")
	}
	text := "the run was rolled back" + r.whyRolledBack()
	if r.Incomplete {
		text += "; the rollback is incomplete, since a person has discarded an undo"
	}
	return text
}

func (r Run) whyRolledBack() string {
	if r.CancelledWithOrder {
		return " since its order has ended"
	}
	switch r.CancelledBy {
	case "deadline":
		return " since its deadline has passed"
	case "parent":
		return " since its parent has cancelled it"
	case "exclusive":
		return " since it was dropped"
	case "ticket":
		return " since a ticket has cancelled it"
	case "restore":
		return " since comanda_tx_results shows that a lost database had begun its rollback"
	}
	if r.Cancelled {
		return " since a person has cancelled it"
	}
	if r.FailedStep == "" {
		return ""
	}
	return " since " + r.failure("has failed")
}

func (r Run) failure(otherwise string) string {
	how := map[string]string{"timeout": "has timed out", "fail_when": "has a result for which its fail-when is true", "": otherwise}
	return "step " + r.FailedStep + " " + how[r.story.FailureKind()]
}

// waitForOtherRun continues "the run waits".
func (r Run) waitForOtherRun(other runs.Run) (cause, advice string) {
	name := fmt.Sprintf("run %d of %s", other.ID, other.Workflow)
	show := fmt.Sprintf("`comanda runs show %d`", other.ID)
	ref := workflow.Ref{Step: r.WaitsStep, Item: r.WaitsItem}
	switch {
	case r.WaitsFor == workflow.WaitsChild:
		return fmt.Sprintf("for %s, where %s needs attention (%s)", r.name(ref), name, cmp.Or(string(other.WaitsFor), "answered just now")), show
	case r.WaitsFor == workflow.WaitsChildFailed:
		cause = fmt.Sprintf("for attention: %s is %s, which has ended as %s", r.name(ref), name, other.State)
		advice = fmt.Sprintf("%s says what it has left done. To do the rest, `comanda runs end %d` and then `comanda runs rerun %[2]d`. "+
			"Or finish it by hand, then %s counts it as done. `comanda runs continue %[2]d` counts the step as not happened, "+
			"and the child's work stays done", show, r.ID, r.supplyCommand(ref))
		return cause, advice
	case other.Workflow == r.Workflow && r.IsLimited:
		return r.limitQueue() + ", and " + name + " has one of its places", show
	case other.Workflow == r.Workflow:
		return fmt.Sprintf("in the queue behind %s, which holds its aggregate", name), show
	}
	return fmt.Sprintf("with its ancestor, %s, which needs attention after a restore or a failover", name), show
}

func (r Run) supplyCommand(ref workflow.Ref) string {
	item := ""
	if r.step(ref.Step).Each {
		item = fmt.Sprintf(" --item %d", ref.Item)
	}
	return fmt.Sprintf("`comanda runs supply %d %s%s --result JSON`", r.ID, ref.Step, item)
}

// waitForRelay continues "the run waits" for a run that needs no person. It tells of the first open ticket.
func (r Run) waitForRelay(tx *outbox.Tx) (cause, advice string, err error) {
	open := r.openTickets()
	waiting := slices.IndexFunc(r.Steps, func(s Step) bool { return AwaitsSignal(r.story, s.Name) })
	if waiting >= 0 {
		cause, advice = r.waitForSignal(r.Steps[waiting])
		if len(open) > 0 {
			cause += ", and for " + r.name(open[0])
		}
		return cause, advice, nil
	}
	if len(open) == 0 {
		return waitForPlan(tx, r.Workflow)
	}
	child := r.ticket(open[0]).ChildID
	if child != 0 {
		return fmt.Sprintf("for %s, which is run %d", r.name(open[0]), child), fmt.Sprintf("`comanda runs show %d`", child), nil
	}
	t, err := tx.LightTicket(r.ticket(open[0]).ID)
	if err != nil {
		return "", "", err
	}
	cause, advice, err = waitOfTicket(tx, t)
	cause = "for " + r.name(open[0]) + ", " + cause
	isStopping := r.State == workflow.RollingBack || r.Cancelled
	awaitsOutcome := isStopping && !open[0].Undo && t.Status == outbox.StatusPending
	if awaitsOutcome {
		advice += fmt.Sprintf(". If its service tells you the outcome, `comanda tickets resolve %d --happened --reason TEXT` ends the wait, "+
			"or the same with --not-happened", t.ID)
	}
	if len(open) > 1 {
		cause += fmt.Sprintf(" (%d of its tickets are open)", len(open))
	}
	return cause, advice, err
}

func (r Run) waitForSignal(s Step) (cause, advice string) {
	cause = "for the signal " + s.Signal
	switch deadline := FirstDeadline(r.story, s.TimeoutAt); {
	case deadline != 0 && deadline == r.story.DeadlineAt:
		cause += " until its deadline cancels it at " + instant(deadline)
	case deadline != 0:
		cause += ", and a parent has its deadline at " + instant(deadline)
	case s.TimeoutAt != 0:
		cause += " until " + instant(s.TimeoutAt)
	}
	return cause, fmt.Sprintf("`comanda runs signal %d %s --data JSON` sends it by hand", r.ID, s.Signal)
}

// FirstDeadline returns the deadline of a run or an ancestor that comes before a wait's timeout, or 0. timeoutAt is 0 without one.
func FirstDeadline(story runs.RunStory, timeoutAt int64) (at int64) {
	for _, deadline := range []int64{story.DeadlineAt, story.DeadlineAbove} {
		if first := cmp.Or(at, timeoutAt); deadline != 0 && (first == 0 || deadline < first) {
			at = deadline
		}
	}
	return at
}

// AwaitsSignal reports whether a step waits, and its signal is still wanted and has not come.
func AwaitsSignal(story runs.RunStory, step string) bool {
	isWaiting := func(t runs.RunStep) bool { return t.Step == step && t.Status == workflow.Waiting }
	isOpen := func(s workflow.Step) bool { return s.Name == step && slices.Contains(story.OpenSignals, s.Signal) }
	return slices.ContainsFunc(story.Definition.Steps, isOpen) && slices.ContainsFunc(story.Steps, isWaiting)
}

// DeadlineEndsWait reports whether a run waits for the retry of a step, and its deadline will roll it back without one.
func DeadlineEndsWait(story runs.RunStory) bool {
	return compensation.DiscardRollsBack(story) && story.DeadlineAt != 0 && !TimersAreHeld(story)
}

// TimersAreHeld reports whether a restore keeps a timeout or the deadline of a run from firing.
func TimersAreHeld(story runs.RunStory) bool {
	hasTimeout := func(t runs.RunStep) bool { return t.Status == workflow.Waiting && t.DueAt != 0 }
	return story.AwaitsCatchUp && (story.DeadlineAt != 0 || slices.ContainsFunc(story.Steps, hasTimeout))
}

func (r Run) openTickets() (all []workflow.Ref) {
	add := func(step string, tickets []Ticket, isUndo bool) {
		for _, t := range tickets {
			if IsAwaited(r.Run, t.Status, isUndo) {
				all = append(all, workflow.Ref{Step: step, Item: t.Item, Undo: isUndo})
			}
		}
	}
	for _, s := range r.Steps {
		add(s.Name, s.Tickets, false)
		add(s.Name, s.Undos, true)
	}
	return all
}

const resumeRelays = "resume the relays in the console, or with POST /api/relay/resume"

func waitForPlan(tx *outbox.Tx, name string) (cause, advice string, err error) {
	paused, err := tx.Paused()
	if paused {
		return "for its next plan, and all relays are paused", resumeRelays, err
	}
	return "for a relay to plan it", needsRelay(name), err
}

func needsRelay(name string) string {
	return fmt.Sprintf("if this lasts, check that `comanda serve` or `comanda relay` is running with %s", name)
}

// waitOfTicket is a relative clause on a ticket that is pending or processing.
func waitOfTicket(tx *outbox.Tx, t outbox.Ticket) (clause, advice string, err error) {
	show := fmt.Sprintf("`comanda tickets show %d`", t.ID)
	if t.Status == outbox.StatusProcessing {
		return "which is in flight", show + " lists its attempts", nil
	}
	if t.Scheduled() && t.NotBefore > tx.Now() {
		return "which is delayed until " + instant(t.NotBefore), fmt.Sprintf("`comanda tickets retry %d` ends the delay", t.ID), nil
	}
	waits, err := acts.WaitsOf(tx, t.EffectType)
	if err != nil {
		return "", "", err
	}
	if len(waits) > 0 {
		clause, advice = waitOfTarget(waits[0])
		return clause, advice, nil
	}
	switch {
	case t.Cause.Code == outbox.CauseRunHolds && t.Cause.Args.Get("kind") == "cancellation":
		return "which is held until a relay has handled the run's cancellation", "that follows by itself, after the earlier signals", nil
	case t.Cause.Code == outbox.CauseRunHolds && t.Cause.Args.Get("kind") == "beside":
		return "which is held for a step beside this run that can't be undone", "it follows that step's outcome: see the parent run", nil
	case t.AtTarget():
		return "which its service has accepted and not finished", show + " lists its attempts", nil
	case t.DueAt > tx.Now() && t.Attempts > 0 && t.Cause.Code != outbox.CauseRunHolds:
		return "which is tried again at " + instant(t.DueAt), show + " says why", nil
	}
	return "which no relay has taken yet", needsRelay(t.EffectType) + ", and that its concurrency and rate suffice", nil
}

func waitOfTarget(w acts.Wait) (clause, advice string) {
	switch {
	case w.Target == "":
		return "which can't go on while all relays are paused", resumeRelays
	case w.State == outbox.TargetPaused:
		return fmt.Sprintf("which can't go on while %s is paused", w.Target), fmt.Sprintf("`comanda targets resume %s`", w.Target)
	}
	return fmt.Sprintf("which can't go on while %s is %s", w.Target, w.State), "`comanda targets list` says since when and why"
}

// explainPending is explain for the ticket of a workflow that has not started its run.
func explainPending(tx *outbox.Tx, t outbox.Ticket) (summary, advice string, err error) {
	switch t.Status {
	case outbox.StatusPending, outbox.StatusProcessing:
		clause, advice, err := waitOfTicket(tx, t)
		if err != nil {
			return "", "", err
		}
		note, err := cancellationNote(tx, runs.Run{Key: t.Key})
		return fmt.Sprintf("the run has not started yet: it waits for ticket %d, %s%s", t.ID, clause, note), advice, err
	case outbox.StatusReview, outbox.StatusDead:
		summary = fmt.Sprintf("the run has not started, and ticket %d needs attention: %s", t.ID, t.Detail)
	default:
		summary = fmt.Sprintf("the run never starts: ticket %d is %s", t.ID, t.Status)
	}
	return summary, fmt.Sprintf("`comanda tickets show %d`", t.ID), nil
}

func instant(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
