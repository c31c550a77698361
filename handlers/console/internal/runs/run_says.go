package runs

import (
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/acts/compensation"
	"comanda/handlers/acts/runview"
	"comanda/handlers/console/internal/page"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// The one sentence that says what a run waits for, or how it has ended.

// relayFacts are what can hold a run up beside its own tickets.
type relayFacts struct {
	now     int64
	paused  bool
	targets []acts.Target
}

func (f *relayFacts) read(tx *outbox.Tx, targetNames []string) error {
	f.now = tx.Now()
	readTargets := func() (err error) {
		f.targets, err = acts.Targets(tx, targetNames)
		return err
	}
	return tx.Together(db.Into(&f.paused, tx.Paused), readTargets)
}

func runSentence(l *page.Language, story runs.RunStory, steps []StepOfRun, at relayFacts) page.Sentence {
	switch {
	case story.State.Ended() && story.WaitsFor == "":
		return endSentence(l, story)
	case story.Blocker != nil && story.WaitsFor == "":
		return blockerSentence(l, story)
	case story.WaitsFor != "":
		return personSentence(l, story)
	case at.paused:
		return page.Sentence{Level: "warn", Text: l.Say("run.waits.all_paused"), Link: "/relay"}
	case story.Queued && story.IsLimited:
		return limitSentence(l, story)
	}
	ofTickets := ticketSentence(l, story, steps, at)
	waiting := slices.IndexFunc(steps, func(s StepOfRun) bool { return runview.AwaitsSignal(story, s.Name) })
	if waiting < 0 || ofTickets.Level == "warn" {
		return ofTickets
	}
	return page.Sentence{Level: "note", Text: signalSentence(l, story, steps[waiting], at.now)}
}

func blockerSentence(l *page.Language, story runs.RunStory) page.Sentence {
	other := RunTitle(l, *story.Blocker)
	switch {
	case story.Blocker.Workflow != story.Workflow:
		return page.Sentence{Level: "warn", Text: l.Say("run.held_with", "Other", other)}
	case story.IsLimited:
		return limitSentence(l, story)
	}
	return page.Sentence{Level: "note", Text: l.Say("run.queued_behind", "Other", other)}
}

func limitSentence(l *page.Language, story runs.RunStory) page.Sentence {
	if story.LimitValue == "" {
		return page.Sentence{Level: "note", Text: l.Say("run.queued_by_limit")}
	}
	return page.Sentence{Level: "note", Text: l.Say("run.queued_for_value", "Value", page.Visible(story.LimitValue))}
}

func signalSentence(l *page.Language, story runs.RunStory, step StepOfRun, now int64) string {
	timeoutAt := step.all[0].Do.DueAt
	switch deadline := runview.FirstDeadline(story, timeoutAt); {
	case deadline != 0 && deadline == story.DeadlineAt:
		return l.Say("run.awaits_signal_until_deadline", "Name", step.Signal, "Time", l.Near(deadline, now))
	case deadline != 0:
		return l.Say("run.awaits_signal_below_deadline", "Name", step.Signal, "Time", l.Near(deadline, now))
	case timeoutAt == 0:
		return l.Say("run.awaits_signal", "Name", step.Signal)
	}
	return l.Say("run.awaits_signal_until", "Name", step.Signal, "Time", l.Near(timeoutAt, now))
}

func endSentence(l *page.Language, r runs.RunStory) page.Sentence {
	text := l.Say("run.ended."+string(r.State), "Step", r.FailedStep)
	kind := r.FailureKind()
	if r.State == workflow.Failed && kind != "" {
		text = l.Say("run.failed_by."+kind, "Step", r.FailedStep)
	}
	switch {
	case r.State == workflow.Failed && r.CancelledBy != "":
		return page.Sentence{Level: "warn", Text: l.Say("run.ended_in_doubt")}
	case r.State == workflow.Failed && r.Cancelled:
		return page.Sentence{Level: "warn", Text: l.Say("run.ended_by_person")}
	case r.Incomplete:
		return page.Sentence{Level: "warn", Text: l.Say("run.ended_incomplete")}
	case r.State == workflow.RolledBack && kind == "timeout":
		return page.Sentence{Level: "note", Text: l.Say("run.timed_out", "Step", r.FailedStep)}
	case r.State == workflow.RolledBack && leavesWork(r):
		return page.Sentence{Level: "note", Text: l.Say("run.note.rolled_back", "Step", r.FailedStep)}
	case r.CancelledBy != "":
		return page.Sentence{Level: "note", Text: l.Say("run.cancelled_by." + r.CancelledBy)}
	case r.State == workflow.Cancelled && leavesWork(r): // the next sentences say that nothing is left to do
		return page.Sentence{Level: "note", Text: l.Say(cancelledWord(r.Run))}
	case r.CancelledWithOrder:
		return page.Sentence{Level: "note", Text: l.Say("run.ended_with_order")}
	case r.State == workflow.Completed && runview.ShortOutput(r.Output) != "":
		return page.Sentence{Level: "good", Text: l.Say("run.ended_with_output", "Output", page.Visible(runview.ShortOutput(r.Output)))}
	case r.State == workflow.Completed:
		return page.Sentence{Level: "good", Text: text}
	case r.State == workflow.Failed:
		return page.Sentence{Level: "warn", Text: text}
	}
	return page.Sentence{Level: "note", Text: text}
}

// leavesWork reports whether an ended run has a question, a step that stays done, a dead signal or a callback that has not arrived.
func leavesWork(r runs.RunStory) bool {
	isUndelivered := func(t runs.EndTicket) bool {
		return t.Status != outbox.StatusDone && t.Status != outbox.StatusDiscarded
	}
	return r.WaitsFor != "" || len(r.StaysDone()) > 0 || len(r.DeadSignals) > 0 || slices.ContainsFunc(r.Ends, isUndelivered)
}

func cancelledWord(r runs.Run) string {
	if r.CancelledWithOrder {
		return "run.note.with_order"
	}
	return "run.note.by_person"
}

// runNotes follow the sentence. They say why the run stops or can't be stopped, and what that leaves behind.
func runNotes(l *page.Language, story runs.RunStory) (notes []string) {
	if story.WaitsFor == workflow.WaitsUncompensated {
		notes = append(notes, endSentence(l, story).Text)
	}
	if story.Difference != nil {
		notes = append(notes, l.Say("run.note.replaced."+story.Difference.Outcome, "Run", strconv.FormatInt(story.Difference.RunID, 10)))
		for _, clause := range l.Locale().LostRun(story.Difference.Known) {
			notes = append(notes, page.Capitalized(page.Visible(clause))+".")
		}
	}
	if story.MayHaveBranched {
		notes = append(notes, page.Capitalized(l.Locale().OpenChoice(story.OpenChoice))+".")
	}
	staysDone := story.StaysDone()
	if len(staysDone) > 0 {
		notes = append(notes, l.Say("run.note.stays_done", "Steps", strings.Join(staysDone, ", ")))
	}
	if story.OldDefinition && story.Misfit != nil {
		notes = append(notes, l.Say("run.note.old_definition")+" "+misfitText(l, *story.Misfit))
	} else if story.OldDefinition {
		notes = append(notes, l.Say("run.note.old_definition"))
	}
	kept := keptSteps(story)
	if len(kept) > 0 {
		notes = append(notes, l.Say("run.note.kept", "Steps", strings.Join(kept, ", ")))
	}
	if story.CancelledWithOrder && !story.State.Ended() {
		notes = append(notes, l.Say("run.note.with_order"))
	}
	if story.CancelledBy != "" && !story.State.Ended() {
		notes = append(notes, l.Say("run.cancelled_by."+story.CancelledBy))
	}
	if len(story.DeadSignals) > 0 {
		notes = append(notes, l.Say("run.note.dead_signal"))
	}
	if runview.TimersAreHeld(story) {
		notes = append(notes, l.Say("run.note.timers_held"))
	}
	if compensation.IsEnding(story.Run) {
		notes = append(notes, l.Say("run.note.ending"))
	}
	pivot := compensation.BlockingPivot(story)
	if pivot != "" {
		notes = append(notes, l.Say("run.note.pivot_open", "Name", pivot))
	}
	undone := runview.UndoneSteps(story)
	if undone != "" {
		notes = append(notes, l.Say("run.note.undone", "Steps", undone))
	}
	if compensation.ContinueRollsBack(story) {
		notes = append(notes, l.Say("run.note.if_continued")+" "+rollbackForecast(l, story))
	}
	if compensation.DiscardRollsBack(story) {
		notes = append(notes, l.Say("run.note.if_discarded")+" "+rollbackForecast(l, story))
	}
	if runview.DeadlineEndsWait(story) {
		notes = append(notes, l.Say("run.note.deadline_applies"))
	}
	return notes
}

func misfitText(l *page.Language, m workflow.Misfit) string {
	begun := l.Say("run.misfit.begun", "Step", m.Step)
	if m.IsPresumed {
		begun = l.Say("run.misfit.presumed", "Step", m.Step)
	}
	return l.Say("run.objection.misfit") + " " + l.Say("run.misfit."+string(m.Code), "Begun", begun, "Step", m.Step, "Name", m.Name)
}

func rollbackForecast(l *page.Language, story runs.RunStory) string {
	forecast := compensation.OfRun(story)
	if story.WaitsFor == workflow.WaitsIrreversible { // that is the question which is being answered
		forecast.MayAsk = nil
	}
	return l.Compensation(compensation.Summary{Steps: forecast.Steps, MayAsk: forecast.MayAsk})
}

// keptSteps names the steps of a rerun that are done in an earlier run, wholly or in part.
func keptSteps(story runs.RunStory) (names []string) {
	for _, step := range story.Definition.Steps {
		isKept := func(t runs.RunStep) bool {
			return t.Step == step.Name && t.KeptFrom != 0 && runview.HasHappened(t.Status)
		}
		if slices.ContainsFunc(story.Steps, isKept) {
			names = append(names, step.Name)
		}
	}
	return names
}

func personSentence(l *page.Language, story runs.RunStory) page.Sentence {
	ref := waitedFor(story.Run)
	label := stepLabel(story.Definition, ref)
	isOfWholeStep := story.WaitsFor == workflow.WaitsNoEffect || story.WaitsFor.IsOfExpression()
	if isOfWholeStep && ref.Item == 0 {
		label = ref.Step
	}
	step := stepPhrase(l, label, ref.Undo)
	if runview.AwaitsLimitValue(story.Run) {
		step = l.Say("run.the_limit")
	}
	other := "?"
	if story.Blocker != nil {
		other = RunTitle(l, *story.Blocker)
	}
	text := l.Say("run.needs."+string(story.WaitsFor), "Step", step, "Other", other, "Effect", page.Visible(story.WaitsDetail))
	return page.Sentence{Level: "bad", Text: text}
}

// stepPhrase names a step or its undo within a sentence.
func stepPhrase(l *page.Language, label string, isUndo bool) string {
	if label == "" {
		return l.Say("run.the_output")
	}
	if isUndo {
		return l.Say("run.the_undo", "Name", label)
	}
	return l.Say("run.the_step", "Name", label)
}

// TicketHolds are what a ticket can wait for without a person. Of several tickets, the first of these is told.
var TicketHolds = []string{"effect_paused", "effect_away", "backoff", "response", "accepted", "child", "rate", "sending", "delay"}

// ticketSentence tells of one of the run's open tickets. Each step shows its most urgent ones, so those are enough.
func ticketSentence(l *page.Language, story runs.RunStory, steps []StepOfRun, at relayFacts) page.Sentence {
	var told *stepTicket
	first := len(TicketHolds)
	for _, t := range shownTickets(steps) {
		if !runview.IsAwaited(story.Run, t.Status, t.Undo) {
			continue
		}
		rank := slices.Index(TicketHolds, at.holdOf(t))
		if rank < first {
			told = t
			first = rank
		}
	}
	if told == nil {
		return page.Sentence{Level: "note", Text: l.Say("run.waits.planning")}
	}
	hold := TicketHolds[first]
	step := stepPhrase(l, stepLabel(story.Definition, told.Ref), told.Undo)
	text := l.Say("run.waits."+hold, "Step", step, "Effect", page.Visible(told.Ticket.EffectType), "Time", l.Near(told.DueAt, at.now))
	if hold == "effect_paused" || hold == "effect_away" {
		return page.Sentence{Level: "warn", Text: text, Link: "/attention"}
	}
	return page.Sentence{Level: "note", Text: text}
}

// holdOf returns one of TicketHolds.
func (f relayFacts) holdOf(t *stepTicket) string {
	target := acts.Target{State: outbox.TargetUp}
	for _, candidate := range f.targets {
		if candidate.Name == t.Ticket.EffectType {
			target = candidate
		}
	}
	switch {
	case t.ChildID != 0:
		return "child"
	case t.Ticket.AtTarget():
		return "accepted"
	case t.Ticket.Status == outbox.StatusProcessing:
		return "response"
	case t.DueAt > 0 && t.Ticket.Scheduled():
		return "delay"
	case target.State == outbox.TargetPaused:
		return "effect_paused"
	case target.State != outbox.TargetUp:
		return "effect_away"
	case t.DueAt > 0:
		return "backoff"
	case target.Rate != "":
		return "rate"
	}
	return "sending"
}
