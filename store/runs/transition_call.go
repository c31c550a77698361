package runs

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox"
)

// A step whose function writes comanda's own file runs between its guard and its rows, in one transaction. The rows are then written
// once, as done. A further transition of the run must follow in that transaction, which gives the run its next version.

// MayCall asks the guard about a transition whose plan has one step, with a send. It writes nothing.
func (tx *Tx) MayCall(t *Transition) (bool, error) {
	err := tx.guard([]*Transition{t})
	return err == nil && t.IsStored && t.mayBegin && t.sends[0] != nil, err
}

// AfterCall is the run once the function of its plan's one step has succeeded, or false if only the database could tell.
func (t *Transition) AfterCall(result string) (DueRun, bool) {
	next, isKnown := t.Next()
	next.Version, next.hasCalls = t.Version, true
	next, isAwaited := next.WithResult(outbox.Ticket{ID: t.Sends[0].TicketID(), Key: t.keyOf(t.Plan.Add[0].Ref)}, result)
	return next, isKnown && isAwaited
}

// IsCall reports whether a plan does no more than add one step that may begin at once, so that AfterCall knows what follows.
func (r PlannedRun) IsCall() bool {
	if len(r.Plan.Add) != 1 || r.Plan.Outcome != r.reported || r.wasWaiting {
		return false
	}
	_, isKnown := (&Transition{PlannedRun: r, HasPlan: true}).Next()
	return isKnown
}

const sqlAddCalledStep = `INSERT INTO run_steps (run_id, step, undo, item, ticket_id, refusal_is_final, element, pivot, result)
	VALUES ($1, $2, 0, 0, $3, $4, $5, $6, $7)`

// StoreCall writes the plan that MayCall has passed, after its function has succeeded.
func (tx *Tx) StoreCall(t *Transition, ended outbox.Ended, result string) error {
	send, step := t.Sends[0], t.Plan.Add[0]
	if err := outbox.InsertCalled(tx.outbox, send, ended); err != nil {
		return err
	}
	if err := tx.sql.Do(sqlAddCalledStep, t.ID, step.Step, send.TicketID(), step.RefusalIsFinal, step.Element, step.Pivot, result); err != nil {
		return err
	}
	if err := tx.sql.DoRows(sqlAddSteps, passedRows(nil, t.PlannedRun)); err != nil {
		return err
	}
	if err := tx.storeTimers([]PlannedRun{t.PlannedRun}); err != nil {
		return err
	}
	return tx.storeVerdicts(t.PlannedRun)
}

func passedRows(rows []db.Row, r PlannedRun) []db.Row {
	rows = slices.Grow(rows, len(r.Plan.Pass))
	for _, t := range r.Plan.Pass {
		rows = append(rows, db.Row{r.ID, t.Step, false, 0, "", string(t.Status), false, "", false})
	}
	return rows
}
