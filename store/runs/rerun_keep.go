package runs

import (
	"cmp"
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox/form"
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
	isAwaited   map[int64]bool // of those children; see sqlAwaitedChildren
	atRerun     map[workflow.Ref]string
}

const sqlEndedSteps = `SELECT s.step, s.item, s.undo = 1, s.verdict, s.elements, coalesce(s.child_id, 0), s.at_rerun, ` + factColumns + `
	FROM ` + withTickets + ` WHERE s.run_id = $1 ORDER BY s.step, s.undo, s.item`

func (tx *Tx) readEnded(id int64) (e endedRun, err error) {
	e = endedRun{children: map[workflow.Ref]int64{}, isAwaited: map[int64]bool{}, atRerun: map[workflow.Ref]string{}}
	e.Run, err = tx.Run(id)
	if err != nil {
		return e, err
	}
	e.definition, err = tx.WorkflowDefinition(e.digest)
	if err != nil {
		return e, err
	}
	effects, err := tx.effectsOf(e.definition)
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
		if child != 0 {
			e.children[t.Ref] = child
		}
		e.atRerun[t.Ref] = atRerun
		return err
	})
	if err != nil {
		return e, err
	}
	awaited, err := tx.awaitedAmong(slices.Sorted(maps.Values(e.children)))
	for _, child := range awaited {
		e.isAwaited[child] = true
	}
	return e, err
}

// keeping is what a rerun keeps of a run. The zero value is nothing.
type keeping struct {
	run      int64
	workflow string
	digest   string // of the definition by which that was chosen
	tickets  []workflow.Ticket
	trees    map[workflow.Ref][]int64 // the completed children among them, with their descendants
	children map[workflow.Ref]keeping // the unfinished children that the rerun resumes

	leavesNothing bool
}

// obstacle is why a rerun can't keep what is done. The zero value is none.
type obstacle struct{ refusal, step string }

// checkKeeping returns what the rerun of a topmost run keeps, or why it is refused.
func (tx *Tx) checkKeeping(r Run) (k keeping, found obstacle, err error) {
	ended, err := tx.readEnded(r.ID)
	if err != nil {
		return k, found, err
	}
	k, err = tx.chooseKept(ended)
	if err != nil {
		return k, found, err
	}
	found, err = tx.obstacleIn(ended, k)
	if err != nil {
		return k, found, err
	}
	if found.refusal != "" {
		return k, found, nil
	}
	if k.leavesNothing {
		return k, obstacle{refusal: "nothing_to_do"}, nil
	}
	found, err = tx.obstacleInEarlierRuns(r, k)
	return k, found, err
}

func (tx *Tx) chooseKept(e endedRun) (k keeping, err error) {
	digest, todays, err := tx.todaysDefinition(e.Workflow)
	if err != nil {
		return k, err
	}
	repeatable, err := tx.repeatableSteps(e)
	if err != nil {
		return k, err
	}
	halfDone, err := tx.chooseKeptOfChildren(e, todays)
	if err != nil {
		return k, err
	}
	run := workflow.Ended{Definition: e.definition, Tickets: e.tickets, Repeatable: repeatable, HalfDone: slices.Collect(maps.Keys(halfDone))}
	tickets, resumed := workflow.Keep(run, todays)
	k = keeping{run: e.ID, workflow: e.Workflow, digest: digest, tickets: tickets}
	// The rerun of any other run completes it, which the application is told.
	k.leavesNothing = e.State == workflow.Completed && workflow.LeavesNothing(run, todays, tickets)
	k.children = map[workflow.Ref]keeping{}
	for _, ref := range resumed {
		k.children[ref] = halfDone[ref]
	}
	k.trees = map[workflow.Ref][]int64{}
	for _, t := range tickets {
		if e.children[t.Ref] == 0 {
			continue
		}
		k.trees[t.Ref], err = WithDescendants(tx, e.children[t.Ref])
		if err != nil {
			return k, err
		}
	}
	return k, nil
}

// keptRuns lists the completed children that a rerun keeps at any depth, with their descendants.
func (k keeping) keptRuns() []int64 {
	runs := slices.Concat(slices.Collect(maps.Values(k.trees))...)
	for _, child := range k.children {
		runs = append(runs, child.keptRuns()...)
	}
	return runs
}

// refusalOfKeeping is not "" if an operator may have finished or undone the run's steps by hand.
func (r Run) refusalOfKeeping() string {
	switch {
	case r.Incomplete:
		return "incomplete"
	case r.isDismissed:
		return "dismissed"
	}
	return ""
}

