package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// childStart is a claimed step that is to start a run.
type childStart struct {
	ticket, parent int64
	step, digest   string // of the parent
	workflow       string // likewise
	isNested       bool   // the parent is a child too
	gate           StepGate
	meetsGate      bool
}

const sqlChildStarts = `SELECT own.ticket_id, parent.id, own.step, parent.digest, parent.workflow, parent.parent_id IS NOT NULL, ` + StepIsHeld + `
	FROM outbox JOIN run_steps AS own ON own.ticket_id = outbox.id JOIN runs AS parent ON parent.id = own.run_id
	WHERE outbox.id` + inList + ` AND outbox.claim_token || '' = $3 ORDER BY outbox.id`

// admitChildren is the gate for the steps among a workflow's tickets. It ends the claims of those that must not start now.
func (tx *Tx) admitChildren(token string, tickets []outbox.Ticket) (admitted []outbox.Ticket, children []childStart, err error) {
	var steps []int64
	for _, t := range tickets {
		if outbox.IsStepKey(t.Key) {
			steps = append(steps, t.ID)
		}
	}
	if len(steps) == 0 {
		return tickets, nil, nil
	}
	if err := tx.sql.NeedLock(); err != nil {
		return nil, nil, err
	}
	args := []any{db.IDList(steps), tx.sql.Now(), token}
	starts, err := db.Collect(tx.sql, sqlChildStarts, args, func(scan func(...any) error, c *childStart) error {
		return scan(&c.ticket, &c.parent, &c.step, &c.digest, &c.workflow, &c.isNested, &c.meetsGate)
	})
	if err != nil {
		return nil, nil, err
	}
	misfits, err := tx.findMisfits(tickets[0].EffectType, starts)
	if err != nil {
		return nil, nil, err
	}
	admitted = slices.Clone(tickets)
	for _, c := range starts {
		i := slices.IndexFunc(admitted, func(t outbox.Ticket) bool { return t.ID == c.ticket })
		if c.meetsGate {
			c.gate, err = tx.AskStepGate(admitted[i])
			if err != nil {
				return nil, nil, err
			}
		}
		mayStart, err := tx.admitChild(token, c, misfits[c.ticket])
		if err != nil {
			return nil, nil, err
		}
		if mayStart {
			children = append(children, c)
		} else {
			admitted = slices.Delete(admitted, i, i+1)
		}
	}
	return admitted, children, nil
}

// admitChild starts even an unwanted child if a lost database may have. Its rollback then finds out what its steps have done.
func (tx *Tx) admitChild(token string, c childStart, misfit error) (mayStart bool, err error) {
	var isInDoubt bool
	allowsOnlyRepeats := c.gate.Stopped || c.gate.LacksPlace || c.gate.PayloadIsStale
	if allowsOnlyRepeats || c.gate.PastDeadline {
		isInDoubt, err = tx.mayHaveStarted(c.ticket)
		if err != nil {
			return false, err
		}
	}
	err = tx.ReplanForGate(c.gate)
	if err != nil {
		return false, err
	}
	switch {
	case c.gate.Held, c.gate.CancelIsDue, allowsOnlyRepeats && !isInDoubt:
		_, err = tx.HoldStep(token, c.ticket, c.gate)
	case c.gate.PastDeadline && !isInDoubt:
		_, err = tx.outbox.Requeue(token, c.ticket, outbox.Requeue{WaitMS: lookAgainMS})
	case misfit != nil:
		why := outbox.NewReason("its workflow has changed, and no longer fits this step: "+misfit.Error(), outbox.CauseRunHolds, "kind", "misfit", "error", misfit.Error())
		_, err = tx.outbox.ParkFor(token, c.ticket, why)
	default:
		return true, nil
	}
	return false, err
}

