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

func (tx *Tx) sampleEnds(seq int64, all []PlannedRun) error {
	var samples []outbox.Sample
	for _, r := range all {
		end := r.Ending(tx.sql.Now())
		if end != nil {
			samples = append(samples, outbox.Sample{Target: end.Workflow, Kind: sampleKinds[end.State], Took: end.Took, ID: end.ID})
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
		t := outbox.NewTicket{AggregateID: r.aggregate, EffectType: r.Plan.OnEnd.Type, Payload: r.Plan.OnEnd.Payload, Key: form.EndKey(r.firstKey(), string(r.Plan.State))}
		t.Traceparent = r.traceparent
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

const (
	sqlTicketsByKeys = `SELECT id FROM outbox WHERE idempotency_key IN (SELECT value FROM json_each($1, '$'))`
	sqlSignalsOfRun  = `SELECT ticket_id FROM run_signals WHERE run_key = $1`
)

// DataFlow says where a run may have passed its data.
type DataFlow struct {
	Run     int64
	Tickets []int64 // the run's own, and those of its steps, signals and on-end
	// Linked are the tickets that start or may start related runs: its parent and children, those that follow by again,
	// on-end and a rerun, and the run from which it has kept results.
	Linked []int64
}

// DataFlowOf returns the DataFlow of the run that a ticket has started, or else of which it is a step or a signal.
func DataFlowOf(tx *Tx, ticket int64) (flow DataFlow, isOfRun bool, err error) {
	r, isOfRun, err := db.First(tx.sql, sqlRunOfOne, []any{ticket}, scanRun)
	if err != nil {
		return flow, false, err
	}
	if !isOfRun {
		return flow, false, nil
	}
	own := []int64{r.ID}
	var steps, signals, ends, children, reruns []int64
	err = tx.sql.Together(
		db.CollectInto(&steps, tx.sql, sqlStepsOfRuns, []any{db.IDList(own)}, db.ScanID),
		db.CollectInto(&children, tx.sql, sqlChildren, []any{db.IDList(own)}, db.ScanID),
		db.CollectInto(&signals, tx.sql, sqlSignalsOfRun, []any{r.Key}, db.ScanID),
		db.CollectInto(&ends, tx.sql, sqlTicketsByKeys, []any{db.TextList(r.endKeys())}, db.ScanID),
		db.CollectInto(&reruns, tx.sql, sqlTicketsByKeys, []any{db.TextList([]string{r.RerunAs})}, db.ScanID))
	linked := slices.Concat(children, ends, reruns, []int64{r.ParentID, r.NextID, r.KeptFrom})
	linked = slices.DeleteFunc(linked, func(id int64) bool { return id == 0 })
	return DataFlow{Run: r.ID, Tickets: slices.Concat(own, steps, signals, ends), Linked: linked}, true, err
}
