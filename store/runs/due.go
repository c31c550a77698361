package runs

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// DueRun is a run that has changed since it was last planned.
type DueRun struct {
	ID     int64
	Digest string // see Tx.WorkflowDefinition
	Run    workflow.Run

	Version int64 // grows with every change that may alter its plan
	Crashes int   // see Tx.CountPlanCrashes
	// IsSuspect is set by the caller for a run that may have killed the last process. Its steps then commit before anything runs.
	IsSuspect bool

	epoch       int64
	wasWaiting  bool // its row still names a cause, which its next plan clears
	isCached    bool // it was not read, but follows from a start or a transition
	isWhole     bool // each of its tickets has been done at its first attempt, or is open
	hasCalls    bool // the open transaction has added steps that its version does not count yet
	hasDeadline bool // of a new run

	hasNewRejection bool // the transition that records it is still to commit

	aggregate      string
	private        privateInput
	doubtedSeq     int64
	lost           *KnownRun // its hidden record after a restore, or nil
	ticketIDs      map[workflow.Ref]int64
	signalIDs      map[string]int64 // by name
	secondSignals  []keptSignal     // those that were kept behind one of these
	keptBytes      int
	awaitsDispatch bool // of a signal that was repeated just before --caught-up
	hasNewBuyer    bool
	treeHasLostRow bool
	holdsUndos     bool // see beside.go
	acceptedBeside string
	cancelledBy    string

	refreshedSeq int64
	dropped      map[string]int64 // see Tx.readDropped

	keptFrom          int64
	definitionChanged bool

	workflow    string
	parent      int64 // 0 without one
	root, first int64 // of its tree and of its chain; mostly its own id
	iteration   int64
	reported    workflow.Outcome // as its parent knows it
	slots       int              // the parallel of its parent's step, if it has one of those
	queueKey    *string          // nil unless it is exclusive, or has a value of max-runs-by
	isLimited   bool

	traceparent string
	startedAt   int64
	hasEnded    bool // at least once
}

// Workflow is the name of its workflow.
func (d DueRun) Workflow() string { return d.workflow }

func (d DueRun) hasChildren() bool {
	return slices.ContainsFunc(d.Run.Tickets, func(t workflow.Ticket) bool { return t.Child != "" })
}

// It steps from one workflow to the next in runs_due, so an idle workflow costs nothing.
const sqlDueWorkflows = `WITH RECURSIVE kinds(kind) AS (
	SELECT (SELECT workflow FROM runs WHERE due = 1 AND workflow > '' ORDER BY workflow LIMIT 1)
	UNION ALL
	SELECT (SELECT workflow FROM runs WHERE due = 1 AND workflow > kind ORDER BY workflow LIMIT 1) FROM kinds WHERE kind IS NOT NULL
) SELECT kind FROM kinds WHERE kind IS NOT NULL`

// DueWorkflows names the workflows that have a due run. It names none while the relays are paused.
func (tx *Tx) DueWorkflows() ([]string, error) {
	paused, err := tx.outbox.Paused()
	if err != nil {
		return nil, err
	}
	if paused {
		return nil, nil
	}
	return db.Collect(tx.sql, sqlDueWorkflows, nil, db.ScanText)
}

// dueBytes is about how much of inputs and results one call of DueRuns reads. It always reads one run whole.
const dueBytes = 8 << 20

// ticketBytes is about what a ticket takes in memory, without its result and its element.
const ticketBytes = 400

// By runs_due.
const sqlDueRuns = `SELECT r.id, r.digest, r.version, r.plan_crashes, r.doubted_seq, r.state <> 'running', r.cancelled = 1, r.held = 1, r.unplanned_in_doubt = 1,
	r.order_cancelled = 1, ` + isEnding + `, outbox.idempotency_key, outbox.aggregate_id, outbox.payload, ` + outbox.PrivateData + `,
	r.failed_step, r.cancelled_by, ` + keptBytes + `, ` + outbox.PrivatePayload + `, r.stale_payloads = 1,
	coalesce(r.parent_id, 0), coalesce(r.root_id, r.id), coalesce((SELECT descendants FROM runs WHERE id = r.root_id), r.descendants),
	coalesce(r.first_id, r.id), coalesce(r.first_key, ''), r.iteration, r.exclusive_to, r.is_limited = 1, r.queue_place > 0,
	` + lacksLimitValue + `, r.queue_place = ` + freedPlace + `,
	coalesce(outbox.traceparent, ''), r.started_at, r.has_ended = 1 OR r.ended_at IS NOT NULL, r.stalled = 1, r.cancelled_late = 1,
	` + treeHasLostRow + `, coalesce(r.kept_from, 0), r.definition_changed = 1, r.waits_for <> '', r.refreshed_seq, r.holds_undos = 1, r.accepted_beside
	FROM (SELECT * FROM runs WHERE due = 1 AND workflow = $1 AND id > $2 AND id <= $5
		AND id || ':' || version NOT IN (SELECT value FROM json_each($4, '$')) ORDER BY id LIMIT $3) AS r JOIN outbox ON outbox.id = r.id ORDER BY r.id`

