package runs

import (
	"cmp"
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// The table run_signals keeps a dispatched signal under the key of its run, until a plan gives it to its step or ends it.

// CheckSignal refuses a payload that a ticket of such a type can't have.
func CheckSignal(effectType, payload string) error {
	_, err := form.ReadSignal(effectType, payload)
	return err
}

// SignalTarget returns the key of the run that a signal's or a cancellation's payload names, and the signal's name.
func SignalTarget(effectType, payload string) (run, signal string, err error) {
	s, err := form.ReadSignal(effectType, payload)
	return s.Run, s.Name, err
}

// keptSignal is a row of run_signals that is marked as kept.
type keptSignal struct {
	ticket int64
	name   string
	isOpen bool // an operator's discard leaves the mark as it is
}

const sqlKept = `SELECT run_key, ticket_id, name,
	coalesce((SELECT status IN ('pending', 'processing') FROM outbox WHERE id = ticket_id), FALSE)
	FROM run_signals WHERE run_key` + inKeys + ` AND kept = 1 ORDER BY name, ticket_id`

// keptSignals returns them by the keys of their runs.
func (tx *Tx) keptSignals(runKeys []string) (map[string][]keptSignal, error) {
	kept := map[string][]keptSignal{}
	err := tx.sql.Each(sqlKept, []any{db.TextList(runKeys)}, func(scan func(...any) error) error {
		var runKey string
		var k keptSignal
		err := scan(&runKey, &k.ticket, &k.name, &k.isOpen)
		kept[runKey] = append(kept[runKey], k)
		return err
	})
	return kept, err
}

func (tx *Tx) keptNames(runKey string) ([]string, error) {
	kept, err := tx.keptSignals([]string{runKey})
	return openNames(kept[runKey]), err
}

func openNames(kept []keptSignal) (names []string) {
	for _, k := range kept {
		if k.isOpen {
			names = append(names, k.name)
		}
	}
	return names
}

func discardedNamed(kept []keptSignal, name string) (tickets []int64) {
	for _, k := range kept {
		if k.name == name && !k.isOpen {
			tickets = append(tickets, k.ticket)
		}
	}
	return tickets
}

// filedSignal is a new row of run_signals.
type filedSignal struct {
	ticket       int64
	runKey, name string
	isKept       bool
}

const (
	sqlFileSignals = `INSERT INTO run_signals (ticket_id, run_key, name, kept)
	SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, value ->> 2, CAST(value ->> 3 AS BIGINT)` + db.InRows + `
	ON CONFLICT (ticket_id) DO UPDATE SET run_key = excluded.run_key, name = excluded.name, kept = excluded.kept`
	sqlStopKeeping = `UPDATE run_signals SET kept = 0 WHERE ticket_id` + inList
)

// fileSignals takes the mark from the discarded signals that these replace, since an operator may take such a discard back.
func (tx *Tx) fileSignals(all []filedSignal, replaced []int64) error {
	if err := tx.doForAll(sqlStopKeeping, replaced); err != nil {
		return err
	}
	var rows [][]string
	for _, s := range all {
		rows = append(rows, []string{decimal(s.ticket), s.runKey, s.name, bit(s.isKept)})
	}
	return tx.sql.ExecRows(sqlFileSignals, rows)
}

// signalOfRun is a signal's name in a run that has started.
type signalOfRun struct {
	run  Run
	name string
}

// signalStep is the step that waits for a signal.
type signalStep struct {
	workflow.Step                 // the zero value if no step does
	status        workflow.Status // "" before it has begun
}

// untakenReason returns why no plan of a run can take the step's signal, or "". The run's next plan knows more.
func (s signalStep) untakenReason(r Run, hasEarlier bool) workflow.Untaken {
	isOpen := !r.isClosed()
	if s.OnlyWakes { // it has no undo for which a rollback would be taken up again
		isOpen = !r.State.Ended()
	}
	prospects := workflow.Prospects{GoesOn: isOpen, MayRollBack: isOpen, HasNextRun: isOpen, HasEarlier: hasEarlier}
	return prospects.WhyUntaken(s.Step, s.status)
}

func mayTakeSignal(step workflow.Status) bool { return step == "" || step == workflow.Waiting }

const sqlSignalSteps = `SELECT CAST(value ->> 2 AS BIGINT),
	coalesce((SELECT CASE WHEN ticket_id IS NULL THEN passed ELSE '` + string(workflow.Done) + `' END
	FROM run_steps WHERE run_id = CAST(value ->> 0 AS BIGINT) AND step = value ->> 1 AND undo = 0 AND item = 0), '')` + db.InRows

// stepsFor returns the step of each signal.
func (tx *Tx) stepsFor(signals []signalOfRun) ([]signalStep, error) {
	if len(signals) == 0 {
		return nil, nil
	}
	defined, err := tx.definedSteps(signals)
	if err != nil {
		return nil, err
	}
	var rows [][]string
	for i, s := range signals {
		rows = append(rows, []string{decimal(s.run.ID), defined[i].Name, decimal(i)})
	}
	steps := make([]signalStep, len(signals))
	err = tx.sql.Each(sqlSignalSteps, []any{db.RowList(rows)}, func(scan func(...any) error) error {
		var i int
		var status workflow.Status
		if err := scan(&i, (*string)(&status)); err != nil {
			return err
		}
		steps[i] = signalStep{Step: defined[i], status: status}
		return nil
	})
	return steps, err
}

// definedSteps has the zero value for a signal that no step waits for.
func (tx *Tx) definedSteps(signals []signalOfRun) ([]workflow.Step, error) {
	isNeeded := map[string]bool{}
	for _, s := range signals {
		isNeeded[s.run.digest] = true
	}
	digests := slices.Sorted(maps.Keys(isNeeded))
	definitions, err := db.Map(tx.sql, digests, tx.WorkflowDefinition)
	if err != nil {
		return nil, err
	}
	steps := make([]workflow.Step, len(signals))
	for i, s := range signals {
		steps[i] = definitions[slices.Index(digests, s.run.digest)].StepFor(s.name)
	}
	return steps, nil
}

// answeredSteps names, by their runs' ids, the waiting steps with a signal that only lacks its plan.
func (tx *Tx) answeredSteps(runs []Run) (map[int64][]string, error) {
	var keys []string
	for _, r := range runs {
		keys = append(keys, r.Key)
	}
	kept, err := tx.keptSignals(keys)
	if err != nil {
		return nil, err
	}
	var signals []signalOfRun
	for _, r := range runs {
		for _, name := range openNames(kept[r.Key]) {
			signals = append(signals, signalOfRun{run: r, name: name})
		}
	}
	steps, err := tx.stepsFor(signals)
	answered := map[int64][]string{}
	for i, step := range steps {
		if step.status == workflow.Waiting && !signals[i].run.isClosed() {
			answered[signals[i].run.ID] = append(answered[signals[i].run.ID], step.Name)
		}
	}
	return answered, err
}

// The kept signals are read with their due run, and what the plan has made of them is stored with that plan.

// cancellation is the name under which one is kept.
const cancellation = ""

const sqlKeptSignals = `SELECT k.run_key, k.name, o.id, o.effect_type, o.payload
	FROM run_signals AS k JOIN outbox AS o ON o.id = k.ticket_id
	WHERE k.run_key` + inKeys + ` AND k.kept = 1 AND o.status || '' IN ('pending', 'processing')`

// keptBytes is the size of those payloads, for the row of outbox that has started a run.
const keptBytes = `CAST(coalesce((SELECT sum((SELECT octet_length(own.payload) FROM outbox AS own WHERE own.id = ticket_id))
	FROM run_signals WHERE run_key = outbox.idempotency_key AND kept = 1), 0) AS BIGINT)`

func (tx *Tx) readSignals(all []DueRun) error {
	byKey := map[string]*DueRun{}
	for i := range all {
		d := &all[i]
		if d.keptBytes > 0 {
			d.Run.Signals = map[string]string{}
			d.Run.ForChain = map[string]bool{}
			d.signalIDs = map[string]int64{}
			byKey[d.Run.Key] = d
		}
	}
	if len(byKey) == 0 {
		return nil
	}
	return tx.sql.Each(sqlKeptSignals, []any{db.TextList(slices.Sorted(maps.Keys(byKey)))}, func(scan func(...any) error) error {
		var runKey, name, effectType, payload string
		var id int64
		if err := scan(&runKey, &name, &id, &effectType, &payload); err != nil {
			return err
		}
		d := byKey[runKey]
		other, hasOther := d.signalIDs[name]
		if hasOther && name != cancellation { // see mayWake; the rows come in any order
			d.secondSignals = append(d.secondSignals, keptSignal{ticket: max(id, other), name: name})
			if other < id {
				return nil
			}
		}
		s, _ := form.ReadSignal(effectType, payload) // if it was damaged since its dispatch, the step's result is missing
		d.Run.Signals[name] = string(s.Data)
		d.signalIDs[name] = id
		d.Run.ForChain[name] = d.Run.FirstKey == "" || s.Run != d.Run.Key
		if name == cancellation {
			d.Run.CancelRequested = true
			d.Run.PastDeadline = false
			d.cancelledBy = byTicket
		}
		return nil
	})
}

// signalTickets lists the signals and the cancellation that were read for the run's plan.
func (d DueRun) signalTickets() []int64 {
	if len(d.signalIDs) == 0 {
		return nil
	}
	ids := slices.Sorted(maps.Values(d.signalIDs))
	for _, second := range d.secondSignals {
		ids = append(ids, second.ticket)
	}
	return ids
}

const sqlSetSignalSteps = `INSERT INTO run_steps (run_id, step, undo, item, pivot, passed, ticket_id, result, began_at)
	SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, 0, 0, CAST(value ->> 2 AS BIGINT), value ->> 3,
	CAST(nullif(value ->> 4, '') AS BIGINT), nullif(value ->> 5, ''), CAST($2 AS BIGINT)` + db.InRows + `
	ON CONFLICT (run_id, step, undo, item) DO UPDATE SET passed = excluded.passed, ticket_id = excluded.ticket_id, result = excluded.result`

// storeSignalSteps follows addSteps, since one plan may skip a step and then compensate its signal.
func (tx *Tx) storeSignalSteps(all []PlannedRun) error {
	var rows [][]string
	var taken []outbox.Ticket
	var takenIDs []int64
	for _, r := range all {
		for _, s := range r.Plan.SignalSteps {
			var passed, ticket string
			if s.Status != workflow.Done {
				passed = string(s.Status)
			}
			if s.Status == workflow.Done || s.Status == workflow.DoneLate {
				taken = append(taken, outbox.Ticket{ID: r.signalIDs[s.Signal], EffectType: form.TicketSignal})
				takenIDs = append(takenIDs, r.signalIDs[s.Signal])
				ticket = decimal(r.signalIDs[s.Signal])
			}
			rows = append(rows, []string{decimal(r.ID), s.Step, bit(s.Pivot), passed, ticket, s.Result})
		}
	}
	if err := tx.sql.ExecRows(sqlSetSignalSteps, rows, tx.sql.Now()); err != nil {
		return err
	}
	if err := tx.makeDone(taken...); err != nil {
		return err
	}
	return tx.doForAll(sqlUnfileSignals, takenIDs)
}

const sqlUnfileSignals = `DELETE FROM run_signals WHERE ticket_id` + inList

// endOtherSignals ends the signals that no step takes, and the cancellations that have led to a rollback. The row of such a
// cancellation stays, and keeps its run out of a bulk rerun.
func (tx *Tx) endOtherSignals(all []PlannedRun) error {
	outcomes := map[int64]signalOutcome{}
	var ended []int64
	var done []outbox.Ticket
	for _, r := range all {
		for name, reason := range r.Plan.Untaken {
			outcomes[r.signalIDs[name]] = untaken(reason)
		}
		for _, name := range r.Plan.Ignored {
			outcomes[r.signalIDs[name]] = fulfilled
		}
		for _, second := range r.secondSignals {
			definition, err := tx.WorkflowDefinition(r.Digest)
			if err != nil {
				return err
			}
			outcomes[second.ticket] = untakenBy(definition.StepFor(second.name), workflow.UntakenSecond)
		}
		id, isCancelled := r.signalIDs[cancellation]
		if isCancelled && r.rollsBack() && r.Plan.Untaken[cancellation] == "" {
			done = append(done, outbox.Ticket{ID: id, EffectType: form.TicketCancel})
			ended = append(ended, id)
		}
	}
	var dead []int64
	for _, id := range slices.Sorted(maps.Keys(outcomes)) {
		ended = append(ended, id)
		if outcomes[id].status == outbox.StatusDead {
			dead = append(dead, id)
		} else {
			done = append(done, outbox.Ticket{ID: id, EffectType: form.TicketSignal})
		}
	}
	err := tx.sql.ForAll(len(dead), func(i int) error { return outbox.MarkSignalDead(tx.outbox, dead[i], outcomes[dead[i]].reason) })
	if err != nil {
		return err
	}
	if err := tx.makeDone(done...); err != nil {
		return err
	}
	return tx.doForAll(sqlStopKeeping, ended)
}

// SentSignal is a signal that a run has taken, keeps or has refused.
type SentSignal struct {
	TicketID int64  `json:"ticket_id"`
	Name     string `json:"signal"`
	// SentBy is the login or the source, as the operator log has it. It is "" for an INSERT, which shows neither.
	SentBy string `json:"sent_by"`
}

// mostSentSignals bounds the list for a run that a sender floods. Those that its steps have taken are always in it.
const mostSentSignals = 20

// The log's line is found by operator_log_subject. Another client may have reused the id of a deleted ticket, but not its key.
// No payload is read, since SQLite refuses JSON that is nested deeply.
const sqlSentSignals = `SELECT id, coalesce((SELECT name FROM run_signals WHERE ticket_id = outbox.id), ''),
	coalesce((SELECT who FROM operator_log
		WHERE subject = 'ticket ' || outbox.id AND ` + outbox.IsAddition + ` AND detail = outbox.idempotency_key LIMIT 1), '')
	FROM outbox WHERE id IN (SELECT ticket_id FROM run_steps WHERE run_id = $1 AND undo = 0 AND step IN (SELECT value FROM json_each($2, '$'))
		UNION SELECT ticket_id FROM (SELECT ticket_id FROM run_signals WHERE run_key = $3 AND name <> '' ORDER BY kept DESC LIMIT $4) AS others)
	ORDER BY id`

// sentSignals reads nothing for a run that waits for no signal.
func (tx *Tx) sentSignals(s RunStory) ([]SentSignal, error) {
	var steps []string
	taken := map[int64]string{} // the names of signals by their tickets
	for _, step := range s.Definition.Steps {
		if step.Signal == "" {
			continue
		}
		steps = append(steps, step.Name)
		for _, row := range s.Steps {
			if row.Step == step.Name && !row.Undo {
				taken[row.TicketID] = step.Signal
			}
		}
	}
	if len(steps) == 0 {
		return nil, nil
	}
	args := []any{s.ID, db.TextList(steps), s.Key, mostSentSignals}
	return db.Collect(tx.sql, sqlSentSignals, args, func(scan func(...any) error, sent *SentSignal) error {
		err := scan(&sent.TicketID, &sent.Name, &sent.SentBy)
		sent.Name = cmp.Or(sent.Name, taken[sent.TicketID])
		return err
	})
}