// findMisfits repeats the check of the settings, since a parent keeps its definition while its child gets the current one. It
// returns the objections by ticket.
func (tx *Tx) findMisfits(name string, starts []childStart) (map[int64]error, error) {
	catalog := workflow.Catalog{}
	if err := tx.addToCatalog(catalog, name); err != nil {
		return nil, err
	}
	ancestors, err := db.Map(tx.sql, starts, func(c childStart) ([]string, error) {
		if !c.isNested {
			return []string{c.workflow}, nil
		}
		return tx.workflowsFrom(c.parent)
	})
	if err != nil {
		return nil, err
	}
	definitions := definitionCache{}
	misfits := map[int64]error{}
	for i, c := range starts {
		step, err := definitions.step(tx, c.digest, c.step)
		if err != nil {
			return nil, err
		}
		misfits[c.ticket] = catalog.CheckChild(ancestors[i], step)
	}
	return misfits, nil
}

// workflowsFrom names those of a run and its ancestors.
func (tx *Tx) workflowsFrom(run int64) (names []string, err error) {
	lineage, err := tx.lineage(run)
	for _, r := range lineage {
		names = append(names, r.Workflow)
	}
	return names, err
}

const sqlCurrentDefinition = `SELECT definition FROM workflow_definitions WHERE digest = (SELECT digest FROM workflows WHERE name = $1)`

// addToCatalog adds a workflow and all below it.
func (tx *Tx) addToCatalog(catalog workflow.Catalog, name string) error {
	_, isThere := catalog[name]
	if isThere || name == "" {
		return nil
	}
	d, _, err := db.First(tx.sql, sqlCurrentDefinition, []any{name}, scanDefinition)
	if err != nil {
		return err
	}
	catalog[name] = d
	for _, s := range d.Steps {
		if err := tx.addToCatalog(catalog, s.Workflow); err != nil {
			return err
		}
	}
	return nil
}

const (
	sqlAdopt = `UPDATE runs SET (parent_id, root_id, continued, may_have_branched, deadline_above) = (
	SELECT parent.id, coalesce(parent.root_id, parent.id), parent.continued, parent.may_have_branched,
	coalesce((SELECT 1 FROM workflow_definitions WHERE digest = parent.digest AND deadline_ms > 0),
		(SELECT 1 FROM run_steps WHERE ticket_id = runs.id AND (pivot = 1 OR parent.is_limited = 1)), parent.deadline_above)
	FROM runs AS parent WHERE parent.id = (SELECT run_id FROM run_steps WHERE ticket_id = runs.id)) WHERE id` + inList
	sqlChildrenRun = `UPDATE run_steps SET child = 'running', child_id = ticket_id WHERE ticket_id` + inList
)

// adopt ties new runs to their parents.
func (tx *Tx) adopt(children []childStart) error {
	if len(children) == 0 {
		return nil
	}
	var ids, stopped []int64
	for _, c := range children {
		ids = append(ids, c.ticket)
		if c.gate.Stopped {
			stopped = append(stopped, c.parent)
		}
	}
	if err := tx.sql.ExecAll([]string{sqlAdopt, sqlChildrenRun}, db.IDList(ids)); err != nil {
		return err
	}
	return tx.stopDescendants(stopped, stopCause{})
}

const sqlCountChildren = `UPDATE runs SET descendants = descendants + $2 WHERE id = $1 AND descendants + $2 <= $3`

// mindTreeLimit counts the new children of some plans. A plan whose room another has taken is not stored, and its run stays due.
func (tx *Tx) mindTreeLimit(all []*Transition) error {
	parents := slices.DeleteFunc(slices.Clone(all), func(t *Transition) bool { return !t.IsStored || !t.HasPlan || t.newChildren() == 0 })
	return tx.sql.ForAll(len(parents), func(i int) error {
		t := parents[i]
		counted, err := tx.sql.Exec(sqlCountChildren, t.root, t.newChildren(), workflow.MaxDescendants)
		t.IsStored = counted > 0
		return err
	})
}

func (r PlannedRun) newChildren() (n int) {
	for _, t := range r.Plan.Add {
		if t.StartsChild {
			n++
		}
	}
	return n
}
