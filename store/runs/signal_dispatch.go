package runs

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// Dispatching files a signal or a cancellation under the key of its run, where the next plan finds it. Its ticket stays pending
// meanwhile, and is dispatched again once a day. DispatchSignals reads what a batch needs, has judgeAndCancel
// decide the outcome of each ticket, and writes those outcomes.

// dispatch is a claimed ticket that goes to a run.
type dispatch struct {
	form.Signal
	malformed error
	hasID     bool // in its data
	ticket    outbox.Ticket
	age       time.Duration

	run    Run          // its ID is 0 before its start
	others []keptSignal // under the same key
	step   signalStep   // of a signal whose run has started

	outcome signalOutcome
}

func (d *dispatch) isCancel() bool { return d.ticket.EffectType == form.TicketCancel }

// hasEarlier reports whether another ticket with its name is kept already.
func (d *dispatch) hasEarlier() bool { return slices.Contains(openNames(d.others), d.Name) }

// runKey is the key under which it is filed.
func (d *dispatch) runKey() string { return cmp.Or(d.run.Key, d.Run) }

// conflictsWith reports whether the order of two dispatches matters. A cancellation reaches the whole tree of its run.
func (d *dispatch) conflictsWith(other *dispatch) bool {
	isSameTree := d.run.ID != 0 && d.run.root == other.run.root
	mayHaveOneOriginal := d.run.ID != 0 && d.run.first == other.run.first && d.hasID && other.hasID
	cancelsSharedTree := isSameTree && (d.isCancel() || other.isCancel())
	return d.runKey() == other.runKey() || mayHaveOneOriginal || cancelsSharedTree
}

// DispatchSignals ends the claims of signals and cancellations, with the outcome that they would have one by one. It leaves out
// those whose claim was lost.
func (tx *Tx) DispatchSignals(token string, tickets []outbox.Ticket) error {
	if len(tickets) == 0 {
		return nil
	}
	all := make([]*dispatch, len(tickets))
	for i, t := range tickets {
		all[i] = &dispatch{ticket: t}
		all[i].Signal, all[i].malformed = form.ReadSignal(t.EffectType, t.Payload)
		all[i].hasID = hasID(all[i].Data)
	}
	var ages map[int64]time.Duration
	err := tx.sql.Together(
		func() (err error) { ages, err = tx.agesOfClaimed(token, tickets); return err },
		func() error { return tx.findRuns(all) })
	if err != nil {
		return err
	}
	var claimed []*dispatch
	for _, d := range all {
		age, isOurs := ages[d.ticket.ID]
		if isOurs {
			d.age = age
			claimed = append(claimed, d)
		}
	}
	for i, round := range inRounds(claimed, (*dispatch).conflictsWith) {
		if i > 0 { // an earlier round has changed these runs
			if err := tx.findRuns(round); err != nil {
				return err
			}
		}
		if err := tx.dispatchRound(token, round); err != nil {
			return err
		}
	}
	return nil
}

const sqlClaimedSince = `SELECT id, max(created_at, not_before) FROM outbox WHERE id` + inList + ` AND claim_token || '' = $2`

func (tx *Tx) agesOfClaimed(token string, tickets []outbox.Ticket) (map[int64]time.Duration, error) {
	var ids []int64
	for _, t := range tickets {
		ids = append(ids, t.ID)
	}
	ages := map[int64]time.Duration{}
	err := tx.sql.Each(sqlClaimedSince, []any{db.IDList(ids), token}, func(scan func(...any) error) error {
		var id, since int64
		err := scan(&id, &since)
		ages[id] = time.Duration(tx.sql.Now()-since) * time.Millisecond
		return err
	})
	return ages, err
}

