package runs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// A child's undo may take back the payment for a parcel that its tree ships beside it. So the gate holds that undo while such a request
// is in flight or in doubt, and the child's plan asks an operator once one is done. A send changes no run's version, so only the gate
// can know. The run that has the request is marked, and its next plan lets the undos meet the gate again.

// beside is what a tree does beside a child, and can't undo.
type beside struct {
	openIn int64 // a run with such a request in flight or in doubt, or 0
	done   []doneBeside
}

// doneBeside is one such request that has happened.
type doneBeside struct {
	step string // as in "order/ship"
	id   string // its run, step and element, without a space
}

func (b beside) or(other beside) beside {
	return beside{cmp.Or(b.openIn, other.openIn), slices.Concat(b.done, other.done)}
}

// question names the step about which the child must ask now, or is "". accepted is the column accepted_beside.
func (b beside) question(accepted string) string {
	if b.openIn != 0 {
		return ""
	}
	isAccepted := map[string]bool{}
	for id := range strings.FieldsSeq(accepted) {
		isAccepted[id] = true
	}
	for _, d := range b.done {
		if !isAccepted[d.id] {
			return d.step
		}
	}
	return ""
}

// readStepsBeside sets workflow.Parent.IrreversibleBeside for the children that roll back.
func (tx *Tx) readStepsBeside(all []DueRun) error {
	finder := tx.newBesideFinder()
	for _, d := range all {
		if d.Run.Parent == nil || !d.Run.RollingBack {
			continue
		}
		found, err := finder.find(d.first, workflow.MaxDepth)
		if err != nil {
			return err
		}
		d.Run.Parent.IrreversibleBeside = found.question(d.acceptedBeside)
	}
	return nil
}

const (
	sqlAcceptBeside = `UPDATE runs SET accepted_beside = $2 WHERE id = $1`
	sqlChildBeside  = `SELECT coalesce(first_id, id), accepted_beside FROM runs WHERE id = $1`
)

func (tx *Tx) besideChild(run int64) (found beside, accepted string, err error) {
	var start int64
	if _, err := tx.sql.Find(sqlChildBeside, []any{run}, &start, &accepted); err != nil {
		return found, "", err
	}
	found, err = tx.newBesideFinder().find(start, workflow.MaxDepth)
	return found, accepted, err
}

// acceptBeside answers for all that is done beside a child by now. What is done later makes it ask again.
func (tx *Tx) acceptBeside(run int64) error {
	found, _, err := tx.besideChild(run)
	if err != nil {
		return err
	}
	var ids []string
	for _, d := range found.done {
		ids = append(ids, d.id)
	}
	return tx.sql.Do(sqlAcceptBeside, run, strings.Join(ids, " "))
}

// askBeside sets the gate's AwaitsBeside for an undo of a child.
func (tx *Tx) askBeside(gate *StepGate, run int64) error {
	found, accepted, err := tx.besideChild(run)
	gate.awaitedRun = found.openIn
	needsOperator := found.question(accepted) != ""
	if needsOperator {
		gate.runToPlan = run
	}
	gate.AwaitsBeside = found.openIn != 0 || needsOperator
	return err
}

const (
	// The new version voids a plan that was read without the mark.
	sqlMarkAwaited   = `UPDATE runs SET holds_undos = 1, version = version + 1 WHERE id = $1 AND holds_undos = 0`
	sqlUnmarkAwaited = `UPDATE runs SET holds_undos = 0 WHERE id = $1`
	sqlUndosOfRuns   = `SELECT ticket_id FROM run_steps WHERE run_id` + inList + ` AND undo + 0 = 1 AND ticket_id IS NOT NULL`
)

const sqlAgeOfTicket = `SELECT $2 - created_at FROM outbox WHERE id = $1`

