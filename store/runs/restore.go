package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// After a restore, or a promotion that may have lost commits, the lost database may have gone on with a run, or rolled it
// back. So the tickets that are planned for it from then on are in doubt (doubt.go), and a run with an undo waits for a person.
// So does a run that would leave the path in the replaced file (lost_path.go), or without that file, one that could (open_choices.go).

const (
	hasUndo = `(SELECT has_undo FROM workflow_definitions WHERE digest = runs.digest) = 1`
	// A run that was past its pivot in the copy, or was ending as it stood, has been rolled back nowhere.
	onlyGoesForward = `(state = 'running' AND (cancelled = 1 OR ` + isPastPivot + `))`
	setHeld         = `held = 1, waits_detail = '',
	waits_for = CASE WHEN ` + asksAboutRow + ` THEN waits_for ELSE '` + string(workflow.WaitsRestored) + `' END,
	waits_step = CASE WHEN ` + asksAboutRow + ` THEN waits_step ELSE '' END,
	waits_item = CASE WHEN ` + asksAboutRow + ` THEN waits_item ELSE 0 END,
	waits_undo = CASE WHEN ` + asksAboutRow + ` THEN waits_undo ELSE 0 END`

	// A run that was rolling back or ending in the copy has started no further step anywhere.
	sqlDoubtUnfinished = `UPDATE runs SET due = 1, version = version + 1, continued = 0, doubted_seq = CASE doubted_seq WHEN 0 THEN $1 ELSE doubted_seq END,
	may_have_branched = may_have_branched * held,
	unplanned_in_doubt = CASE WHEN state = 'running' AND cancelled = 0 THEN 1 ELSE unplanned_in_doubt END WHERE ` + isUnfinished
	sqlHoldUnfinished = `UPDATE runs SET ` + setHeld + ` WHERE ` + isUnfinished + ` AND ` + hasUndo + ` AND NOT ` + onlyGoesForward

	sqlNoteWorkflows = `UPDATE epochs SET workflows = (SELECT json_group_object(name, digest) FROM workflows) WHERE id = (SELECT max(id) FROM epochs)`

	// The ticket may be older than earlier epochs too.
	sqlDoubtRun = `UPDATE runs SET doubted_seq = coalesce((SELECT min(doubted_seq) FROM attempts WHERE ticket_id = $1 AND doubted_seq > 0),
	max(1, (SELECT seq FROM outbox WHERE id = $1))), unplanned_in_doubt = 1 WHERE id = $1`
	sqlRootsToHold = `SELECT coalesce(root_id, id) FROM runs WHERE id` + inList + ` AND continued = 0 AND ` + hasUndo + ` ORDER BY id`
	sqlHeldTrees   = `SELECT coalesce(root_id, id) FROM runs WHERE ` + isUnfinished + ` AND held = 1 AND (root_id IS NOT NULL OR descendants > 0)`
)

// EpochBegins puts the unfinished runs in doubt.
func EpochBegins(tx *Tx) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if err := tx.sql.Do(sqlDoubtUnfinished, seq); err != nil {
		return err
	}
	if err := tx.sql.ExecAll([]string{sqlHoldUnfinished, sqlNoteWorkflows}); err != nil {
		return err
	}
	roots, err := db.Collect(tx.sql, sqlHeldTrees, nil, db.ScanID)
	if err != nil {
		return err
	}
	if err := tx.holdTrees(roots); err != nil {
		return err
	}
	if err := HoldOpenChoices(tx); err != nil {
		return err
	}
	// A step that was about to be withdrawn is in doubt now, and must reach a relay to be looked up.
	return outbox.ReleaseAllSteps(tx.outbox)
}