// findRuns follows each key to the run that is meant now.
func (tx *Tx) findRuns(all []*dispatch) error {
	var keys []string
	for _, d := range all {
		keys = append(keys, d.Run)
	}
	byKey, err := tx.runsByKeys(keys)
	if err != nil {
		return err
	}
	return tx.sql.ForAll(len(all), func(i int) (err error) {
		d := all[i]
		d.run = byKey[d.Run]
		if d.isCancel() && d.run.NextID != 0 { // as for an operator, since a quick chain would outrun the sender
			d.run, err = tx.runByKey(d.run.chainKey())
			if err != nil {
				return err
			}
		}
		d.run, err = tx.newestRerun(d.run)
		return err
	})
}

// dispatchRound takes dispatches of which no two conflict.
func (tx *Tx) dispatchRound(token string, all []*dispatch) error {
	err := tx.sql.Together(
		func() error { return outbox.FollowClock(tx.outbox) },
		func() error { return tx.findOthers(all) },
		func() error { return tx.findSteps(all) })
	if err != nil {
		return err
	}
	err = tx.sql.ForAll(len(all), func(i int) (err error) {
		all[i].outcome, err = tx.judgeAndCancel(all[i])
		return err
	})
	if err != nil {
		return err
	}
	err = tx.sql.Together(
		func() error { return tx.file(all) },
		func() error { return tx.keepTickets(token, all) },
		func() error { return tx.tellRuns(all) })
	if err != nil {
		return err
	}
	return tx.endTickets(token, all)
}

func (tx *Tx) findOthers(all []*dispatch) error {
	var keys []string
	for _, d := range all {
		keys = append(keys, d.runKey())
	}
	kept, err := tx.keptSignals(keys)
	for _, d := range all {
		d.others = slices.DeleteFunc(kept[d.runKey()], func(k keptSignal) bool { return k.ticket == d.ticket.ID })
	}
	return err
}

func (tx *Tx) findSteps(all []*dispatch) error {
	var signals []signalOfRun
	var asked []*dispatch
	for _, d := range all {
		if d.run.ID != 0 && !d.isCancel() {
			signals = append(signals, signalOfRun{run: d.run, name: d.Name})
			asked = append(asked, d)
		}
	}
	steps, err := tx.stepsFor(signals)
	for i, step := range steps {
		asked[i].step = step
	}
	return err
}

// file also records those that end, so that a run's page can show them.
func (tx *Tx) file(all []*dispatch) error {
	var filed []filedSignal
	var replaced []int64
	for _, d := range all {
		filed = append(filed, filedSignal{ticket: d.ticket.ID, runKey: d.runKey(), name: d.Name, isKept: d.outcome.isKept()})
		if d.outcome.isKept() {
			replaced = append(replaced, discardedNamed(d.others, d.Name)...)
		}
	}
	return tx.fileSignals(filed, replaced)
}

func (tx *Tx) keepTickets(token string, all []*dispatch) error {
	byWait := map[time.Duration][]int64{}
	for _, d := range all {
		if d.outcome.isKept() {
			byWait[d.outcome.backIn] = append(byWait[d.outcome.backIn], d.ticket.ID)
		}
	}
	waits := slices.Sorted(maps.Keys(byWait))
	return tx.sql.ForAll(len(waits), func(i int) error { return outbox.KeepSignals(tx.outbox, token, byWait[waits[i]], waits[i]) })
}

// tellRuns makes the runs of the kept signals due.
func (tx *Tx) tellRuns(all []*dispatch) error {
	var signalled, inTime []Run
	var toEndedRuns [][]any
	for _, d := range all {
		if !d.outcome.isKept() || d.isCancel() || d.run.ID == 0 {
			continue
		}
		signalled = append(signalled, d.run)
		isNew := d.ticket.Cause.Code != outbox.CauseSignalKept
		if isNew && mayTakeSignal(d.step.status) {
			inTime = append(inTime, d.run)
		}
		if d.run.State.Ended() {
			toEndedRuns = append(toEndedRuns, []any{d.run.ID, d.ticket.ID})
		}
	}
	if err := tx.sql.ExecEach(sqlDoubtEndedRun, toEndedRuns); err != nil {
		return err
	}
	return tx.signalsHaveCome(signalled, inTime)
}

