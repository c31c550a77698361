package restore

import (
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// A child of a run that has stopped is left out, since its parent's difference covers it.
const sqlReplacedRuns = `SELECT o.idempotency_key, r.workflow, o.aggregate_id, r.state, r.cancelled = 1, r.failed_step, coalesce(r.ended_at, 0)
	FROM runs AS r JOIN outbox AS o ON o.id = r.id
	WHERE NOT EXISTS (SELECT 1 FROM runs AS parent WHERE parent.id = r.parent_id
		AND parent.state <> 'completed' AND (parent.state <> 'running' OR parent.cancelled = 1)) ORDER BY r.id`

func (c *comparison) runs() error {
	return c.replaced.each(sqlReplacedRuns, nil, func(scan func(...any) error) error {
		var key string
		var known outbox.KnownRun
		if err := scan(&key, &known.Workflow, &known.AggregateID, &known.State, &known.Cancelled, &known.FailedStep, &known.EndedAt); err != nil {
			return err
		}
		return c.compareRun(key, known)
	})
}

const sqlRestoredRun = `SELECT r.state, r.cancelled = 1 FROM outbox AS o JOIN runs AS r ON r.id = o.id WHERE o.idempotency_key = $1`

func (c *comparison) compareRun(key string, known outbox.KnownRun) error {
	there := runs.DirectionOf(workflow.State(known.State), known.Cancelled)
	var state workflow.State
	var isCancelled bool
	hasStarted, err := c.tx.sql.Find(sqlRestoredRun, []any{key}, (*string)(&state), &isCancelled)
	if err != nil {
		return err
	}
	if hasStarted {
		if !state.Ended() && there != runs.DirectionOf(state, isCancelled) {
			c.addKnown(outbox.OfRun, key, "", known)
		}
		return nil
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
