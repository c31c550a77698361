package runs

import (
	"cmp"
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
	why := outbox.NewReason("it waits for a step beside its run that can't be undone", outbox.CauseRunHolds, "kind", "beside")
	return tx.outbox.Requeue(token, undo, outbox.Requeue{WaitMS: wait}.For(why))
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
