package runs

import (
	"reflect"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
)

const (
	sqlTodaysDigest     = `SELECT digest FROM workflows WHERE name = $1`
	sqlUnplannedInDoubt = `SELECT 1 FROM runs WHERE id = $1 AND unplanned_in_doubt = 1`
)

// refreshedDefinition returns the definition that a refresh gives a run, or a key of runObjections.
func (tx *Tx) refreshedDefinition(r Run) (_ workflow.Definition, objection string, err error) {
	var digest string
	if _, err := tx.sql.Find(sqlTodaysDigest, []any{r.Workflow}, &digest); err != nil {
		return workflow.Definition{}, "", err
	}
	if digest == r.digest {
		return workflow.Definition{}, "unchanged", nil
	}
	own, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return own, "", err
	}
	todays, err := tx.WorkflowDefinition(digest)
	if err != nil {
		return own, "", err
	}
	// A run needs max-runs-by only until it has its value, and is always under today's max-runs. With those keys, an exclusive
	// run would get a definition that does not compile.
	if !r.lacksLimitValue() {
		own = withoutLimit(own)
		todays = withoutLimit(todays)
	}
	if reflect.DeepEqual(own, todays) {
		return own, "unchanged", nil
	}
	if !own.SameGraph(todays) {
		return tx.refreshedPayloads(r, own, todays)
	}
	if !r.lacksLimitValue() {
		todays.Exclusive = own.Exclusive
	}
	todays.Deadline = own.Deadline // its timer is set
	started, err := tx.startedSteps(r.ID)
	if err != nil {
		return own, "", err
	}
	if r.waitsForExpression() { // it may be the undo of a step that has started
		return withOwnResults(r, own, todays, started), "", nil
	}
	isInDoubt, err := tx.sql.Find(sqlUnplannedInDoubt, []any{r.ID}, new(int64))
	if err != nil {
		return own, "", err
	}
	for i, step := range todays.Steps {
		old := stepNamed(own, step.Name)
		facts, hasStarted := started[step.Name]
		changesKeys := step.Each != old.Each || step.When != old.When
		switch {
		case hasStarted:
			todays.Steps[i] = facts.refreshed(old, step)
		case isInDoubt && changesKeys: // an element that was sent could go again under another one's key
			return own, "in_doubt", nil
		}
	}
	if reflect.DeepEqual(todays, own) {
		return own, "not_waiting", nil
	}
	return todays, "", nil
}

// withOwnResults returns today's definition, but keeps the undo of a started step from reading results of another shape. Only the
// step at which the run waits gets every expression, since any of them may be the broken one.
func withOwnResults(r Run, own, todays workflow.Definition, started map[string]startedStep) workflow.Definition {
	for i, step := range todays.Steps {
		old := stepNamed(own, step.Name)
		facts, hasStarted := started[step.Name]
		takesAll := step.Name == r.WaitsStep && !facts.isKept
		if hasStarted && !takesAll && !hasSameResults(old, step) {
			todays.Steps[i] = old
		}
	}
	return todays
}

// refreshedPayloads is for a run whose deploy had other steps than today's. The run keeps its own, and those that have begun get the
// payloads of today's steps with the same name and effects.
func (tx *Tx) refreshedPayloads(r Run, own, todays workflow.Definition) (_ workflow.Definition, objection string, err error) {
	started, err := tx.startedSteps(r.ID)
	if err != nil {
		return own, "", err
	}
	refreshed := own
	refreshed.MaxRunsBy = todays.MaxRunsBy
	refreshed.Steps = slices.Clone(own.Steps)
	for i, old := range own.Steps {
		step := stepNamed(todays, old.Name)
		facts, hasStarted := started[old.Name]
		hasSameEffects := step.Name != "" && step.Effect == old.Effect && step.Undo == old.Undo && step.Workflow == old.Workflow
		if hasStarted && hasSameEffects {
			refreshed.Steps[i] = facts.refreshed(old, step)
		}
	}
	_, problems := workflow.Compile(refreshed) // a payload may read a step that this run lacks
	if len(problems) > 0 || reflect.DeepEqual(refreshed, own) {
		return own, "other_graph", nil
	}
	return refreshed, "", nil
}

// startedStep has the facts that decide what a refresh may change in a step that has begun.
type startedStep struct {
	isRebuildable bool // one of its tickets is not in doubt, and waits for an operator or a relay, not for its delay
	undoMayBeLost bool // a lost database may have sent an undo that has no ticket here
	awaitsSignal  bool // so it has no verdict yet
	isKept        bool // a rerun has kept some of its tickets, which are known by their positions
}

const sqlStartedSteps = `SELECT s.step,
	count(*) FILTER (WHERE outbox.status || '' IN ('pending', 'dead', 'review') AND NOT ` + outbox.StepIsInDoubt + `
		AND outbox.accepted_at IS NULL AND (outbox.status || '' <> 'pending' OR coalesce(outbox.not_before, 0) <= $2)) > 0,
	count(*) FILTER (WHERE (SELECT doubted_seq > 0 FROM runs WHERE id = $1)
		AND (SELECT 1 FROM run_steps AS u WHERE u.run_id = $1 AND u.step = s.step AND u.undo = 1 AND u.item = s.item) IS NULL
		AND (outbox.status || '' <> 'discarded' OR ` + isKeptStep + `)) > 0,
	count(*) FILTER (WHERE s.passed || '' = '` + string(workflow.Waiting) + `') > 0,
	count(s.kept_ticket) > 0
	FROM ` + withTickets + ` WHERE s.run_id = $1 AND s.undo = 0 GROUP BY s.step`

func (tx *Tx) startedSteps(run int64) (map[string]startedStep, error) {
	all := map[string]startedStep{}
	err := tx.sql.Each(sqlStartedSteps, []any{run, tx.sql.Now()}, func(scan func(...any) error) error {
		var name string
		var facts startedStep
		err := scan(&name, &facts.isRebuildable, &facts.undoMayBeLost, &facts.awaitsSignal, &facts.isKept)
		all[name] = facts
		return err
	})
	return all, err
}

// refreshed returns the old step with those of today's expressions that fit what it has done so far.
func (s startedStep) refreshed(old, todays workflow.Step) workflow.Step {
	if s.isRebuildable && hasSameElements(old, todays) {
		old.Payload = todays.Payload
	}
	if !s.undoMayBeLost && hasSameResults(old, todays) {
		old.UndoPayload = todays.UndoPayload
	}
	if s.awaitsSignal && old.Signal == todays.Signal && !old.OnlyWakes { // a signal that only wakes can't have a fail-when
		old.FailWhen = todays.FailWhen
	}
	return old
}

func hasSameElements(a, b workflow.Step) bool { return a.Each == b.Each }

// hasSameResults reports whether an undo-payload that was written for one step can read the .result and .item of the other.
func hasSameResults(a, b workflow.Step) bool { return hasSameElements(a, b) && a.Result == b.Result }

func (r Run) waitsForExpression() bool {
	return r.WaitsFor.IsOfExpression() || r.WaitsFor == workflow.WaitsMissingResult
}

const sqlRefresh = `UPDATE runs SET ` + replan + `, plan_crashes = 0, digest = $2, refreshed_seq = $3 WHERE id = $1`

func (tx *Tx) refresh(r Run) error {
	definition, _, err := tx.refreshedDefinition(r)
	if err != nil {
		return err
	}
	if err := tx.markStalePayloads(r, definition); err != nil {
		return err
	}
	digest, err := tx.addDefinition(definition)
	if err != nil {
		return err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlRefresh, r.ID, digest, seq)
}
