package runs

import (
	"math"
	"slices"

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
