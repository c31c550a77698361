package queue

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"comanda/relay/internal/send"
	"comanda/relay/node"
	"comanda/store/enqueue"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// rowCheck looks in comanda_tx_results for the rows of done steps, since a restore of the application's database takes such
// steps back. The store makes their runs wait.
type rowCheck struct {
	effects []string // the transactional ones of this program

	queue    *Queue
	appDB    *sql.DB
	isSQLite bool        // appDB is
	isOpen   atomic.Bool // the three fields above are set
}

const (
	runsPerCheck = 500
	keysPerQuery = 500
	// rowsWithin bounds the wait for a connection of the application's pool, and for its locks.
	rowsWithin = 30 * time.Second
)

func (c *rowCheck) open(ctx context.Context, q *Queue, appDB *sql.DB, isSQLite bool) error {
	if len(c.effects) == 0 {
		return nil
	}
	c.queue = q
	c.appDB = appDB
	c.isSQLite = isSQLite
	c.isOpen.Store(true)
	return c.checkAll(ctx)
}

// checkAll checks every unfinished run. Before open it does nothing, since open calls it.
func (c *rowCheck) checkAll(ctx context.Context) error {
	if !c.isOpen.Load() {
		return nil
	}
	var runIDs []int64
	err := c.queue.current().DB.View(ctx, func(tx *outbox.Tx) (err error) {
		runIDs, err = runs.In(tx).UnfinishedRuns()
		return err
	})
	if err != nil {
		return fmt.Errorf("list the unfinished runs: %w", err)
	}
	for some := range slices.Chunk(runIDs, runsPerCheck) {
		err := c.checkRuns(ctx, some)
		if err != nil {
			return fmt.Errorf("look for the rows of done steps in comanda_tx_results: %w", err)
		}
	}
	return nil
}

// checkRuns reads the steps first. A row commits before its step is done, so a step that ends meanwhile is not taken for lost.
func (c *rowCheck) checkRuns(ctx context.Context, runIDs []int64) error {
	var steps []runs.TxStep
	var undos []string
	err := c.queue.current().DB.View(ctx, func(tx *outbox.Tx) (err error) {
		steps, err = runs.In(tx).TxSteps(runIDs, c.effects)
		if err != nil {
			return err
		}
		undos, err = runs.In(tx).UnplannedUndos(runIDs)
		return err
	})
	if err != nil {
		return err
	}
	isStored, err := findRows(ctx, c.appDB, slices.Concat(keysOf(steps), undos))
	if err != nil {
		return err
	}
	err = c.record(ctx, steps, isStored)
	if err != nil {
		return err
	}
	return c.resumeRollbacks(ctx, storedAmong(undos, isStored))
}

func storedAmong(keys []string, isStored map[string]bool) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !isStored[key] })
}

// resumeRollbacks cancels the runs of some undos that have committed, although comanda has no tickets for them.
func (c *rowCheck) resumeRollbacks(ctx context.Context, undos []string) error {
	if len(undos) == 0 {
		return nil
	}
	var runIDs []int64
	err := c.queue.current().DB.Update(ctx, func(tx *outbox.Tx) (err error) {
		runIDs, err = runs.In(tx).ResumeRollbacks(undos)
		return err
	})
	if err != nil {
		return err
	}
	for _, run := range runIDs {
		c.queue.config.Logger.Warn("a run is cancelled, since comanda_tx_results shows that its rollback had begun before comanda's "+
			"database was restored", "run", run)
	}
	return nil
}

func (c *rowCheck) record(ctx context.Context, steps []runs.TxStep, isStored map[string]bool) error {
	steps = slices.DeleteFunc(steps, func(s runs.TxStep) bool { return !s.IsNews(isStored) })
	if len(steps) == 0 {
		return nil
	}
	err := c.queue.current().DB.Update(ctx, func(tx *outbox.Tx) error { return runs.In(tx).RecordTxRows(steps, isStored) })
	if err != nil {
		return err
	}
	lost := slices.DeleteFunc(steps, func(s runs.TxStep) bool { return !s.IsLost(isStored) })
	if len(lost) > 0 {
		c.queue.config.Logger.Warn("done steps lack their rows in comanda_tx_results, as after a restore of the application's database, "+
			"so their runs wait: see `comanda runs list --waiting`",
			"steps", len(lost), "first_run", lost[0].Run, "first_step", lost[0].Name)
	}
	return nil
}

