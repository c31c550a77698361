package shop

import (
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// A run that a rule on order.accepted or order.changed has started hands the order on step by step. So each step meets the
// gate of the ticket that has started the run, and the order's end cancels the run. A step meets the gate only when it is
// due, so a hold that ends during its delay needs no operator.

// followsOrder reports whether the run of a ticket belongs to its order in that way.
func followsOrder(start outbox.Ticket) bool {
	moment := momentOf(start)
	return moment == OrderAccepted || moment == OrderChanged
}

const sqlStartOfStep = `SELECT id, effect_type, idempotency_key, payload FROM outbox WHERE id = (SELECT coalesce(first_id, id) FROM runs
	WHERE id = (SELECT coalesce(root_id, id) FROM runs WHERE id = (SELECT run_id FROM run_steps WHERE ticket_id = $1 AND undo = 0)))`

func scanStart(scan func(...any) error, t *outbox.Ticket) error {
	return scan(&t.ID, &t.EffectType, &t.Key, &t.Payload)
}

// handoverOf returns the rule's ticket for which t hands an order on: t itself, or the ticket that has started its run,
// or that run's tree or chain.
func (tx *Tx) handoverOf(t outbox.Ticket) (ofRule outbox.Ticket, found bool, err error) {
	if !outbox.IsStepKey(t.Key) {
		return t, momentOf(t) != "", nil
	}
	if !form.RunKeyMayContain(t.Key, ":order.") { // an application's runs cost no read
		return t, false, nil
	}
	start, _, err := db.First(tx.sql, sqlStartOfStep, []any{t.ID}, scanStart)
	return start, followsOrder(start), err
}

// objectionToStep stops a step even where a rule tells of the order's end or hold. That rule's ticket waits for a plain
// ticket but not for a run, so the step would arrive after it. A run whose input has the hold tells of it by itself.
func (b *OrderBook) objectionToStep(start outbox.Ticket) book.Stop {
	switch {
	case b.Ended() != "":
		return book.Stop{Ground: book.ForUntoldEnd, Text: "this order was " + b.Ended()}
	case b.OnHold && objectOf(start.Payload)["on_hold"] != true:
		return book.Stop{Ground: book.ForUntoldHold, Text: "this order is on hold at the shop"}
	}
	return book.Stop{}
}

// stoppingRemarks are those that can give the gate a new objection.
var stoppingRemarks = []book.Says{book.Cancelled, book.Withdrawn, book.Released, book.OnHold, book.Held}

// confirmedKeyOfRun returns the key of a run's ticket that an operator has sent in spite of the gate, or "". That answer
// covers the run's other steps too, until the order has news that the operator has not seen.
func (b *OrderBook) confirmedKeyOfRun(start outbox.Ticket) string {
	for _, r := range slices.Backward(b.Rows.Remarks) {
		moneyWentBackSince := slices.ContainsFunc(b.Rows.Movements, func(m book.Movement) bool { return m.Kind != book.Payment && m.Seq > r.Seq })
		if slices.Contains(stoppingRemarks, r.Says) || moneyWentBackSince {
			return ""
		}
		isOfRun := r.Return == start.Key || strings.HasPrefix(r.Return, form.StepKeyPrefix(start.Key))
		if r.Says == book.NotInstead && isOfRun {
			return r.Return
		}
	}
	return ""
}

// By outbox_order_id.
const sqlRunsToCancel = `SELECT ` + runs.NewestRun + `, effect_type, idempotency_key, '' FROM outbox WHERE aggregate_id = $1 AND ` + IsHandover + `
	AND (SELECT ` + runs.MayBeCancelled + ` FROM runs WHERE runs.id = ` + runs.NewestRun + `) ORDER BY outbox.id`

// cancelRuns cancels the runs of an order that has ended.
func (tx *Tx) cancelRuns(b *OrderBook) error {
	if b.Ended() == "" {
		return nil
	}
	starts, err := db.Collect(tx.sql, sqlRunsToCancel, []any{b.OrderID}, scanStart)
	if err != nil {
		return err
	}
	for _, start := range starts {
		if !followsOrder(start) || b.confirmedKeyOfRun(start) != "" {
			continue
		}
		if err := runs.CancelWithOrder(runs.In(tx.outboxTx), start.ID); err != nil {
			return err
		}
	}
	return nil
}

// RunsStarted cancels a new run whose order has ended already. The gate lets it start if a rule tells of that end.
func (h hooks) RunsStarted(starts []outbox.Ticket) {
	for _, t := range starts {
		if followsOrder(t) {
			h.tx.touch(t.AggregateID)
		}
	}
}
