package runs

import (
	"math"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Each run of a workflow with exclusive or max-runs starts in a queue, where it has no step and costs nothing. The column
// exclusive_to is the queue's key: an exclusive run's aggregate, or a limited run's value of max-runs-by, which its first plan
// gives. A queue moves on when a plan is stored for one of its runs, or when a run frees its place. A run waits for a
// place only while no descendant has one, and workflows have no cycle, so these waits have none.

const (
	// commitOrder is the place of an exclusive run's ticket. PostgreSQL gives out ids before the commit.
	commitOrder = `/*SQLite*/ max(1, outbox.id) /*PostgreSQL greatest(1, outbox.seq)*/`
	// afterEarlierStarts is the place of a limited run, to which its number in its batch is added. Its ticket may be much older
	// than its start, as that of a scheduled run or of a wide step's child is. Every start advances the sequence.
	afterEarlierStarts = `(SELECT value FROM sequence WHERE id = 1) * 1048576`
)

// queue has the runs of one workflow for one key.
type queue struct {
	key, workflow string
	isLimited     bool // or else exclusive
}

// movedQueue returns the queue that may move on once the plan is stored.
func (r PlannedRun) movedQueue() (q queue, moves bool) {
	key := r.queueKey
	if r.Plan.LimitValue != nil {
		key = r.Plan.LimitValue
	}
	if key == nil {
		return q, false
	}
	// An exclusive chain holds its aggregate until its last run has ended.
	freesPlace := r.endsChain() || (r.isLimited && r.Plan.State.Ended()) || r.idlesInPlace()
	return queue{key: *key, workflow: r.workflow, isLimited: r.isLimited}, r.Run.Queued || r.Plan.Requeues || freesPlace
}

func (r PlannedRun) movesQueue() bool {
	_, moves := r.movedQueue()
	return moves
}

func (tx *Tx) moveQueues(all []PlannedRun) error {
	var queues []queue
	for _, r := range all {
		q, moves := r.movedQueue()
		if moves && !slices.Contains(queues, q) {
			queues = append(queues, q)
		}
	}
	if len(queues) == 0 {
		return nil
	}
	err := tx.storeLimitValues(all)
	if err != nil {
		return err
	}
	err = tx.changePlaces(all)
	if err != nil {
		return err
	}
	err = outbox.FollowClock(tx.outbox)
	if err != nil {
		return err
	}
	unstarted, err := tx.earliestUnstarted(queues)
	if err != nil {
		return err
	}
	return tx.sql.ForAll(len(queues), func(i int) error { return tx.moveQueue(queues[i], unstarted[queues[i]]) })
}

// args are those of ofQueue, and some more.
func (q queue) args(more ...any) []any { return append([]any{q.key, q.workflow, q.isLimited}, more...) }

// All go by runs_exclusive. A value may equal the aggregate of runs from the time when their workflow was exclusive.
const (
	ofQueue    = ` FROM runs WHERE exclusive_to = $1 AND workflow = $2 AND is_limited = $3 AND ended_at IS NULL`
	hasTickets = `(SELECT 1 FROM run_steps WHERE run_id = runs.id AND ticket_id + 0 IS NOT NULL LIMIT 1) IS NOT NULL`
	isQueued   = ` AND queue_place > 0 AND state || '' = 'running'`
	itsMode    = `(SELECT exclusive FROM workflow_definitions WHERE digest = runs.digest)`
	// The limit is today's, and not that of the run's own definition.
	itsLimit     = `CASE is_limited WHEN 1 THEN (SELECT max_runs FROM workflows WHERE name = $2) ELSE 1 END`
	selectQueued = `SELECT id, queue_place, ` + itsMode + `, ` + itsLimit + ofQueue + isQueued

	// A run that needs an operator comes first, since it will not free its place by itself.
	sqlHolder       = selectRuns + ` WHERE r.id = (SELECT id` + ofQueue + ` AND queue_place = 0 ORDER BY waits_for = '', id + 0 LIMIT 1)`
	sqlFirstInQueue = selectQueued + ` ORDER BY queue_place LIMIT 1`
	sqlLastInQueue  = selectQueued + ` ORDER BY queue_place DESC LIMIT 1`
	sqlGiveTurns    = `UPDATE runs SET queue_place = 0, due = 1, version = version + 1
	WHERE id /*SQLite*/ IN /*PostgreSQL = ANY (ARRAY*/ (SELECT id` + ofQueue + isQueued + ` ORDER BY queue_place
		LIMIT (SELECT max(0, CAST($4 AS BIGINT) - count(*))` + ofQueue + ` AND queue_place = 0)) /*SQLite*/ /*PostgreSQL )*/
	RETURNING id, ` + hasTickets
)

// runAhead returns a run under way in a queued run's queue, or the zero value. A limited login may read a child only by way of its
// ancestors. So a child does not name another aggregate's run whose ancestors are of other workflows.
func (tx *Tx) runAhead(r Run) (Run, error) {
	q := queue{key: *r.queueKey, workflow: r.Workflow, isLimited: r.IsLimited}
	other, _, err := db.First(tx.sql, sqlHolder, q.args(), scanRun)
	if err != nil {
		return Run{}, err
	}
	if r.ParentID == 0 || r.AggregateID == other.AggregateID {
		return other, nil
	}
	ancestors, err := db.Map(tx.sql, []int64{r.ParentID, other.ParentID}, tx.workflowsFrom)
	if err != nil {
		return Run{}, err
	}
	if !slices.Equal(ancestors[0], ancestors[1]) {
		return Run{}, nil
	}
	return other, nil
}

type queuedRun struct {
	id, place int64
	mode      string // of exclusive
	limit     int64  // how many runs of its queue may be under way
}

func (tx *Tx) queued(query string, q queue) (queuedRun, bool, error) {
	return db.First(tx.sql, query, q.args(), func(scan func(...any) error, r *queuedRun) error {
		err := scan(&r.id, &r.place, &r.mode, &r.limit)
		if r.limit == 0 { // max-runs was removed
			r.limit = math.MaxInt32
		}
		return err
	})
}

func (tx *Tx) moveQueue(q queue, unstarted int64) error {
	last, found, err := tx.queued(sqlLastInQueue, q)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	if last.mode == "latest" {
		if err := tx.dropSuperseded(q, last); err != nil {
			return err
		}
	}
	first, found, err := tx.queued(sqlFirstInQueue, q)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	if unstarted != 0 && unstarted < first.place { // the timer is for the case that this ticket starts no run
		return tx.planLater(first.id)
	}
	err = tx.giveTurns(q, first.limit)
	if err != nil {
		return err
	}
	if last.mode == "skip" {
		return tx.drop(q, last.mode, last.place)
	}
	return nil
}

// giveTurns fills a queue's free places. A run that has queued again gets back the steps that the gate has held meanwhile.
func (tx *Tx) giveTurns(q queue, limit int64) error {
	var begun, resumed []int64
	err := tx.sql.Each(sqlGiveTurns, q.args(limit), func(scan func(...any) error) error {
		var id int64
		var hasTickets bool
		err := scan(&id, &hasTickets)
		begun = append(begun, id)
		if hasTickets {
			resumed = append(resumed, id)
		}
		return err
	})
	if err != nil {
		return err
	}
	if len(begun) == 0 {
		return nil
	}
	err = tx.sql.Do(sqlSetDeadlines, db.IDList(begun), tx.sql.Now())
	if err != nil {
		return err
	}
	return tx.releaseTrees(resumed)
}

// Only the queues of exclusive workflows keep to the commit order, and may drop runs.

const sqlMakeExclusive = `UPDATE runs SET version = version + 1, is_limited = 0,
	exclusive_to = (SELECT aggregate_id FROM outbox WHERE outbox.id = runs.id),
	queue_place = CASE queue_place WHEN 0 THEN 0 ELSE (SELECT ` + commitOrder + ` FROM outbox WHERE outbox.id = runs.id) END
	WHERE ` + isUnfinished + ` AND workflow = $1 AND (exclusive_to IS NULL OR is_limited = 1)`

// makeExclusive lets the runs from before a workflow was exclusive hold their aggregates too.
func (tx *Tx) makeExclusive(d workflow.Definition) error {
	if d.Exclusive == "" {
		return nil
	}
	return tx.sql.Do(sqlMakeExclusive, d.Name)
}

// Claims go by id. So on SQLite an earlier ticket can only be at the head of the backlog, or with another relay.
const sqlEarliestUnstarted = `SELECT aggregate_id, min(` + commitOrder + `) FROM (
	SELECT * FROM (SELECT id, seq, aggregate_id FROM outbox WHERE status = 'pending' AND effect_type = $2 AND due_at = 0
		/*SQLite*/ AND id < (SELECT max(id) FROM runs WHERE state = 'running' AND workflow = $2) /*PostgreSQL AND seq <> 0*/) AS due
	UNION ALL SELECT id, seq, aggregate_id FROM outbox WHERE status = 'processing' AND effect_type || '' = $2) AS outbox
	WHERE aggregate_id || '' IN (SELECT value FROM json_each($1, '$')) GROUP BY aggregate_id`

// earliestUnstarted returns the place of each exclusive queue's first ticket that is about to start a run.
func (tx *Tx) earliestUnstarted(queues []queue) (map[queue]int64, error) {
	aggregates := map[string][]string{}
	for _, q := range queues {
		if !q.isLimited {
			aggregates[q.workflow] = append(aggregates[q.workflow], q.key)
		}
	}
	places := map[queue]int64{}
	for name, list := range aggregates {
		err := tx.sql.Each(sqlEarliestUnstarted, []any{db.TextList(list), name}, func(scan func(...any) error) error {
			q := queue{workflow: name}
			var place int64
			err := scan(&q.key, &place)
			places[q] = place
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return places, nil
}

// By outbox_order_id.
const sqlNewerIsScheduled = `SELECT 1 FROM outbox WHERE (SELECT own.not_before FROM outbox AS own WHERE own.id = $3) > 0
	AND aggregate_id = $1 AND id > $3 AND effect_type || '' = $2 AND status || '' IN ('pending', 'processing') AND not_before > 0 LIMIT 1`

// By comanda_runs_begun.
const sqlNewerHasBegun = `SELECT 1 FROM outbox WHERE ` + commitOrder + ` > $3 AND id = (SELECT id FROM runs
	WHERE exclusive_to = $1 AND workflow = $2 AND queue_place + 0 = 0 AND first_id IS NULL ORDER BY id DESC LIMIT 1)`

// SupersedesOpenTicket selects the rows of runs that must not be pruned, since an older ticket would then start its run after all.
const SupersedesOpenTicket = `CASE WHEN exclusive_to IS NOT NULL AND queue_place = 0 AND first_id IS NULL AND ` + itsMode + ` = 'latest'
	AND runs.id = (SELECT max(b.id) FROM runs AS b
		WHERE b.exclusive_to = runs.exclusive_to AND b.workflow = runs.workflow AND b.queue_place + 0 = 0 AND b.first_id IS NULL)
	THEN (SELECT 1 FROM outbox AS older WHERE older.aggregate_id = runs.exclusive_to AND older.id + 0 < runs.id
		AND older.effect_type || '' = runs.workflow AND older.status || '' NOT IN ('done', 'discarded') LIMIT 1) IS NOT NULL ELSE FALSE END`

// dropSuperseded keeps the last run of a queue, unless a newer one has overtaken it. One that was scheduled also yields to a newer
// scheduled ticket, which debounces.
func (tx *Tx) dropSuperseded(q queue, last queuedRun) error {
	yields, err := tx.sql.Find(sqlNewerIsScheduled, []any{q.key, q.workflow, last.id}, new(int64))
	if err != nil {
		return err
	}
	isOvertaken, err := tx.sql.Find(sqlNewerHasBegun, []any{q.key, q.workflow, last.place}, new(int64))
	if err != nil {
		return err
	}
	if yields || isOvertaken {
		return tx.drop(q, last.mode, last.place)
	}
	return tx.drop(q, last.mode, last.place-1)
}

const (
	toDrop = ` WHERE id IN (SELECT id` + ofQueue + isQueued + ` AND queue_place <= $5 AND ` + itsMode + ` = $4
	AND NOT (` + isPastPivot + ` OR ` + hasTickets + `))`
	sqlDrop = `UPDATE runs SET due = 1, version = version + 1, held = 0, waits_for = '', state = 'rolling_back', cancelled = 1, order_cancelled = 1,
	cancelled_by = '` + byExclusive + `'` + toDrop + ` AND doubted_seq = 0`
	sqlHoldInsteadOfDrop = `UPDATE runs SET ` + setHeld + `, version = version + 1` + toDrop + ` AND held = 0 AND continued = 0`
)

// drop cancels the queued runs with a mode, up to a place. A lost database may have dropped a run in doubt, or carried half of it
// out. So an operator decides on that one. A rerun that has kept its pivot can't be rolled back, so it keeps its place. So does a
// run that has begun under max-runs.
func (tx *Tx) drop(q queue, mode string, upTo int64) error {
	return tx.sql.ExecAll([]string{sqlDrop, sqlHoldInsteadOfDrop}, q.args(mode, upTo)...)
}

// Only in the queues of workflows with max-runs does a run join by a value, and free its place while it is idle.

// lacksLimitValue selects the rows of runs that are queued under max-runs, and have not joined the queue of a value yet.
const lacksLimitValue = `is_limited = 1 AND exclusive_to IS NULL AND queue_place > 0`

const sqlStoreLimitValues = `UPDATE runs SET (exclusive_to) = (SELECT value ->> 0` + db.OfOwnRow

func (tx *Tx) storeLimitValues(all []PlannedRun) error {
	rows := map[int64][]string{}
	for _, r := range all {
		if r.Plan.LimitValue != nil {
			rows[r.ID] = []string{*r.Plan.LimitValue}
		}
	}
	if len(rows) == 0 {
		return nil
	}
	return tx.sql.Do(sqlStoreLimitValues, db.RowsByID(rows))
}

// freedPlace is the queue_place of a run that is neither under way nor queued. See workflow.Plan.IsIdle.
const freedPlace = `-1`

func (r PlannedRun) idlesInPlace() bool {
	hasPlace := r.isLimited && !r.Run.Queued && !r.Run.LacksPlace
	return hasPlace && r.Plan.IsIdle
}

const (
	sqlFreePlace = `UPDATE runs SET queue_place = ` + freedPlace + ` WHERE id = $1 AND queue_place = 0`
	sqlRequeue   = `UPDATE runs SET queue_place = ` + afterEarlierStarts + ` + $2 WHERE id = $1`
)

// changePlaces takes idle runs out of their places, and puts those that go on again at the end of their queues.
func (tx *Tx) changePlaces(all []PlannedRun) error {
	var freed, requeued [][]any
	for i, r := range all {
		if r.idlesInPlace() {
			freed = append(freed, []any{r.ID})
		}
		if r.Plan.Requeues {
			requeued = append(requeued, []any{r.ID, int64(i + 1)})
		}
	}
	err := tx.sql.ExecEach(sqlFreePlace, freed)
	if err != nil {
		return err
	}
	return tx.sql.ExecEach(sqlRequeue, requeued)
}

const sqlWithoutPlace = `SELECT id FROM runs WHERE id` + inList + ` AND queue_place <> 0`

// releaseWithoutPlace is for runs that stop. They get no further turn, but may have to wait for a child that is past its pivot.
func (tx *Tx) releaseWithoutPlace(stopped []int64) error {
	runs, err := db.Collect(tx.sql, sqlWithoutPlace, []any{db.IDList(stopped)}, db.ScanID)
	if err != nil {
		return err
	}
	return tx.releaseTrees(runs)
}

// By runs_by_state.
const (
	runningOfWorkflow = ` WHERE state = 'running' AND workflow = $1`

	sqlWaiveLimitValues = `UPDATE runs SET version = version + 1, exclusive_to = ''` + runningOfWorkflow + ` AND ` + lacksLimitValue
	sqlWakeQueues       = makeDue + ` WHERE id IN (SELECT min(id + 0) FROM runs` + runningOfWorkflow + `
	AND queue_place + 0 > 0 GROUP BY exclusive_to || '', is_limited)`
)

// applyLimit lets a changed definition reach the queued runs. The plan of any one run moves its whole queue. Once the limit is
// gone, a run no longer needs the value that its expression has failed to give.
func (tx *Tx) applyLimit(d workflow.Definition) error {
	if d.MaxRuns == 0 {
		err := tx.sql.Do(sqlWaiveLimitValues, d.Name)
		if err != nil {
			return err
		}
	}
	return tx.sql.Do(sqlWakeQueues, d.Name)
}
