package runs

import (
	"cmp"
	"slices"
	"time"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/outbox/form"
)

// Dispatching files a signal or a cancellation under the key of its run, where the next plan finds it. Its ticket stays pending
// meanwhile, and is dispatched again once a day.

// keepWithoutRun is how long a signal waits for a run of which nothing is known.
const keepWithoutRun = 24 * time.Hour

// tooMany bounds what a plan reads for a run that has got signals with wrong names before its start.
const tooMany workflow.Untaken = "too_many"

// compensatedBefore is for the repeat of a signal that a rerun must not take. See wasCompensated.
const compensatedBefore workflow.Untaken = "compensated"

var whyUntaken = map[workflow.Untaken]outbox.Why{
	workflow.UntakenUnknown:   outbox.NewWhy("no step of its run waits for a signal with this name", outbox.CauseUntaken, "kind", "unknown_signal"),
	workflow.UntakenSecond:    outbox.NewWhy("its step has a signal already: if this is a second payment, refund it yourself, and then discard this ticket", outbox.CauseUntaken, "kind", "second_signal"),
	workflow.UntakenLate:      outbox.NewWhy("its run does not wait for it any more, and no undo compensates it", outbox.CauseUntaken, "kind", "late_signal"),
	workflow.UntakenNoPayload: outbox.NewWhy("its run is rolled back, and the payload of its step's undo can't be built", outbox.CauseUntaken, "kind", "no_undo_payload"),
	workflow.UntakenTooFar:    outbox.NewWhy("its run has ended or passed its pivot, and can't be cancelled", outbox.CauseUntaken, "kind", "too_far"),
	tooMany:                   outbox.NewWhy("its run has more early signals than a workflow can have steps", outbox.CauseUntaken, "kind", "too_many"),
	compensatedBefore: outbox.NewWhy("before the rerun, an undo has compensated a signal with the same data: if this is its repeat, discard this ticket",
		outbox.CauseUntaken, "kind", "compensated"),
}

func (tx *Tx) buryUntaken(ticket int64, why workflow.Untaken) error {
	return outbox.BurySignal(tx.outbox, ticket, whyUntaken[why])
}

// dispatch is a claimed ticket that goes to a run.
type dispatch struct {
	form.Signal
	ticket outbox.Ticket
	token  string
	age    time.Duration
}

const (
	sqlClaimedSince = `SELECT max(created_at, not_before) FROM outbox WHERE id = $1 AND claim_token || '' = $2`
	sqlFileSignal   = `INSERT INTO run_signals (ticket_id, run_key, name, kept) VALUES ($1, $2, $3, $4)
	ON CONFLICT (ticket_id) DO UPDATE SET run_key = excluded.run_key, name = excluded.name, kept = excluded.kept`
	sqlSetKept = `UPDATE run_signals SET kept = $2 WHERE ticket_id = $1`
)

// DispatchSignal ends the claim of a signal or a cancellation. It does nothing if the claim was lost.
func (tx *Tx) DispatchSignal(token string, t outbox.Ticket) error {
	s, malformed := form.ReadSignal(t.EffectType, t.Payload)
	var since int64
	var isOurs bool
	var r Run
	err := tx.sql.Together(
		func() (err error) { isOurs, err = tx.sql.Find(sqlClaimedSince, []any{t.ID, token}, &since); return err },
		func() (err error) { r, err = tx.runByKey(s.Run); return err })
	if err != nil {
		return err
	}
	if !isOurs {
		return nil
	}
	if t.EffectType == form.TicketCancel && r.NextID != 0 { // as for an operator, since a quick chain would outrun the sender
		r, err = tx.runByKey(r.chainKey())
		if err != nil {
			return err
		}
	}
	r, err = tx.newestRerun(r)
	if err != nil {
		return err
	}
	s.Run = cmp.Or(r.Key, s.Run)
	if err := tx.sql.Do(sqlFileSignal, t.ID, s.Run, s.Name, false); err != nil {
		return err
	}
	d := dispatch{Signal: s, ticket: t, token: token, age: time.Duration(tx.sql.Now()-since) * time.Millisecond}
	if malformed != nil {
		return outbox.BurySignal(tx.outbox, t.ID, outbox.NewWhy(malformed.Error(), outbox.CauseUntaken, "kind", "malformed", "error", malformed.Error()))
	}
	var isCompensated bool
	if t.EffectType == form.TicketSignal {
		isCompensated, err = tx.wasCompensated(r.chainKey(), s)
		if err != nil {
			return err
		}
	}
	switch {
	case isCompensated:
		return tx.buryUntaken(t.ID, compensatedBefore)
	case r.ID == 0:
		return tx.dispatchEarly(d)
	case t.EffectType == form.TicketCancel:
		return tx.dispatchCancel(d, r)
	}
	return tx.dispatchToStep(d, r)
}

