package runs

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Run is one run of a workflow. Times are Unix milliseconds.
type Run struct {
	ID          int64          `json:"id"` // that of the ticket which has started it
	Key         string         `json:"idempotency_key"`
	Workflow    string         `json:"workflow"`
	AggregateID string         `json:"aggregate_id"`
	State       workflow.State `json:"state"`
	Cancelled   bool           `json:"cancelled"`   // by a person, with its order, or as CancelledBy says
	FailedStep  string         `json:"failed_step"` // or ""
	Incomplete  bool           `json:"incomplete"`  // a person has discarded an undo
	StartedAt   int64          `json:"started_at"`
	EndedAt     *int64         `json:"ended_at"`

	// CancelledWithOrder says that a rule has started it for an order, and that order's end has cancelled it.
	CancelledWithOrder bool `json:"cancelled_with_order,omitempty"`
	// CancelledBy is "ticket", "deadline", "parent" or "restore" if one of those has cancelled it, and "exclusive" if it was dropped.
	CancelledBy string `json:"cancelled_by,omitempty"`
	// These two are set only by ActOnRun: a cancellation has left the run alone, since it is past its pivot, and has ended its chain.
	IsSpared  bool `json:"-"`
	EndsChain bool `json:"-"`

	// WaitsFor is why it needs a person, or "". The next fields say where, as in workflow.Wait.
	WaitsFor    workflow.WaitCause `json:"waits_for"`
	WaitsStep   string             `json:"waits_step,omitempty"`
	WaitsItem   int                `json:"waits_item,omitempty"`
	WaitsUndo   bool               `json:"waits_undo,omitempty"`
	WaitsDetail string             `json:"waits_detail,omitempty"`
	// MayHaveBranched says that it waits after a restore, since its tree may have taken another branch in the lost database.
	// OpenChoice says where. It is nil if an earlier release has held the run.
	MayHaveBranched bool             `json:"may_have_branched,omitempty"`
	OpenChoice      *workflow.Choice `json:"open_choice,omitempty"`

	ParentID int64 `json:"parent_id,omitempty"`
	Queued   bool  `json:"queued,omitempty"` // it waits for its turn under exclusive or max-runs
	// LimitValue is what max-runs-by has given for it, or "". A number is written as text.
	LimitValue string `json:"limit_value,omitempty"`
	IsLimited  bool   `json:"limited,omitempty"` // it has started under max-runs

	// Its place in a chain. The first run has only NextID. The other runs may have been pruned.
	FirstKey   string `json:"first_key,omitempty"`
	Iteration  int64  `json:"iteration,omitempty"`
	PreviousID int64  `json:"previous_id,omitempty"`
	NextID     int64  `json:"next_id,omitempty"`

	// RerunAs is the key of its rerun, or "". Signals and cancellations for this run go there.
	RerunAs string `json:"rerun_key,omitempty"`
	// KeptFrom is the run that this one repeats, if it has kept what was done there. Otherwise it is 0.
	KeptFrom int64 `json:"kept_from,omitempty"`
	// OldDefinition says that it is unfinished, and that its workflow has changed since its start or its last refresh.
	OldDefinition bool `json:"old_definition,omitempty"`
	// At is set only by Tx.LocateRuns, as for a list.
	At *RunPosition `json:"at,omitempty"`

	isInTree bool
	queueKey *string // nil unless it is exclusive, or has a value of max-runs-by
	root     int64   // of its tree; mostly its own id
	first    int64   // of its chain; mostly its own id
	digest   string
	held     bool

	isDismissed bool
}