// doubtNewRuns is EpochBegins for runs that the lost database may have started too.
func (tx *Tx) doubtNewRuns(ids []int64) error {
	epoch, err := tx.outbox.Epoch()
	if err != nil {
		return err
	}
	if epoch.Number == 0 {
		return nil
	}
	inDoubt, err := db.Map(tx.sql, ids, tx.mayHaveStarted)
	if err != nil {
		return err
	}
	if err := tx.sql.AwaitAnswers(); err != nil {
		return err
	}
	// Closing a doubt reads what it has written, so a draft would need a rehearsal under the lock for each run.
	if slices.Contains(inDoubt, true) || epoch.Open() {
		if err := tx.sql.NeedLock(); err != nil {
			return err
		}
	}
	var toHold []int64
	for i, id := range ids {
		mayHaveStarted := inDoubt[i]
		if mayHaveStarted {
			if err := tx.sql.Do(sqlDoubtRun, id); err != nil {
				return err
			}
			if err := tx.outbox.CloseUnknown(id); err != nil { // its steps carry the doubt from here on
				return err
			}
		}
		if mayHaveStarted || epoch.Open() {
			toHold = append(toHold, id)
		}
	}
	return tx.holdNewRuns(toHold)
}

// holdNewRuns holds those with an undo or an open choice, and their trees, unless an operator has let those go on already.
func (tx *Tx) holdNewRuns(ids []int64) error {
	if len(ids) == 0 {
		return nil
	}
	if err := tx.holdNewOpenChoices(ids); err != nil {
		return err
	}
	roots, err := db.Collect(tx.sql, sqlRootsToHold, []any{db.IDList(ids)}, db.ScanID)
	if err != nil {
		return err
	}
	return tx.holdTrees(roots)
}

// mayHaveStarted reports whether a workflow's ticket has a presumed send, or is due one.
func (tx *Tx) mayHaveStarted(ticket int64) (bool, error) {
	presumed, err := tx.outbox.WasSent(ticket)
	if err != nil {
		return false, err
	}
	if presumed {
		return true, nil
	}
	return outbox.DuePresumed(tx.outbox, ticket)
}

// sqlDoubtEndedRun is for a late signal from before --caught-up, which the lost database may have compensated.
const sqlDoubtEndedRun = `UPDATE runs SET doubted_seq = coalesce((SELECT min(e.seq) FROM epochs AS e WHERE e.id > 0 AND e.seq > runs.ended_seq
	AND (e.caught_up_seq IS NULL OR (SELECT seq < e.caught_up_seq OR created_at < e.caught_up_at FROM outbox WHERE id = $2))), 0)
	WHERE id = $1 AND doubted_seq = 0`

// A due run may have a plan under way that has read the open epoch.
const sqlReplanAtCatchUp = `UPDATE runs SET ` + replan + ` WHERE id IN (SELECT id FROM runs WHERE due = 1
	UNION ALL SELECT id FROM runs WHERE waits_for <> '' AND waits_for = '` + string(workflow.WaitsCatchUp) + `')`

// CaughtUp lets the rollbacks and the timers go on that have waited for lost signals.
func CaughtUp(tx *Tx) error {
	outbox.MadeDue(tx.outbox)
	return tx.sql.Do(sqlReplanAtCatchUp)
}

// markLackOfSignals sets workflow.Run.MayLackSignals.
func (tx *Tx) markLackOfSignals(all []DueRun) error {
	if !slices.ContainsFunc(all, func(d DueRun) bool { return d.Run.UnplannedInDoubt }) {
		return nil
	}
	epoch, err := tx.outbox.Epoch()
	if err != nil {
		return err
	}
	signalled, isWhole, err := outbox.RunsWithDueSignals(tx.outbox)
	if err != nil {
		return err
	}
	for i, d := range all {
		keys, err := tx.signalKeys(Run{Key: d.Run.Key, FirstKey: d.Run.FirstKey})
		if err != nil {
			return err
		}
		all[i].awaitsDispatch = !epoch.Open() && (len(signalled.For(keys)) > 0 || !isWhole)
		all[i].Run.MayLackSignals = epoch.Open() || all[i].awaitsDispatch
	}
	return nil
}
