package runs

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// No jq runs under the write lock, so a refresh only marks the tickets whose expression it changes. A plan rebuilds each as soon as
// it has certainly had no effect. Until then the gate lets it out only to repeat a send in doubt, which keeps its stored bytes.

const sqlMarkStale = `UPDATE run_steps AS s SET stale_payload = 1 WHERE run_id = $1 AND step = $2 AND undo = $3
	AND (SELECT status NOT IN ('done', 'discarded') FROM outbox WHERE outbox.id = s.ticket_id)`

const (
	sqlPayloadIsFresh = `UPDATE run_steps SET stale_payload = 0 WHERE ticket_id = $1`
	sqlDropPayloadsOf = `DELETE FROM private_payloads WHERE ticket_id` + inList
)

func (tx *Tx) dropPrivatePayloads(tickets []int64) error {
	return outbox.Overwriting(tx.outbox, func() error { return tx.sql.Do(sqlDropPayloadsOf, db.IDList(tickets)) })
}

// storeRefreshed leaves a ticket marked if a relay has claimed it since the plan. The gate then has the run planned again.
func (tx *Tx) storeRefreshed(r PlannedRun) error {
	var replaced []int64
	for _, t := range r.Plan.Refreshed {
		id := r.ticketIDs[t.Ref]
		isReplaced, err := outbox.ReplacePayload(tx.outbox, id, r.publicPayload(t))
		if err != nil {
			return err
		}
		if !isReplaced {
			continue
		}
		if t.Private {
			err = tx.keepApart([][]string{{r.keyOf(t.Ref), t.Payload}})
		} else {
			err = tx.dropPrivatePayloads([]int64{id})
		}
		if err != nil {
			return err
		}
		if err := tx.sql.Do(sqlPayloadIsFresh, id); err != nil {
			return err
		}
		replaced = append(replaced, id)
	}
	if len(replaced) == 0 {
		return nil
	}
	return outbox.ReleaseSteps(tx.outbox, replaced)
}
