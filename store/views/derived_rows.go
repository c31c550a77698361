package views

import "comanda/store/shop"

// SQLDerivedRows make the rows anew that follow from others, for a file that was repaired or rebuilt from a dump: any page of its original
// may have been unreadable. Tickets are counted one by one, since a GROUP BY would sort them all in memory.
var SQLDerivedRows = []string{
	`INSERT INTO sequence (id, value) SELECT 1, (SELECT coalesce(max(seq), 0) FROM (SELECT max(seq, claimed_seq, ended_seq) AS seq FROM outbox
		UNION ALL SELECT max(seq, ended_seq, closed_seq) FROM attempts UNION ALL SELECT seq FROM events UNION ALL SELECT seq FROM operator_log
		UNION ALL SELECT seq FROM deliveries UNION ALL SELECT seq FROM sales UNION ALL SELECT seq FROM ledger UNION ALL SELECT seq FROM nights
		UNION ALL SELECT seq FROM credit_entries UNION ALL SELECT seq FROM pruned_orders UNION ALL SELECT seq FROM returns
		UNION ALL SELECT seq FROM movements UNION ALL SELECT seq FROM remarks UNION ALL SELECT seq FROM questions)) WHERE NOT EXISTS (SELECT 1 FROM sequence)`,
	`INSERT OR IGNORE INTO relay_state (id, paused) VALUES (1, 0)`,
	`INSERT OR IGNORE INTO clock (id) VALUES (1)`,
	`DELETE FROM ticket_counts`,
	`INSERT INTO ticket_counts (effect_type, status, n) SELECT effect_type, status, 1 FROM outbox NOT INDEXED WHERE status IN ('done', 'dead', 'review', 'discarded')
		ON CONFLICT (effect_type, status) DO UPDATE SET n = n + 1`,
	`DELETE FROM delivery_counts`,
	`INSERT INTO delivery_counts (source, state, n) SELECT source, state, count(*) FROM deliveries WHERE state <> 'waiting' GROUP BY source, state`,
	`DELETE FROM run_counts`,
	`INSERT INTO run_counts (workflow, state, n) SELECT workflow, state, count(*) FROM runs GROUP BY state, workflow`,
	`INSERT OR IGNORE INTO effects_doubled (effect_key) SELECT effect_key FROM external_effects_log GROUP BY effect_key HAVING count(*) > 1`,
	`DELETE FROM customer_trigrams`,
	`UPDATE customers SET indexed_as = ''`,
}

// DeriveRows makes the rows anew that follow from others, in a file that was repaired or rebuilt from a dump.
func DeriveRows(tx *Tx) error {
	for _, text := range SQLDerivedRows {
		if _, err := tx.sql.Exec(text); err != nil {
			return err
		}
	}
	if err := shop.DeriveQuestions(tx.shop); err != nil {
		return err
	}
	return tx.DropIndex() // a dump numbers the orders anew
}