// DueFilter selects the oldest due runs of a workflow whose ids are above After.
type DueFilter struct {
	Workflow string
	After    int64
	Through  int64 // the highest id; 0 for any
	Limit    int
	Except   map[int64]int64 // the ids of runs that are left out for as long as they have these versions
	Effects  []string        // those that the runs' definitions name. Any other counts as not set up
}

// RunsToPlan reads due runs with a few small results. It leaves the others Unread, for Tx.StepValues.
func (tx *Tx) RunsToPlan(f DueFilter) ([]DueRun, error) { return tx.readDue(f, fewValues) }

// DueRuns reads the oldest due runs of a workflow whose ids are above after, with all their results.
func (tx *Tx) DueRuns(name string, after int64, limit int) ([]DueRun, error) {
	targets, err := tx.outbox.Targets()
	if err != nil {
		return nil, err
	}
	f := DueFilter{Workflow: name, After: after, Limit: limit}
	for _, t := range targets {
		f.Effects = append(f.Effects, t.Name)
	}
	return tx.readDue(f, allValues)
}

func (tx *Tx) readDue(f DueFilter, values valueChoice) ([]DueRun, error) {
	var effects stepEffects
	var all []DueRun
	var epoch outbox.Epoch
	err := tx.sql.Together(
		func() (err error) { epoch, err = tx.outbox.Epoch(); return err },
		func() (err error) { effects, err = tx.effects(f.Effects); return err },
		func() (err error) { all, err = tx.dueWithoutTickets(f); return err })
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, nil
	}
	if err := tx.markLackOfSignals(all); err != nil {
		return nil, err
	}
	if err := tx.readSignals(all); err != nil {
		return nil, err
	}
	if err := tx.readParents(all); err != nil {
		return nil, err
	}
	err = tx.readStepsBeside(all)
	if err != nil {
		return nil, err
	}
	err = tx.readLostRows(all)
	if err != nil {
		return nil, err
	}
	err = tx.readLostPaths(all)
	if err != nil {
		return nil, err
	}
	err = tx.readRerunWaits(all)
	if err != nil {
		return nil, err
	}
	err = tx.readDropped(all)
	if err != nil {
		return nil, err
	}
	for i := range all {
		all[i].epoch = epoch.Number
		all[i].Run.Workflows = effects.workflows
		all[i].Run.Effects = effects.real
		all[i].Run.AtLeastOnce = effects.atLeastOnce
	}
	all, err = tx.withTickets(all, values)
	if err != nil {
		return nil, err
	}
	for i := range all {
		all[i].isWhole = len(all[i].Run.Tickets) == 0
	}
	return all, tx.readDescendants(all)
}

func (tx *Tx) dueWithoutTickets(f DueFilter) (all []DueRun, err error) {
	var except []string
	for _, id := range slices.Sorted(maps.Keys(f.Except)) {
		except = append(except, decimal(id)+":"+decimal(f.Except[id]))
	}
	room := dueBytes
	args := []any{f.Workflow, f.After, f.Limit, db.TextList(except), cmp.Or(f.Through, math.MaxInt64)}
	err = tx.sql.Each(outbox.Fill(tx.outbox, sqlDueRuns), args, func(scan func(...any) error) error {
		if room <= 0 {
			return db.ErrEnough
		}
		d := DueRun{ticketIDs: map[workflow.Ref]int64{}, workflow: f.Workflow}
		err := scan(&d.ID, &d.Digest, &d.Version, &d.Crashes, &d.doubtedSeq, &d.Run.RollingBack, &d.Run.Cancelled, &d.Run.Held, &d.Run.UnplannedInDoubt,
			&d.Run.CancelRequested, &d.Run.Ending, &d.Run.Key, &d.aggregate, &d.private.rest, &d.private.data,
			&d.Run.FailedStep, &d.cancelledBy, &d.keptBytes, &d.private.built, &d.hasNewBuyer,
			&d.parent, &d.root, &d.Run.Descendants, &d.first, &d.Run.FirstKey, &d.iteration, &d.queueKey, &d.isLimited, &d.Run.Queued,
			&d.Run.LacksLimitValue, &d.Run.LacksPlace,
			&d.traceparent, &d.startedAt, &d.hasEnded, &d.Run.Stalled, &d.Run.CancelledLate, &d.treeHasLostRow,
			&d.keptFrom, &d.definitionChanged, &d.wasWaiting, &d.refreshedSeq, &d.holdsUndos, &d.acceptedBeside)
		d.traceparent = form.Traceparent(d.traceparent)
		d.Run.PastDeadline = d.cancelledBy == byDeadline
		d.Run.Dropped = d.cancelledBy == byExclusive
		d.private.giveTo(&d.Run)
		all = append(all, d)
		room -= len(d.Run.Input) + d.keptBytes
		return err
	})
	return all, err
}

