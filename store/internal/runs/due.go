package runs

import (
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// DueRun is a run that has changed since it was last planned.
type DueRun struct {
	ID     int64
	Digest string // see Tx.WorkflowDefinition
	Run    workflow.Run

	key, aggregate string
	private        privateInput
	version        int64
	doubtedSeq     int64
	ticketIDs      map[workflow.Ref]int64
}

// It steps from one workflow to the next in runs_due, so an idle workflow costs nothing.
const sqlDueWorkflows = `WITH RECURSIVE kinds(kind) AS (
	SELECT (SELECT workflow FROM runs WHERE due = 1 ORDER BY workflow LIMIT 1)
	UNION ALL
	SELECT (SELECT workflow FROM runs WHERE due = 1 AND workflow > kind ORDER BY workflow LIMIT 1) FROM kinds WHERE kind IS NOT NULL
) SELECT kind FROM kinds WHERE kind IS NOT NULL`

// DueWorkflows names the workflows that have a due run. It names none while the relays are paused.
func (tx *Tx) DueWorkflows() ([]string, error) {
	paused, err := tx.outbox.Paused()
	if err != nil {
		return nil, err
	}
	if paused {
		return nil, nil
	}
	return engine.Collect(tx.sql, sqlDueWorkflows, nil, engine.ScanText)
}

// dueBytes is about how much of inputs and results one call of DueRuns reads. It always reads one run whole.
const dueBytes = 8 << 20

// By runs_due.
const sqlDueRuns = `SELECT r.id, r.digest, r.version, r.doubted_seq, r.state <> 'running', r.cancelled = 1, r.held = 1, r.unplanned_in_doubt = 1,
	r.order_cancelled = 1, ` + isEnding + `, outbox.idempotency_key, outbox.aggregate_id, outbox.payload, ` + outbox.PrivateData + `
	FROM (SELECT * FROM runs WHERE due = 1 AND workflow = $1 AND id > $2 ORDER BY id LIMIT $3) AS r JOIN outbox ON outbox.id = r.id ORDER BY r.id`

// DueRuns reads the oldest due runs of a workflow whose ids are above after.
func (tx *Tx) DueRuns(name string, after int64, limit int) ([]DueRun, error) {
	var effects stepEffects
	var all []DueRun
	readRuns := func() ([]DueRun, error) { return tx.dueWithoutTickets(name, after, limit) }
	if err := tx.sql.Together(engine.Into(&effects, tx.effects), engine.Into(&all, readRuns)); err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, nil
	}
	for i := range all {
		all[i].Run.Effects = effects.real
		all[i].Run.AtLeastOnce = effects.atLeastOnce
	}
	return tx.withTickets(all)
}

func (tx *Tx) dueWithoutTickets(name string, after int64, limit int) (all []DueRun, err error) {
	room := dueBytes
	err = tx.sql.Each(outbox.Fill(tx.outbox, sqlDueRuns), []any{name, after, limit}, func(scan func(...any) error) error {
		if room <= 0 {
			return engine.ErrEnough
		}
		d := DueRun{ticketIDs: map[workflow.Ref]int64{}}
		err := scan(&d.ID, &d.Digest, &d.version, &d.doubtedSeq, &d.Run.RollingBack, &d.Run.Cancelled, &d.Run.Held, &d.Run.UnplannedInDoubt,
			&d.Run.CancelRequested, &d.Run.Ending, &d.key, &d.aggregate, &d.private.rest, &d.private.data)
		d.Run.Input = outbox.WithPrivate(d.private.rest, d.private.data)
		d.Run.PrivateMembers = d.private.members()
		all = append(all, d)
		room -= len(d.Run.Input)
		return err
	})
	return all, err
}

const sqlTicketsOfRuns = `SELECT s.run_id, s.step, s.item, s.undo = 1, coalesce(s.ticket_id, 0), coalesce(s.result, ''), s.element, s.acknowledged = 1, ` + factColumns + `
	FROM ` + withTickets + ` WHERE s.run_id` + inList + ` ORDER BY s.run_id, s.step, s.undo, s.item`

// withTickets reads the tickets of runs that are sorted by id, and leaves out the runs for which there is no room.
func (tx *Tx) withTickets(all []DueRun) ([]DueRun, error) {
	positions := map[int64]int{}
	for i, d := range all {
		positions[d.ID] = i
	}
	room := dueBytes
	fitting := len(all)
	err := tx.sql.Each(sqlTicketsOfRuns, []any{engine.IDList(slices.Sorted(maps.Keys(positions)))}, func(scan func(...any) error) error {
		var runID, ticketID int64
		var t workflow.Ticket
		var facts ticketFacts
		if err := scan(append([]any{&runID, &t.Step, &t.Item, &t.Undo, &ticketID, &t.Result, &t.Element, &t.Acknowledged}, facts.fields()...)...); err != nil {
			return err
		}
		d := &all[positions[runID]]
		if room <= 0 && len(d.Run.Tickets) == 0 {
			fitting = positions[runID]
			return engine.ErrEnough
		}
		room -= len(t.Result) + len(t.Element)
		t.Status = facts.forPlanner()
		d.Run.Tickets = append(d.Run.Tickets, t)
		d.ticketIDs[t.Ref] = ticketID
		return nil
	})
	return all[:fitting], err
}

const sqlEffects = `SELECT name, delivery FROM targets WHERE mode = 'real' AND url <> '` + outbox.InWorkflow + `'`

// stepEffects are those that a step can have now. A step is never simulated.
type stepEffects struct{ real, atLeastOnce map[string]bool }

func (tx *Tx) effects() (stepEffects, error) {
	all := stepEffects{real: map[string]bool{}, atLeastOnce: map[string]bool{}}
	err := tx.sql.Each(sqlEffects, nil, func(scan func(...any) error) error {
		var name, delivery string
		err := scan(&name, &delivery)
		all.real[name] = true
		all.atLeastOnce[name] = delivery == string(outbox.AtLeastOnce)
		return err
	})
	return all, err
}
