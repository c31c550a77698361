package shop

import (
	"encoding/json"
	"fmt"
	"slices"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

// The stages of a ticket at which rules apply. That ticket is the cause of the rule's ticket.
const (
	stageDecided = "decided"
	stageDone    = "done"
	stageFailed  = "failed"
)

// ruled are the ticket types that a rule can follow, with their name in the ledger. No rule's ticket is of such a type, so
// rules can't loop.
var ruled = map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund, outbox.TicketPartRefund: outbox.LedgerPartRefund, outbox.TicketInventorySync: outbox.LedgerInventory}

const sqlSeqOfKey = `SELECT seq FROM outbox WHERE idempotency_key = $1`

// rulesOnDecided applies the rules to those of the tickets that are new: their sequence number is first or later. It does
// without their ids, which an optimistic transaction does not know.
func (tx *Tx) rulesOnDecided(tickets []outbox.NewTicket, first int64) error {
	rules, err := tx.rulesAt(stageDecided)
	if err != nil {
		return err
	}
	if len(rules) == 0 {
		return nil
	}
	var causes []outbox.Ticket
	for _, t := range tickets {
		cause := outbox.Ticket{AggregateID: t.AggregateID, EffectType: t.EffectType, Payload: t.Payload, Key: t.Key}
		if !slices.ContainsFunc(rules, func(r Rule) bool { return r.follows(cause, stageDecided) }) {
			continue
		}
		if _, err := tx.sql.Find(sqlSeqOfKey, []any{t.Key}, &cause.Seq); err != nil {
			return err
		}
		if cause.Seq >= first {
			causes = append(causes, cause)
		}
	}
	return tx.addRuleTickets(rules, stageDecided, causes)
}

func (r Rule) follows(cause outbox.Ticket, stage string) bool {
	return r.On == ruled[cause.EffectType]+"."+stage
}

// rulesOnFailed applies the rules to a ticket that was refused or has failed, unless a send of it may have had its effect.
func (tx *Tx) rulesOnFailed(id int64) error {
	s, err := tx.ticketFacts(id)
	if err != nil {
		return err
	}
	if s.Unknown || s.InLedger {
		return nil
	}
	return tx.applyRules(stageFailed, id)
}

const sqlCauses = `SELECT ` + outbox.TicketColumns + ` FROM outbox WHERE id IN (SELECT value FROM json_each($1)) ORDER BY id`

// applyRules puts the rules' tickets on the rail for tickets that have reached a stage.
func (tx *Tx) applyRules(stage string, ids ...int64) error {
	rules, err := tx.rulesAt(stage)
	if err != nil {
		return err
	}
	if len(rules) == 0 {
		return nil
	}
	causes, err := db.Collect(tx.sql, sqlCauses, []any{db.IDList(ids)}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	return tx.addRuleTickets(rules, stage, causes)
}

// addRuleTickets reads for all causes before it writes for any, so that an optimistic transaction needs no round trip for each.
func (tx *Tx) addRuleTickets(rules []Rule, stage string, causes []outbox.Ticket) error {
	var tickets []outbox.NewTicket
	for _, cause := range causes {
		for _, r := range rules {
			if !r.follows(cause, stage) {
				continue
			}
			key, err := tx.ruleKey(r, stage, cause)
			if err != nil {
				return err
			}
			if key == "" {
				continue
			}
			payload, err := tx.rulePayload(r, cause)
			if err != nil {
				return err
			}
			tickets = append(tickets, outbox.NewTicket{AggregateID: cause.AggregateID, EffectType: r.Ticket, Key: key, Payload: payload})
		}
	}
	_, err := outbox.InsertShopTickets(tx.outboxTx, tickets)
	return err
}

// ruleKey is the key of a rule's ticket, such as receipt:done:refund:ORD-1, or "" if the cause has had that ticket. One that
// was withdrawn does not count: the next is receipt:done.2:refund:ORD-1.
func (tx *Tx) ruleKey(r Rule, stage string, cause outbox.Ticket) (string, error) {
	key := r.Ticket + ":" + stage + ":" + cause.Key
	for n := 2; ; n++ {
		earlier, found, err := outbox.KeyTakenBy(tx.outboxTx, key)
		if err != nil {
			return "", err
		}
		if found && earlier.EffectType != r.Ticket {
			key, err = outbox.ShopKey(tx.outboxTx, r.Ticket, key)
			if err != nil {
				return "", err
			}
			earlier, found, err = outbox.KeyTakenBy(tx.outboxTx, key)
			if err != nil {
				return "", err
			}
		}
		if !found {
			return key, nil
		}
		if !earlier.Withdrawn() {
			return "", nil
		}
		key = fmt.Sprintf("%s:%s.%d:%s", r.Ticket, stage, n, cause.Key)
	}
}

const sqlRuleFacts = `SELECT coalesce((SELECT nullif(customer_id, '` + till.WalkIn + `') FROM orders WHERE order_id = outbox.aggregate_id), ''),
	coalesce((SELECT how FROM ledger WHERE effect_key = $2), ''), ` + SaleRefs + `, ` + outbox.LastReceipt + ` FROM outbox WHERE idempotency_key = $2`

// rulePayload is the cause's payload, numbers to the last digit, with the facts of the moment that are known.
func (tx *Tx) rulePayload(r Rule, cause outbox.Ticket) (string, error) {
	var customer, how string
	o := outbox.Outgoing{Work: outbox.Work{Payload: cause.Payload}}
	if _, err := tx.sql.Find(sqlRuleFacts, []any{cause.ID, cause.Key}, &customer, &how, &o.SaleRefs, &o.Receipt); err != nil {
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

// rulesOnFailedLater is rulesOnFailed for a ticket that may have been done. Unsent tickets of that moment are withdrawn.
func (tx *Tx) rulesOnFailedLater(id, seq int64) error {
	cause, err := tx.Ticket(id)
	if err != nil {
		return err
	}
	if err := outbox.Withdraw(tx.outboxTx, cause, stageDone, seq); err != nil {
		return err
	}
	return tx.rulesOnFailed(id)
}
