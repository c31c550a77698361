package runs

import (
	"cmp"
	"slices"
	"time"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// RunEnding tells of a run's first end.
type RunEnding struct {
	ID          int64
	Key         string
	Workflow    string
	State       workflow.State
	FailedStep  string
	Took        time.Duration
	Traceparent string
}

// Ending returns nil unless the plan ends its run for the first time. now is in Unix milliseconds.
func (r PlannedRun) Ending(now int64) *RunEnding {
	if r.hasEnded || !r.Plan.State.Ended() {
		return nil
	}
	return &RunEnding{ID: r.ID, Key: r.Run.Key, Workflow: r.workflow, State: r.Plan.State, FailedStep: cmp.Or(r.Run.FailedStep, r.Plan.FailedStep),
		Took: time.Duration(max(0, now-r.startedAt)) * time.Millisecond, Traceparent: r.traceparent}
}

var sampleKinds = map[workflow.State]outbox.SampleKind{
	workflow.Completed: outbox.SampleOK, workflow.RolledBack: outbox.SampleRolledBack,
	workflow.Failed: outbox.SampleFailed, workflow.Cancelled: outbox.SampleCancelled,
}

func (e *RunEnding) sample() outbox.Sample {
	return outbox.Sample{Target: e.Workflow, Kind: sampleKinds[e.State], Took: e.Took, ID: e.ID}
}

func (tx *Tx) sampleEnds(seq int64, all []PlannedRun) error {
	var samples []outbox.Sample
	for _, r := range all {
		end := r.Ending(tx.sql.Now())
		if end != nil {
			samples = append(samples, end.sample())
		}
	}
	return outbox.AddSamples(tx.outbox, seq, samples)
}

const sqlStoreOutputs = `UPDATE runs SET (output) = {?text} WHERE id = ?key`

// storeEnds stores the outputs of the runs that end, and adds their tickets for on-end.
func (tx *Tx) storeEnds(all []PlannedRun) error {
	var outputs []db.Row
	var tickets []outbox.NewTicket
	for _, r := range all {
		if r.Plan.Output != "" {
			outputs = append(outputs, db.Row{r.Plan.Output, r.ID})
		}
		if r.Plan.OnEnd == nil {
			continue
		}
		t := r.endTicket()
		if r.doubtedSeq == 0 {
			tickets = append(tickets, t)
		} else if err := tx.addEndInDoubt(r, t); err != nil {
			return err
		}
	}
	if len(outputs) > 0 {
		if err := tx.sql.DoRows(sqlStoreOutputs, outputs); err != nil {
			return err
		}
	}
	if len(tickets) == 0 {
		return nil
	}
	_, err := tx.outbox.InsertTickets(tickets...)
	return err
}

// endTicket is for a plan with an OnEnd.
func (r PlannedRun) endTicket() outbox.NewTicket {
	key := form.EndKey(r.firstKey(), string(r.Plan.State))
	return outbox.NewTicket{AggregateID: r.aggregate, EffectType: r.Plan.OnEnd.Type, Payload: r.Plan.OnEnd.Payload, Key: key, Traceparent: r.traceparent}
}

// addEndInDoubt presumes the ticket sent, unless the lost database can't have completed the run.
func (tx *Tx) addEndInDoubt(r PlannedRun, t outbox.NewTicket) error {
	added, err := tx.outbox.InsertTickets(t)
	if err != nil {
		return err
	}
	isUnreached, err := tx.endIsUnreached(r)
	if err != nil {
		return err
	}
	if added == 0 || (isUnreached && r.Plan.State == workflow.Completed) {
		return nil
	}
	return outbox.PresumeSentSince(tx.outbox, t.Key, r.doubtedSeq)
}

// endKeys are the keys that the tickets for the on-end of its chain can have.
func (r Run) endKeys() (keys []string) {
	for _, state := range []workflow.State{workflow.Completed, workflow.Failed, workflow.RolledBack, workflow.Cancelled} {
		keys = append(keys, form.EndKey(r.chainKey(), string(state)))
	}
	return keys
}

// EndTicket is a ticket for a run's on-end.
type EndTicket struct {
	ID       int64
	Status   string
	IsPruned bool // so it has no page
}

// endTicketsOf returns nothing for a run that another follows, since only the last run of a chain announces its end.
func (tx *Tx) endTicketsOf(s RunStory) ([]EndTicket, error) {
	if s.Definition.OnEnd == "" || s.NextID != 0 {
		return nil, nil
	}
	all, err := db.Map(tx.sql, s.endKeys(), tx.endTicket)
	all = slices.DeleteFunc(all, func(t EndTicket) bool { return t.Status == "" })
	slices.SortFunc(all, func(a, b EndTicket) int { return cmp.Compare(a.ID, b.ID) })
	return all, err
}

// endTicket returns the zero value if no ticket has had the key.
func (tx *Tx) endTicket(key string) (EndTicket, error) {
	t, found, err := outbox.TicketByKey(tx.outbox, key)
	if err != nil {
		return EndTicket{}, err
	}
	if found {
		return EndTicket{ID: t.ID, Status: t.Status}, nil
	}
	t, found, err = outbox.PrunedByKey(tx.outbox, key)
	return EndTicket{ID: t.ID, Status: t.Status, IsPruned: found}, err
}

// A workflow with again runs as a chain: the plan that completes one run starts the next, in the same transaction.

// NewestRun is the id of the run that a row of outbox has started, or of the newest in that run's chain. It goes by runs_newest.
const NewestRun = `coalesce((SELECT newest.id FROM runs AS newest WHERE first_key = outbox.idempotency_key AND next_id IS NULL), outbox.id)`

// endsChain reports whether the run ends, and no other follows it.
func (r PlannedRun) endsChain() bool { return r.Plan.State.Ended() && r.Plan.Next == nil }

func (d DueRun) firstKey() string { return cmp.Or(d.Run.FirstKey, d.Run.Key) }

// nextRun is one that again has asked for.
type nextRun struct {
	previous   PlannedRun
	doubtedSeq int64
	ticket     outbox.Ticket // with its ID, Key and EffectType
}

// passOn starts the next runs of those that have completed.
func (tx *Tx) passOn(all []PlannedRun) error {
	var nextRuns []nextRun
	for _, r := range all {
		hasHeir := r.Plan.Next != nil || r.Run.Parent != nil
		if r.Plan.State != workflow.Completed || !hasHeir {
			continue
		}
		doubtedSeq, err := tx.passDoubtOn(r)
		if err != nil {
			return err
		}
		if r.Plan.Next != nil {
			nextRuns = append(nextRuns, nextRun{previous: r, doubtedSeq: doubtedSeq})
		}
	}
	return tx.startNextRuns(nextRuns)
}

const sqlMarkUnreached = `UPDATE run_steps SET unreached_seq = $2 WHERE ticket_id = $1`

// passDoubtOn tells a completed run's parent if the run has ended its doubt after a restore. It returns the doubt of a next run.
func (tx *Tx) passDoubtOn(r PlannedRun) (doubtedSeq int64, err error) {
	isUnreached, err := tx.endIsUnreached(r)
	if err != nil {
		return 0, err
	}
	if !isUnreached {
		return r.doubtedSeq, nil
	}
	if r.Run.Parent == nil || r.Run.Parent.Step.Optional {
		return 0, nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return 0, err
	}
	return 0, tx.sql.Do(sqlMarkUnreached, r.first, seq)
}

// startNextRuns gives each a ticket that is done like that of any run.
func (tx *Tx) startNextRuns(all []nextRun) error {
	if len(all) == 0 {
		return nil
	}
	if err := outbox.FollowClock(tx.outbox); err != nil {
		return err
	}
	if err := tx.addNextTickets(all); err != nil {
		return err
	}
	if err := tx.sql.ForAll(len(all), func(i int) error { return tx.addNextRun(&all[i]) }); err != nil {
		return err
	}
	var tickets []outbox.Ticket
	var ids, doubted []int64
	for _, next := range all {
		tickets = append(tickets, next.ticket)
		ids = append(ids, next.ticket.ID)
		if next.doubtedSeq != 0 {
			doubted = append(doubted, next.ticket.ID)
		}
	}
	if err := tx.sql.Do(sqlSetDeadlines, db.IDList(ids), tx.sql.Now()); err != nil {
		return err
	}
	if err := tx.holdNewRuns(doubted); err != nil {
		return err
	}
	if err := tx.holdDiffering(ids); err != nil {
		return err
	}
	return tx.makeDone(tickets...)
}

const sqlIDsOfKeys = `SELECT idempotency_key, id FROM outbox WHERE idempotency_key` + inKeys

// addNextTickets sets the tickets of the runs.
func (tx *Tx) addNextTickets(all []nextRun) error {
	var tickets []outbox.NewTicket
	var keys []string
	var private [][]string
	for _, next := range all {
		r, planned := next.previous, next.previous.Plan.Next
		key := form.NextRunKey(r.firstKey(), r.iteration+1)
		t := outbox.NewTicket{AggregateID: r.aggregate, EffectType: planned.Effect, Payload: planned.Payload, Key: key}
		t.Traceparent = r.traceparent
		if r.Run.InputIsPrivate {
			t.Payload = hiddenPayload
		}
		if planned.Private { // only such a ticket gets its buyer
			private = append(private, []string{key, planned.Payload})
		}
		tickets = append(tickets, t)
		keys = append(keys, key)
	}
	added, err := outbox.InsertSteps(tx.outbox, tickets)
	if err != nil {
		return err
	}
	if added < len(tickets) {
		return ErrStepKeyTaken
	}
	if err := tx.storePrivatePayloads(private); err != nil {
		return err
	}
	return tx.sql.Each(sqlIDsOfKeys, []any{db.TextList(keys)}, func(scan func(...any) error) error {
		var t outbox.Ticket
		if err := scan(&t.Key, &t.ID); err != nil {
			return err
		}
		i := slices.Index(keys, t.Key)
		t.EffectType = tickets[i].EffectType
		all[i].ticket = t
		return nil
	})
}

const (
	// A chain may be older than its workflow's max-runs. Its next run then joins the queue, unless the chain is exclusive.
	nextIsLimited = `(is_limited = 1 OR exclusive_to IS NULL) AND (SELECT max_runs FROM workflows WHERE name = runs.workflow) > 0`

	sqlStartNextRun = `INSERT INTO runs (id, workflow, digest, started_at, due, parent_id, root_id, first_id, first_key, previous_id, iteration,
		continued, may_have_branched, doubted_seq, unplanned_in_doubt, deadline_above, exclusive_to, is_limited, queue_place)
	SELECT CAST($2 AS BIGINT), workflow, CAST($7 AS TEXT), CAST($3 AS BIGINT), CAST($4 AS BIGINT), parent_id, root_id,
		coalesce(first_id, id), CAST($5 AS TEXT), id, iteration + 1, continued, may_have_branched,
		CAST($6 AS BIGINT), CASE WHEN $6 = 0 THEN 0 ELSE 1 END, deadline_above, CASE is_limited WHEN 0 THEN exclusive_to END,
		CASE WHEN ` + nextIsLimited + ` THEN 1 ELSE 0 END, CASE WHEN ` + nextIsLimited + ` THEN ` + afterEarlierStarts + ` + 1 ELSE 0 END
	FROM runs WHERE id = $1`
	sqlLinkNextRun = `UPDATE runs SET next_id = $2 WHERE id = $1`
	sqlFollowChild = `UPDATE run_steps SET child_id = $2 WHERE ticket_id = (SELECT first_id FROM runs WHERE id = $2) AND child_id = $1`
	sqlMoveSignals = `UPDATE run_signals SET run_key = $2 WHERE run_key = $1 AND kept = 1`
)

func (tx *Tx) addNextRun(next *nextRun) error {
	r, ticket := next.previous, next.ticket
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
		next.doubtedSeq = 0
	}
	isDue := hasSent || isCancelled
	if err := tx.sql.Do(sqlStartNextRun, r.ID, ticket.ID, tx.sql.Now(), isDue, r.firstKey(), next.doubtedSeq, digest); err != nil {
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
	if isDue {
		return nil
	}
	return tx.planLater(ticket.ID) // nothing else would slow this chain down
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
	isByOperator := !r.Run.CancelRequested || r.cancelledBy == keptForOperator
	if isByOperator {
		return tx.sql.Do(sqlCancel, next.ID)
	}
	return tx.sql.Do(sqlCancelAtOnce, next.ID, r.cancelledBy)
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
	return tx.sql.Find(sqlHaveSent, []any{db.IDList(tree)}, new(int64))
}