const sqlRunWillStart = `SELECT 1 FROM outbox WHERE idempotency_key = $1 AND status || '' IN ('pending', 'processing')
	AND (SELECT 1 FROM workflows WHERE name = effect_type) IS NOT NULL`

func (tx *Tx) dispatchEarly(d dispatch) error {
	_, isPruned, err := outbox.PrunedByKey(tx.outbox, d.Run)
	if err != nil {
		return err
	}
	if isPruned {
		return outbox.BurySignal(tx.outbox, d.ticket.ID, outbox.NewWhy("its run has ended, and was pruned", outbox.CauseNoRun, "kind", "pruned"))
	}
	willStart, err := tx.sql.Find(sqlRunWillStart, []any{d.Run}, new(int64))
	if err != nil {
		return err
	}
	switch {
	case willStart:
		_, err = tx.keep(d, outbox.LongestWait)
	case d.age < keepWithoutRun:
		_, err = tx.keep(d, keepWithoutRun-d.age)
	default:
		why := outbox.NewWhy("no run with its key has started within a day: start the run and retry this ticket, or discard it", outbox.CauseNoRun, "kind", "unknown")
		_, err = tx.outbox.ParkFor(d.token, d.ticket.ID, why)
	}
	return err
}

func (tx *Tx) dispatchCancel(d dispatch, r Run) error {
	tree, err := tx.unfinishedTree(r)
	if err != nil {
		return err
	}
	if err := tx.releaseSteps(tree); err != nil { // those that it has held meet the gate again
		return err
	}
	pivot, err := tx.pivotState(r.ID)
	if err != nil {
		return err
	}
	isEnding := r.State == workflow.Running && r.Cancelled
	if pivot == pastPivot && r.State == workflow.Running {
		definition, err := tx.WorkflowDefinition(r.digest)
		if err != nil {
			return err
		}
		if definition.Again != "" { // it is kept for the next run
			pivot = atPivot
		}
	}
	if pivot == pastPivot || isEnding || r.isClosed() {
		return tx.buryUntaken(d.ticket.ID, workflow.UntakenTooFar)
	}
	if r.State != workflow.Running {
		if err := tx.cancelDuringRollback(r.ID, stopCause{ticket: d.ticket.ID}); err != nil {
			return err
		}
		return tx.makeDone(d.ticket)
	}
	atOnce, err := tx.mayCancelAtOnce(r, pivot)
	if err != nil {
		return err
	}
	if err := tx.requestCancel(r.ID, atOnce, byTicket, stopCause{ticket: d.ticket.ID}); err != nil {
		return err
	}
	if atOnce {
		return tx.makeDone(d.ticket)
	}
	_, err = tx.keep(d, outbox.LongestWait)
	return err
}

// isClosed reports whether a run is never planned again.
func (r Run) isClosed() bool { return r.State == workflow.Completed || r.State == workflow.Failed }

func (tx *Tx) dispatchToStep(d dispatch, r Run) error {
	step, why, err := tx.stepForSignal(r, d.Name)
	if err != nil {
		return err
	}
	if why != "" {
		return tx.buryUntaken(d.ticket.ID, why)
	}
	isKept, err := tx.keep(d, outbox.LongestWait)
	if err != nil {
		return err
	}
	if !isKept {
		return nil
	}
	if r.State.Ended() {
		if err := tx.doubtEndedRun(r.ID, d.ticket.ID); err != nil {
			return err
		}
	}
	isNew := d.ticket.Cause.Code != outbox.CauseSignalKept
	return tx.signalHasCome(r, isNew && mayTakeSignal(step.Status))
}

