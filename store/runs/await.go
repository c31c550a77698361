package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
)

// A run that is due may have lost its cause to wait.
const (
	isAtRest      = `r.ended_at IS NOT NULL OR r.waits_for <> '' AND r.due = 0`
	sqlKeysAtRest = `SELECT value FROM json_each($1, '$') WHERE coalesce(
	(SELECT ` + isAtRest + ` FROM runs AS r WHERE first_key = value AND next_id IS NULL),
	(SELECT coalesce((SELECT ` + isAtRest + ` FROM runs AS r WHERE r.id = o.id), o.status NOT IN ('pending', 'processing')) FROM outbox AS o WHERE idempotency_key = value),
	(SELECT TRUE FROM pruned_keys WHERE effect_key = value), FALSE)`
)

// RunsAtRest returns those of some keys whose runs have ended, need an operator, or will not start by themselves.
func (tx *Tx) RunsAtRest(keys []string) ([]string, error) {
	return db.Collect(tx.sql, sqlKeysAtRest, []any{db.TextList(keys)}, db.ScanText)
}

const sqlEndedRuns = `SELECT id FROM runs WHERE id` + inList + ` AND ended_at IS NOT NULL`

// EndedRuns returns those of some ids whose runs have ended.
func EndedRuns(tx *Tx, ids []int64) ([]int64, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	return db.Collect(tx.sql, sqlEndedRuns, []any{db.IDList(ids)}, db.ScanID)
}

// AwaitedStep is a step of the run with a key, or of the newest run in that key's chain.
type AwaitedStep struct {
	Key, Step string
	RunID     int64 // unless it is 0, the end of this run ends the wait, even if its chain goes on
}

// awaitedRun has the id 0 before its start, and then the digest with which it would start. Without a start ticket that is "".
type awaitedRun struct {
	id     int64
	digest string
}

const (
	ticketOfKey = `coalesce((SELECT id FROM runs WHERE first_key = value AND next_id IS NULL),
	(SELECT id FROM outbox WHERE idempotency_key = value))`
	sqlAwaitedRuns = `SELECT value, coalesce((SELECT r.id FROM runs AS r WHERE r.id = ` + ticketOfKey + `), 0),
	coalesce((SELECT r.digest FROM runs AS r WHERE r.id = ` + ticketOfKey + `),
		(SELECT digest FROM workflows WHERE name = (SELECT effect_type FROM outbox WHERE idempotency_key = value)), '')
	FROM json_each($1, '$')`
	sqlAwaitedTickets = `SELECT s.run_id, s.step, s.verdict, ` + factColumns + ` FROM ` + withTickets + `
	WHERE s.run_id` + inList + ` AND s.step IN (SELECT value FROM json_each($2, '$')) AND s.undo = 0`
)

// StepsAtRest returns those of some steps that have ended, or that their workflow does not have.
func StepsAtRest(tx *Tx, steps []AwaitedStep) (map[AwaitedStep]bool, error) {
	if len(steps) == 0 {
		return nil, nil
	}
	runs, err := tx.awaitedRuns(steps)
	if err != nil {
		return nil, err
	}
	tickets, err := tx.awaitedTickets(steps, runs)
	if err != nil {
		return nil, err
	}
	atRest := map[AwaitedStep]bool{}
	definitions := definitionCache{}
	for _, s := range steps {
		run := runs[s.Key]
		if run.digest == "" {
			continue
		}
		defined, err := definitions.step(tx, run.digest, s.Step)
		if err != nil {
			return nil, err
		}
		isUnknown := defined.Name == ""
		atRest[s] = isUnknown || stepHasEnded(defined, tickets[stepOfRun{run.id, s.Step}])
	}
	return atRest, nil
}

func (tx *Tx) awaitedRuns(steps []AwaitedStep) (map[string]awaitedRun, error) {
	var keys []string
	for _, s := range steps {
		keys = append(keys, s.Key)
	}
	runs := map[string]awaitedRun{}
	err := tx.sql.Each(sqlAwaitedRuns, []any{db.TextList(keys)}, func(scan func(...any) error) error {
		var key string
		var run awaitedRun
		if err := scan(&key, &run.id, &run.digest); err != nil {
			return err
		}
		runs[key] = run
		return nil
	})
	return runs, err
}

type stepOfRun struct {
	run  int64
	step string
}

// awaitedTickets reads only the Status and the Verdict of each.
func (tx *Tx) awaitedTickets(steps []AwaitedStep, runs map[string]awaitedRun) (map[stepOfRun][]workflow.Ticket, error) {
	var ids []int64
	var names []string
	for _, s := range steps {
		ids = append(ids, runs[s.Key].id)
		names = append(names, s.Step)
	}
	tickets := map[stepOfRun][]workflow.Ticket{}
	err := tx.sql.Each(sqlAwaitedTickets, []any{db.IDList(ids), db.TextList(names)}, func(scan func(...any) error) error {
		var of stepOfRun
		var verdict string
		var facts ticketFacts
		if err := scan(append([]any{&of.run, &of.step, &verdict}, facts.fields()...)...); err != nil {
			return err
		}
		tickets[of] = append(tickets[of], workflow.Ticket{Status: facts.forPlanner(), Verdict: workflow.Verdict(verdict)})
		return nil
	})
	return tickets, err
}

// stepHasEnded waits for the verdict of a fail-when, or a caller would use a result that is about to fail its step.
func stepHasEnded(step workflow.Step, tickets []workflow.Ticket) bool {
	open := []workflow.Status{workflow.Unsent, workflow.InFlight, workflow.InDoubt, workflow.Parked, workflow.Waiting}
	isOpen := func(t workflow.Ticket) bool {
		awaitsVerdict := step.FailWhen != "" && t.Status == workflow.Done && t.Verdict == ""
		return awaitsVerdict || slices.Contains(open, t.Status)
	}
	return len(tickets) > 0 && !slices.ContainsFunc(tickets, isOpen)
}