// holdUndo also sets a time, since no plan follows a request that turns out not to have left. That wait doubles from a minute to an hour.
func (tx *Tx) holdUndo(token string, undo, awaitedRun int64) (bool, error) {
	var ageMS int64
	if _, err := tx.sql.Find(sqlAgeOfTicket, []any{undo, tx.sql.Now()}, &ageMS); err != nil {
		return false, err
	}
	if err := tx.sql.Do(sqlMarkAwaited, awaitedRun); err != nil {
		return false, err
	}
	wait := min(max(ageMS, time.Minute.Milliseconds()), time.Hour.Milliseconds())
	reason := outbox.NewReason("it waits for a step beside its run that can't be undone", outbox.CauseRunHolds, "kind", "beside")
	return tx.outbox.Requeue(token, undo, outbox.Requeue{WaitMS: wait}.For(reason))
}

// releasesUndos is true for the plan of a marked run, and for that of a child which has stopped asking.
func (r PlannedRun) releasesUndos() bool {
	stopsAsking := r.parent != 0 && r.wasWaiting && r.Plan.State == workflow.RollingBack && r.Plan.Wait.Cause == ""
	return r.holdsUndos || stopsAsking
}

func (tx *Tx) releaseUndos(r PlannedRun) error {
	if !r.releasesUndos() {
		return nil
	}
	if !r.holdsUndos {
		return tx.releaseSteps([]int64{r.ID})
	}
	if err := tx.sql.Do(sqlUnmarkAwaited, r.ID); err != nil {
		return err
	}
	tree, err := WithDescendants(tx, r.root)
	if err != nil {
		return err
	}
	undos, err := db.Collect(tx.sql, sqlUndosOfRuns, []any{db.IDList(tree[1:])}, db.ScanID)
	if err != nil {
		return err
	}
	return outbox.ReleaseSteps(tx.outbox, undos)
}

// besideFinder reads a parent once for all children of one step.
type besideFinder struct {
	tx          *Tx
	definitions definitionCache
	found       map[childStep]beside
	atLeastOnce map[string]map[string]bool // the effects with that mode, by the digest of a definition
}

func (tx *Tx) newBesideFinder() besideFinder {
	return besideFinder{tx, definitionCache{}, map[childStep]beside{}, map[string]map[string]bool{}}
}

// find takes the ticket that has started a child, and goes up some levels.
func (f besideFinder) find(ticket int64, levels int) (beside, error) {
	above, isStep, err := f.tx.stepAbove(ticket)
	if err != nil {
		return beside{}, err
	}
	if !isStep || levels == 0 {
		return beside{}, nil
	}
	found, isKnown := f.found[above.childStep]
	if isKnown {
		return found, nil
	}
	step, err := f.definitions.step(f.tx, above.digest, above.name)
	if err != nil {
		return beside{}, err
	}
	if step.Optional && !above.isStopping {
		return beside{}, nil // the parent goes on without the child
	}
	found, err = f.search(above.parent, f.definitions[above.digest].StepsBeside(above.name))
	if err != nil {
		return beside{}, err
	}
	higher, err := f.find(above.ticket, levels-1)
	f.found[above.childStep] = found.or(higher)
	return found.or(higher), err
}

// search looks at some steps of a run, and level by level at the unfinished children that those have started.
func (f besideFinder) search(parent int64, steps []workflow.Step) (found beside, err error) {
	if len(steps) == 0 {
		return found, nil
	}
	level := map[int64]*branch{parent: {steps: steps}}
	for depth := 0; len(level) > 0 && depth <= workflow.MaxDepth; depth++ {
		branches, err := f.read(level)
		if err != nil {
			return found, err
		}
		level = map[int64]*branch{}
		for _, b := range branches {
			own := b.irreversible()
			found = beside{cmp.Or(found.openIn, own.openIn), append(found.done, own.done...)}
			b.addChildren(level)
		}
	}
	return found, nil
}

// branch is a run of which some steps lie beside a child that rolls back.
type branch struct {
	DueRun
	definition workflow.Definition
	steps      []workflow.Step // those steps; all of them below the child's ancestors
	rows       []branchRow
	sentBefore []string // the steps that the earlier runs of its chain have sent; all, if one of those is pruned

	isBelow    bool // it is no ancestor of that child
	isStopping bool
	// These are about the steps that have led to it.
	isAccepted bool // one is optional or comes before a pivot, so only its own pivots count
	isCovered  bool // one has an undo for the whole child
}