// findKept is relay.Options.FindKeptRows. If it can't look, the reruns wait as for a lost row.
func (c *rowCheck) findKept(reruns []outbox.Ticket) (record func(*outbox.Tx) error) {
	recordNothing := func(*outbox.Tx) error { return nil }
	if !c.isOpen.Load() {
		return recordNothing
	}
	isStored, err := c.findRowsKeptBy(context.Background(), reruns)
	if err != nil {
		c.queue.config.Logger.Warn("the rows of kept steps can't be read in comanda_tx_results, so their reruns wait", "error", err)
		return recordNothing
	}
	var ids []int64
	for _, t := range reruns {
		ids = append(ids, t.ID)
	}
	return func(tx *outbox.Tx) error {
		steps, err := runs.In(tx).TxSteps(ids, c.effects)
		if err != nil {
			return err
		}
		return runs.In(tx).RecordTxRows(steps, isStored)
	}
}

func (c *rowCheck) findRowsKeptBy(ctx context.Context, reruns []outbox.Ticket) (isStored map[string]bool, err error) {
	var steps []runs.TxStep
	err = c.queue.current().DB.View(ctx, func(tx *outbox.Tx) error {
		ended, err := runs.In(tx).RunsKeptBy(reruns)
		if err != nil {
			return err
		}
		steps, err = runs.In(tx).TxSteps(ended, c.effects)
		return err
	})
	if err != nil {
		return nil, err
	}
	return findRows(ctx, c.appDB, keysOf(steps))
}

func keysOf(steps []runs.TxStep) (keys []string) {
	for _, s := range steps {
		keys = append(keys, s.Keys...)
	}
	return keys
}

// rowReader is the application's pool, or a transaction on it.
type rowReader interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

// findRows returns those keys that have a success. A rejection and a fence are none.
func findRows(ctx context.Context, db rowReader, keys []string) (isStored map[string]bool, err error) {
	isStored = map[string]bool{}
	for some := range slices.Chunk(keys, keysPerQuery) {
		var marks []string
		for i := range some {
			marks = append(marks, "$"+strconv.Itoa(i+1))
		}
		const query = `SELECT idempotency_key FROM comanda_tx_results WHERE result IS NOT NULL AND idempotency_key IN (%s)`
		found, err := queryKeys(ctx, db, fmt.Sprintf(query, strings.Join(marks, ", ")), some)
		if err != nil {
			return nil, err
		}
		for _, key := range found {
			isStored[key] = true
		}
	}
	return isStored, nil
}

// queryKeys runs a statement that takes keys, and returns some of them.
func queryKeys(ctx context.Context, db rowReader, query string, keys []string) (found []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, rowsWithin)
	defer cancel()
	var args []any
	for _, key := range keys {
		args = append(args, key)
	}
	rows, err := db.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var key string
		err := rows.Scan(&key)
		if err != nil {
			return nil, err
		}
		found = append(found, key)
	}
	return found, rows.Err()
}

// findRowsIn is findRows inside a function's transaction.
func (c *rowCheck) findRowsIn(ctx context.Context, appTx *sql.Tx, keys []string) (isStored map[string]bool, err error) {
	if c.isSQLite || len(keys) == 0 {
		return findRows(ctx, appTx, keys)
	}
	return probeRows(ctx, appTx, keys)
}

// lostRowError ends the transaction of a step or an undo before its function is called.
type lostRowError struct {
	steps    []runs.TxStep
	isStored map[string]bool
}

func (lostRowError) Error() string {
	return "a done step of its run lacks its row in comanda_tx_results"
}

// undoneError ends the transaction of a step whose run a lost database had begun to roll back.
type undoneError struct{ undos []string }

func (undoneError) Error() string {
	return "comanda_tx_results shows that a step of its run was undone"
}

// earlierStepsKey has a context carry runs.StepsBefore from watch to guard.
type earlierStepsKey struct{}

// guard keeps a function from undoing or following a step that has lost its row. It looks inside the function's own transaction,
// since a restore or a failover may come at any moment before that.
func (c *rowCheck) guard(do txFunc) txFunc {
	return func(ctx context.Context, tx *sql.Tx, t enqueue.Ticket, attempt int) (_ json.RawMessage, err error) {
		earlier, _ := ctx.Value(earlierStepsKey{}).(runs.StepsBefore)
		if form.IsUndoKey(t.Key) {
			err = c.checkUndoneStep(ctx, tx, strings.TrimSuffix(t.Key, ":undo"))
		} else {
			err = c.checkEarlierSteps(ctx, tx, earlier)
		}
		if err != nil {
			return nil, err
		}
		return do(ctx, tx, t, attempt)
	}
}

