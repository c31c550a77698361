package runs

import (
	"reflect"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
)

const (
	sqlTodaysDigest     = `SELECT digest FROM workflows WHERE name = $1`
	sqlStartedSteps     = `SELECT step FROM run_steps WHERE run_id = $1 AND undo = 0 AND item = 0`
	sqlUnplannedInDoubt = `SELECT 1 FROM runs WHERE id = $1 AND unplanned_in_doubt = 1`
)

// refreshedDefinition returns the definition that a refresh gives a run, or a key of runObjections.
func (tx *Tx) refreshedDefinition(r Run) (_ workflow.Definition, objection string, err error) {
	var digest string
	if _, err := tx.sql.Find(sqlTodaysDigest, []any{r.Workflow}, &digest); err != nil {
		return workflow.Definition{}, "", err
	}
	if digest == r.digest {
		return workflow.Definition{}, "unchanged", nil
	}
	own, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return own, "", err
	}
	todays, err := tx.WorkflowDefinition(digest)
	if err != nil {
		return own, "", err
	}
	if !own.SameGraph(todays) {
		return own, "other_graph", nil
	}
	todays.Exclusive = own.Exclusive
	todays.Deadline = own.Deadline // its timer is set
	if r.waitsForExpression() {    // it may be the undo of a step that has started
		return todays, "", nil
	}
	started, err := engine.Collect(tx.sql, sqlStartedSteps, []any{r.ID}, engine.ScanText)
	if err != nil {
		return own, "", err
	}
	isInDoubt, err := tx.sql.Find(sqlUnplannedInDoubt, []any{r.ID}, new(int64))
	if err != nil {
		return own, "", err
	}
	for i, step := range todays.Steps {
		old := own.Steps[slices.IndexFunc(own.Steps, func(s workflow.Step) bool { return s.Name == step.Name })]
		changesKeys := step.Each != old.Each || step.When != old.When
		switch {
		case slices.Contains(started, step.Name): // it keeps its undo too, which was written for the old element and result
			todays.Steps[i] = old
		case isInDoubt && changesKeys: // an element that was sent could go again under another one's key
			return own, "in_doubt", nil
		}
	}
	if reflect.DeepEqual(todays, own) {
		return own, "not_waiting", nil
	}
	return todays, "", nil
}

func (r Run) waitsForExpression() bool {
	return r.WaitsFor.IsOfExpression() || r.WaitsFor == workflow.WaitsMissingResult
}

const sqlRefresh = `UPDATE runs SET ` + replan + `, plan_crashes = 0, digest = $2, refreshed_seq = $3 WHERE id = $1`

func (tx *Tx) refresh(r Run) error {
	definition, _, err := tx.refreshedDefinition(r)
	if err != nil {
		return err
	}
	digest, err := tx.addDefinition(definition)
	if err != nil {
		return err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlRefresh, r.ID, digest, seq)
}