type branchRow struct {
	ticketFacts
	childID int64
	ticket  workflow.Ticket
}

// isOpen is false for a ticket that a relay has merely claimed, since its gate can still stop it.
func (r branchRow) isOpen() bool {
	isUnsettled := r.ticket.Status == workflow.InFlight || r.ticket.Status == workflow.InDoubt
	return r.child == "" && isUnsettled && (r.inDoubt || r.happened)
}

const (
	sqlBranches = `SELECT id, digest, iteration, state = 'rolling_back' OR cancelled = 1, unplanned_in_doubt = 1
	FROM runs WHERE id` + inList + ` ORDER BY id`

	sqlBranchRows = `SELECT s.run_id, s.step, s.item, s.acknowledged = 1, s.verdict, coalesce(s.child_id, 0), ` + factColumns + `
	FROM ` + withTickets + ` WHERE s.run_id` + inList + ` AND s.undo = 0`
)

// read completes the branches of one level, which it takes by the ids of their runs.
func (f besideFinder) read(level map[int64]*branch) (all []*branch, err error) {
	ids := []any{db.IDList(slices.Sorted(maps.Keys(level)))}
	err = f.tx.sql.Each(sqlBranches, ids, func(scan func(...any) error) error {
		var r branch
		if err := scan(&r.ID, &r.Digest, &r.iteration, &r.isStopping, &r.Run.UnplannedInDoubt); err != nil {
			return err
		}
		b := level[r.ID]
		b.DueRun, b.isStopping = r.DueRun, r.isStopping
		all = append(all, b)
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = f.tx.sql.Each(sqlBranchRows, ids, func(scan func(...any) error) error {
		var run int64
		var r branchRow
		t := &r.ticket
		if err := scan(append([]any{&run, &t.Step, &t.Item, &t.Acknowledged, (*string)(&t.Verdict), &r.childID}, r.fields()...)...); err != nil {
			return err
		}
		t.Status, t.Child, t.IsLost = r.forPlanner(), r.child, r.txRow == rowLost
		level[run].rows = append(level[run].rows, r)
		level[run].Run.Tickets = append(level[run].Run.Tickets, *t)
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, b := range all {
		if err := f.complete(b); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (f besideFinder) complete(b *branch) error {
	if _, err := f.definitions.step(f.tx, b.Digest, ""); err != nil {
		return err
	}
	b.definition = f.definitions[b.Digest]
	if b.isBelow {
		b.steps = b.definition.Steps
	}
	if f.atLeastOnce[b.Digest] == nil {
		effects, err := f.tx.effectsOf(b.definition)
		if err != nil {
			return err
		}
		f.atLeastOnce[b.Digest] = effects.atLeastOnce
	}
	b.Run.AtLeastOnce = f.atLeastOnce[b.Digest]
	if err := f.readEarlierRuns(b); err != nil {
		return err
	}
	if !slices.ContainsFunc(b.steps, func(s workflow.Step) bool { return s.Workflow != "" }) {
		return nil
	}
	return f.tx.readForRollback(&b.DueRun)
}

// The name of a pruned run's step is "".
const sqlSentBefore = `WITH RECURSIVE earlier(id) AS (
	SELECT previous_id FROM runs WHERE id = $1
	UNION ALL
	SELECT (SELECT previous_id FROM runs WHERE runs.id = earlier.id) FROM earlier WHERE id IS NOT NULL
) SELECT DISTINCT coalesce(s.step, '') FROM earlier LEFT JOIN run_steps AS s ON s.run_id = earlier.id
	WHERE earlier.id IS NOT NULL AND (s.run_id IS NULL OR s.ticket_id IS NOT NULL)`

func (f besideFinder) readEarlierRuns(b *branch) error {
	if !b.isBelow || b.iteration <= 1 {
		return nil
	}
	sent, err := db.Collect(f.tx.sql, sqlSentBefore, []any{b.ID}, db.ScanText)
	for _, s := range b.steps {
		if slices.Contains(sent, s.Name) || slices.Contains(sent, "") {
			b.sentBefore = append(b.sentBefore, s.Name)
		}
	}
	return err
}

// irreversible leaves the done pivots below an ancestor to that ancestor's Ticket.HasDonePivot.
func (b *branch) irreversible() (found beside) {
	hasOpenRequest := slices.ContainsFunc(b.rows, func(r branchRow) bool { return r.isOpen() && b.wouldCount(r.ticket.Step) })
	if hasOpenRequest || slices.ContainsFunc(b.steps, b.mayBeLost) {
		found.openIn = b.ID
	}
	mayBeUndoneWhole := b.isCovered && (!b.isStopping || b.hasDoneAll())
	if b.isAccepted || mayBeUndoneWhole {
		return found
	}
	done := b.definition.IrreversibleTickets(b.steps, b.Run)
	for _, step := range b.sentBefore {
		if b.wouldCount(step) {
			done = append(done, workflow.Ref{Step: step, Item: -1})
		}
	}
	for _, ref := range done {
		found.done = append(found.done, doneBeside{b.definition.Name + "/" + ref.Step, fmt.Sprintf("%d/%s/%d", b.ID, ref.Step, ref.Item)})
	}
	return found
}

// mayBeLost reports whether a lost database may have sent a step that counts, and that has no ticket here yet. Its run will add
// that ticket in doubt. An unfinished child before the step is taken to stop it, or two children could hold each other for ever.
func (b *branch) mayBeLost(s workflow.Step) bool {
	if !b.Run.UnplannedInDoubt || s.Signal != "" || slices.ContainsFunc(b.rows, func(r branchRow) bool { return r.ticket.Step == s.Name }) {
		return false
	}
	ancestors := b.definition.Ancestors(s.Name)
	stopsIt := func(r branchRow) bool {
		t := r.ticket
		hasSucceeded := (t.Status == workflow.Done && t.Verdict != workflow.Fails) || t.Status == workflow.Skipped || t.Status == workflow.Empty
		needsNoSuccess := stepNamed(b.definition, t.Step).Optional && r.child == "" && t.Status != workflow.Abandoned && t.Status != workflow.DoneLate
		return slices.Contains(ancestors, t.Step) && !hasSucceeded && !needsNoSuccess && !r.isOpen()
	}
	return b.wouldCount(s.Name) && !slices.ContainsFunc(b.rows, stopsIt)
}

// wouldCount reports whether the success of a step would make the rollback beside it ask.
func (b *branch) wouldCount(step string) bool {
	if b.isBelow && stepNamed(b.definition, step).Pivot {
		return true
	}
	ifDone := b.Run
	ifDone.Tickets = []workflow.Ticket{{Ref: workflow.Ref{Step: step}, Status: workflow.Done}}
	return !b.isAccepted && len(b.definition.IrreversibleTickets(b.steps, ifDone)) > 0
}

// hasDoneAll is true of a cancelled child that is about to complete instead.
func (b *branch) hasDoneAll() bool {
	ended := []workflow.Status{workflow.Done, workflow.DoneLate, workflow.Skipped, workflow.Empty}
	return !slices.ContainsFunc(b.steps, func(s workflow.Step) bool {
		isOwn := func(r branchRow) bool { return r.ticket.Step == s.Name }
		isOwed := func(r branchRow) bool { return isOwn(r) && !slices.Contains(ended, r.ticket.Status) }
		return !s.Optional && (!slices.ContainsFunc(b.rows, isOwn) || slices.ContainsFunc(b.rows, isOwed))
	})
}

// addChildren adds the unfinished children of the branch's steps to the next level.
func (b *branch) addChildren(level map[int64]*branch) {
	for _, s := range b.steps {
		for _, r := range b.rows {
			isUnfinished := r.child == workflow.ChildRuns || r.child == workflow.ChildWaits
			if r.ticket.Step != s.Name || !isUnfinished || r.childID == 0 {
				continue
			}
			level[r.childID] = &branch{isBelow: true, isCovered: b.isCovered || s.Undo != "",
				isAccepted: b.isAccepted || s.Optional || b.definition.PrecedesPivot(s.Name)}
		}
	}
}
