package salvage

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
)

// A lost ticket is made again from the indexes, under its id and its key. So its key stays taken, its attempts keep their
// parent, and a refund that was still owed comes before a person. It is done if the ledger says so, discarded if an index says
// that of an application's ticket, and otherwise in review. Its payload is "" unless its order tells it, and the relay sends
// no such ticket.

const (
	isRebuilt = `outbox.created_at = -1` // until the last statement

	sqlAddTicket = `INSERT OR IGNORE INTO outbox (id, idempotency_key, aggregate_id, effect_type, payload, status, created_at)
	VALUES ($1, $2, '', '', '', 'review', -1)`

	ofItsOrder = ` FROM orders AS o WHERE o.order_id = outbox.aggregate_id`
	orderInKey = `replace(replace(outbox.aggregate_id, '%', '%25'), ':', '%3A')`
	skuInKey   = `replace(replace(line.value ->> '$.sku', '%', '%25'), ':', '%3A')`
)

var sqlCompleteTickets = []string{
	`UPDATE outbox SET aggregate_id = coalesce((SELECT order_id FROM ledger WHERE effect_key = idempotency_key), idempotency_key)
	WHERE ` + isRebuilt + ` AND aggregate_id = ''`,

	`UPDATE outbox SET effect_type = CASE substr(idempotency_key, 1, instr(idempotency_key, ':') - 1)
		WHEN '` + outbox.LedgerRefund + `' THEN '` + outbox.TicketIssueRefund + `'
		WHEN '` + outbox.LedgerInventory + `' THEN '` + outbox.TicketInventorySync + `' ELSE 'unknown' END
	WHERE ` + isRebuilt + ` AND effect_type = ''`,

	// The outer unpaid stands in for the column, which an older schema lacks.
	`UPDATE outbox SET payload = coalesce((SELECT (SELECT '{"amount":' || o.amount || ',"currency":' || json_quote(o.currency) || '}'` + ofItsOrder + `
		AND o.decision = 'refund' AND unpaid = 0) FROM (SELECT 0 AS unpaid)), '')
	WHERE ` + isRebuilt + ` AND idempotency_key = '` + outbox.LedgerRefund + `:' || ` + orderInKey,

	`UPDATE outbox SET payload = coalesce((SELECT '{"sku":' || (line.value -> '$.sku') || ',"quantity":' || (line.value -> '$.quantity') || '}'
		FROM orders AS o, json_each(CASE WHEN json_valid(o.line_items) THEN o.line_items ELSE '[]' END) AS line
		WHERE o.order_id = outbox.aggregate_id
		AND CASE WHEN line.type = 'object' THEN idempotency_key = '` + outbox.LedgerInventory + `:' || ` + orderInKey + ` || ':' || ` + skuInKey + ` END), '')
	WHERE ` + isRebuilt + ` AND effect_type = '` + outbox.TicketInventorySync + `'`,

	`UPDATE outbox SET status = 'done', processed_at = l.created_at, ended_seq = l.seq FROM ledger AS l
	WHERE ` + isRebuilt + ` AND l.effect_key = outbox.idempotency_key`,
}

const (
	sqlSetDetail = `UPDATE outbox SET detail = $1 WHERE ` + isRebuilt + ` AND status = 'review'`
	sqlSetCause  = `UPDATE outbox SET cause = $1 WHERE ` + isRebuilt + ` AND status = 'review'`
	sqlDate      = `UPDATE outbox SET seq = coalesce((SELECT o.seq` + ofItsOrder + `), nullif(ended_seq, 0), $1),
	created_at = coalesce((SELECT o.decided_at` + ofItsOrder + `), processed_at, $2) WHERE ` + isRebuilt
)

func (c *copier) rebuildTickets(ctx context.Context) error {
	t := c.lostTable("outbox")
	if t == nil {
		return nil
	}
	err := c.eachValue(ctx, t, "idempotency_key", sqlAddTicket)
	if err != nil {
		return err
	}
	for _, name := range []string{"aggregate_id", "effect_type"} {
		if err := c.eachValue(ctx, t, name, `UPDATE outbox SET `+name+` = $2 WHERE id = $1 AND `+isRebuilt); err != nil {
			return err
		}
	}
	for _, text := range sqlCompleteTickets {
		if _, err := c.exec(ctx, text); err != nil {
			return err
		}
	}
	if err := c.discardAgain(ctx, t); err != nil {
		return err
	}
	if _, err := c.exec(ctx, sqlSetDetail, outbox.ReasonRowLost.Detail); err != nil {
		return err
	}
	if t.position("cause") >= 0 { // an older file gets its causes from a migration
		if _, err := c.exec(ctx, sqlSetCause, string(outbox.ReasonRowLost.Cause.Code)); err != nil {
			return err
		}
	}
	c.Of(t.name).Rebuilt, err = c.exec(ctx, sqlDate, c.lastSeq, c.opt.Now().UnixMilli())
	return err
}

const (
	// The shop's own tickets stay in review, since its book depends on why they were discarded.
	sqlDiscardAgain = `UPDATE outbox SET status = 'discarded', processed_at = -1 WHERE id = $1 AND $2 = 'discarded' AND ` + isRebuilt + `
	AND status = 'review' AND effect_type NOT IN ('` + outbox.TicketIssueRefund + `', '` + outbox.TicketPartRefund + `', '` + outbox.Record + `',
		'` + outbox.TicketInventorySync + `', '` + outbox.TicketInventoryRelease + `')`
	sqlDateDiscarded = `UPDATE outbox SET processed_at = $1 WHERE ` + isRebuilt + ` AND status = 'discarded'`
	// A step is discarded with an unknown outcome only when its run abandons it.
	sqlAbandonAgain = `UPDATE outbox SET cause = $1 WHERE ` + isRebuilt + ` AND status = 'discarded' AND ` + outbox.StepIsInDoubt + `
	AND idempotency_key LIKE 'comanda.step:%'`
)

// discardAgain keeps a ticket that was given up from coming back, and with it the rollback that it has ended.
func (c *copier) discardAgain(ctx context.Context, t *table) error {
	if err := c.eachValue(ctx, t, "status", sqlDiscardAgain); err != nil {
		return err
	}
	if _, err := c.exec(ctx, sqlDateDiscarded, c.opt.Now().UnixMilli()); err != nil {
		return err
	}
	if t.position("cause") < 0 { // so old a file has no runs
		return nil
	}
	_, err := c.exec(ctx, sqlAbandonAgain, string(outbox.CauseRunInDoubt))
	return err
}

// eachValue runs a statement with the rowid and a text column of each entry, in all indexes that have this column.
func (c *copier) eachValue(ctx context.Context, t *table, name, text string) error {
	statement, err := c.to.PrepareContext(ctx, text)
	if err != nil {
		return err
	}
	defer statement.Close()
	uncancelled := context.WithoutCancel(ctx) // as in copyTable
	for _, x := range t.indexes {
		if x.root == 0 || x.position(name) < 0 {
			continue
		}
		err := c.eachEntry(ctx, x, func(e entry) error {
			id, isID := e[t.key[0]].(int64)
			value, isText := e[name].(string)
			if !isID || !isText {
				return nil
			}
			_, err := statement.ExecContext(uncancelled, id, value)
			if db.AgainstRules(err) { // a stale entry
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
