package receipt

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/views"
)

// withoutRunStarts leaves out the ledger rows of the tickets that have started runs. Such a row only keeps the key from
// starting a second run: no target was asked, and the effects are those of the steps. That of a pruned run is known by the
// keys of its steps. Signals and cancellations ask no target either.
func withoutRunStarts(s views.Story) []outbox.LedgerRow {
	isRun := prunedRuns(s)
	for _, r := range s.Runs {
		isRun[form.StepKeyPrefix(r.Key)] = true
	}
	return slices.DeleteFunc(slices.Clone(s.Ledger), func(l outbox.LedgerRow) bool {
		startsRun := len(isRun) > 0 && isRun[form.StepKeyPrefix(l.EffectKey)]
		return startsRun || form.GoesToRun(l.EffectType)
	})
}

// prunedRuns has the outbox.StepKeyPrefix of each run that is gone and has left steps in the ledger.
func prunedRuns(s views.Story) map[string]bool {
	pruned := map[string]bool{}
	for _, l := range s.Ledger {
		if outbox.IsStepKey(l.EffectKey) {
			pruned[outbox.StepKeyPrefix(l.EffectKey)] = true
		}
	}
	for _, r := range s.Runs {
		delete(pruned, form.StepKeyPrefix(r.Key))
	}
	return pruned
}

// endedByRun reports whether a step was discarded by its run's own rules, and not by a person.
func endedByRun(t outbox.Ticket) bool {
	return slices.Contains([]outbox.CauseCode{outbox.CauseRunRolledBack, outbox.CauseRunRefreshed, outbox.CauseOptionalStep, outbox.CauseRunInDoubt}, t.Cause.Code)
}

// openRuns is the verdict on runs that go on although none of their tickets is open, as before a plan or after a jq error.
func (f facts) openRuns() (Verdict, bool) {
	var waiting, unfinished int
	for _, r := range f.Runs {
		if r.WaitsFor != "" {
			waiting++
		} else if !r.State.Ended() {
			unfinished++
		}
	}
	if waiting > 0 {
		return Verdict{Code: RunsWaiting, N: waiting, Text: "needs a person: " + plural(waiting, "run") + " waiting"}, true
	}
	if unfinished > 0 {
		return Verdict{Code: RunsUnfinished, N: unfinished, Text: "not finished: " + plural(unfinished, "run")}, true
	}
	return Verdict{}, false
}

// isOnlyRuns reports whether the aggregate is no order, and its every effect is a step or an undo.
func (f facts) isOnlyRuns() bool {
	hasOtherEffect := slices.ContainsFunc(f.Ledger, func(l outbox.LedgerRow) bool { return !outbox.IsStepKey(l.EffectKey) })
	return f.Order == nil && !hasOtherEffect
}

// pruned is the verdict on an aggregate of runs that can't be called done, since a pruned one may have been rolled back.
func (f facts) pruned() (Verdict, bool) {
	n := len(prunedRuns(f.Story))
	if n == 0 || !f.isOnlyRuns() {
		return Verdict{}, false
	}
	return Verdict{Code: RunsPruned, N: n, Text: "ended: " + plural(len(f.Ledger), "effect") + " in all, any undos included"}, true
}

// rolledBack is the verdict on an aggregate of runs that were all rolled back.
func (f facts) rolledBack() (Verdict, bool) {
	n := f.runsIn(workflow.RolledBack) + f.runsIn(workflow.Cancelled)
	if n == 0 || n < len(f.Runs) || !f.isOnlyRuns() {
		return Verdict{}, false
	}
	return Verdict{Code: RolledBack, N: n, Text: "rolled back: " + plural(len(f.Ledger), "effect") + " in all, undos included"}, true
}

// runsText ends a verdict with the runs that have ended.
func (f facts) runsText() string {
	ended := counted{
		{f.runsIn(workflow.Completed), "completed"},
		{f.runsIn(workflow.RolledBack), "rolled back"},
		{f.runsIn(workflow.Cancelled), "cancelled"},
		{f.runsIn(workflow.Failed), "failed"},
		{len(prunedRuns(f.Story)), "pruned, whose end is not kept"},
	}.String()
	if ended == "" {
		return ""
	}
	return "; runs: " + ended
}

func (f facts) runsIn(state workflow.State) (n int) {
	for _, r := range f.Runs {
		if r.State == state {
			n++
		}
	}
	return n
}

// hasSignals reports whether a run has taken a signal or a cancellation of this aggregate, which need not be its own.
func (f facts) hasSignals() bool {
	for _, l := range f.ledger {
		if form.GoesToRun(l.EffectType) {
			return true
		}
	}
	return false
}
