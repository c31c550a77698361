package runs

import (
	"cmp"
	"time"

	"comanda/schema/workflow"
	"comanda/store/outbox"
)

// fate is what becomes of the ticket of a signal or a cancellation at its dispatch.
type fate struct {
	status string        // pending if it is kept for a plan
	why    outbox.Reason // if it is dead or in review
	backIn time.Duration // until its next dispatch, if it is kept
}

func (f fate) isKept() bool { return f.status == outbox.StatusPending }

var fulfilled = fate{status: outbox.StatusDone}

func deadLetter(why outbox.Reason) fate { return fate{status: outbox.StatusDead, why: why} }

func untaken(why workflow.Untaken) fate { return deadLetter(whyUntaken[why]) }

// untakenBy is the fate of a signal that its step does not take. One that only wakes is no money, so no operator is needed.
func untakenBy(s workflow.Step, why workflow.Untaken) fate {
	if s.OnlyWakes {
		return fulfilled
	}
	return untaken(why)
}

// keepWithoutRun is how long a signal waits for a run of which nothing is known.
const keepWithoutRun = 24 * time.Hour

// tooMany bounds what a plan reads for a run that has got signals with wrong names before its start.
const tooMany workflow.Untaken = "too_many"

// compensatedBefore is for the repeat of a signal that a rerun must not take. See wasCompensated.
const compensatedBefore workflow.Untaken = "compensated"

var whyUntaken = map[workflow.Untaken]outbox.Reason{
	workflow.UntakenUnknown:   outbox.NewReason("no step of its run waits for a signal with this name", outbox.CauseUntaken, "kind", "unknown_signal"),
	workflow.UntakenSecond:    outbox.NewReason("its step has a signal already: if this is a second payment, refund it yourself, and then discard this ticket", outbox.CauseUntaken, "kind", "second_signal"),
	workflow.UntakenLate:      outbox.NewReason("its run does not wait for it any more, and no undo compensates it", outbox.CauseUntaken, "kind", "late_signal"),
	workflow.UntakenNoPayload: outbox.NewReason("its run is rolled back, and the payload of its step's undo can't be built", outbox.CauseUntaken, "kind", "no_undo_payload"),
	workflow.UntakenTooFar:    outbox.NewReason("its run has ended or passed its pivot, and can't be cancelled", outbox.CauseUntaken, "kind", "too_far"),
	tooMany:                   outbox.NewReason("its run has more early signals than a workflow can have steps", outbox.CauseUntaken, "kind", "too_many"),
	compensatedBefore: outbox.NewReason("before the rerun, an undo has compensated a signal with the same data: if this is its repeat, discard this ticket",
		outbox.CauseUntaken, "kind", "compensated"),
}

// judgeAndCancel returns the fate of a ticket, and carries a cancellation out. For the signal of a started run that is no rerun,
// it needs one statement if the data has an id, and otherwise none.
func (tx *Tx) judgeAndCancel(d *dispatch) (fate, error) {
	if d.malformed != nil {
		return deadLetter(outbox.NewReason(d.malformed.Error(), outbox.CauseUntaken, "kind", "malformed", "error", d.malformed.Error())), nil
	}
	if !d.isCancel() {
		ofRepeat, isRepeat, err := tx.judgeRepeat(d)
		if err != nil {
			return fate{}, err
		}
		if isRepeat {
			return ofRepeat, nil
		}
	}
	switch {
	case d.run.ID == 0:
		return tx.decideBeforeStart(d)
	case d.isCancel():
		return tx.cancelByTicket(d)
	}
	why := d.step.whyUntaken(d.run, d.hasEarlier())
	if why != "" {
		return untakenBy(d.step.Step, why), nil
	}
	return d.keptFor(outbox.LongestWait), nil
}

// judgeRepeat decides a signal whose data has come before: from an operator, or to a run that has compensated it and was rerun.
func (tx *Tx) judgeRepeat(d *dispatch) (_ fate, isRepeat bool, err error) {
	original, err := tx.findOriginal(d)
	if err != nil {
		return fate{}, false, err
	}
	isCompensated, err := tx.wasCompensated(d.run.chainKey(), d.Signal)
	if err != nil {
		return fate{}, false, err
	}
	if original == 0 && !isCompensated {
		return fate{}, false, nil
	}
	ignoresData, err := tx.ignoresData(d)
	switch {
	case err != nil:
		return fate{}, false, err
	case ignoresData:
		return fate{}, false, nil
	case original != 0:
		return fulfilled, true, tx.noteRepeat(original, d.ticket)
	}
	return untaken(compensatedBefore), true, nil
}

func (tx *Tx) ignoresData(d *dispatch) (bool, error) {
	if d.run.ID != 0 {
		return d.step.OnlyWakes, nil
	}
	wakes, err := tx.wakesWithoutRun(d, "")
	return wakes == surelyWakes, err
}

func (d *dispatch) keptFor(backIn time.Duration) fate {
	switch {
	case d.isCancel() && d.hasEarlier(): // the first stands for both
		return fulfilled
	case len(openNames(d.others)) > workflow.MaxSteps:
		return untaken(tooMany)
	}
	return fate{status: outbox.StatusPending, backIn: backIn}
}