// signalsHaveCome lets the signals that are in time beat the overdue deadlines of their runs and of those runs' ancestors.
// It must follow outbox.FollowClock.
func (tx *Tx) signalsHaveCome(signalled, inTime []Run) error {
	ancestors, err := db.Map(tx.sql, inTime, func(r Run) ([]Run, error) { return tx.lineage(r.ParentID) })
	if err != nil {
		return err
	}
	var deadlines []timer
	for _, r := range slices.Concat(append(ancestors, inTime)...) {
		deadlines = append(deadlines, timer{run: r.ID, step: deadline})
	}
	return tx.sql.Together(
		func() error { return tx.restartTimers(deadlines) },
		func() error { return tx.doForAll(sqlMakeDueAll, idsOf(signalled)) })
}

func (tx *Tx) endTickets(token string, all []*dispatch) error {
	err := tx.sql.ForAll(len(all), func(i int) error {
		if all[i].outcome.status != outbox.StatusDead {
			return nil
		}
		return outbox.MarkSignalDead(tx.outbox, all[i].ticket.ID, all[i].outcome.reason)
	})
	if err != nil {
		return err
	}
	var done []outbox.Ticket
	for _, d := range all {
		switch d.outcome.status {
		case outbox.StatusDone:
			done = append(done, d.ticket)
		case outbox.StatusReview:
			if _, err := tx.outbox.ParkFor(token, d.ticket.ID, d.outcome.reason); err != nil {
				return err
			}
		}
	}
	return tx.makeDone(done...)
}

// signalOutcome is what becomes of the ticket of a signal or a cancellation at its dispatch.
type signalOutcome struct {
	status string        // pending if it is kept for a plan
	reason outbox.Reason // if it is dead or in review
	backIn time.Duration // until its next dispatch, if it is kept
}

func (f signalOutcome) isKept() bool { return f.status == outbox.StatusPending }

var fulfilled = signalOutcome{status: outbox.StatusDone}

func deadLetter(reason outbox.Reason) signalOutcome {
	return signalOutcome{status: outbox.StatusDead, reason: reason}
}

func untaken(reason workflow.Untaken) signalOutcome { return deadLetter(untakenReasons[reason]) }

// untakenBy is the outcome of a signal that its step does not take. One that only wakes is no money, so no operator is needed.
func untakenBy(s workflow.Step, reason workflow.Untaken) signalOutcome {
	if s.OnlyWakes {
		return fulfilled
	}
	return untaken(reason)
}

// keepWithoutRun is how long a signal waits for a run of which nothing is known.
const keepWithoutRun = 24 * time.Hour

// tooMany bounds what a plan reads for a run that has got signals with wrong names before its start.
const tooMany workflow.Untaken = "too_many"

// compensatedBefore is for the repeat of a signal that a rerun must not take. See wasCompensated.
const compensatedBefore workflow.Untaken = "compensated"

var untakenReasons = map[workflow.Untaken]outbox.Reason{
	workflow.UntakenUnknown:   outbox.NewReason("no step of its run waits for a signal with this name", outbox.CauseUntaken, "kind", "unknown_signal"),
	workflow.UntakenSecond:    outbox.NewReason("its step has a signal already: if this is a second payment, refund it yourself, and then discard this ticket", outbox.CauseUntaken, "kind", "second_signal"),
	workflow.UntakenLate:      outbox.NewReason("its run does not wait for it any more, and nothing undoes it", outbox.CauseUntaken, "kind", "late_signal"),
	workflow.UntakenNoPayload: outbox.NewReason("its run is rolled back, and the payload of its step's undo can't be built", outbox.CauseUntaken, "kind", "no_undo_payload"),
	workflow.UntakenTooFar:    outbox.NewReason("its run has ended or passed its pivot, and can't be cancelled", outbox.CauseUntaken, "kind", "too_far"),
	tooMany:                   outbox.NewReason("its run has more early signals than a workflow can have steps", outbox.CauseUntaken, "kind", "too_many"),
	compensatedBefore: outbox.NewReason("before the rerun, an earlier run has undone a signal with the same data: if this is its repeat, discard this ticket",
		outbox.CauseUntaken, "kind", "compensated"),
}

