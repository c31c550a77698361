package runs

import (
	"encoding/json"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A run with an open difference is held with its tree, whether it has an undo or not. Only its number continues it.

// Direction is where a run is heading, or has ended.
type Direction int

// The directions.
const (
	Forward Direction = iota
	Back
	Halted // it ends as failed, without a rollback
)

// DirectionOf takes a run's State and Cancelled.
func DirectionOf(state workflow.State, isCancelled bool) Direction {
	switch {
	case state == workflow.Failed, state == workflow.Running && isCancelled:
		return Halted
	case state == workflow.Running, state == workflow.Completed:
		return Forward
	}
	return Back
}

// RunDifference is what the file that a restore has replaced knew of a run.
type RunDifference struct {
	RunID int64
	// Outcome is the run's end there: completed, failed, rolled_back or cancelled. Otherwise it is begun, or rerun for a rerun that
	// was made there too.
	Outcome string
	Known   KnownRun

	id          int64
	isAlike     bool // the run is rolling back here too
	isStillHeld bool
}

const (
	differenceColumns = `r.id, d.id, d.kind, d.known, r.state, r.held = 1 AND r.ended_at IS NULL`

	sqlDifferencesOfRuns = `SELECT ` + differenceColumns + ` FROM runs AS r JOIN outbox AS o ON o.id = r.id
	JOIN comanda_differences AS d ON d.subject = o.idempotency_key AND d.kind = '` + string(outbox.OfRun) + `' WHERE r.id` + inList + `
	UNION ALL SELECT ` + differenceColumns + ` FROM runs AS r JOIN outbox AS o ON o.id = r.id
	JOIN runs AS earlier ON earlier.rerun_key = o.idempotency_key JOIN outbox AS e ON e.id = earlier.id
	JOIN comanda_differences AS d ON d.subject = e.idempotency_key AND d.kind = '` + string(outbox.OfRerun) + `' WHERE r.id` + inList + `
	ORDER BY 1, 2`
)

func scanDifference(scan func(...any) error, d *RunDifference) error {
	var kind, text, state string
	err := scan(&d.RunID, &d.id, &kind, &text, &state, &d.isStillHeld)
	if kind == string(outbox.OfRerun) {
		d.Outcome = "rerun"
		return err
	}
	_ = json.Unmarshal([]byte(text), &d.Known) // a damaged record still holds its run
	d.Outcome = outcomeOf(d.Known)
	wentBack := d.Outcome == string(workflow.Cancelled) || d.Outcome == string(workflow.RolledBack)
	d.isAlike = wentBack && state == string(workflow.RollingBack) && len(d.Known.Departures) == 0
	return err
}

func outcomeOf(known KnownRun) string {
	state := known.State
	switch {
	case state.Ended():
		return string(state)
	case state == workflow.RollingBack && known.Cancelled:
		return string(workflow.Cancelled)
	case state == workflow.RollingBack:
		return string(workflow.RolledBack)
	case known.Cancelled:
		return string(workflow.Failed)
	}
	return "begun"
}

func (tx *Tx) differencesOf(runs []int64) ([]RunDifference, error) {
	hasAny, err := outbox.HasDifferences(tx.outbox)
	if err != nil {
		return nil, err
	}
	if !hasAny {
		return nil, nil
	}
	return db.Collect(tx.sql, sqlDifferencesOfRuns, []any{db.IDList(runs)}, scanDifference)
}

// differencesOfTree is for a run that is held.
func (tx *Tx) differencesOfTree(r Run) ([]RunDifference, error) {
	if !r.held {
		return nil, nil
	}
	if !r.isInTree {
		return tx.differencesOf([]int64{r.ID})
	}
	tree, err := WithDescendants(tx, r.root)
	if err != nil {
		return nil, err
	}
	return tx.differencesOf(tree)
}

// holdingDifference returns the first difference that holds a run's tree, or nil.
func (tx *Tx) holdingDifference(r Run) (*RunDifference, error) {
	all, err := tx.differencesOfTree(r)
	i := slices.IndexFunc(all, func(d RunDifference) bool { return d.isStillHeld && !d.isAlike })
	if i < 0 {
		return nil, err
	}
	return &all[i], err
}

// HasDifference reports whether one holds a run's tree, so that only its number continues the run.
func (tx *Tx) HasDifference(r Run) (bool, error) {
	difference, err := tx.holdingDifference(r)
	return difference != nil, err
}

// refusalOfEnd lets an operator end a run that would leave its lost path, since a rollback would undo steps that are to stand.
func (tx *Tx) refusalOfEnd(r Run) (string, error) {
	difference, err := tx.holdingDifference(r)
	if difference == nil || len(difference.Known.Departures) == 0 {
		return "not_asking", err
	}
	return "", err
}

// closeDifferences follows an act on a run that was held. A descendant that stays held keeps its difference.
func (tx *Tx) closeDifferences(before Run, act string) error {
	all, err := tx.differencesOfTree(before)
	if err != nil {
		return err
	}
	for _, d := range all {
		if d.isStillHeld {
			continue
		}
		wentForward := DirectionOf(d.Known.State, d.Known.Cancelled) == Forward
		if act == RunContinue && wentForward {
			err = tx.hideRecord(d)
		} else {
			_, err = outbox.CloseDifference(tx.outbox, d.id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

const (
	sqlDropHidden = `DELETE FROM comanda_differences WHERE subject = (SELECT subject FROM comanda_differences WHERE id = $1) AND ` + isHiddenRecord
	sqlHideRecord = `UPDATE comanda_differences SET kind = '` + string(outbox.OfSent) + `', item = kind, known = $2 WHERE id = $1`
)

// hideRecord keeps the run's path, so that the run asks again before a departure that the operator has not seen.
func (tx *Tx) hideRecord(d RunDifference) error {
	d.Known.Path.Accepted = append(d.Known.Path.Accepted, d.Known.Departures...)
	d.Known.Departures, d.Known.Signals = nil, nil
	text, _ := json.Marshal(d.Known) // it was read from JSON
	if err := tx.sql.Do(sqlDropHidden, d.id); err != nil {
		return err
	}
	return tx.sql.Do(sqlHideRecord, d.id, string(text))
}

const (
	// The run may have started after the catch-up. The id of a difference is a sequence number from just after its restore.
	sqlDoubtDiffering = `UPDATE runs SET unplanned_in_doubt = 1, doubted_seq = (SELECT coalesce(max(seq), 1) FROM epochs WHERE seq < $2)
	WHERE id = $1 AND doubted_seq = 0 AND ended_at IS NULL`
	sqlRootsOfUnfinished = `SELECT coalesce(root_id, id) FROM runs WHERE id` + inList + ` AND ended_at IS NULL`
)

// holdDiffering holds those of some runs that have an open difference, even if an operator has let their trees go on before.
func (tx *Tx) holdDiffering(runs []int64) error {
	all, err := tx.differencesOf(runs)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return nil
	}
	if err := tx.sql.NeedLock(); err != nil {
		return err
	}
	var differing []int64
	for _, d := range all {
		if err := tx.sql.Do(sqlDoubtDiffering, d.RunID, d.id); err != nil {
			return err
		}
		differing = append(differing, d.RunID)
	}
	roots, err := db.Collect(tx.sql, sqlRootsOfUnfinished, []any{db.IDList(differing)}, db.ScanID)
	if err != nil {
		return err
	}
	return tx.holdTrees(roots)
}

// HoldDifferingRuns is for a restore that has recorded its differences.
func HoldDifferingRuns(tx *Tx) error {
	unfinished, err := db.Collect(tx.sql, sqlUnfinishedRuns, nil, db.ScanID)
	if err != nil {
		return err
	}
	return tx.holdDiffering(unfinished)
}

// parkDiffering returns the claimed tickets that may start their runs. The replaced file may have discarded one before its start.
func (tx *Tx) parkDiffering(token string, tickets []outbox.Ticket) (admitted []outbox.Ticket, err error) {
	hasAny, err := outbox.HasDifferences(tx.outbox)
	if err != nil {
		return nil, err
	}
	if !hasAny {
		return tickets, nil
	}
	if err := tx.sql.NeedLock(); err != nil {
		return nil, err
	}
	for _, t := range tickets {
		reason, err := outbox.ReasonHeld(tx.outbox, t)
		if err != nil {
			return nil, err
		}
		if reason == (outbox.Reason{}) {
			admitted = append(admitted, t)
			continue
		}
		if _, err := tx.outbox.ParkFor(token, t.ID, reason); err != nil {
			return nil, err
		}
	}
	return admitted, nil
}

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
