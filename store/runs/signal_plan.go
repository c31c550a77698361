package runs

import (
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// This file reads the kept signals for a plan, and stores what the plan has made of them.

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

const sqlEndedSignals = `SELECT id FROM outbox WHERE id` + inList + ` AND status || '' NOT IN ('pending', 'processing') ORDER BY id`

// mindEndedSignals holds back the plans with a signal that an operator has discarded since, which changes no run's version.
func (tx *Tx) mindEndedSignals(all []*Transition) error {
	var ids []int64
	for _, t := range all {
		ids = append(ids, t.signalTickets()...)
	}
	if len(ids) == 0 {
		return nil
	}
	ended, err := db.Collect(tx.sql, sqlEndedSignals, []any{db.IDList(ids)}, db.ScanID)
	for _, t := range all {
		if slices.ContainsFunc(t.signalTickets(), func(id int64) bool { return slices.Contains(ended, id) }) {
			t.holdBack()
		}
	}
	return err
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
	fates := map[int64]fate{}
	var ended []int64
	var done []outbox.Ticket
	for _, r := range all {
		for name, why := range r.Plan.Untaken {
			fates[r.signalIDs[name]] = untaken(why)
		}
		for _, name := range r.Plan.Ignored {
			fates[r.signalIDs[name]] = fulfilled
		}
		for _, second := range r.secondSignals {
			definition, err := tx.WorkflowDefinition(r.Digest)
			if err != nil {
				return err
			}
			fates[second.ticket] = untakenBy(definition.StepFor(second.name), workflow.UntakenSecond)
		}
		id, isCancelled := r.signalIDs[cancellation]
		if isCancelled && r.rollsBack() && r.Plan.Untaken[cancellation] == "" {
			done = append(done, outbox.Ticket{ID: id, EffectType: form.TicketCancel})
			ended = append(ended, id)
		}
	}
	var dead []int64
	for _, id := range slices.Sorted(maps.Keys(fates)) {
		ended = append(ended, id)
		if fates[id].status == outbox.StatusDead {
			dead = append(dead, id)
		} else {
			done = append(done, outbox.Ticket{ID: id, EffectType: form.TicketSignal})
		}
	}
	err := tx.sql.ForAll(len(dead), func(i int) error { return outbox.MarkSignalDead(tx.outbox, dead[i], fates[dead[i]].why) })
	if err != nil {
		return err
	}
	if err := tx.makeDone(done...); err != nil {
		return err
	}
	return tx.doForAll(sqlStopKeeping, ended)
}
