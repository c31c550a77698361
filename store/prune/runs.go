package prune

import (
	"context"
	"math"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// A run is pruned whole, by the age of its end and its workflow's keep, or else the days of `comanda prune`. An effect's keep
// does not reach its steps, since a successor or an undo may still need them. The keys of all its tickets stay, and the
// requests of its steps go earlier (step_requests.go).
//
// A tree goes once all its runs are old, from the leaves up, so that no transaction has to take ten thousand runs.

// isOfRun selects the tickets that have started a run or are its steps. A cancellation stays as long as its run too, since it keeps
// that run out of a bulk rerun. A step that a refresh has dropped may be needed again, until its aggregate's runs have ended.
const isOfRun = `coalesce((SELECT 1 FROM runs WHERE runs.id = outbox.id), (SELECT 1 FROM run_steps WHERE ticket_id = outbox.id),
	(SELECT (SELECT 1 FROM runs WHERE runs.id = (SELECT own.id FROM outbox AS own WHERE own.idempotency_key = run_key))
		FROM run_signals WHERE ticket_id = outbox.id AND name = ''),
	CASE WHEN outbox.cause = '` + string(outbox.CauseRunRefreshed) + `' THEN (SELECT 1 FROM outbox AS own WHERE own.aggregate_id = outbox.aggregate_id
		AND (SELECT ended_at IS NULL FROM runs WHERE runs.id = own.id) LIMIT 1) END) IS NOT NULL`

// endedRun is what pruning reads of a run.
type endedRun struct {
	workflow          string
	id, seq           int64
	endedSeq, endedAt int64
	isFinal           bool
	isStep            bool // its ticket is one of its parent's
	goesWithParent    bool // false for the runs between the first and the newest of a chain
	hasChildren       bool
}

const (
	// The steps of an order's chain meet the gate of its first ticket.
	gatesChain = `(SELECT ` + outbox.OfRule + ` AND (SELECT ended_at IS NULL FROM runs AS r WHERE r.id = ` + runs.NewestRun + `) FROM outbox WHERE outbox.id = runs.id)`
	isFinalRun = `ended_at IS NOT NULL AND due = 0 AND waits_for = '' AND NOT ` + runs.SupersedesOpenTicket + `
	AND NOT ` + runs.HasRerun + `
	AND (next_id IS NULL OR NOT coalesce(` + gatesChain + `, FALSE))`
	isStepOfParent = `parent_id IS NOT NULL AND first_id IS NULL`
	goesWithParent = `parent_id IS NOT NULL AND (first_id IS NULL OR next_id IS NULL)`
	hasChildren    = `(SELECT 1 FROM runs AS child WHERE child.parent_id = runs.id LIMIT 1) IS NOT NULL`

	runColumns = `workflow, id, (SELECT seq FROM outbox WHERE outbox.id = runs.id), ended_seq, coalesce(ended_at, 0), ` +
		isFinalRun + `, ` + isStepOfParent + `, ` + goesWithParent + `, ` + hasChildren
	sqlRunSlice = `SELECT ` + runColumns + ` FROM runs WHERE id > $1 ORDER BY id LIMIT $2`
	sqlOneRun   = `SELECT ` + runColumns + ` FROM runs WHERE id = $1`

	sqlLookedUpEffects = `SELECT effect_type FROM effect_retention WHERE looked_up <> 0`
	sqlDropSteps       = `DELETE FROM run_steps WHERE run_id = $1`
	sqlMarkRoot        = `UPDATE runs SET erased = 1 WHERE id = (SELECT root_id FROM runs WHERE id = $1) AND erased = 0`
	sqlDropRun         = `DELETE FROM runs WHERE id = $1`
)

func scanEndedRun(scan func(...any) error, r *endedRun) error {
	return scan(&r.workflow, &r.id, &r.seq, &r.endedSeq, &r.endedAt, &r.isFinal, &r.isStep, &r.goesWithParent, &r.hasChildren)
}

func (r endedRun) isOld(p Job) bool {
	horizon, hasKeep := p.ofWorkflow[r.workflow]
	if !hasKeep && p.onlyByKeep {
		return false
	}
	if !hasKeep {
		horizon = p.Tickets
	}
	return r.isFinal && horizon.old(r.endedSeq, r.endedAt)
}

const sqlWorkflowKeeps = `SELECT effect_type, keep_ms FROM effect_retention WHERE keep_ms > 0 AND effect_type IN (SELECT name FROM workflows)`

func (d *DB) workflowHorizons(ctx context.Context, p Job) (map[string]Horizon, error) {
	var workflows []ownEffect
	err := d.View(ctx, func(tx *Tx) (err error) {
		workflows, err = db.Collect(tx.sql, sqlWorkflowKeeps, nil, func(scan func(...any) error, w *ownEffect) error {
			return scan(&w.name, &w.keepMS)
		})
		return err
	})
	if err != nil {
		return nil, err
	}
	horizons := map[string]Horizon{}
	for _, w := range workflows {
		horizons[w.name], err = d.horizonOf(ctx, time.Duration(w.keepMS)*time.Millisecond, p.TrustClock)
		if err != nil {
			return nil, err
		}
	}
	return horizons, nil
}

func (d *DB) pruneRuns(ctx context.Context, p Job, report *PruneReport) (err error) {
	p.ofWorkflow, err = d.workflowHorizons(ctx, p)
	if err != nil {
		return err
	}
	if p.onlyByKeep && len(p.ofWorkflow) == 0 {
		return nil
	}
	youngSeq := p.Tickets.youngSeq
	for _, horizon := range p.ofWorkflow {
		youngSeq = max(youngSeq, horizon.youngSeq)
	}
	inTrees := map[int64]bool{} // a dry run would meet these again
	for after := int64(math.MinInt64); ; {
		var slice []endedRun
		var controls []int64
		err := d.View(ctx, func(tx *Tx) (err error) {
			slice, err = db.Collect(tx.sql, outbox.Fill(tx.outboxTx, sqlRunSlice), []any{after, ownSliceRows}, scanEndedRun)
			if err != nil {
				return err
			}
			controls, err = tx.controlTickets()
			return err
		})
		if err != nil {
			return err
		}
		// If a whole slice began after the horizon, so did the runs behind it.
		mayHoldOld := slices.ContainsFunc(slice, func(r endedRun) bool { return r.seq < youngSeq })
		if !mayHoldOld {
			return nil
		}
		after = slice[len(slice)-1].id
		tops := slices.DeleteFunc(slice, func(r endedRun) bool { return !r.isOld(p) || r.goesWithParent })
		old, err := d.withOldTrees(ctx, p, tops, controls, inTrees)
		if err != nil {
			return err
		}
		if err := d.pruneOldRuns(ctx, p, old, controls, report); err != nil {
			return err
		}
	}
}

// withOldTrees returns the ids of some runs, each after its descendants. It leaves out a tree of which any run must stay.
func (d *DB) withOldTrees(ctx context.Context, p Job, tops []endedRun, controls []int64, inTrees map[int64]bool) (old []int64, err error) {
	for _, top := range tops {
		if inTrees[top.id] {
			continue
		}
		if !top.hasChildren {
			old = append(old, top.id)
			continue
		}
		var tree []int64
		err := d.View(ctx, func(tx *Tx) (err error) {
			tree, err = tx.oldTree(p, top.id, controls)
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, id := range slices.Backward(tree) {
			old = append(old, id)
			inTrees[id] = true
		}
	}
	return old, nil
}

const sqlRunsAmong = `SELECT ` + runColumns + ` FROM runs WHERE id IN (SELECT value FROM json_each($1))`

func (tx *Tx) oldTree(p Job, top int64, controls []int64) ([]int64, error) {
	tree, err := runs.WithDescendants(runs.In(tx.outboxTx), top)
	if err != nil {
		return nil, err
	}
	all, err := db.Collect(tx.sql, outbox.Fill(tx.outboxTx, sqlRunsAmong), []any{db.IDList(tree)}, scanEndedRun)
	if err != nil {
		return nil, err
	}
	steps, err := runs.StepsOf(runs.In(tx.outboxTx), tree...)
	if err != nil {
		return nil, err
	}
	hasYoungRun := slices.ContainsFunc(all, func(r endedRun) bool { return !r.isOld(p) })
	if hasYoungRun || hasControl(steps, controls) {
		return nil, nil
	}
	return tree, nil
}

func hasControl(tickets, controls []int64) bool {
	return slices.ContainsFunc(tickets, func(id int64) bool { return slices.Contains(controls, id) })
}

// controlTickets are the tickets with which the effects' lookups are tested. Their runs stay.
func (tx *Tx) controlTickets() ([]int64, error) {
	effects, err := db.Collect(tx.sql, sqlLookedUpEffects, nil, db.ScanText)
	if err != nil {
		return nil, err
	}
	controls, err := db.Map(tx.sql, effects, tx.controlsOf)
	return slices.Concat(controls...), err
}

func (d *DB) pruneOldRuns(ctx context.Context, p Job, old, controls []int64, report *PruneReport) error {
	if len(old) == 0 {
		return d.RestAfterRead(ctx, p)
	}
	cuts := make([]ownCut, len(old))
	err := d.InBatches(ctx, p.Courtesy, func(tx *Tx, i int) (more bool, err error) {
		cuts[i], err = tx.pruneRun(p, old[i], controls)
		return i+1 < len(old), err
	})
	if err != nil {
		return err
	}
	return d.reportCuts(ctx, p, cuts, report)
}

// pruneRun reads the run again under the write lock, since a late success may have taken its rollback up again.
func (tx *Tx) pruneRun(p Job, id int64, controls []int64) (cut ownCut, err error) {
	run, _, err := db.First(tx.sql, outbox.Fill(tx.outboxTx, sqlOneRun), []any{id}, scanEndedRun)
	if err != nil {
		return cut, err
	}
	ids, err := runs.StepsOf(runs.In(tx.outboxTx), id)
	if err != nil {
		return cut, err
	}
	childHasStayed := run.hasChildren && !p.DryRun
	if !run.isOld(p) || hasControl(ids, controls) || childHasStayed {
		return cut, nil
	}
	if !run.isStep {
		ids = append(ids, id)
	}
	tickets, err := db.Collect(tx.sql, sqlOwnTickets, []any{db.IDList(ids)}, scanOwnTicket)
	if err != nil {
		return cut, err
	}
	for _, t := range tickets {
		t.hasLetter = t.hasLetter && !(p.DryRun && p.losesStepRequest(t)) // a dry run has counted that with its effect
		cut.count(t, true)
	}
	if p.DryRun {
		return cut, nil
	}
	if err := tx.sql.ExecAll([]string{sqlDropSteps, sqlMarkRoot, sqlDropRun}, id); err != nil {
		return cut, err
	}
	return cut, tx.applyOwnCut(cut)
}
