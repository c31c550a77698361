package runs

import (
	"cmp"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/outbox/form"
)

// NewestRun is the id of the run that a row of outbox has started, or of the newest in that run's chain. It goes by runs_newest.
const NewestRun = `coalesce((SELECT newest.id FROM runs AS newest WHERE first_key = outbox.idempotency_key AND next_id IS NULL), outbox.id)`

// endsChain reports whether the run ends, and no other follows it.
func (r PlannedRun) endsChain() bool { return r.Plan.State.Ended() && r.Plan.Next == nil }

func (d DueRun) firstKey() string { return cmp.Or(d.Run.FirstKey, d.Run.Key) }

const (
	sqlStartNextRun = `INSERT INTO runs (id, workflow, digest, started_at, due, parent_id, root_id, first_id, first_key, previous_id, iteration,
		continued, exclusive_to, doubted_seq, unplanned_in_doubt, deadline_above)
	SELECT CAST($2 AS BIGINT), workflow, CAST($7 AS TEXT), CAST($3 AS BIGINT), CAST($4 AS BIGINT), parent_id, root_id,
		coalesce(first_id, id), CAST($5 AS TEXT), id, iteration + 1, continued, exclusive_to, CAST($6 AS BIGINT), CASE WHEN $6 = 0 THEN 0 ELSE 1 END, deadline_above
	FROM runs WHERE id = $1`
	sqlLinkNextRun = `UPDATE runs SET next_id = $2 WHERE id = $1`
	sqlFollowChild = `UPDATE run_steps SET child_id = $2 WHERE ticket_id = (SELECT first_id FROM runs WHERE id = $2) AND child_id = $1`
	sqlMoveSignals = `UPDATE run_signals SET run_key = $2 WHERE run_key = $1 AND kept = 1`
)

// startNextRun adds the run that again has asked for, with a ticket that is done like that of any run.
func (tx *Tx) startNextRun(r PlannedRun, doubtedSeq int64) error {
	if err := outbox.FollowClock(tx.outbox); err != nil {
		return err
	}
	ticket, err := tx.addNextTicket(r)
	if err != nil {
		return err
	}
	digest, err := tx.nextDigest(r)
	if err != nil {
		return err
	}
	hasSent, err := tx.hasSent(r)
	if err != nil {
		return err
	}
	isCancelled := r.cancelsChain()
	if isCancelled && !hasSent { // or its rollback would follow a lost database through empty runs for ever
		doubtedSeq = 0
	}
	isDue := hasSent || isCancelled
	if err := tx.sql.Do(sqlStartNextRun, r.ID, ticket.ID, tx.sql.Now(), isDue, r.firstKey(), doubtedSeq, digest); err != nil {
		return err
	}
	if err := tx.sql.ExecAll([]string{sqlLinkNextRun, sqlFollowChild}, r.ID, ticket.ID); err != nil {
		return err
	}
	if len(r.signalIDs) > 0 { // the plan has ended all but those for the next run
		if err := tx.sql.Do(sqlMoveSignals, r.Run.Key, ticket.Key); err != nil {
			return err
		}
	}
	if err := tx.cancelNextRun(r, ticket); err != nil {
		return err
	}
	if err := tx.startDeadline(ticket.ID); err != nil {
		return err
	}
	if !isDue { // nothing else would slow this chain down
		if err := tx.planLater(ticket.ID); err != nil {
			return err
		}
	}
	if doubtedSeq != 0 {
		if err := tx.holdNewRuns([]int64{ticket.ID}); err != nil {
			return err
		}
	}
	return tx.makeDone(ticket)
}

