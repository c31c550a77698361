package runs

import (
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/outbox/form"
)

// This file reads the kept signals for a plan, and stores what the plan has made of them.

// cancellation is the name under which one is kept.
const cancellation = ""

const sqlKeptSignals = `SELECT k.name, o.id, o.effect_type, o.payload FROM run_signals AS k JOIN outbox AS o ON o.id = k.ticket_id
	WHERE k.run_key = $1 AND k.kept = 1 AND o.status || '' IN ('pending', 'processing')`

// keptBytes is the size of those payloads, for the row of outbox that has started a run.
const keptBytes = `CAST(coalesce((SELECT sum((SELECT octet_length(own.payload) FROM outbox AS own WHERE own.id = ticket_id))
	FROM run_signals WHERE run_key = outbox.idempotency_key AND kept = 1), 0) AS BIGINT)`

func (tx *Tx) readSignals(all []DueRun) error {
	var signalled []*DueRun
	for i := range all {
		if all[i].keptBytes > 0 {
			signalled = append(signalled, &all[i])
		}
	}
	return tx.sql.ForAll(len(signalled), func(i int) error { return tx.readSignalsOf(signalled[i]) })
}

func (tx *Tx) readSignalsOf(d *DueRun) error {
	d.Run.Signals = map[string]string{}
	d.Run.ForChain = map[string]bool{}
	d.signalIDs = map[string]int64{}
	return tx.sql.Each(sqlKeptSignals, []any{d.Run.Key}, func(scan func(...any) error) error {
		var name, effectType, payload string
		var id int64
		if err := scan(&name, &id, &effectType, &payload); err != nil {
			return err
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

const sqlEndedSignals = `SELECT id FROM outbox WHERE id` + inList + ` AND status || '' NOT IN ('pending', 'processing') ORDER BY id`

// withOpenSignals leaves out the plans with a signal that an operator has discarded since, which changes no run's version.
func (tx *Tx) withOpenSignals(all []PlannedRun) ([]PlannedRun, error) {
	var ids []int64
	for _, r := range all {
		ids = append(ids, slices.Sorted(maps.Values(r.signalIDs))...)
	}
	if len(ids) == 0 {
		return all, nil
	}
	ended, err := engine.Collect(tx.sql, sqlEndedSignals, []any{engine.IDList(ids)}, engine.ScanID)
	return slices.DeleteFunc(slices.Clone(all), func(r PlannedRun) bool {
		return slices.ContainsFunc(slices.Collect(maps.Values(r.signalIDs)), func(id int64) bool { return slices.Contains(ended, id) })
	}), err
}

const sqlSetSignalSteps = `INSERT INTO run_steps (run_id, step, undo, item, pivot, passed, ticket_id, result)
	SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, 0, 0, CAST(value ->> 2 AS BIGINT), value ->> 3,
	CAST(nullif(value ->> 4, '') AS BIGINT), nullif(value ->> 5, '')` + engine.InRows + `
	ON CONFLICT (run_id, step, undo, item) DO UPDATE SET passed = excluded.passed, ticket_id = excluded.ticket_id, result = excluded.result`

// storeSignalSteps follows addSteps, since one plan may skip a step and then compensate its signal.
func (tx *Tx) storeSignalSteps(all []PlannedRun) error {
	var rows [][]string
	var taken []outbox.Ticket
	for _, r := range all {
		for _, s := range r.Plan.SignalSteps {
			var passed, ticket, result string
			if s.Status != workflow.Done {
				passed = string(s.Status)
			}
			if s.Status == workflow.Done || s.Status == workflow.DoneLate {
				taken = append(taken, outbox.Ticket{ID: r.signalIDs[s.Signal], EffectType: form.TicketSignal})
				ticket = decimal(r.signalIDs[s.Signal])
				result = r.Run.Signals[s.Signal]
			}
			rows = append(rows, []string{decimal(r.ID), s.Step, bit(s.Pivot), passed, ticket, result})
		}
	}
	if err := tx.sql.ExecRows(sqlSetSignalSteps, rows); err != nil {
		return err
	}
	return tx.take(taken...)
}

const sqlUnfileSignal = `DELETE FROM run_signals WHERE ticket_id = $1`

func (tx *Tx) take(kept ...outbox.Ticket) error {
	if err := tx.makeDone(kept...); err != nil {
		return err
	}
	return tx.sql.ForAll(len(kept), func(i int) error { return tx.sql.Do(sqlUnfileSignal, kept[i].ID) })
}

// endOtherSignals ends the dead letters of a plan, and a cancellation that has led to a rollback.
func (tx *Tx) endOtherSignals(r PlannedRun) error {
	for _, name := range slices.Sorted(maps.Keys(r.Plan.Untaken)) {
		if err := tx.buryUntaken(r.signalIDs[name], r.Plan.Untaken[name]); err != nil {
			return err
		}
		if err := tx.sql.Do(sqlSetKept, r.signalIDs[name], false); err != nil {
			return err
		}
	}
	id, isCancelled := r.signalIDs[cancellation]
	if !isCancelled || !r.rollsBack() || r.Plan.Untaken[cancellation] != "" {
		return nil
	}
	if err := tx.makeDone(outbox.Ticket{ID: id, EffectType: form.TicketCancel}); err != nil {
		return err
	}
	return tx.sql.Do(sqlSetKept, id, false) // its row stays, and keeps the run out of a bulk rerun
}