// withEarlierSteps reads comanda's database before the application's transaction begins, so that this holds its locks no longer.
func (c *rowCheck) withEarlierSteps(ctx context.Context, key string) (context.Context, error) {
	if !outbox.IsStepKey(key) || form.IsUndoKey(key) {
		return ctx, nil
	}
	var earlier runs.StepsBefore
	if seen := send.StepsBefore(ctx); seen != nil {
		earlier = seen.Of(c.effects)
		hasOwnFile := c.queue.registry.transactions.ownFile.pool != nil // where only the database knows which steps have rows
		if len(earlier.Done) == 0 || !hasOwnFile {
			return context.WithValue(ctx, earlierStepsKey{}, earlier), nil
		}
	}
	// Calls share their round trips to PostgreSQL only if no context can end them. A view has its own timeout.
	err := c.queue.current().DB.ViewOptimistic(context.WithoutCancel(ctx), func(tx *outbox.Tx) (err error) {
		earlier.Done, earlier.Undos, err = runs.In(tx).TxStepsBefore(key, c.effects)
		return err
	})
	if err != nil {
		return nil, err
	}
	return context.WithValue(ctx, earlierStepsKey{}, earlier), nil
}

// watch adds an effect to those that are checked, and stops the run of a ticket that guard has refused.
func (c *rowCheck) watch(effect string, call node.Func) node.Func {
	c.effects = append(c.effects, effect)
	return func(ctx context.Context, t enqueue.Ticket, attempt int) (any, error) {
		ctx, err := c.withEarlierSteps(ctx, t.Key)
		if err != nil {
			return nil, rolledBack(errorOf(ErrUnavailable, "read the done steps of its run: %w", err))
		}
		result, err := call(ctx, t, attempt)
		undone, isUndone := errors.AsType[undoneError](err)
		if isUndone {
			err = c.resumeRollbacks(ctx, undone.undos)
			if err != nil {
				return nil, rolledBack(fmt.Errorf("%w, and the run could not be cancelled: %w", undone, err))
			}
			return nil, Later(time.Second) // the run does not hold it back while a pivot is in doubt
		}
		lost, isLost := errors.AsType[lostRowError](err)
		if !isLost {
			return result, err
		}
		// The transaction has ended by now. On Queue.SQLite it held the write lock that this needs.
		err = c.record(ctx, lost.steps, lost.isStored)
		if err != nil {
			return nil, rolledBack(fmt.Errorf("%w, and its run could not be stopped: %w", lost, err))
		}
		return nil, Later(0) // its run holds the next attempt back
	}
}

// checkUndoneStep reads comanda's database only for a step without a row, which need not be a transactional one.
func (c *rowCheck) checkUndoneStep(ctx context.Context, appTx *sql.Tx, key string) error {
	isStored, err := c.findRowsIn(ctx, appTx, []string{key})
	if err != nil {
		return fmt.Errorf("look for the row of the step that it undoes: %w", err)
	}
	if isStored[key] {
		return nil
	}
	var steps []runs.TxStep
	err = c.queue.current().DB.View(ctx, func(tx *outbox.Tx) (err error) {
		steps, err = runs.In(tx).TxStepsByKey(key, c.effects)
		return err
	})
	if err != nil {
		return fmt.Errorf("read the step that it undoes: %w", err)
	}
	return c.requireRows(ctx, appTx, steps)
}

// checkEarlierSteps follows a miss with a look at all steps of those runs, so that an operator is asked only once about each.
func (c *rowCheck) checkEarlierSteps(ctx context.Context, appTx *sql.Tx, earlier runs.StepsBefore) error {
	isStored, err := c.findRowsIn(ctx, appTx, slices.Concat(keysOf(earlier.Done), earlier.Undos))
	if err != nil {
		return fmt.Errorf("look for the rows of its run's done steps: %w", err)
	}
	undos := storedAmong(earlier.Undos, isStored)
	if len(undos) > 0 {
		return undoneError{undos}
	}
	var runIDs []int64
	for _, s := range earlier.Done {
		if s.IsLost(isStored) {
			runIDs = append(runIDs, s.Run)
		}
	}
	if len(runIDs) == 0 {
		return nil
	}
	var steps []runs.TxStep
	err = c.queue.current().DB.View(ctx, func(tx *outbox.Tx) (err error) {
		steps, err = runs.In(tx).TxSteps(runIDs, c.effects)
		return err
	})
	if err != nil {
		return fmt.Errorf("read the done steps of its run: %w", err)
	}
	return c.requireRows(ctx, appTx, steps)
}

// requireRows returns a lostRowError if one of the steps has lost a row.
func (c *rowCheck) requireRows(ctx context.Context, appTx *sql.Tx, steps []runs.TxStep) error {
	isStored, err := c.findRowsIn(ctx, appTx, keysOf(steps))
	if err != nil {
		return fmt.Errorf("look for the rows of its run's done steps: %w", err)
	}
	if slices.ContainsFunc(steps, func(s runs.TxStep) bool { return s.IsLost(isStored) }) {
		return lostRowError{steps, isStored}
	}
	return nil
}
