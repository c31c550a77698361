package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox/form"
)

// A rerun starts an unfinished child again, and the new child keeps what the earlier one has done. The confirmation links the two as
// it links their topmost runs, by rerun_key and kept_digest. So the new child takes its steps over as any rerun does, and gets the
// signals for the earlier child's key.
//
// The earlier child is awaited until the new one has started. If the rerun ends before that, the next rerun resumes that child.

const sqlAwaitedChildren = `SELECT id FROM runs WHERE id` + inList + ` AND parent_id + 0 > 0 AND kept_digest <> ''
	AND coalesce((SELECT status FROM outbox WHERE idempotency_key = runs.rerun_key), '') <> 'done'`

func (tx *Tx) awaitedAmong(runs []int64) ([]int64, error) {
	if len(runs) == 0 {
		return nil, nil
	}
	return db.Collect(tx.sql, sqlAwaitedChildren, []any{db.IDList(runs)}, db.ScanID)
}

// awaitedChildren lists those of a run, and those of the runs from which it has kept steps.
func (tx *Tx) awaitedChildren(e endedRun) (map[workflow.Ref]int64, error) {
	awaited := map[workflow.Ref]int64{}
	if e.KeptFrom != 0 {
		earlier, err := tx.readEnded(e.KeptFrom)
		if err != nil {
			return nil, err
		}
		awaited, err = tx.awaitedChildren(earlier)
		if err != nil {
			return nil, err
		}
	}
	for ref, child := range e.children {
		delete(awaited, ref)
		if e.isAwaited[child] {
			awaited[ref] = child
		}
	}
	return awaited, nil
}

// chooseKeptOfChildren returns what a rerun could keep of each unfinished child, and leaves out those of which that is nothing.
func (tx *Tx) chooseKeptOfChildren(e endedRun, todays workflow.Definition) (map[workflow.Ref]keeping, error) {
	unfinished, err := tx.awaitedChildren(e)
	if err != nil {
		return nil, err
	}
	for _, t := range e.tickets {
		if t.IsUnfinishedChild() {
			unfinished[t.Ref] = e.children[t.Ref]
		}
	}
	all := map[workflow.Ref]keeping{}
	for ref, id := range unfinished {
		child, err := tx.readEnded(id)
		if err != nil {
			return nil, err
		}
		mayResume, err := tx.mayResume(child, stepNamed(e.definition, ref.Step), stepNamed(todays, ref.Step))
		if err != nil {
			return nil, err
		}
		if !mayResume {
			continue
		}
		k, err := tx.chooseKept(child)
		if err != nil {
			return nil, err
		}
		if len(k.tickets) > 0 || len(k.children) > 0 {
			all[ref] = k
		}
	}
	return all, nil
}

const sqlRunIsDoubted = `SELECT 1 FROM runs WHERE id = $1 AND doubted_seq > 0`

// mayResume takes the parent's step as it was, and as it is today.
func (tx *Tx) mayResume(child endedRun, own, todays workflow.Step) (bool, error) {
	isLaterRunOfChain := child.FirstKey != "" // the new child would begin the chain anew
	if isLaterRunOfChain || child.Workflow != todays.Workflow {
		return false, nil
	}
	if own.Undo == "" {
		return true, nil
	}
	// A lost database may have completed the child, and compensated it by the parent's undo.
	isDoubted, err := tx.sql.Find(sqlRunIsDoubted, []any{child.ID}, new(int64))
	return !isDoubted, err
}

// repeatableSteps names the steps that do no harm twice: at-least-once steps, and those whose children have only read or done such steps.
func (tx *Tx) repeatableSteps(e endedRun) (map[string]bool, error) {
	isRepeatable := map[string]bool{}
	for _, s := range e.definition.Steps {
		isRepeatable[s.Name] = e.atLeastOnce[s.Effect] || s.Workflow != ""
	}
	for _, t := range e.tickets {
		if t.Child == "" || !isRepeatable[t.Step] {
			continue
		}
		child, err := tx.readEnded(e.children[t.Ref])
		if err != nil {
			return nil, err
		}
		ofChild, err := tx.repeatableSteps(child)
		if err != nil {
			return nil, err
		}
		hasWritten := slices.ContainsFunc(child.definition.StaysDone(child.tickets), func(step string) bool { return !ofChild[step] })
		isRepeatable[t.Step] = child.State == workflow.Completed && child.FirstKey == "" && !hasWritten
	}
	return isRepeatable, nil
}

// fixKeptOfChildren takes the key of the run that will start the new children.
func (tx *Tx) fixKeptOfChildren(k keeping, parentKey string) error {
	for ref, child := range k.children {
		key := form.StepKey(parentKey, ref.Step, ref.Item, false)
		err := tx.sql.Do(sqlLinkRerun, child.run, key)
		if err != nil {
			return err
		}
		err = tx.fixKept(child, key)
		if err != nil {
			return err
		}
	}
	return nil
}
