package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// By runs_by_state.
const sqlNewestInState = `SELECT id FROM runs WHERE state = $1 AND workflow = $2 ORDER BY id DESC LIMIT $3`

// NewestRuns lists up to limit runs of a workflow, newest first.
func (tx *Tx) NewestRuns(name string, limit int) ([]int64, error) {
	states := []workflow.State{workflow.Running, workflow.RollingBack, workflow.Completed, workflow.Failed, workflow.RolledBack, workflow.Cancelled}
	lists, err := db.Map(tx.sql, states, func(state workflow.State) ([]int64, error) {
		return db.Collect(tx.sql, sqlNewestInState, []any{string(state), name, limit}, db.ScanID)
	})
	all := slices.Concat(lists...)
	slices.Sort(all)
	slices.Reverse(all)
	return all[:min(len(all), limit)], err
}

const sqlRecord = `SELECT r.digest, r.erased = 1, r.cancelled = 1 OR r.state IN ('rolling_back', 'rolled_back'), outbox.idempotency_key,
	coalesce(r.first_key, ''), coalesce(outbox.payload, ''), ` + outbox.PrivateData + `, ` + outbox.PrivatePayload + `, ` + keptBytes + `
	FROM runs AS r JOIN outbox ON outbox.id = r.id WHERE r.id = $1`

// RunRecord is a real run with its results, which may hold personal data.
type RunRecord struct {
	workflow.Record
	Hide func(message string) string // takes that data out of an error
}

// RunRecord reads a run for a replay, with a few small results. It returns ErrNotFound if the run or its input is gone. The caller
// sets the record's Load and LoadFailure.
func (tx *Tx) RunRecord(id int64) (RunRecord, error) {
	d := DueRun{ID: id, ticketIDs: map[workflow.Ref]int64{}}
	var isErased bool
	found, err := tx.sql.Find(outbox.Fill(tx.outbox, sqlRecord), []any{id}, &d.Digest, &isErased, &d.Run.RollingBack, &d.Run.Key, &d.Run.FirstKey,
		&d.private.rest, &d.private.data, &d.private.built, &d.keptBytes)
	if err != nil {
		return RunRecord{}, err
	}
	d.private.giveTo(&d.Run)
	if !found || isErased || d.Run.Input == "" || d.Run.Input == hiddenPayload {
		return RunRecord{}, outbox.ErrNotFound
	}
	all := []DueRun{d}
	if err := tx.readSignals(all); err != nil {
		return RunRecord{}, err
	}
	all, err = tx.withTickets(all, fewValues)
	if err != nil {
		return RunRecord{}, err
	}
	definition, err := tx.WorkflowDefinition(d.Digest)
	return RunRecord{Record: workflow.Record{Run: all[0].Run, Definition: definition}, Hide: d.private.hide}, err
}
