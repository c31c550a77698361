package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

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

// objectionToRepeat is for continuing a run that a restore has not held, since it has no undo or is past its pivot.
func (tx *Tx) objectionToRepeat(r Run) (string, error) {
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