// judgeAndCancel returns the outcome of a ticket, and carries a cancellation out. For the signal of a started run that is no rerun,
// it needs one statement if the data has an id, and otherwise none.
func (tx *Tx) judgeAndCancel(d *dispatch) (signalOutcome, error) {
	if d.malformed != nil {
		return deadLetter(outbox.NewReason(d.malformed.Error(), outbox.CauseUntaken, "kind", "malformed", "error", d.malformed.Error())), nil
	}
	if !d.isCancel() {
		ofRepeat, isRepeat, err := tx.judgeRepeat(d)
		if err != nil {
			return signalOutcome{}, err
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
	reason := d.step.untakenReason(d.run, d.hasEarlier())
	if reason != "" {
		return untakenBy(d.step.Step, reason), nil
	}
	return d.keptFor(outbox.LongestWait), nil
}

// judgeRepeat decides a signal whose data has come before: from an operator, or to a run that has compensated it and was rerun.
func (tx *Tx) judgeRepeat(d *dispatch) (_ signalOutcome, isRepeat bool, err error) {
	original, err := tx.findOriginal(d)
	if err != nil {
		return signalOutcome{}, false, err
	}
	isCompensated, err := tx.wasCompensated(d.run.chainKey(), d.Signal)
	if err != nil {
		return signalOutcome{}, false, err
	}
	if original == 0 && !isCompensated {
		return signalOutcome{}, false, nil
	}
	ignoresData, err := tx.ignoresData(d)
	switch {
	case err != nil:
		return signalOutcome{}, false, err
	case ignoresData:
		return signalOutcome{}, false, nil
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

func (d *dispatch) keptFor(backIn time.Duration) signalOutcome {
	switch {
	case d.isCancel() && d.hasEarlier(): // the first stands for both
		return fulfilled
	case len(openNames(d.others)) > workflow.MaxSteps:
		return untaken(tooMany)
	}
	return signalOutcome{status: outbox.StatusPending, backIn: backIn}
}

const sqlRunWillStart = `SELECT 1 FROM outbox WHERE idempotency_key = $1 AND status || '' IN ('pending', 'processing')
	AND (SELECT 1 FROM workflows WHERE name = effect_type) IS NOT NULL`

func (tx *Tx) decideBeforeStart(d *dispatch) (signalOutcome, error) {
	var pruned outbox.Ticket
	var isPruned, willStart bool
	err := tx.sql.Together(
		func() (err error) { pruned, isPruned, err = outbox.PrunedByKey(tx.outbox, d.runKey()); return err },
		func() (err error) {
			willStart, err = tx.sql.Find(sqlRunWillStart, []any{d.runKey()}, new(int64))
			return err
		})
	if err != nil {
		return signalOutcome{}, err
	}
	isSecond := !d.isCancel() && d.hasEarlier()
	wakes := neverWakes
	if isPruned || isSecond {
		wakes, err = tx.wakesWithoutRun(d, pruned.EffectType)
	}
	switch {
	case err != nil:
		return signalOutcome{}, err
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
	return signalOutcome{status: outbox.StatusReview, reason: outbox.NewReason(advice, outbox.CauseNoRun, "kind", "unknown")}, nil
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

func (tx *Tx) cancelByTicket(d *dispatch) (signalOutcome, error) {
	r, cause := d.run, stopCause{ticket: d.ticket.ID}
	var pivot pivotState
	err := tx.sql.Together(
		func() error { return tx.releaseTree(r) }, // the steps that the cancellation has held meet the gate again
		func() (err error) { pivot, err = tx.pivotBeforeNextRun(r); return err })
	if err != nil {
		return signalOutcome{}, err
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
		return signalOutcome{}, err
	}
	if err := tx.requestCancel(r.ID, atOnce, byTicket, cause); err != nil {
		return signalOutcome{}, err
	}
	if atOnce {
		return fulfilled, nil
	}
	return d.keptFor(outbox.LongestWait), nil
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