// nextDigest is that of the current definition. A child keeps its own if the current one does not fit its parent's step.
func (tx *Tx) nextDigest(r PlannedRun) (string, error) {
	current := r.Digest
	if _, err := tx.sql.Find(sqlTodaysDigest, []any{r.workflow}, &current); err != nil {
		return "", err
	}
	if current == r.Digest || r.Run.Parent == nil {
		return current, nil
	}
	catalog := workflow.Catalog{}
	if err := tx.addToCatalog(catalog, r.workflow); err != nil {
		return "", err
	}
	ancestors, err := tx.workflowsFrom(r.parent)
	if err != nil {
		return "", err
	}
	if catalog.CheckChild(ancestors, r.Run.Parent.Step) != nil {
		return r.Digest, nil
	}
	return current, nil
}

// cancelsChain reports whether a run has completed in spite of a cancellation. A deadline that was met or has lapsed is none.
func (r PlannedRun) cancelsChain() bool {
	return r.Run.Cancelled || (r.Run.CancelRequested && !r.Run.PastDeadline)
}

func (tx *Tx) cancelNextRun(r PlannedRun, next outbox.Ticket) error {
	if !r.cancelsChain() {
		return nil
	}
	isByOperator := !r.Run.CancelRequested || r.cancelledBy == byFilter
	if isByOperator {
		return tx.sql.Do(sqlCancel, next.ID)
	}
	return tx.sql.Do(sqlCancelAtOnce, next.ID, r.cancelledBy)
}

func (tx *Tx) addNextTicket(r PlannedRun) (outbox.Ticket, error) {
	next := *r.Plan.Next
	key := form.NextRunKey(r.firstKey(), r.iteration+1)
	payload := next.Payload
	if r.Run.InputIsPrivate {
		payload = hiddenPayload
	}
	added, err := outbox.InsertSteps(tx.outbox, []outbox.NewTicket{{OrderID: r.aggregate, EffectType: next.Effect, Payload: payload, Key: key, Traceparent: r.traceparent}})
	if err != nil {
		return outbox.Ticket{}, err
	}
	if added == 0 {
		return outbox.Ticket{}, ErrStepKeyTaken
	}
	if next.Private { // only such a ticket gets its buyer
		if err := tx.keepApart([][]string{{key, next.Payload}}); err != nil {
			return outbox.Ticket{}, err
		}
	}
	ticket, _, err := outbox.TicketByKey(tx.outbox, key)
	return ticket, err
}

const sqlHaveSent = `SELECT 1 FROM run_steps WHERE run_id` + inList + ` AND child = ''
	AND (SELECT effect_type <> '` + form.TicketSignal + `' AND (status = 'done' OR cause = '` + string(outbox.CauseOptionalStep) + `') FROM outbox WHERE id = ticket_id) LIMIT 1`

// hasSent reports whether a run or a descendant has had a success or a rejection from a service.
func (tx *Tx) hasSent(r PlannedRun) (_ bool, err error) {
	tree := []int64{r.ID}
	if r.hasChildren() {
		tree, err = WithDescendants(tx, r.ID)
		if err != nil {
			return false, err
		}
	}
	return tx.sql.Find(sqlHaveSent, []any{engine.IDList(tree)}, new(int64))
}

const sqlMarkUnreached = `UPDATE run_steps SET unreached_seq = $2 WHERE ticket_id = $1`

// passOn hands a completed run's doubt after a restore to its next run and its parent, unless the run has ended that doubt.
func (tx *Tx) passOn(r PlannedRun) error {
	hasHeir := r.Plan.Next != nil || r.Run.Parent != nil
	if r.Plan.State != workflow.Completed || !hasHeir {
		return nil
	}
	isUnreached, err := tx.endIsUnreached(r)
	if err != nil {
		return err
	}
	if isUnreached && r.Run.Parent != nil && !r.Run.Parent.Step.Optional {
		seq, err := tx.sql.Seq()
		if err != nil {
			return err
		}
		if err := tx.sql.Do(sqlMarkUnreached, r.first, seq); err != nil {
			return err
		}
	}
	switch {
	case r.Plan.Next == nil:
		return nil
	case isUnreached:
		return tx.startNextRun(r, 0)
	}
	return tx.startNextRun(r, r.doubtedSeq)
}
