package e2etest

import "fmt"

// ManyRefunds writes the tickets of n refunds by hand.
func ManyRefunds(n int) string {
	return fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
SELECT 'ORD-' || i, 'issue_refund', '{"amount":2154.00,"currency":"MXN"}', 'refund:ORD-' || i FROM n;`, n)
}