const runColumns = `r.id, o.idempotency_key, r.workflow, o.aggregate_id, r.state, r.cancelled = 1, r.failed_step, r.incomplete = 1, r.started_at, r.ended_at,
	r.waits_for, r.waits_step, r.waits_item, r.waits_undo = 1, r.waits_detail, r.digest, r.held = 1, r.cancelled = 1 AND r.order_cancelled = 1 AND r.cancelled_by = '',
	CASE r.cancelled WHEN 1 THEN r.cancelled_by ELSE '' END, coalesce(r.parent_id, 0), r.queue_place > 0 AND r.state = 'running', coalesce(r.first_key, ''),
	coalesce(nullif(r.iteration, 1), 0), coalesce(r.previous_id, 0), coalesce(r.next_id, 0), r.parent_id IS NOT NULL OR r.descendants > 0,
	CASE WHEN r.rerun_key IS NULL THEN '' WHEN coalesce((SELECT status FROM outbox WHERE idempotency_key = r.rerun_key), (SELECT status FROM outbox
		WHERE idempotency_key = (SELECT root.rerun_key FROM runs AS root WHERE root.id = r.root_id))) = 'discarded' THEN '' ELSE r.rerun_key END,
	coalesce(r.root_id, r.id), coalesce(r.first_id, r.id), coalesce(r.kept_from, 0), r.dismissed = 1, r.exclusive_to, r.is_limited = 1,
	r.held = 1 AND r.may_have_branched = 1, r.open_choice, CASE WHEN r.ended_at IS NULL THEN ` + hasOldDefinition + ` ELSE FALSE END`

func scanRun(scan func(...any) error, r *Run) error {
	var choice string
	err := scan(&r.ID, &r.Key, &r.Workflow, &r.AggregateID, (*string)(&r.State), &r.Cancelled, &r.FailedStep, &r.Incomplete, &r.StartedAt, &r.EndedAt,
		(*string)(&r.WaitsFor), &r.WaitsStep, &r.WaitsItem, &r.WaitsUndo, &r.WaitsDetail, &r.digest, &r.held, &r.CancelledWithOrder, &r.CancelledBy,
		&r.ParentID, &r.Queued, &r.FirstKey, &r.Iteration, &r.PreviousID, &r.NextID, &r.isInTree, &r.RerunAs, &r.root, &r.first,
		&r.KeptFrom, &r.isDismissed, &r.queueKey, &r.IsLimited, &r.MayHaveBranched, &choice, &r.OldDefinition)
	if r.MayHaveBranched {
		_ = json.Unmarshal([]byte(choice), &r.OpenChoice) // the run waits without it too
	}
	if r.IsLimited && r.queueKey != nil {
		r.LimitValue = *r.queueKey
	}
	if r.WaitsFor == "" { // an act has ended the wait, and the next plan clears the rest
		r.WaitsStep = ""
		r.WaitsItem = 0
		r.WaitsUndo = false
		r.WaitsDetail = ""
	}
	return err
}

const (
	selectRuns  = `SELECT ` + runColumns + ` FROM runs AS r JOIN outbox AS o ON o.id = r.id`
	sqlRun      = selectRuns + ` WHERE r.id = $1`
	sqlRunByKey = selectRuns + ` WHERE r.id = coalesce((SELECT id FROM runs WHERE first_key = $1 AND next_id IS NULL),
	(SELECT id FROM outbox WHERE idempotency_key = $1))`
	sqlRuns = selectRuns + ` WHERE r.id` + inList + ` ORDER BY r.id`
	// PostgreSQL gets an array, for the reason that postgres.Text gives.
	sqlRunsByKeys = selectRuns + ` WHERE r.id /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/ (SELECT coalesce(
		(SELECT runs.id FROM runs WHERE first_key = value AND next_id IS NULL),
		(SELECT outbox.id FROM outbox WHERE idempotency_key = value))
	FROM json_each($1, '$')) /*SQLite*/ /*PostgreSQL )*/`
	sqlRunOfOne = selectRuns + ` WHERE r.id = coalesce((SELECT id FROM runs WHERE id = $1), (SELECT run_id FROM run_steps WHERE ticket_id = $1),
	(SELECT id FROM outbox WHERE idempotency_key = (SELECT run_key FROM run_signals WHERE ticket_id = $1)))`
)

// Run returns one run, or ErrNotFound.
func (tx *Tx) Run(id int64) (Run, error) { return tx.oneRun(sqlRun, id) }