const sqlRunWillStart = `SELECT 1 FROM outbox WHERE idempotency_key = $1 AND status || '' IN ('pending', 'processing')
	AND (SELECT 1 FROM workflows WHERE name = effect_type) IS NOT NULL`

func (tx *Tx) decideBeforeStart(d *dispatch) (fate, error) {
	var pruned outbox.Ticket
	var isPruned, willStart bool
	err := tx.sql.Together(
		func() (err error) { pruned, isPruned, err = outbox.PrunedByKey(tx.outbox, d.runKey()); return err },
		func() (err error) {
			willStart, err = tx.sql.Find(sqlRunWillStart, []any{d.runKey()}, new(int64))
			return err
		})
	if err != nil {
		return fate{}, err
	}
	isSecond := !d.isCancel() && d.hasEarlier()
	wakes := neverWakes
	if isPruned || isSecond {
		wakes, err = tx.wakesWithoutRun(d, pruned.EffectType)
	}
	switch {
	case err != nil:
		return fate{}, err
	case wakes == surelyWakes:
		return fulfilled, nil
	case isPruned:
		return deadLetter(outbox.NewReason("its run has ended, and was pruned", outbox.CauseNoRun, "kind", "pruned")), nil
	case isSecond && wakes == mayWake: // it is kept too, and the run's first plan ends it
	case isSecond:
		return untaken(workflow.UntakenSecond), nil
	case willStart:
		return d.keptFor(outbox.LongestWait), nil
	}
	if d.age < keepWithoutRun {
		return d.keptFor(keepWithoutRun - d.age), nil
	}
	const advice = "no run with its key has started within a day: start the run and retry this ticket, or discard it"
	return fate{status: outbox.StatusReview, why: outbox.NewReason(advice, outbox.CauseNoRun, "kind", "unknown")}, nil
}

// waking is whether the step of a signal has only-wakes, as far as that can be told without its run.
type waking int

const (
	neverWakes waking = iota
	mayWake           // its workflow is not known, and those that have the signal differ
	surelyWakes
)

// wakesWithoutRun asks today's definition of the workflow that the run's key names, or else those of all workflows.
// prunedType is the type of the run's ticket if that was pruned.
func (tx *Tx) wakesWithoutRun(d *dispatch, prunedType string) (waking, error) {
	types, err := outbox.TypesOfKeys(tx.outbox, []string{d.runKey()})
	if err != nil {
		return neverWakes, err
	}
	definitions, err := tx.Workflows()
	if err != nil {
		return neverWakes, err
	}
	name := cmp.Or(types[d.runKey()], prunedType)
	var someWake, someCarry bool
	for _, definition := range definitions {
		step := definition.StepFor(d.Name)
		if step.Signal == "" || (name != "" && name != definition.Name) {
			continue
		}
		someWake = someWake || step.OnlyWakes
		someCarry = someCarry || !step.OnlyWakes
	}
	switch {
	case someWake && someCarry:
		return mayWake, nil
	case someWake:
		return surelyWakes, nil
	}
	return neverWakes, nil
}

func (tx *Tx) cancelByTicket(d *dispatch) (fate, error) {
	r, cause := d.run, stopCause{ticket: d.ticket.ID}
	var pivot pivotState
	err := tx.sql.Together(
		func() error { return tx.releaseTree(r) }, // the steps that the cancellation has held meet the gate again
		func() (err error) { pivot, err = tx.pivotBeforeNextRun(r); return err })
	if err != nil {
		return fate{}, err
	}
	isEnding := r.State == workflow.Running && r.Cancelled
	if pivot == pastPivot || isEnding || r.isClosed() {
		return untaken(workflow.UntakenTooFar), nil
	}
	if r.State != workflow.Running {
		return fulfilled, tx.cancelDuringRollback(r.ID, cause)
	}
	atOnce, err := tx.mayCancelAtOnce(r, pivot)
	if err != nil {
		return fate{}, err
	}
	if err := tx.requestCancel(r.ID, atOnce, byTicket, cause); err != nil {
		return fate{}, err
	}
	if atOnce {
		return fulfilled, nil
	}
	return d.keptFor(outbox.LongestWait), nil
}

func (tx *Tx) releaseTree(r Run) error {
	tree, err := tx.unfinishedTree(r)
	if err != nil {
		return err
	}
	return tx.releaseSteps(tree)
}

// pivotBeforeNextRun is pivotState, but atPivot for a run past its pivot that another may follow. The cancellation is kept for that.
func (tx *Tx) pivotBeforeNextRun(r Run) (pivotState, error) {
	pivot, err := tx.pivotState(r.ID)
	if err != nil {
		return pivot, err
	}
	if pivot != pastPivot || r.State != workflow.Running {
		return pivot, nil
	}
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return pivot, err
	}
	if definition.Again != "" {
		return atPivot, nil
	}
	return pivot, nil
}

// isClosed reports whether a run is never planned again.
func (r Run) isClosed() bool { return r.State == workflow.Completed || r.State == workflow.Failed }
