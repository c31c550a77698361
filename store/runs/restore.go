package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// After a restore, or a promotion that may have lost commits, the lost database may have gone on with a run, or rolled it
// back. So the tickets that are planned for it from then on are in doubt, and a run with an undo waits for a person.
// So does a run that would leave the path in the replaced file (differences.go), or without that file, one that could (open_choices.go).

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
	// Closing a doubt reads what it has written, so an optimistic transaction would need a rehearsal under the lock for each run.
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

// A lost database has provably stopped at a step whose delay had not ended. It can't have sent that step, the steps behind it,
// or their undos. Any other ticket that is planned for a run in doubt is presumed sent. A step that waits proves nothing, since
// the lost database may have had its signal.

// PlannedAsUnsent selects the rows of outbox for which that was proven when they were planned.
const PlannedAsUnsent = `coalesce((SELECT certainly_unsent = 1 FROM run_steps WHERE ticket_id = outbox.id), FALSE)`

const (
	sqlCertainlyUnsent = `SELECT s.step, s.item FROM run_steps AS s JOIN outbox ON outbox.id = s.ticket_id
	WHERE s.run_id = $1 AND s.undo = 0 AND outbox.effect_type <> '` + form.TicketSignal + `'
	AND (s.unreached_seq > (SELECT max(seq) FROM epochs) OR ` + outbox.CertainlyUnsent + `)`
	// An operator may have cut the delay short, so a service that can't deduplicate keeps its doubt.
	sqlMarkUnsent = `UPDATE run_steps SET certainly_unsent = 1
	WHERE ticket_id = (SELECT id FROM outbox WHERE idempotency_key = $1 AND ` + outbox.HonoursKeys + `)`
)

func (tx *Tx) certainlyUnsent(run int64) ([]workflow.Ref, error) {
	return db.Collect(tx.sql, outbox.Fill(tx.outbox, sqlCertainlyUnsent), []any{run}, func(scan func(...any) error, ref *workflow.Ref) error {
		return scan(&ref.Step, &ref.Item)
	})
}