// RunByKey returns the run with an idempotency key. It returns ErrNotFound also while that key's ticket waits to start
// it, and after the run was pruned. The first key of a chain gives its newest run.
func (tx *Tx) RunByKey(key string) (Run, error) { return tx.oneRun(sqlRunByKey, key) }

// RunOfTicket returns the run that a ticket has started, or is a step or a signal of, or ErrNotFound.
func (tx *Tx) RunOfTicket(ticket int64) (Run, error) { return tx.oneRun(sqlRunOfOne, ticket) }

func (tx *Tx) oneRun(query string, arg any) (Run, error) {
	r, found, err := db.First(tx.sql, query, []any{arg}, scanRun)
	if err != nil {
		return r, err
	}
	if !found {
		return r, outbox.ErrNotFound
	}
	return r, nil
}

// runsByKeys is runByKey for several keys.
func (tx *Tx) runsByKeys(keys []string) (map[string]Run, error) {
	found, err := db.Collect(tx.sql, sqlRunsByKeys, []any{db.TextList(keys)}, scanRun)
	byKey := map[string]Run{}
	for _, r := range found {
		byKey[r.Key] = r
		if r.FirstKey != "" && r.NextID == 0 {
			byKey[r.FirstKey] = r
		}
	}
	return byKey, err
}

// runByKey is RunByKey, and returns the zero value without a run.
func (tx *Tx) runByKey(key string) (Run, error) {
	r, _, err := db.First(tx.sql, sqlRunByKey, []any{key}, scanRun)
	return r, err
}

// chainKey is the key of the first run of its chain.
func (r Run) chainKey() string { return cmp.Or(r.FirstKey, r.Key) }

// GoesForward reports whether a run is unfinished, and nothing has stopped it.
func (r Run) GoesForward() bool { return r.State == workflow.Running && !r.Cancelled }

// isClosed reports whether a run is never planned again.
func (r Run) isClosed() bool { return r.State == workflow.Completed || r.State == workflow.Failed }

// ChildNeedsPerson reports whether a descendant waits for an operator, and not the run itself.
func (r Run) ChildNeedsPerson() bool { return r.WaitsFor == workflow.WaitsChild }

// RunFilter chooses runs; an empty field chooses all.
type RunFilter struct {
	Workflow    string
	State       workflow.State
	AggregateID string
	Waiting     bool               // only those that need a person
	WaitsFor    workflow.WaitCause // only those that need one for this cause
	Unqueued    bool               // only those that don't wait for their turn; a step or a cause overrules it
	Before      int64              // only ids below this one; 0 means from the newest on
	Limit       int

	Since, Until int64 // only those that started from Since and before Until, in Unix milliseconds; 0 is no bound

	Step, Cause string // only those with such a RunPosition
	HTTPStatus  int    // only those for which Tx.RunHasStatus holds
}

func (f RunFilter) hasPosition() bool { return f.Step != "" || f.Cause != "" || f.HTTPStatus != 0 }

// hasOwnCause leaves out the ancestors of a run that waits, so that one cause is listed and counted once.
const hasOwnCause = `waits_for || '' <> '` + string(workflow.WaitsChild) + `'`

// Runs lists runs, newest first.
func (tx *Tx) Runs(f RunFilter) ([]Run, error) {
	if f.HTTPStatus != 0 {
		return tx.runsWithStatus(f)
	}
	return tx.runsOfAnyStatus(f)
}

