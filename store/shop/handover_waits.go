package shop

import (
	"fmt"

	"comanda/store/outbox"
)

// A child's input is rebuilt by its parent.
const sqlNewsForRun = `WITH RECURSIVE lineage(id) AS (SELECT run_id FROM run_steps WHERE ticket_id = $3
		UNION ALL SELECT (SELECT parent_id FROM runs WHERE runs.id = lineage.id) FROM lineage WHERE id IS NOT NULL)
	SELECT (SELECT max((SELECT stale_payloads FROM runs WHERE runs.id = lineage.id)) FROM lineage) = 1, coalesce(sources.name, ''), coalesce(sources.seen_at, 0)
	FROM runs LEFT JOIN sources ON sources.name = (SELECT source FROM sales WHERE order_id = $2) WHERE runs.id = $1`

// StepWait is RefundWait for a step of an order's run. After downtime such a step is due at once, and must not overtake a
// cancellation or a new address that comanda has acknowledged and not yet applied. Any other step waits for nothing.
func (tx *Tx) StepWait(r Waiter) (w Wait, err error) {
	start, followsItsOrder, err := tx.handoverOf(r.Ticket)
	if err != nil {
		return w, err
	}
	if !followsItsOrder {
		return w, nil
	}
	var isStale bool
	var source listener
	if _, err := tx.sql.Find(sqlNewsForRun, []any{start.ID, r.Ticket.AggregateID, r.Ticket.ID}, &isStale, &source.name, &source.seenAt); err != nil {
		return w, err
	}
	if isStale {
		w.await(outbox.NewReason("waits until its payload has the buyer's new data", outbox.CauseWaits, "kind", "new_buyer"))
		return w, nil
	}
	if source.name == "" {
		return w, nil
	}
	err = tx.awaitDeliveries(&w, []listener{source}, r, stepAwaitsMessage)
	return w, err
}

func stepAwaitsMessage(id int64, source string) outbox.Reason {
	sentence := fmt.Sprintf("waits until message %d of the source %s has been read, which may change its order", id, source)
	return outbox.NewReason(sentence, outbox.CauseWaits, "kind", "order_message", "message", Digits(id), "source", source)
}
