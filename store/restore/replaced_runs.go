package restore

import (
	"encoding/json"
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// This file reads what the runs of the replaced file have done.

// Only the runs $2 have a step with each, whose payloads count.
const sqlReplacedSteps = `SELECT s.run_id, s.step, s.passed IN ('` + string(workflow.Skipped) + `', '` + string(workflow.Empty) + `'),
	coalesce(t.idempotency_key, ''), coalesce(t.status, ''), coalesce(t.cause, ''), coalesce(t.processed_at, 0),
	CASE WHEN t.status = 'done' THEN 0 ELSE coalesce((SELECT http_status FROM attempts WHERE ticket_id = t.id AND kind = 'send' ORDER BY id DESC LIMIT 1), 0) END,
	s.kept_ticket IS NOT NULL OR coalesce(t.status, '') = 'done' OR EXISTS (SELECT 1 FROM attempts WHERE ticket_id = t.id AND ` + outbox.IsUnknown + `),
	CASE WHEN s.run_id IN (SELECT value FROM json_each($2)) THEN coalesce(t.payload, '') ELSE '' END
	FROM run_steps AS s LEFT JOIN outbox AS t ON t.id = s.ticket_id
	WHERE s.run_id IN (SELECT value FROM json_each($1)) AND s.undo = 0 ORDER BY s.run_id, s.step, s.item`

// readPaths fills in the steps and the rejections of some runs, which it takes by id.
func (c *runComparison) readPaths(all map[int64]*replacedRun) error {
	ids := slices.Sorted(maps.Keys(all))
	var withElements []int64
	for _, id := range ids {
		definition, err := c.replacedDefinition(all[id].Digest)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(definition.Steps, func(s workflow.Step) bool { return s.Each != "" }) {
			withElements = append(withElements, id)
		}
	}
	return c.replaced.each(sqlReplacedSteps, []any{db.IDList(ids), db.IDList(withElements)}, func(scan func(...any) error) error {
		var run int64
		var name, payload string
		var isSkipped bool
		var t replacedTicket
		if err := scan(&run, &name, &isSkipped, &t.key, &t.Status, (*string)(&t.Cause), &t.EndedAt, &t.HTTPStatus, &t.wasSent, &payload); err != nil {
			return err
		}
		r := all[run]
		steps := c.definitions[r.Digest].Steps
		i := slices.IndexFunc(steps, func(s workflow.Step) bool { return s.Name == name })
		if i < 0 || !steps[i].Sends() {
			return nil
		}
		if len(r.Path.Steps) == 0 || r.Path.Steps[len(r.Path.Steps)-1].Name != name {
			r.Path.Steps = append(r.Path.Steps, workflow.NewPathStep(steps[i]))
		}
		if !isSkipped {
			r.Path.Steps[len(r.Path.Steps)-1].AddTicket(payload, t.wasSent)
		}
		t.Rejected = !t.wasSent && (outbox.IsRefusal(t.Status, t.Cause) || t.Cause == outbox.CauseOptionalStep)
		if t.Rejected {
			t.EffectType, t.AggregateID = steps[i].Effect, r.AggregateID
			r.rejected = append(r.rejected, t)
		}
		return nil
	})
}

const sqlReplacedDefinition = `SELECT definition FROM workflow_definitions WHERE digest = $1`

func (c *runComparison) replacedDefinition(digest string) (d workflow.Definition, err error) {
	d, isRead := c.definitions[digest]
	if isRead {
		return d, nil
	}
	var text []byte
	if err := c.replaced.conn.QueryRowContext(c.replaced.ctx, sqlReplacedDefinition, digest).Scan(&text); err != nil {
		return d, err
	}
	if err := json.Unmarshal(text, &d); err != nil {
		return d, err
	}
	c.definitions[digest] = d
	return d, nil
}

// A run has taken such a signal, or keeps it.
const sqlReplacedOperatorSignals = `SELECT run_id, t.idempotency_key, t.payload FROM (
		SELECT run_id, ticket_id FROM run_steps WHERE run_id IN (SELECT value FROM json_each($1))
		UNION SELECT o.id, k.ticket_id FROM outbox AS o JOIN run_signals AS k ON k.run_key = o.idempotency_key
		WHERE o.id IN (SELECT value FROM json_each($1)) AND k.kept = 1) AS signals
	JOIN outbox AS t ON t.id = ticket_id WHERE t.idempotency_key LIKE '` + form.TicketSignal + `:%' AND t.status <> 'discarded' ORDER BY t.id`

// readOperatorSignals fills in those that the backup lacks.
func (c *comparison) readOperatorSignals(all map[int64]*replacedRun) error {
	ids := db.IDList(slices.Sorted(maps.Keys(all)))
	return c.replaced.each(sqlReplacedOperatorSignals, []any{ids}, func(scan func(...any) error) error {
		var run int64
		var key, payload string
		if err := scan(&run, &key, &payload); err != nil {
			return err
		}
		restored, err := c.restoredTicket(key)
		if err != nil {
			return err
		}
		if restored.status != "" {
			return nil
		}
		signal, _ := form.ReadSignal(form.TicketSignal, payload) // it was sent, even if it is erased by now
		var data struct{ Approved *bool }
		if err := json.Unmarshal(signal.Data, &data); err != nil { // it is no approval
			data.Approved = nil
		}
		all[run].Signals = append(all[run].Signals, runs.KnownSignal{Name: signal.Name, Approved: data.Approved})
		return nil
	})
}

const (
	// A restore gives the number of an epoch out again.
	epochNames = `SELECT id || ':' || seq || ':' || known_at FROM epochs WHERE id > 0`

	sqlEpochsOfBackup   = epochNames + ` AND id < (SELECT max(id) FROM epochs)`
	sqlUncomparedEpochs = epochNames + ` AND compared = 0`
	sqlNewestTicket     = `SELECT seq FROM outbox ORDER BY id DESC LIMIT 1`
	sqlReplacedSeq      = `SELECT value FROM sequence`
	sqlPrunedRuns       = `SELECT p.effect_key FROM pruned_keys AS p JOIN ledger AS l ON l.effect_key = p.effect_key
	WHERE l.effect_type IN (SELECT name FROM workflows)`
)

// checkHistory sets knowsRuns if the replaced file has the whole history of the runs since the backup. It lacks some if it is older
// than the backup or of another line, if it has had a gap of its own since, or if it has pruned one of those runs.
func (c *comparison) checkHistory() error {
	var newest, replacedSeq int64
	if _, err := c.tx.sql.Find(sqlNewestTicket, nil, &newest); err != nil {
		return err
	}
	if err := c.replaced.conn.QueryRowContext(c.replaced.ctx, sqlReplacedSeq).Scan(&replacedSeq); err != nil {
		return err
	}
	ofBackup, err := setOf(c.tx.sql.Each, sqlEpochsOfBackup, nil)
	if err != nil {
		return err
	}
	ofReplaced, err := setOf(c.replaced.each, epochNames, nil)
	if err != nil {
		return err
	}
	uncompared, err := setOf(c.replaced.each, sqlUncomparedEpochs, nil)
	if err != nil {
		return err
	}
	hasPruned, err := c.hasPrunedRun()
	if err != nil {
		return err
	}
	followsBackup := replacedSeq >= newest && isSubset(ofBackup, ofReplaced)
	c.knowsRuns = followsBackup && isSubset(uncompared, ofBackup) && !hasPruned
	return nil
}

func isSubset(some, all map[string]bool) bool {
	for name := range some {
		if !all[name] {
			return false
		}
	}
	return true
}

// hasPrunedRun reports whether the replaced file has pruned a run that the backup has not seen end.
func (c *comparison) hasPrunedRun() (found bool, err error) {
	err = c.replaced.each(sqlPrunedRuns, nil, func(scan func(...any) error) error {
		var r replacedRun
		if err := scan(&r.key); err != nil {
			return err
		}
		err := c.readRestoredRun(&r)
		found = found || !r.hasEndedInBackup()
		return err
	})
	return found, err
}