// The lists run newest first. Each chooses its ids in one index. The concatenations keep the planner from the others.
const (
	inRange = `id < $1 AND id >= $3 AND started_at + 0 >= $4 AND started_at + 0 < $5`
	matches = ` AND ` + inRange + ` AND ($6 = '' OR workflow || '' = $6) AND ($7 = '' OR state || '' = $7)
	AND ($11 = '' OR waits_for || '' = $11) AND ` + standsAt
	newest = ` ORDER BY id DESC LIMIT $2) ORDER BY r.id DESC`

	sqlAllRuns       = selectRuns + ` WHERE r.id IN (SELECT id FROM runs WHERE ` + inRange + newest
	sqlWaitingRuns   = selectRuns + ` WHERE r.id IN (SELECT id FROM runs WHERE waits_for <> '' AND ($11 <> '' OR ` + hasOwnCause + `)` + matches + newest
	sqlRunsInState   = selectRuns + ` WHERE r.id IN (SELECT id FROM runs WHERE state = $7 AND workflow = $6 AND ` + inRange + ` AND ` + standsAt + newest
	sqlAggregateRuns = selectRuns + ` WHERE r.id IN (SELECT id FROM runs WHERE id IN (SELECT id FROM outbox WHERE aggregate_id = $12)
	AND (NOT $13 OR waits_for || '' <> '' AND ` + hasOwnCause + `)` + matches + newest

	// By runs_by_start. A run that was scheduled for later has an early id, so ids alone don't tell the time.
	sqlIDsInTime = `SELECT coalesce(min(id + 0), 1), coalesce(max(id + 0), 0) FROM runs WHERE started_at >= $1 AND started_at < $2`
)

func (tx *Tx) runsOfAnyStatus(f RunFilter) ([]Run, error) {
	bounds, err := tx.rangeOf(f)
	if err != nil {
		return nil, err
	}
	if f.Unqueued && f.Step == "" && f.Cause == "" {
		f.Cause = unqueued
	}
	if f.WaitsFor == "" && slices.Contains(operatorCauses, workflow.WaitCause(f.Cause)) { // that has an index
		f.WaitsFor = workflow.WaitCause(f.Cause)
	}
	args := slices.Concat(bounds, []any{f.Workflow, string(f.State), f.Step, f.Cause, tx.sql.Now(), string(f.WaitsFor)})
	switch {
	case f.AggregateID != "":
		return db.Collect(tx.sql, sqlAggregateRuns, append(args, f.AggregateID, f.Waiting), scanRun)
	case f.Waiting, f.WaitsFor != "":
		return db.Collect(tx.sql, sqlWaitingRuns, args, scanRun)
	case f.Workflow == "" && f.State == "" && !f.hasPosition():
		return db.Collect(tx.sql, sqlAllRuns, bounds, scanRun)
	}
	return tx.mergeRuns(f, bounds)
}

// rangeOf returns the arguments of inRange and newest.
func (tx *Tx) rangeOf(f RunFilter) ([]any, error) {
	since, until := cmp.Or(f.Since, math.MinInt64), cmp.Or(f.Until, math.MaxInt64)
	first, last := int64(math.MinInt64), int64(math.MaxInt64-1)
	if f.Since != 0 || f.Until != 0 {
		if _, err := tx.sql.Find(sqlIDsInTime, []any{since, until}, &first, &last); err != nil {
			return nil, err
		}
	}
	return []any{min(cmp.Or(f.Before, math.MaxInt64), last+1), f.Limit, first, since, until}, nil
}

// mergeRuns reads each matching pair of workflow and state, so that a rare one is not searched for among all others.
func (tx *Tx) mergeRuns(f RunFilter, bounds []any) ([]Run, error) {
	counts, err := tx.RunCounts()
	if err != nil {
		return nil, err
	}
	counts = slices.DeleteFunc(counts, func(c RunCount) bool {
		standsNowhere := f.hasPosition() && c.State == workflow.Completed
		return c.Workflow != cmp.Or(f.Workflow, c.Workflow) || c.State != cmp.Or(f.State, c.State) || standsNowhere
	})
	lists, err := db.Map(tx.sql, counts, func(c RunCount) ([]Run, error) {
		args := slices.Concat(bounds, []any{c.Workflow, string(c.State), f.Step, f.Cause, tx.sql.Now()})
		return db.Collect(tx.sql, sqlRunsInState, args, scanRun)
	})
	if err != nil {
		return nil, err
	}
	all := append([]Run{}, slices.Concat(lists...)...)
	slices.SortFunc(all, func(a, b Run) int { return cmp.Compare(b.ID, a.ID) })
	return all[:min(len(all), f.Limit)], nil
}

