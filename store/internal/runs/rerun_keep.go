package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
)

// A rerun may keep what is done. Its confirmation marks those steps in the ended run, which is not pruned while it has a rerun. Its start
// copies them as rows without tickets (rerun_start.go).
//
// The ended run never compensates a kept step. If it has failed or completed, it is not planned again. If it is rolled back, each done
// step with an undo has an undo ticket, and so is not kept.

// The values of run_steps.at_rerun.
const (
	atRerunKept = "kept"
	atRerunSeen = "seen" // it had happened, and is not kept. So it is no late success
)

// endedRun is a run with its steps, without their results.
type endedRun struct {
	Run
	definition  workflow.Definition
	atLeastOnce map[string]bool
	tickets     []workflow.Ticket
	children    map[workflow.Ref]int64
	atRerun     map[workflow.Ref]string
}

const sqlEndedSteps = `SELECT s.step, s.item, s.undo = 1, s.verdict, s.elements, coalesce(s.child_id, 0), s.at_rerun, ` + factColumns + `
	FROM ` + withTickets + ` WHERE s.run_id = $1 ORDER BY s.step, s.undo, s.item`

func (tx *Tx) readEnded(id int64) (e endedRun, err error) {
	e = endedRun{children: map[workflow.Ref]int64{}, atRerun: map[workflow.Ref]string{}}
	e.Run, err = tx.Run(id)
	if err != nil {
		return e, err
	}
	e.definition, err = tx.WorkflowDefinition(e.digest)
	if err != nil {
		return e, err
	}
	var names []string
	for _, s := range e.definition.Steps {
		names = append(names, s.Effect)
	}
	effects, err := tx.effects(names)
	if err != nil {
		return e, err
	}
	e.atLeastOnce = effects.atLeastOnce
	err = tx.sql.Each(sqlEndedSteps, []any{id}, func(scan func(...any) error) error {
		var t workflow.Ticket
		var facts ticketFacts
		var child int64
		var atRerun string
		fields := []any{&t.Step, &t.Item, &t.Undo, (*string)(&t.Verdict), &t.Elements, &child, &atRerun}
		err := scan(append(fields, facts.fields()...)...)
		t.Status = facts.forPlanner()
		t.Child = facts.child
		e.tickets = append(e.tickets, t)
		e.children[t.Ref] = child
		e.atRerun[t.Ref] = atRerun
		return err
	})
	return e, err
}

func (tx *Tx) todaysDefinition(name string) (digest string, d workflow.Definition, err error) {
	_, err = tx.sql.Find(sqlTodaysDigest, []any{name}, &digest)
	if err != nil {
		return "", d, err
	}
	d, err = tx.WorkflowDefinition(digest)
	return digest, d, err
}

// keeping is what a rerun keeps.
type keeping struct {
	digest  string // of the definition by which that was chosen; "" in a rerun that repeats everything
	tickets []workflow.Ticket
	runs    []int64 // the kept children, with their descendants
}

// obstacle is why a rerun can't keep what is done. The zero value is none.
type obstacle struct{ objection, step string }

func (tx *Tx) chooseKept(r Run) (k keeping, _ obstacle, err error) {
	ended, err := tx.readEnded(r.ID)
	if err != nil {
		return k, obstacle{}, err
	}
	digest, todays, err := tx.todaysDefinition(r.Workflow)
	if err != nil {
		return k, obstacle{}, err
	}
	k = keeping{digest: digest, tickets: workflow.Keep(ended.definition, todays, ended.tickets)}
	isKept := refsOf(k.tickets)
	for _, t := range k.tickets {
		if ended.children[t.Ref] == 0 {
			continue
		}
		tree, err := WithDescendants(tx, ended.children[t.Ref])
		if err != nil {
			return k, obstacle{}, err
		}
		k.runs = append(k.runs, tree...)
		objection, err := tx.objectionToKeptRuns(tree)
		if err != nil {
			return k, obstacle{}, err
		}
		if objection != "" {
			return k, obstacle{objection, t.Step}, nil
		}
	}
	found, err := tx.obstacleIn(ended, isKept)
	if err != nil {
		return k, found, err
	}
	if found.objection != "" {
		return k, found, nil
	}
	found, err = tx.obstacleInEarlierRuns(r, isKept)
	return k, found, err
}

// objectionToKeeping is not "" if an operator may have finished or undone the run's steps by hand.
func (r Run) objectionToKeeping() string {
	switch {
	case r.Incomplete:
		return "incomplete"
	case r.isDismissed:
		return "dismissed"
	}
	return ""
}

