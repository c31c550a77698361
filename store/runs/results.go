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

// StepUse reads what the run of a forward step's ticket does with its success.
func (tx *Tx) StepUse(ticket int64) (use outbox.StepUse, err error) {
	run, err := tx.RunOfTicket(ticket)
	if err != nil {
		return use, err
	}
	lineage, err := tx.lineage(run.ID)
	if err != nil {
		return use, err
	}
	for i, r := range lineage {
		step, err := tx.stepOf(ticket)
		if err != nil {
			return use, err
		}
		if i == 0 {
			use.HasFailWhen = step.FailWhen != ""
		}
		use.HasDependents = use.HasDependents || step.definition.HasDependents(step.Name)
		use.HasOnEnd = use.HasOnEnd || step.definition.OnEnd != ""
		start, _, err := outbox.TicketByKey(tx.outbox, r.chainKey())
		if err != nil {
			return use, err
		}
		ticket = start.ID
	}
	return use, nil
}