// runsWithStatus is Runs for a filter with an HTTPStatus. It filters in Go, so that a run has the same status here as in its RunFault,
// which may come from a descendant.
func (tx *Tx) runsWithStatus(f RunFilter) ([]Run, error) {
	page := f
	page.Limit = 200
	found := []Run{}
	for len(found) < f.Limit {
		some, err := tx.runsOfAnyStatus(page)
		if err != nil {
			return nil, err
		}
		areMatches, err := db.Map(tx.sql, some, func(r Run) (bool, error) { return tx.RunHasStatus(r, f) })
		if err != nil {
			return nil, err
		}
		for i, r := range some {
			if areMatches[i] {
				found = append(found, r)
			}
		}
		if len(some) < page.Limit {
			break
		}
		page.Before = some[len(some)-1].ID
	}
	return found[:min(len(found), f.Limit)], nil
}

const sqlAwaitedStatus = `SELECT ` + lastSendStatus + ` FROM ` + withTickets + `
	WHERE s.run_id = $1 AND s.step = $2 AND s.undo = $3 AND s.item = $4 AND outbox.status || '' IN ('dead', 'review')`

// RunHasStatus reports whether a run has failed, or waits for an operator, after a response with the filter's HTTPStatus. If the
// filter has a step or a cause, the response must belong to those.
func (tx *Tx) RunHasStatus(r Run, f RunFilter) (bool, error) {
	isChosen := func(step, cause string) bool { return step == cmp.Or(f.Step, step) && cause == cmp.Or(f.Cause, cause) }
	if r.WaitsFor != "" && isChosen(r.WaitsStep, string(r.WaitsFor)) {
		var status int
		_, err := tx.sql.Find(sqlAwaitedStatus, []any{r.ID, r.WaitsStep, r.WaitsUndo, r.WaitsItem}, &status)
		if err != nil {
			return false, err
		}
		if status == f.HTTPStatus {
			return true, nil
		}
	}
	if r.FailedStep == "" || r.State == workflow.Completed {
		return false, nil
	}
	fault, err := tx.failedStepFault(r)
	if err != nil {
		return false, err
	}
	waitsForItsFailure := r.WaitsFor == workflow.WaitsUncompensated && isChosen(r.WaitsStep, string(r.WaitsFor))
	return (isChosen(fault.Step, fault.Cause) || waitsForItsFailure) && fault.Status == f.HTTPStatus, nil
}

// By runs_by_state.
const sqlNewestInState = `SELECT id FROM runs WHERE state = $1 AND workflow = $2 ORDER BY id DESC LIMIT $3`

// NewestRuns lists a workflow's newest runs and its newest ended ones, up to limit of each, oldest first.
func (tx *Tx) NewestRuns(name string, limit int) ([]int64, error) {
	states := []workflow.State{workflow.Running, workflow.RollingBack, workflow.Completed, workflow.Failed, workflow.RolledBack, workflow.Cancelled}
	lists, err := db.Map(tx.sql, states, func(state workflow.State) ([]int64, error) {
		return db.Collect(tx.sql, sqlNewestInState, []any{string(state), name, limit}, db.ScanID)
	})
	if err != nil {
		return nil, err
	}
	newest := func(lists [][]int64) []int64 {
		all := slices.Sorted(slices.Values(slices.Concat(lists...)))
		return all[max(0, len(all)-limit):]
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(newest(lists), newest(lists[2:]))))), nil
}

// By runs_by_state.
const sqlRunsAfter = `SELECT id FROM runs WHERE state = $1 AND workflow = $2 AND id > $3 ORDER BY id LIMIT $4`

// RunIDs lists a workflow's runs in one state whose ids are above after, oldest first.
func (tx *Tx) RunIDs(name string, state workflow.State, after int64, limit int) ([]int64, error) {
	return db.Collect(tx.sql, sqlRunsAfter, []any{string(state), name, after, limit}, db.ScanID)
}

const sqlUnfinishedRuns = `SELECT id FROM runs WHERE ` + isUnfinished

// UnfinishedRuns lists the ids of all runs that have not ended.
func (tx *Tx) UnfinishedRuns() ([]int64, error) {
	return db.Collect(tx.sql, sqlUnfinishedRuns, nil, db.ScanID)
}