func (tx *Tx) objectionToKeptRuns(ids []int64) (string, error) {
	all, err := engine.Collect(tx.sql, sqlRuns, []any{engine.IDList(ids)}, scanRun)
	if err != nil {
		return "", err
	}
	for _, r := range all {
		objection := r.objectionToKeeping()
		if objection != "" {
			return objection, nil
		}
	}
	return "", nil
}

func refsOf(tickets []workflow.Ticket) map[workflow.Ref]bool {
	refs := map[workflow.Ref]bool{}
	for _, t := range tickets {
		refs[t.Ref] = true
	}
	return refs
}

// obstacleInEarlierRuns finds a step that stays done in a run which r repeats, and that r itself has not come to.
func (tx *Tx) obstacleInEarlierRuns(r Run, isKept map[workflow.Ref]bool) (obstacle, error) {
	earlier, err := tx.earlierRuns(r.Key)
	if err != nil {
		return obstacle{}, err
	}
	for _, run := range earlier {
		ended, err := tx.readEnded(run.ID)
		if err != nil {
			return obstacle{}, err
		}
		found, err := tx.obstacleInSteps(ended, isKept)
		if err != nil {
			return found, err
		}
		if found.objection != "" {
			return found, nil
		}
	}
	return obstacle{}, nil
}

// obstacleIn looks at a run, and at those of its children that would start again.
func (tx *Tx) obstacleIn(e endedRun, isKept map[workflow.Ref]bool) (obstacle, error) {
	objection := e.objectionToKeeping()
	if objection != "" {
		return obstacle{objection: objection}, nil
	}
	return tx.obstacleInSteps(e, isKept)
}

func (tx *Tx) obstacleInSteps(e endedRun, isKept map[workflow.Ref]bool) (obstacle, error) {
	inDoubt, standing := e.definition.Unsettled(e.tickets, e.atLeastOnce)
	inDoubt = slices.DeleteFunc(inDoubt, func(t workflow.Ticket) bool { return isKept[t.Ref] }) // a later run has done it anew
	switch {
	case !e.State.Ended(): // a late success has taken it up again
		return obstacle{objection: "unfinished"}, nil
	case len(inDoubt) > 0:
		return obstacle{"step_in_doubt", inDoubt[0].Step}, nil
	}
	for _, t := range standing {
		isPassedOn := e.atRerun[t.Ref] == atRerunKept // a later run answers for it
		if isKept[t.Ref] || isPassedOn {
			continue
		}
		if t.Status == workflow.Done || t.Status == workflow.DoneLate {
			return obstacle{"twice", t.Step}, nil
		}
		child, err := tx.readEnded(e.children[t.Ref])
		if err != nil {
			return obstacle{}, err
		}
		if child.FirstKey != "" { // the earlier runs of its chain have completed
			return obstacle{"twice", t.Step}, nil
		}
		found, err := tx.obstacleIn(child, nil)
		if err != nil {
			return found, err
		}
		if found.objection != "" {
			return obstacle{found.objection, t.Step}, nil
		}
	}
	return obstacle{}, nil
}

// count moves the kept tickets of a workflow out of those that would take effect twice.
func (k keeping) count(name string, repeats []RepeatedStep) []RepeatedStep {
	for _, t := range k.tickets {
		if t.Status != workflow.Done {
			continue
		}
		i := slices.IndexFunc(repeats, func(s RepeatedStep) bool { return s.Workflow == name && s.Step == t.Step })
		if i < 0 { // a signal or a child
			i = len(repeats)
			repeats = append(repeats, RepeatedStep{Workflow: name, Step: t.Step})
		}
		repeats[i].Kept++
		repeats[i].Standing = max(0, repeats[i].Standing-1)
	}
	return repeats
}

const (
	sqlMarkKept   = `UPDATE run_steps SET at_rerun = '` + atRerunKept + `' WHERE ` + isTheStep
	sqlPassOnKept = `UPDATE runs SET kept_digest = $2, version = version + 1 WHERE id = $1`
)

// fixKept is part of the transaction that adds the rerun's ticket.
func (tx *Tx) fixKept(r Run, k keeping) error {
	var rows [][]any
	for _, t := range k.tickets {
		rows = append(rows, []any{r.ID, t.Step, t.Item})
	}
	err := tx.sql.ExecEach(sqlMarkKept, rows)
	if err != nil {
		return err
	}
	err = tx.acceptSuccessesSince(r.ID)
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlPassOnKept, r.ID, k.digest)
}
