package runs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"unicode/utf8"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// An operator supplies a result that is missing, or replaces the data of a signal on which an expression has failed.

const (
	isTheStep      = `run_id = $1 AND step = $2 AND undo = 0 AND item = $3`
	sqlLacksResult = `SELECT 1 FROM ` + withTickets + ` WHERE ` + isTheStep + ` AND result IS NULL AND (` + hasHappened + ` OR ` + isUndecidedChild + `)`
	sqlResult      = `SELECT result FROM run_steps WHERE ` + isTheStep + ` AND result IS NOT NULL`
	sqlSupply      = `UPDATE run_steps SET result = $4 WHERE ` + isTheStep
)

func (tx *Tx) refusalOfSupply(r Run, a RunAction) (string, error) {
	lacks, err := tx.sql.Find(sqlLacksResult, []any{r.ID, a.Step, a.Item}, new(int64))
	if err != nil {
		return "", err
	}
	replaceable, err := tx.replaceableSignals(r)
	if err != nil {
		return "", err
	}
	isReplaceable := a.Item == 0 && slices.Contains(replaceable, a.Step)
	if !lacks && !isReplaceable {
		return "not_missing", nil
	}
	return "", nil
}

// replaceableSignals lists the steps that have taken a signal whose data the run's failed expression may read.
func (tx *Tx) replaceableSignals(r Run) (steps []string, err error) {
	if r.WaitsFor != workflow.WaitsExpression {
		return nil, nil
	}
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return nil, err
	}
	compiled, problems := workflow.Compile(definition)
	if len(problems) > 0 { // no data can help such a run, and it must still be shown
		return nil, nil
	}
	for _, step := range compiled.SignalsReadBy(r.WaitsStep) {
		hasData, err := tx.sql.Find(sqlResult, []any{r.ID, step, 0}, new(string))
		if err != nil {
			return nil, err
		}
		if hasData {
			steps = append(steps, step)
		}
	}
	return steps, nil
}

func (tx *Tx) supply(r Run, a RunAction) error {
	var result bytes.Buffer
	if err := json.Compact(&result, []byte(a.Result)); err != nil {
		return db.Refuse(`a result must be JSON, such as {"id": "r-17"} or null: %s`, err)
	}
	if !utf8.Valid(result.Bytes()) || result.Len() > workflow.MaxResult {
		return db.Refuse("a result must be JSON in UTF-8, of at most %d KiB", workflow.MaxResult>>10)
	}
	if err := tx.checkUnused(r, a); err != nil {
		return err
	}
	if err := tx.sql.Do(sqlSupply, r.ID, a.Step, a.Item, result.String()); err != nil {
		return err
	}
	if err := tx.decideOnChild(r.ID, workflow.Ref{Step: a.Step, Item: a.Item}, workflow.Done); err != nil {
		return err
	}
	return tx.sql.Do(sqlReplan, r.ID)
}

// checkUnused returns a *RunConflict if a supply would change data on which the run has already acted.
func (tx *Tx) checkUnused(r Run, a RunAction) error {
	var data string
	hasData, err := tx.sql.Find(sqlResult, []any{r.ID, a.Step, a.Item}, &data)
	if err != nil {
		return err
	}
	if !hasData {
		return nil
	}
	compiled, err := tx.CompiledDefinition(r.digest)
	if err != nil {
		return err
	}
	rows, err := db.Collect(tx.sql, sqlSteps, []any{r.ID, 0, 0, tx.sql.Now()}, scanStep)
	if err != nil {
		return err
	}
	var tickets []workflow.Ticket
	for _, row := range rows {
		tickets = append(tickets, workflow.Ticket{Ref: row.Ref, Status: row.Status, Verdict: row.Verdict})
	}
	if user := compiled.UserOfData(a.Step, tickets, data, a.Result); user != "" {
		return &RunConflict{Run: r.ID, State: r.State, Code: "data_used", Step: user}
	}
	return tx.checkNotTakenElsewhere(r, a)
}

// checkNotTakenElsewhere refuses the data that a signal by hand could not have either, such as that of a refunded payment.
func (tx *Tx) checkNotTakenElsewhere(r Run, a RunAction) error {
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(definition.Steps, func(s workflow.Step) bool { return s.Name == a.Step })
	refusal, err := tx.refusalOfData(r, form.Signal{Name: definition.Steps[i].Signal, Data: []byte(a.Result)})
	if err != nil {
		return err
	}
	if refusal != "" {
		return &RunConflict{Run: r.ID, State: r.State, Code: refusal, Step: a.Step}
	}
	return nil
}

// DataError says that an expression would fail on the data of a RunSignal or a RunSupply.
type DataError struct {
	Step    string // "" for the end of the run
	Message string // jq's
}

func (e *DataError) Error() string {
	where := "its output"
	if e.Step != "" {
		where = "the step " + e.Step
	}
	return "nothing was done, since this data would stop the run at " + where + ": " + e.Message
}

// CheckData replays the rest of a run with the data of a RunSignal or a RunSupply, and may return a *DataError. It comes before the
// act, since no jq runs under the write lock. It leaves every other objection to ActOnRun.
func CheckData(ctx context.Context, database *outbox.DB, run int64, a RunAction) error {
	data := a.Result
	if a.Do == RunSignal {
		data = cmp.Or(data, "null")
	}
	if len(data) > 2*workflow.MaxResult || !json.Valid([]byte(data)) {
		return nil
	}
	replayer := &workflow.Replayer{}
	var mayAct bool
	err := database.View(ctx, func(tx *outbox.Tx) (err error) {
		mayAct, err = In(tx).allows(run, a)
		if err != nil {
			return err
		}
		replayer.Catalog, err = In(tx).Catalog()
		return err
	})
	if err != nil {
		return err
	}
	if !mayAct {
		return nil
	}
	records := Records{DB: database}
	return records.Each(ctx, []int64{run}, func(record RunRecord) error {
		if record.IsErased {
			return nil
		}
		ref := workflow.Ref{Step: a.Step, Item: a.Item}
		if a.Do == RunSignal {
			ref = workflow.Ref{Step: record.Own.Definition().StepFor(a.Signal).Name}
		}
		step, message, err := replayer.ErrorWithResult(ctx, record.Record, ref, data)
		if err != nil {
			return err
		}
		if message != "" {
			return &DataError{Step: step, Message: record.Hide(message)}
		}
		return nil
	})
}

// allows is false for a run that does not exist.
func (tx *Tx) allows(run int64, a RunAction) (bool, error) {
	r, found, err := db.First(tx.sql, sqlRun, []any{run}, scanRun)
	if err != nil {
		return false, err
	}
	if !found {
		return false, nil
	}
	refusal, err := tx.refusalOf(r, a)
	return refusal == "", err
}
