package shop

import (
	"encoding/json"
	"fmt"
	"slices"

	"comanda/schema/till"
	"comanda/store/internal/outbox"
)

// The stages of a ticket at which rules apply. That ticket is the cause of the rule's ticket.
const (
	stageDecided = "decided"
	stageDone    = "done"
	stageFailed  = "failed"
)

// ruled are the ticket types that have moments, with their name in the ledger. No rule's ticket has any, so rules can't loop.
var ruled = map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund, outbox.TicketPartRefund: outbox.LedgerPartRefund, outbox.TicketInventorySync: outbox.LedgerInventory}

// rulesOnDecided applies the rules to those of the tickets that are new: their sequence number is first or later.
func (tx *Tx) rulesOnDecided(tickets []outbox.NewTicket, first int64) error {
	rules, err := tx.rulesAt(stageDecided)
	if err != nil || len(rules) == 0 {
		return err
	}
	for _, t := range tickets {
		cause, _, err := outbox.TicketByKey(tx.outboxTx, t.Key)
		if err == nil && cause.Seq >= first {
			err = tx.applyRules(stageDecided, cause.ID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rulesOnFailed applies the rules to a ticket that was refused or has failed, unless a send of it may have had its effect.
func (tx *Tx) rulesOnFailed(id int64) error {
	s, err := tx.ticketFacts(id)
	if err != nil || s.unknown || s.inLedger {
		return err
	}
	return tx.applyRules(stageFailed, id)
}

// applyRules puts the rules' tickets on the rail for tickets that have reached a stage.
func (tx *Tx) applyRules(stage string, ids ...int64) error {
	rules, err := tx.rulesAt(stage)
	if err != nil || len(rules) == 0 {
		return err
	}
	for _, id := range slices.Sorted(slices.Values(ids)) {
		cause, err := tx.Ticket(id)
		for _, r := range rules {
			if err == nil && r.On == ruled[cause.EffectType]+"."+stage {
				err = tx.applyRule(r, stage, cause)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// applyRule gives a cause the rule's ticket once, under a key such as receipt:done:refund:ORD-1. A ticket that was
// withdrawn does not count: the next is receipt:done.2:refund:ORD-1.
func (tx *Tx) applyRule(r Rule, stage string, cause outbox.Ticket) error {
	key := r.Ticket + ":" + stage + ":" + cause.Key
	for n := 2; ; n++ {
		earlier, found, err := outbox.TicketByKey(tx.outboxTx, key)
		if err != nil || found && !earlier.Withdrawn() {
			return err
		}
		if !found {
			break
		}
		key = fmt.Sprintf("%s:%s.%d:%s", r.Ticket, stage, n, cause.Key)
	}
	payload, err := tx.rulePayload(r, cause)
	if err == nil {
		_, err = tx.InsertTickets(outbox.NewTicket{OrderID: cause.AggregateID, EffectType: r.Ticket, Payload: payload, Key: key})
	}
	return err
}

const sqlRuleFacts = `SELECT coalesce((SELECT nullif(customer_id, '` + till.WalkIn + `') FROM orders WHERE order_id = $1), ''),
	coalesce((SELECT how FROM ledger WHERE effect_key = $2), '')`

// rulePayload is the cause's payload, numbers to the last digit, with the facts of the moment that are known.
func (tx *Tx) rulePayload(r Rule, cause outbox.Ticket) (string, error) {
	var customer, how string
	if _, err := tx.sql.Find(sqlRuleFacts, []any{cause.AggregateID, cause.Key}, &customer, &how); err != nil {
		return "", err
	}
	o, err := tx.Outgoing(cause.ID, "")
	if err != nil {
		return "", err
	}
	if how == "by hand" {
		o.Receipt = "" // it may be that of a refund that failed
	}
	var own map[string]json.RawMessage
	_ = json.Unmarshal([]byte(cause.Payload), &own) // a person may resolve a ticket whose payload can't be read
	fields := map[string]any{}
	for name, value := range own {
		fields[name] = value
	}
	fields["refs"] = o.Refs()
	for name, value := range map[string]string{"moment": r.On, "cause": cause.Key, "order_id": cause.AggregateID, "customer_id": customer,
		"receipt": o.Receipt, "how": how, "reason": cause.Detail} {
		if value != "" {
			fields[name] = value
		}
	}
	text, err := json.Marshal(fields)
	return string(text), err
}

// By outbox_order_id.
const sqlWithdraw = `UPDATE outbox SET status = 'discarded', processed_at = $3, detail = '` + outbox.WithdrawnDetail + `', ended_seq = $4
	WHERE aggregate_id = $1 AND ` + isUnbegun + ` AND 1 IN (instr(idempotency_key, effect_type || ':` + stageDone + `:'), instr(idempotency_key, effect_type || ':` + stageDone + `.'))
	AND substr(idempotency_key, length(idempotency_key) - length($2) + 1) = $2`

// rulesOnFailedLater is rulesOnFailed for a ticket that may have been done. Unsent tickets of that moment are withdrawn.
func (tx *Tx) rulesOnFailedLater(id, seq int64) error {
	cause, err := tx.Ticket(id)
	if err != nil {
		return err
	}
	if err := outbox.MindGapOf(tx.outboxTx, cause.AggregateID); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlWithdraw, cause.AggregateID, ":"+cause.Key, tx.Now(), seq); err != nil {
		return err
	}
	return tx.rulesOnFailed(id)
}