func (tx *Tx) refusalOfKeptRuns(ids []int64) (string, error) {
	all, err := db.Collect(tx.sql, sqlRuns, []any{db.IDList(ids)}, scanRun)
	if err != nil {
		return "", err
	}
	for _, r := range all {
		refusal := r.refusalOfKeeping()
		if refusal != "" {
			return refusal, nil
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
func (tx *Tx) obstacleInEarlierRuns(r Run, k keeping) (obstacle, error) {
	earlier, err := tx.earlierRuns(r.Key)
	if err != nil {
		return obstacle{}, err
	}
	for _, run := range earlier {
		ended, err := tx.readEnded(run.ID)
		if err != nil {
			return obstacle{}, err
		}
		found, err := tx.obstacleInSteps(ended, k)
		if err != nil {
			return found, err
		}
		if found.refusal != "" {
			return found, nil
		}
	}
	return obstacle{}, nil
}

// obstacleIn looks at a run, at its kept children, and at those of its children that would start again.
func (tx *Tx) obstacleIn(e endedRun, k keeping) (obstacle, error) {
	refusal := e.refusalOfKeeping()
	if refusal != "" {
		return obstacle{refusal: refusal}, nil
	}
	for _, t := range k.tickets {
		if k.trees[t.Ref] == nil {
			continue
		}
		refusal, err := tx.refusalOfKeptRuns(k.trees[t.Ref])
		if err != nil {
			return obstacle{}, err
		}
		if refusal != "" {
			return obstacle{refusal, t.Step}, nil
		}
	}
	return tx.obstacleInSteps(e, k)
}

func (tx *Tx) obstacleInSteps(e endedRun, k keeping) (obstacle, error) {
	isKept := refsOf(k.tickets)
	inDoubt, standing := e.definition.Unsettled(e.tickets, e.atLeastOnce)
	inDoubt = slices.DeleteFunc(inDoubt, func(t workflow.Ticket) bool { return isKept[t.Ref] }) // a later run has done it anew
	switch {
	case !e.State.Ended(): // a late success has taken it up again
		return obstacle{refusal: "unfinished"}, nil
	case len(inDoubt) > 0:
		return obstacle{"step_in_doubt", inDoubt[0].Step}, nil
	case len(e.isAwaited) > 0 && e.refusalOfKeeping() != "": // no rerun had taken those children over
		return obstacle{refusal: e.refusalOfKeeping()}, nil
	}
	for _, t := range standing {
		isPassedOn := e.atRerun[t.Ref] == atRerunKept // a later run answers for it
		if isKept[t.Ref] || isPassedOn {
			continue
		}
		if !t.IsUnfinishedChild() && t.Child != workflow.ChildCompleted {
			return obstacle{"twice", t.Step}, nil
		}
		refusal, err := tx.refusalOfChild(e, t, k.children[t.Ref])
		if err != nil {
			return obstacle{}, err
		}
		if refusal != "" {
			return obstacle{refusal, t.Step}, nil
		}
	}
	return obstacle{}, nil
}

// refusalOfChild is for a child that would start again, and keep k.
func (tx *Tx) refusalOfChild(parent endedRun, t workflow.Ticket, k keeping) (string, error) {
	child, err := tx.readEnded(parent.children[t.Ref])
	if err != nil {
		return "", err
	}
	isFinishedByHand := t.Child == workflow.ChildCompleted && child.State != workflow.Completed
	if isFinishedByHand || child.FirstKey != "" { // the earlier runs of a chain have completed
		return "twice", nil
	}
	if parent.isAwaited[child.ID] { // no later run answers for its steps yet
		clear(child.atRerun)
	}
	found, err := tx.obstacleIn(child, k)
	return found.refusal, err
}

// count moves the kept tickets out of those that would take effect twice.
func (k keeping) count(repeats []RepeatedStep) []RepeatedStep {
	for _, t := range k.tickets {
		if t.Status != workflow.Done {
			continue
		}
		i := slices.IndexFunc(repeats, func(s RepeatedStep) bool { return s.Workflow == k.workflow && s.Step == t.Step })
		if i < 0 { // a signal or a child
			i = len(repeats)
			repeats = append(repeats, RepeatedStep{Workflow: k.workflow, Step: t.Step})
		}
		repeats[i].Kept++
		repeats[i].Standing = max(0, repeats[i].Standing-1)
	}
	for _, ref := range slices.SortedFunc(maps.Keys(k.children), compareRefs) {
		repeats = k.children[ref].count(repeats)
	}
	return repeats
}

func compareRefs(a, b workflow.Ref) int { return cmp.Or(cmp.Compare(a.Step, b.Step), a.Item-b.Item) }

const (
	sqlMarkKept   = `UPDATE run_steps SET at_rerun = '` + atRerunKept + `' WHERE ` + isTheStep
	sqlPassOnKept = `UPDATE runs SET kept_digest = $2, version = version + 1 WHERE id = $1`
)

// fixKept is part of the transaction that adds the rerun's ticket. It takes the key of the run that will take k over.
func (tx *Tx) fixKept(k keeping, key string) error {
	var rows [][]any
	for _, t := range k.tickets {
		rows = append(rows, []any{k.run, t.Step, t.Item})
	}
	err := tx.sql.ExecEach(sqlMarkKept, rows)
	if err != nil {
		return err
	}
	err = tx.sql.Do(sqlPassOnKept, k.run, k.digest)
	if err != nil {
		return err
	}
	return tx.fixKeptOfChildren(k, key)
}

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