func mayTakeSignal(step workflow.Status) bool { return step == "" || step == workflow.Waiting }

const sqlMakeDue = `UPDATE runs SET due = 1, version = version + 1 WHERE id = $1`

// signalHasCome lets a signal that is in time beat the overdue deadlines of its run and of that run's ancestors.
func (tx *Tx) signalHasCome(r Run, isInTime bool) error {
	if !isInTime {
		return tx.sql.Do(sqlMakeDue, r.ID)
	}
	ancestors, err := tx.lineage(r.ParentID)
	if err != nil {
		return err
	}
	for _, run := range append(ancestors, r) {
		if err := tx.restartTimer(run.ID, deadline); err != nil {
			return err
		}
	}
	return tx.sql.Do(sqlMakeDue, r.ID)
}

const sqlSignalStep = `SELECT passed, ticket_id IS NOT NULL FROM run_steps WHERE run_id = $1 AND step = $2 AND undo = 0 AND item = 0`

// stepForSignal returns a signal's step, whose Status is "" before it has begun, or why no plan can take the signal.
func (tx *Tx) stepForSignal(r Run, signal string) (step workflow.Ticket, why workflow.Untaken, err error) {
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return step, "", err
	}
	i := slices.IndexFunc(definition.Steps, func(s workflow.Step) bool { return s.Signal == signal })
	if i < 0 || signal == "" {
		return step, workflow.UntakenUnknown, nil
	}
	step.Step = definition.Steps[i].Name
	var hasSignal bool
	if _, err := tx.sql.Find(sqlSignalStep, []any{r.ID, step.Step}, (*string)(&step.Status), &hasSignal); err != nil {
		return step, "", err
	}
	switch {
	case hasSignal:
		return step, workflow.UntakenSecond, nil
	case r.isClosed():
		return step, workflow.UntakenLate, nil
	}
	return step, "", nil
}

// An operator's discard leaves kept as it is.
const sqlKeptNames = `SELECT name FROM run_signals WHERE run_key = $1 AND kept = 1
	AND (SELECT status IN ('pending', 'processing') FROM outbox WHERE id = ticket_id) ORDER BY name`

func (tx *Tx) keptNames(runKey string) ([]string, error) {
	return engine.Collect(tx.sql, sqlKeptNames, []any{runKey}, engine.ScanText)
}

// An operator may take the discard of an earlier one back.
const sqlKeepInstead = `UPDATE run_signals SET kept = 0 WHERE run_key = $1 AND kept = 1 AND name = $2`

// keep ends a ticket that is not the first with its name.
func (tx *Tx) keep(d dispatch, backIn time.Duration) (isKept bool, err error) {
	names, err := tx.keptNames(d.Run)
	if err != nil {
		return false, err
	}
	isSecond := slices.Contains(names, d.Name)
	switch {
	case isSecond && d.ticket.EffectType == form.TicketCancel: // the first stands for both
		return false, tx.makeDone(d.ticket)
	case isSecond:
		return false, tx.buryUntaken(d.ticket.ID, workflow.UntakenSecond)
	case len(names) > workflow.MaxSteps:
		return false, tx.buryUntaken(d.ticket.ID, tooMany)
	}
	if err := tx.sql.Do(sqlKeepInstead, d.Run, d.Name); err != nil {
		return false, err
	}
	if err := tx.sql.Do(sqlSetKept, d.ticket.ID, true); err != nil {
		return false, err
	}
	why := outbox.NewWhy("it is kept until its run can take it", outbox.CauseSignalKept)
	return tx.outbox.Requeue(d.token, d.ticket.ID, outbox.Requeue{WaitMS: backIn.Milliseconds()}.For(why))
}

// makeDone takes tickets of one type.
func (tx *Tx) makeDone(tickets ...outbox.Ticket) error {
	if len(tickets) == 0 {
		return nil
	}
	_, err := tx.outbox.RememberAll(tickets, tickets[0].EffectType, "remote")
	return err
}
