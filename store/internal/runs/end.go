package runs

import (
	"slices"

	"comanda/schema/workflow"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
	"comanda/store/internal/outbox/form"
)

const sqlStoreOutputs = `UPDATE runs SET (output) = (SELECT value ->> 0` + engine.OfOwnRow

// storeEnds stores the outputs of the runs that end, and adds their tickets for on-end.
func (tx *Tx) storeEnds(all []PlannedRun) error {
	outputs := map[int64][]string{}
	var tickets []outbox.NewTicket
	for _, r := range all {
		if r.Plan.Output != "" {
			outputs[r.ID] = []string{r.Plan.Output}
		}
		if r.Plan.OnEnd == nil {
			continue
		}
		t := outbox.NewTicket{OrderID: r.aggregate, EffectType: r.Plan.OnEnd.Type, Payload: r.Plan.OnEnd.Payload, Key: form.EndKey(r.Run.Key, string(r.Plan.State))}
		if r.doubtedSeq == 0 {
			tickets = append(tickets, t)
		} else if err := tx.addEndInDoubt(r, t); err != nil {
			return err
		}
	}
	if len(outputs) > 0 {
		if err := tx.sql.Do(sqlStoreOutputs, engine.RowsByID(outputs)); err != nil {
			return err
		}
	}
	if len(tickets) == 0 {
		return nil
	}
	_, err := tx.outbox.InsertTickets(tickets...)
	return err
}

// addEndInDoubt presumes the ticket sent, unless the lost database can't have completed the run.
func (tx *Tx) addEndInDoubt(r PlannedRun, t outbox.NewTicket) error {
	added, err := tx.outbox.InsertTickets(t)
	if err != nil {
		return err
	}
	unsent, err := tx.certainlyUnsent(r.ID)
	if err != nil {
		return err
	}
	isUnreached := r.Plan.State == workflow.Completed && len(unsent) > 0
	if added == 0 || isUnreached {
		return nil
	}
	return outbox.PresumeSentSince(tx.outbox, t.Key, r.doubtedSeq)
}

const (
	sqlTicketsByKeys = `SELECT id FROM outbox WHERE idempotency_key IN (SELECT value FROM json_each($1, '$'))`
	sqlSignalsOfRun  = `SELECT ticket_id FROM run_signals WHERE run_key = $1`
)

// TicketsWithData is TicketsOfRun with the signals that no step has taken, and with all to which on-end has passed the output.
func TicketsWithData(tx *Tx, ticket int64) ([]int64, error) {
	r, isOfRun, err := engine.First(tx.sql, sqlRunOfOne, []any{ticket}, scanRun)
	if err != nil {
		return nil, err
	}
	if !isOfRun {
		return nil, nil
	}
	var keys []string
	for _, state := range []workflow.State{workflow.Completed, workflow.Failed, workflow.RolledBack, workflow.Cancelled} {
		keys = append(keys, form.EndKey(r.Key, string(state)))
	}
	var own, signals, ends []int64
	err = tx.sql.Together(
		engine.CollectInto(&own, tx.sql, sqlTicketsOfRun, []any{r.ID}, engine.ScanID),
		engine.CollectInto(&signals, tx.sql, sqlSignalsOfRun, []any{r.Key}, engine.ScanID),
		engine.CollectInto(&ends, tx.sql, sqlTicketsByKeys, []any{engine.TextList(keys)}, engine.ScanID))
	if err != nil {
		return nil, err
	}
	all := slices.Concat(own, signals, ends)
	for _, end := range ends {
		ofNextRun, err := TicketsWithData(tx, end)
		if err != nil {
			return nil, err
		}
		all = append(all, ofNextRun...)
	}
	return all, nil
}
