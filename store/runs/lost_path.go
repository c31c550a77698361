package runs

import (
	"encoding/json"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A restore records each run that has gone on in the replaced file. The record is hidden, as outbox.OfSent, and each plan of the run
// is checked against its workflow.Path. A plan that departs from it makes the record a difference, and the run's end clears it.

// KnownRun is how a run stood in the replaced file. Like outbox.KnownTicket, it holds no payload.
type KnownRun struct {
	Workflow    string         `json:"workflow"`
	Digest      string         `json:"digest,omitempty"` // of its definition
	AggregateID string         `json:"aggregate_id"`
	State       workflow.State `json:"state"`
	Cancelled   bool           `json:"cancelled,omitempty"` // also if it had not ended yet
	FailedStep  string         `json:"failed_step,omitempty"`
	EndedAt     int64          `json:"ended_at,omitempty"` // in Unix milliseconds

	Path       workflow.Path        `json:"path,omitzero"`
	Departures []workflow.Departure `json:"departures,omitempty"` // that the restored run was about to make
	Signals    []KnownSignal        `json:"signals,omitempty"`    // that an operator has sent since the backup
}

// KnownSignal is an operator's signal, which no application sends again.
type KnownSignal struct {
	Name     string `json:"name"`
	Approved *bool  `json:"approved,omitempty"` // that member of its data
}

const (
	isHiddenRecord = `kind = '` + string(outbox.OfSent) + `' AND item = '` + string(outbox.OfRun) + `'`

	sqlHiddenRecords = `SELECT subject, known FROM comanda_differences WHERE subject` + inKeys + ` AND ` + isHiddenRecord
)

// readLostPaths sets workflow.Run.LostPath.
func (tx *Tx) readLostPaths(all []DueRun) error {
	hasAny, err := outbox.HasDifferences(tx.outbox)
	if err != nil {
		return err
	}
	if !hasAny {
		return nil
	}
	var keys []string
	for _, d := range all {
		keys = append(keys, d.Run.Key)
	}
	return tx.sql.Each(sqlHiddenRecords, []any{db.TextList(keys)}, func(scan func(...any) error) error {
		var key, text string
		if err := scan(&key, &text); err != nil {
			return err
		}
		d := &all[slices.Index(keys, key)]
		d.lost = &KnownRun{}
		d.Run.LostPath = &d.lost.Path
		return json.Unmarshal([]byte(text), d.lost)
	})
}

const (
	sqlClearRecord = `DELETE FROM comanda_differences WHERE subject = $1 AND ` + isHiddenRecord
	// The backup may have had an open difference of the run, from an earlier restore.
	sqlDropEarlier = `DELETE FROM comanda_differences WHERE subject = $1 AND kind = '` + string(outbox.OfRun) + `'`
	sqlRaiseRecord = `UPDATE comanda_differences SET kind = item, item = '', known = $2 WHERE subject = $1 AND ` + isHiddenRecord
)

// followLostPath raises or clears the run's hidden record.
func (tx *Tx) followLostPath(r PlannedRun) error {
	switch {
	case r.lost == nil:
		return nil
	case r.Plan.State.Ended():
		return tx.sql.Do(sqlClearRecord, r.Run.Key)
	case len(r.Plan.Departures) == 0:
		return nil
	}
	known := *r.lost
	known.Departures = r.Plan.Departures
	text, _ := json.Marshal(known) // it was read from JSON
	if err := tx.sql.Do(sqlDropEarlier, r.Run.Key); err != nil {
		return err
	}
	if err := tx.sql.Do(sqlRaiseRecord, r.Run.Key, string(text)); err != nil {
		return err
	}
	return tx.holdDiffering([]int64{r.ID})
}

// DeparturesOf is workflow.Path.DeparturesOf for an unfinished run of the backup.
func DeparturesOf(tx *Tx, run int64, definition workflow.Definition, path workflow.Path) ([]workflow.Departure, error) {
	standings, err := tx.standingsOf([]unaskedRun{{id: run}})
	if err != nil {
		return nil, err
	}
	return path.DeparturesOf(definition, standings[run].Tickets), nil
}
