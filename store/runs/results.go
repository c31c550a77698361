package runs

import (
	"context"
	"fmt"
	"math"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

const (
	// The first result stands, since a successor may have read it.
	sqlKeepResults = `UPDATE run_steps SET (result) = {?text} WHERE ticket_id = ?key AND result IS NULL`
	sqlRunIsDue    = `UPDATE runs SET due = 1, version = version + 1 WHERE state <> 'completed' AND state <> 'failed'
	AND id = (SELECT run_id FROM run_steps WHERE ticket_id = $1)`
)

// StepResult is the result of a step's ticket.
type StepResult struct {
	Ticket  int64
	JSON    string
	WasLate bool // the ticket had ended before, so nothing else tells its run
}

// KeepStepResults stores the results of steps in the transaction that makes them done.
func (tx *Tx) KeepStepResults(all ...StepResult) error {
	rows := make([]db.Row, len(all))
	for i, r := range all {
		rows[i] = db.Row{r.JSON, r.Ticket}
	}
	if err := tx.sql.DoRows(sqlKeepResults, rows); err != nil {
		return err
	}
	for _, r := range all {
		if !r.WasLate {
			continue
		}
		if err := tx.sql.Do(sqlRunIsDue, r.Ticket); err != nil {
			return err
		}
	}
	return nil
}

// ReplanRunOf has the run of a step's ticket planned again, although that ticket has not ended.
func (tx *Tx) ReplanRunOf(ticket int64) error {
	outbox.MadeDue(tx.outbox)
	return tx.sql.Do(sqlRunIsDue, ticket)
}

// The mark stays, since runs keep their definitions.
const sqlMarkTrimming = `UPDATE targets SET trims_results = 1 WHERE name = $1 AND trims_results = 0`

// markTrimmingEffects tells every process for which effects it must call ResultExpression. The steps of others need no such read.
func (tx *Tx) markTrimmingEffects(d workflow.Definition) error {
	for _, s := range d.Steps {
		if s.Result == "" {
			continue
		}
		if err := tx.sql.Do(sqlMarkTrimming, s.Effect); err != nil {
			return err
		}
	}
	return nil
}

// ResultExpression returns the workflow.Step.Result of a claimed ticket's step, or the zero value.
func (tx *Tx) ResultExpression(c outbox.Claim, ticket int64) (workflow.ResultExpression, error) {
	if !outbox.TrimsResults(c) {
		return workflow.ResultExpression{}, nil
	}
	step, err := tx.stepOf(ticket)
	return workflow.ResultExpression{Source: step.Result, Dialect: step.definition.Dialect}, err
}

const sqlStoreVerdict = `UPDATE run_steps SET verdict = $4 WHERE ` + isTheStep

func (tx *Tx) storeVerdicts(r PlannedRun) error {
	run, judged := r.ID, r.Plan.Judged
	return tx.sql.ForAll(len(judged), func(i int) error {
		return tx.sql.Do(sqlStoreVerdict, run, judged[i].Step, judged[i].Item, string(judged[i].Verdict))
	})
}

// A run within the limits can have gigabytes of results. So only a few small ones come with its tickets, which spares an ordinary
// run a second read. The others are read in pages. Only a signal's one result can be replaced, so the pages need not share a transaction.

// valueChoice says which tickets are read with their results and elements.
type valueChoice struct {
	items int64 // the first so many of each step
	bytes int64 // if they have at most this size
}

var (
	fewValues = valueChoice{items: 8, bytes: 4 << 10}
	allValues = valueChoice{items: math.MaxInt32, bytes: math.MaxInt32}
)

// These are for a row s of run_steps, with a valueChoice in $2 and $3. Neither database reads a long value to tell its length.
const (
	resultBytes  = `coalesce(octet_length(s.result), 0)`
	isChosen     = `(s.item < $2 AND ` + resultBytes + ` + octet_length(s.element) <= CAST($3 AS BIGINT))`
	chosenResult = `CASE WHEN ` + isChosen + ` THEN coalesce(s.result, '') ELSE '' END`
)

const sqlStepValues = `SELECT item, coalesce(result, ''), element FROM run_steps
	WHERE run_id = $1 AND step = $2 AND undo = $3 AND item >= $4 ORDER BY item LIMIT $5`

// StepValues reads the results and elements of up to limit tickets of one step, from a ticket on. They may hold personal data,
// so they are for the planner alone.
func (tx *Tx) StepValues(run int64, from workflow.Ref, limit int) ([]workflow.Ticket, error) {
	args := []any{run, from.Step, from.Undo, from.Item, limit}
	return db.Collect(tx.sql, sqlStepValues, args, func(scan func(...any) error, t *workflow.Ticket) error {
		t.Ref = from
		return scan(&t.Item, &t.Result, &t.Element)
	})
}

// valuesInPage makes a page of at most 2 MiB of results.
const valuesInPage = 32

// Loader returns the workflow.Run.Load of a run. It keeps one page, since a plan reads a step's tickets in their order.
func Loader(ctx context.Context, database *outbox.DB, run int64) func(workflow.Ref) (string, string, error) {
	var page []workflow.Ticket
	return func(ref workflow.Ref) (result, element string, err error) {
		isWanted := func(t workflow.Ticket) bool { return t.Ref == ref }
		if !slices.ContainsFunc(page, isWanted) {
			err := database.View(ctx, func(tx *outbox.Tx) (err error) {
				page, err = In(tx).StepValues(run, ref, valuesInPage)
				return err
			})
			if err != nil {
				return "", "", fmt.Errorf("read the results of step %s: %w", ref.Step, err)
			}
		}
		i := slices.IndexFunc(page, isWanted)
		if i < 0 {
			return "", "", fmt.Errorf("read the results of step %s: %w", ref.Step, outbox.ErrNotFound)
		}
		return page[i].Result, page[i].Element, nil
	}
}

// FailureLoader returns the workflow.Run.LoadFailure of a run.
func FailureLoader(ctx context.Context, database *outbox.DB, run int64) func(string) (workflow.Failure, error) {
	return func(step string) (failure workflow.Failure, err error) {
		err = database.View(ctx, func(tx *outbox.Tx) (err error) {
			failure, err = In(tx).StepFailure(run, step)
			return err
		})
		if err != nil {
			return failure, fmt.Errorf("read why step %s has failed: %w", step, err)
		}
		return failure, nil
	}
}
