package shop

import "strings"

// Conditions for the rows of the order $1. They mean order_id = $1, which alone would read the whole table: the indexes
// on order_id hold only the rows that no key leads to (TestRowsOfAnOrder).
const (
	EventOfOrder = `order_id = $1 AND (event_id = (SELECT event_id FROM orders WHERE order_id = $1) OR order_id = $1 AND ` + OtherEvent + `)`
	// EffectOfOrder serves the ledger and external_effects_log.
	EffectOfOrder = `order_id = $1 AND (effect_key = 'refund:' || $1 OR effect_key BETWEEN 'inventory:' || $1 || ':' AND 'inventory:' || $1 || ':~'` +
		` OR order_id = $1 AND ` + otherKey + `)`
)

// The predicates of those indexes, word for word.
const (
	OtherEvent = `(outcome <> 'decided' OR seq = 0)`
	otherKey   = `effect_key NOT BETWEEN 'inventory:' || order_id || ':' AND 'inventory:' || order_id || ':~' AND effect_key <> 'refund:' || order_id`
)

// WhereEventOf is the condition that finds an order's events by index. id is an SQL expression.
func WhereEventOf(id string) string { return strings.ReplaceAll(EventOfOrder, "$1", id) }

// WhereEffectOf is WhereEventOf for the ledger and external_effects_log.
func WhereEffectOf(id string) string { return strings.ReplaceAll(EffectOfOrder, "$1", id) }