// hadNoContent is that field of workflow.Ticket, for a row s of run_steps. A result that was erased is missing for another reason.
const hadNoContent = `CASE WHEN s.result IS NULL AND s.undo = 0 THEN (SELECT 1 FROM attempts WHERE ticket_id = coalesce(s.ticket_id, s.kept_ticket)
	AND kind = 'send' AND http_status = 204 AND (SELECT erased FROM runs WHERE id = s.run_id) = 0 LIMIT 1) IS NOT NULL ELSE FALSE END`

const sqlTicketsOfRuns = `SELECT s.run_id, s.step, s.item, s.undo = 1, coalesce(s.ticket_id, 0), ` + chosenResult + `,
	CASE WHEN ` + isChosen + ` THEN s.element ELSE '' END, NOT ` + isChosen + `, s.acknowledged = 1, s.known = 1, s.stale_payload = 1, s.verdict,
	` + hadNoContent + `, s.elements, coalesce((SELECT start.idempotency_key FROM outbox AS start WHERE start.id = s.kept_from), ''), ` + factColumns + `
	FROM ` + withTickets + ` WHERE s.run_id` + inList + ` ORDER BY s.run_id, s.step, s.undo, s.item`

// withTickets reads the tickets of runs that are sorted by id, and leaves out the runs for which there is no room.
func (tx *Tx) withTickets(all []DueRun, values valueChoice) ([]DueRun, error) {
	positions := map[int64]int{}
	for i, d := range all {
		positions[d.ID] = i
	}
	room := dueBytes
	fitting := len(all)
	err := tx.sql.Each(sqlTicketsOfRuns, []any{db.IDList(slices.Sorted(maps.Keys(positions))), values.items, values.bytes}, func(scan func(...any) error) error {
		var runID, ticketID int64
		var t workflow.Ticket
		var facts ticketFacts
		fields := []any{&runID, &t.Step, &t.Item, &t.Undo, &ticketID, &t.Result, &t.Element, &t.Unread,
			&t.Acknowledged, &t.Known, &t.IsStale, (*string)(&t.Verdict), &t.HadNoContent, &t.Elements, &t.KeptFromKey}
		if err := scan(append(fields, facts.fields()...)...); err != nil {
			return err
		}
		d := &all[positions[runID]]
		if room <= 0 && len(d.Run.Tickets) == 0 {
			fitting = positions[runID]
			return db.ErrEnough
		}
		room -= ticketBytes + len(t.Result) + len(t.Element)
		t.Status = facts.forPlanner()
		t.Child = facts.child
		t.IsBlocked = facts.cause == string(outbox.CauseBlocked)
		t.IsLost = facts.txRow == rowLost
		d.Run.Tickets = append(d.Run.Tickets, t)
		d.ticketIDs[t.Ref] = ticketID
		return nil
	})
	return all[:fitting], err
}

const (
	sqlCountPlanCrashes = `UPDATE runs SET plan_crashes = plan_crashes + 1 WHERE id` + inList + ` AND due + 0 = 1`
	// By runs_due.
	sqlAllDue = `SELECT id FROM runs WHERE due = 1`
)

// CountPlanCrashes charges a crash to each of the runs that a process was planning when it died. A whole plan resets the count,
// and so does an operator's act.
func (tx *Tx) CountPlanCrashes(ids []int64) error {
	return tx.sql.Do(sqlCountPlanCrashes, db.IDList(ids))
}

// DueRunIDs lists the due runs of all workflows.
func (tx *Tx) DueRunIDs() ([]int64, error) {
	return db.Collect(tx.sql, sqlAllDue, nil, db.ScanID)
}