// presumeSent puts the new tickets of a run in doubt if a lost database may have sent them.
func (tx *Tx) presumeSent(r PlannedRun) error {
	if r.doubtedSeq == 0 || len(r.Plan.Add) == 0 {
		return nil
	}
	unsent, err := tx.certainlyUnsent(r.ID)
	if err != nil {
		return err
	}
	for _, tickets := range byStep(r.Plan.Add) {
		isUnreached, err := tx.isUnreached(r, tickets[0], unsent)
		if err != nil {
			return err
		}
		err = tx.sql.ForAll(len(tickets), func(i int) error {
			t := tickets[i]
			undoesUnsent := t.Undo && slices.Contains(unsent, workflow.Ref{Step: t.Step, Item: t.Item})
			return tx.recordDoubt(r, t.Ref, isUnreached || undoesUnsent)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (tx *Tx) recordDoubt(r PlannedRun, ref workflow.Ref, isUnsent bool) error {
	if isUnsent {
		marked, err := tx.sql.Exec(sqlMarkUnsent, r.keyOf(ref))
		if err != nil {
			return err
		}
		if marked > 0 {
			return nil
		}
	}
	return outbox.PresumeSentSince(tx.outbox, r.keyOf(ref), r.doubtedSeq)
}

// isUnreached reports whether the lost database has stopped before a new ticket's step, or within its delay.
func (tx *Tx) isUnreached(r PlannedRun, t workflow.NewTicket, unsent []workflow.Ref) (bool, error) {
	definition, err := tx.WorkflowDefinition(r.Digest)
	if err != nil {
		return false, err
	}
	// An early signal is compensated even if the run has never reached its step.
	undoesSignal := slices.ContainsFunc(definition.Steps, func(s workflow.Step) bool { return s.Name == t.Step && s.Signal != "" })
	if undoesSignal {
		return false, nil
	}
	ancestors := definition.Ancestors(t.Step)
	if slices.ContainsFunc(unsent, func(ref workflow.Ref) bool { return slices.Contains(ancestors, ref.Step) }) {
		return true, nil
	}
	// With other results the lost database may have skipped the step, and so its delay.
	maySkip := slices.ContainsFunc(definition.Steps, func(s workflow.Step) bool { return s.Name == t.Step && (s.When != "" || s.Each != "") })
	if t.Delay == 0 || maySkip || r.endOfBegunDelay(t) != 0 {
		return false, nil
	}
	// A run that has started or was refreshed since the backup may have had another definition there.
	var definedSeq int64
	if _, err := tx.sql.Find(sqlDefinedSeq, []any{r.ID}, &definedSeq); err != nil {
		return false, err
	}
	return outbox.DelayOutlastsGap(tx.outbox, r.doubtedSeq, t.Delay, definedSeq)
}

const sqlDefinedSeq = `SELECT max(refreshed_seq, (SELECT ended_seq FROM outbox WHERE id = $1)) FROM runs WHERE id = $1`

// The application has repeated its signals by --caught-up, so the lost database never had a later one.
const sqlStepsBeyondLoss = `SELECT s.step FROM run_steps AS s JOIN outbox ON outbox.id = s.ticket_id WHERE s.run_id = $1 AND s.undo = 0
	AND CASE outbox.effect_type WHEN '` + form.TicketSignal + `' THEN (SELECT outbox.seq > caught_up_seq AND outbox.created_at > caught_up_at
		FROM epochs WHERE id = (SELECT max(id) FROM epochs)) ELSE ` + outbox.FoundUnsent + ` END`

// endIsUnreached reports whether a completed run in doubt has proven that the lost database never completed it. Without that, all
// later runs of its chain would stay in doubt.
func (tx *Tx) endIsUnreached(r PlannedRun) (bool, error) {
	if r.doubtedSeq == 0 {
		return false, nil
	}
	unsent, err := tx.certainlyUnsent(r.ID)
	if err != nil {
		return false, err
	}
	beyondLoss, err := db.Collect(tx.sql, sqlStepsBeyondLoss, []any{r.ID}, db.ScanText)
	if err != nil {
		return false, err
	}
	definition, err := tx.WorkflowDefinition(r.Digest)
	isRequired := func(step string) bool { return !stepNamed(definition, step).Optional }
	return len(unsent) > 0 || slices.ContainsFunc(beyondLoss, isRequired), err
}

const sqlDoubtedSeq = `SELECT coalesce(min(nullif(doubted_seq, 0)), 0) FROM runs WHERE id` + inList

// continueAfterRestore lets a run's tree go on. It treats the tickets that the backup had like those that are planned from now on.
func (tx *Tx) continueAfterRestore(r Run) error {
	top, err := tx.topmostHeld(r)
	if err != nil {
		return err
	}
	tree, err := tx.unfinishedTree(top)
	if err != nil {
		return err
	}
	var doubtedSeq int64
	if _, err := tx.sql.Find(sqlDoubtedSeq, []any{db.IDList(tree)}, &doubtedSeq); err != nil {
		return err
	}
	tickets, err := StepsOf(tx, tree...)
	if err != nil {
		return err
	}
	if err := outbox.AllowRepeats(tx.outbox, tickets, doubtedSeq); err != nil {
		return err
	}
	if !r.isInTree || !r.held {
		return nil
	}
	return tx.release(tree)
}

const sqlAwaitsRepeat = `SELECT 1 FROM run_steps AS s JOIN outbox ON outbox.id = s.ticket_id WHERE s.run_id` + inList + ` AND ` + outbox.AwaitsRepeat + ` LIMIT 1`

// refusalOfRepeat is for continuing a run that a restore has not held, since it has no undo or is past its pivot.
func (tx *Tx) refusalOfRepeat(r Run) (string, error) {
	goesForward := r.State == workflow.Running && !r.Cancelled
	mayBeInDoubt := r.WaitsFor == workflow.WaitsInDoubt || r.WaitsFor == workflow.WaitsChild
	if !goesForward || !mayBeInDoubt {
		return "not_held", nil
	}
	tree, err := tx.unfinishedTree(r)
	if err != nil {
		return "", err
	}
	awaits, err := tx.sql.Find(outbox.Fill(tx.outbox, sqlAwaitsRepeat), []any{db.IDList(tree)}, new(int64))
	if err != nil {
		return "", err
	}
	if !awaits {
		return "not_held", nil
	}
	return "", nil
}

// DifferingStep is a ticket in review, of which the file that a restore has replaced knew better. Continuing its run does not release it.
type DifferingStep struct{ RunID, TicketID int64 }

// By outbox_review.
const sqlDifferingSteps = `SELECT s.run_id, outbox.id FROM outbox JOIN run_steps AS s ON s.ticket_id = outbox.id
	WHERE outbox.status = 'review' AND outbox.cause = '` + string(outbox.CauseDiffers) + `' ORDER BY outbox.id`

// DifferingSteps lists them, oldest first.
func (tx *Tx) DifferingSteps() ([]DifferingStep, error) {
	return db.Collect(tx.sql, sqlDifferingSteps, nil, func(scan func(...any) error, s *DifferingStep) error { return scan(&s.RunID, &s.TicketID) })
}
