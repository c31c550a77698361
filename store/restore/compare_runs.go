package restore

import (
	"cmp"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// A child of a run that has stopped is left out, since its parent's difference covers it.
const sqlReplacedRuns = `SELECT o.idempotency_key, r.digest, r.workflow, o.aggregate_id, r.state, r.cancelled = 1, r.failed_step, coalesce(r.ended_at, 0)
	FROM runs AS r JOIN outbox AS o ON o.id = r.id
	WHERE NOT EXISTS (SELECT 1 FROM runs AS parent WHERE parent.id = r.parent_id
		AND parent.state <> 'completed' AND (parent.state <> 'running' OR parent.cancelled = 1)) ORDER BY r.id`

func (c *comparison) runs() error {
	return c.replaced.each(sqlReplacedRuns, nil, func(scan func(...any) error) error {
		var key, digest string
		var known outbox.KnownRun
		if err := scan(&key, &digest, &known.Workflow, &known.AggregateID, &known.State, &known.Cancelled, &known.FailedStep, &known.EndedAt); err != nil {
			return err
		}
		return c.compareRun(key, digest, known)
	})
}

const sqlRestoredRun = `SELECT r.state, r.cancelled = 1, r.digest FROM outbox AS o JOIN runs AS r ON r.id = o.id WHERE o.idempotency_key = $1`

func (c *comparison) compareRun(key, digestThere string, known outbox.KnownRun) error {
	there := runs.DirectionOf(workflow.State(known.State), known.Cancelled)
	var state workflow.State
	var isCancelled bool
	var digest string
	hasStarted, err := c.tx.sql.Find(sqlRestoredRun, []any{key}, (*string)(&state), &isCancelled, &digest)
	if err != nil {
		return err
	}
	if hasStarted {
		if state.Ended() {
			return nil
		}
		if digest != digestThere {
			known.OtherSteps, err = c.stepsOutside(key, digest)
		}
		if there != runs.DirectionOf(state, isCancelled) || len(known.OtherSteps) > 0 {
			c.addKnown(outbox.OfRun, key, "", known)
		}
		return err
	}
	ticket, err := c.restoredTicket(key)
	if err != nil {
		return err
	}
	isLost := ticket.status == ""
	switch {
	case ticket.status == statusPruned, isLost && form.IsRerunKey(key): // reruns has the latter
	case there != runs.Forward, ticket.isScheduled:
		c.addKnown(outbox.OfRun, key, "", known)
	case isLost:
		c.addSent(outbox.OfRun, key, known)
		if !workflow.State(known.State).Ended() {
			return c.addIfLost(key, outbox.KnownTicket{EffectType: known.Workflow, AggregateID: known.AggregateID, Status: outbox.StatusProcessing})
		}
	}
	return nil
}

// The ticket of a signal is no request of its step.
const sqlReplacedSteps = `SELECT DISTINCT s.step, t.effect_type FROM outbox AS o JOIN run_steps AS s ON s.run_id = o.id JOIN outbox AS t ON t.id = s.ticket_id
	WHERE o.idempotency_key = $1 AND s.undo = 0 AND t.attempts > 0 AND t.effect_type <> '` + form.TicketSignal + `' ORDER BY s.step`

// stepsOutside names the steps that a run has begun in the replaced file after a refresh, and that its restored definition does not
// have with the same effect. The restored run would neither recognise nor undo those.
func (c *comparison) stepsOutside(key, digest string) (names []string, err error) {
	restored, err := runs.In(c.tx.outboxTx).WorkflowDefinition(digest)
	if err != nil {
		return nil, err
	}
	err = c.replaced.each(sqlReplacedSteps, []any{key}, func(scan func(...any) error) error {
		var name, effect string
		err := scan(&name, &effect)
		isSame := func(s workflow.Step) bool { return s.Name == name && cmp.Or(s.Effect, s.Workflow) == effect }
		if !slices.ContainsFunc(restored.Steps, isSame) {
			names = append(names, name)
		}
		return err
	})
	return names, err
}

const sqlReplacedReruns = `SELECT o.idempotency_key, r.workflow, o.aggregate_id, again.idempotency_key,
	coalesce((SELECT state FROM runs WHERE id = again.id), ''), again.created_at
	FROM runs AS r JOIN outbox AS o ON o.id = r.id JOIN outbox AS again ON again.idempotency_key = r.rerun_key
	WHERE r.rerun_key IS NOT NULL AND r.parent_id IS NULL AND again.status <> 'discarded'`

// reruns finds those that the backup lacks. No application adds one again.
func (c *comparison) reruns() error {
	return c.replaced.each(sqlReplacedReruns, nil, func(scan func(...any) error) error {
		var key string
		var known outbox.KnownRerun
		if err := scan(&key, &known.Workflow, &known.AggregateID, &known.Key, &known.State, &known.AddedAt); err != nil {
			return err
		}
		restored, err := c.restoredTicket(known.Key)
		if err != nil {
			return err
		}
		if restored.status == "" {
			c.addKnown(outbox.OfRerun, key, "", known)
		}
		return nil
	})
}

// holdTicketsAndRuns follows the recording of the differences.
func holdTicketsAndRuns(tx *outbox.Tx) error {
	if err := outbox.HoldDifferingTickets(tx); err != nil {
		return err
	}
	return runs.HoldDifferingRuns(runs.In(tx))
}
