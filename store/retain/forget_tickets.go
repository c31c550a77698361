package retain

import (
	"encoding/json"
	"maps"
	"regexp"
	"strconv"

	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/shop"
)

const (
	sqlTicketSlice = `SELECT max(n) FROM (SELECT id AS n FROM outbox WHERE id > $1 ORDER BY id LIMIT $2) AS slice`
	// The tickets that name customer $3. Those of the customer's own orders are found with them.
	sqlTicketsOf = `SELECT id FROM (SELECT id, aggregate_id, payload AS doc, CAST($3 AS TEXT) AS wanted FROM outbox WHERE id > $1 AND id <= $2) AS t
	WHERE CASE WHEN EXISTS (SELECT 1 FROM orders WHERE order_id = aggregate_id AND customer_id = wanted) THEN FALSE ELSE ` + namesWanted + ` END`
	sqlTicketsOfAggregate = `SELECT id FROM outbox AS t WHERE id > $1 AND id <= $2 AND aggregate_id = $3 AND ` + notYetCleared
	// An order may be called like a customer. A subject is sealed when its tickets are cleared.
	notYetCleared = `NOT EXISTS (SELECT 1 FROM orders WHERE order_id = aggregate_id) AND NOT EXISTS (SELECT 1 FROM sales WHERE order_id = aggregate_id)
		AND NOT EXISTS (SELECT 1 FROM pruned_orders WHERE order_id = aggregate_id AND seq > (SELECT seq FROM outbox WHERE id = t.id))`
)

// keepsItsCause selects the tickets whose cause the audit trail reads. Their sentences have no free words, unless a warning
// was added.
const keepsItsCause = `cause_args = '' AND cause IN ('` + string(outbox.CauseWithdrawn) + `', '` + string(outbox.CauseUndone) + `', '` +
	string(outbox.CauseReplaced) + `', '` + string(outbox.CauseCancelled) + `')`

// The statements for ticket $1.
var sqlForgetTicket = []string{
	`UPDATE outbox SET payload = (SELECT ` + impersonal + ` FROM (SELECT payload AS doc) AS one),
		detail = CASE WHEN ` + keepsItsCause + ` THEN detail ELSE '' END, cause = CASE WHEN ` + keepsItsCause + ` THEN cause ELSE '' END, cause_args = '' WHERE id = $1`,
	sqlForgetResult,
	sqlForgetOutput,
	`UPDATE attempts SET detail = '', cause = '', cause_args = '' WHERE ticket_id = $1`,
	`UPDATE retired_keys SET wire_body = NULL WHERE ticket_id = $1`,
	`UPDATE operator_log SET ` + prune.BlotOut + `
		WHERE ` + outbox.IsOnTicket + ` AND subject = (SELECT 'ticket ' || id FROM outbox WHERE id = $1)`,
	`UPDATE pruned_tickets SET refund = (SELECT payload FROM outbox WHERE id = $1)
		WHERE order_id = (SELECT aggregate_id FROM outbox WHERE id = $1) AND ticket_id = $1 AND refund IS NOT NULL`,
}

// personalMember matches the members that any payload loses. A refund or a movement of stock keeps the others, which count in
// the books.
var personalMember = regexp.MustCompile(`(?i)mail|name|phone|address|buyer|payer|shopper|note|^to$|^customer(id)?$`)

const sqlSetPayload = `UPDATE outbox SET payload = $2 WHERE id = $1`

// forgetTicket clears a finished ticket, whose frozen request is gone already.
func (tx *Tx) forgetTicket(t outbox.Ticket) error {
	var members map[string]json.RawMessage
	_ = json.Unmarshal([]byte(t.Payload), &members) // sqlForgetTicket empties what is no JSON
	had := len(members)
	if members == nil && json.Valid([]byte(t.Payload)) { // an array or a text, of which nothing is known
		members, had = map[string]json.RawMessage{}, 1
	}
	maps.DeleteFunc(members, func(name string, _ json.RawMessage) bool {
		return personalMember.MatchString(name) || (outbox.IsOwnEffect(t.EffectType) && !shop.IsKeptMember(name))
	})
	if len(members) < had {
		if outbox.IsOwnEffect(t.EffectType) { // see shop.IsErasedPayload
			members["customer_id"] = json.RawMessage(strconv.Quote(shop.Forgotten))
		}
		text, _ := json.Marshal(members) // they were read from JSON
		if _, err := tx.sql.Exec(sqlSetPayload, t.ID, string(text)); err != nil {
			return err
		}
	}
	err := tx.forgetTxResults(t.Key)
	if err != nil {
		return err
	}
	return tx.sql.ExecAll(sqlForgetTicket, t.ID)
}

// forgetLooseTicket clears a ticket that names the customer and belongs to none of their orders. Its subject is sealed as
// a pruned order is, and the subject's other tickets stay whole.
func (tx *Tx) forgetLooseTicket(id string, seal Seal, checkOnly bool) error {
	n, _ := strconv.ParseInt(id, 10, 64) // a rowid
	t, err := tx.Ticket(n)
	if err != nil {
		return err
	}
	_, sum, err := tx.closedStory(t.AggregateID, seal)
	if err != nil || checkOnly {
		return err
	}
	if err := ApplyCut(tx, t.AggregateID, sum, Cut{letters: []int64{t.ID}}); err != nil {
		return err
	}
	return tx.forgetTicket(t)
}
