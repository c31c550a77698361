package runs

import (
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

const (
	// The first result stands, since a successor may have read it.
	sqlKeepResults = `UPDATE run_steps SET (result) = {?text} WHERE ticket_id = ?key AND result IS NULL`
	sqlRunIsDue    = `UPDATE runs SET due = 1, version = version + 1 WHERE state <> 'completed' AND state <> 'failed'
	AND id = (SELECT run_id FROM run_steps WHERE ticket_id = $1)`
)

// StepResult is the result of a step's ticket.
type StepResult struct {
	Ticket  int64
	JSON    string
	WasLate bool // the ticket had ended before, so nothing else tells its run
}

// KeepStepResults stores the results of steps in the transaction that makes them done.
func (tx *Tx) KeepStepResults(all ...StepResult) error {
	rows := make([]db.Row, len(all))
	for i, r := range all {
		rows[i] = db.Row{r.JSON, r.Ticket}
	}
	if err := tx.sql.DoRows(sqlKeepResults, rows); err != nil {
		return err
	}
	for _, r := range all {
		if !r.WasLate {
			continue
		}
		if err := tx.sql.Do(sqlRunIsDue, r.Ticket); err != nil {
			return err
		}
	}
	return nil
}

// The mark stays, since runs keep their definitions.
const sqlMarkTrimming = `UPDATE targets SET trims_results = 1 WHERE name = $1 AND trims_results = 0`

// markTrimmingEffects tells every process for which effects it must call ResultExpression. The steps of others need no such read.
func (tx *Tx) markTrimmingEffects(d workflow.Definition) error {
	for _, s := range d.Steps {
		if s.Result == "" {
			continue
		}
		if err := tx.sql.Do(sqlMarkTrimming, s.Effect); err != nil {
			return err
		}
	}
	return nil
}

// ResultExpression returns the workflow.Step.Result of a claimed ticket's step, or the zero value.
func (tx *Tx) ResultExpression(c outbox.Claim, ticket int64) (workflow.ResultExpression, error) {
	if !outbox.TrimsResults(c) {
		return workflow.ResultExpression{}, nil
	}
	step, err := tx.stepOf(ticket)
	return workflow.ResultExpression{Source: step.Result, Dialect: step.definition.Dialect}, err
}

// StepHasFailWhen reports whether a ticket's step judges its result itself.
func (tx *Tx) StepHasFailWhen(ticket int64) (bool, error) {
	step, err := tx.stepOf(ticket)
	return step.FailWhen != "", err
}

// StepHasDependents reports whether another step waits for a ticket's step. In a child, that may be a step of an ancestor.
func (tx *Tx) StepHasDependents(ticket int64) (bool, error) {
	run, err := tx.RunOfTicket(ticket)
	if err != nil {
		return false, err
	}
	lineage, err := tx.lineage(run.ID)
	if err != nil {
		return false, err
	}
	for _, r := range lineage {
		step, err := tx.stepOf(ticket)
		if err != nil {
			return false, err
		}
		if step.definition.HasDependents(step.Name) {
			return true, nil
		}
		start, _, err := outbox.TicketByKey(tx.outbox, r.chainKey())
		if err != nil {
			return false, err
		}
		ticket = start.ID
	}
	return false, nil
}
