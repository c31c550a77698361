package doctor

import (
	"context"

	"comanda/store/db"
	"comanda/store/outbox"
)

// The refused or compensated orders whose refund's key another effect has, and that have neither a ticket under the fallback
// key nor a refund that somebody else has reported. comanda's own movement may have come from that effect's ledger row.
const sqlDroppedRefunds = `SELECT order_id FROM (SELECT order_id, 'refund:' || replace(replace(order_id, '%', '%25'), ':', '%3A') AS usual FROM orders
  WHERE (decision = 'refund' OR compensating = 1)
  AND (unpaid = 0 OR EXISTS (SELECT 1 FROM movements WHERE order_id = orders.order_id AND kind = 'payment'))) AS o
WHERE coalesce((SELECT effect_type <> 'refund' FROM ledger WHERE effect_key = usual), (SELECT effect_type <> 'issue_refund' FROM outbox WHERE idempotency_key = usual))
AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = usual || '` + outbox.FallbackSuffix + `')
AND NOT EXISTS (SELECT 1 FROM movements WHERE order_id = o.order_id AND kind = 'refund' AND teller <> 'comanda')
AND NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = usual || '` + outbox.FallbackSuffix + `');`

// checkDroppedRefunds names the refunds that an earlier release took for repeats of an application's ticket. It is silent
// where there is none, and only warns, since the database is sound.
func (d *DB) checkDroppedRefunds(ctx context.Context) []Check {
	const advice = "comanda has not refunded these orders: pay each customer who is still owed, and record that with `comanda order note-refund`"
	check := d.ask(ctx, "dropped_refunds", "refunds whose key another effect had taken", sqlDroppedRefunds, func(a db.Answer, c *Check) {
		noRow(advice)(a, c)
		if c.Level == LevelWrong {
			c.Level = LevelWarning
		}
	})
	if check.Level == LevelOK {
		return nil
	}
	return []Check{check}
}
