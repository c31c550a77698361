package shop

import (
	"comanda/schema/book"
	"comanda/store/outbox"
)

// OrderSQL answers the outbox's questions about an order.
var OrderSQL = outbox.OrderSQL{Refs: SaleRefs, InGap: inGap, OfOrder: ofOrder, Private: orderBuyer, OfRule: IsHandover}

// BodyText is the column body as text. PostgreSQL's cast would give hex digits.
const BodyText = `/*SQLite*/ CAST(body AS TEXT) /*PostgreSQL as_text(body)*/`

// SaleRefs is outbox.Outgoing.SaleRefs for a row of outbox: those that a mapping gave, or those in an event of comanda's own format.
const SaleRefs = `coalesce((SELECT CASE WHEN json_valid(CAST(sale AS TEXT)) THEN json_extract(CAST(sale AS TEXT), '$.refs') END
	FROM sales WHERE order_id = outbox.aggregate_id),
	(SELECT CASE WHEN json_valid(` + BodyText + `) THEN json_extract(` + BodyText + `, '$.refs') END
	FROM events WHERE event_id = (SELECT event_id FROM orders WHERE order_id = outbox.aggregate_id)),
	(SELECT refs FROM pruned_orders WHERE order_id = outbox.aggregate_id), '')`

// Expressions for a row of outbox.
const (
	// Another program may add refunds and lines without an order, and a rule's tickets follow those too.
	ofOrder = `(CASE WHEN (SELECT 1 FROM orders WHERE order_id = outbox.aggregate_id) = 1 THEN TRUE
		WHEN (SELECT 1 FROM sales WHERE order_id = outbox.aggregate_id) = 1 THEN TRUE
		WHEN EXISTS (SELECT 1 FROM rules WHERE ticket = outbox.effect_type) THEN (SELECT 1 FROM outbox AS t WHERE t.aggregate_id = outbox.aggregate_id
			AND t.effect_type || '' IN ` + movesOrder + ` LIMIT 1) IS NOT NULL
		ELSE FALSE END)`
	movesOrder = `('` + outbox.TicketIssueRefund + `', '` + outbox.TicketPartRefund + `', '` + outbox.TicketInventorySync + `', '` + outbox.TicketInventoryRelease + `')`

	orderCame = `coalesce((SELECT seq FROM orders WHERE order_id = outbox.aggregate_id), (SELECT min(nullif(t.seq, 0)) FROM outbox AS t WHERE t.aggregate_id = outbox.aggregate_id))`
	orderTime = `(SELECT coalesce(paid_at, CASE WHEN json_valid(sale) THEN 1000 * unixepoch(json_extract(sale, '$.created_at')) END) FROM sales WHERE order_id = outbox.aggregate_id)`
	// The original may have known the order.
	inGap = `(` + epochByKey + ` (` + olderThanEpoch + ` OR NOT ` + isLaterHandover + ` AND ` + mayOnlyLookNew + `))`
	// The order is older than epoch e by the file or by its own time, or it has no
	// time to compare and came before the senders had caught up. No sender repeats an act of the till: a sale or
	// a return that came after the epoch is new, and so are its keys. So are those of later handovers.
	olderThanEpoch = `(` + epochByKey + ` NOT ` + isLaterHandover + ` AND (min(outbox.seq, ` + orderCame + `) < e.seq AND NOT ` + ofLaterReturn + ` OR NOT ` + ofSale + ` AND coalesce(
		CASE WHEN e.synchronised <> 0 AND e.began_at >= e.known_at OR e.caught_up_seq IS NOT NULL THEN ` + orderTime + ` <= e.began_at END,
		e.caught_up_seq IS NULL OR ` + orderCame + ` < e.caught_up_seq
			OR EXISTS (SELECT 1 FROM sales WHERE order_id = outbox.aggregate_id AND first_at < e.caught_up_at))))`
	ofSale        = `EXISTS (SELECT 1 FROM events WHERE event_id = outbox.aggregate_id AND source = '` + book.Till + `')`
	ofLaterReturn = `(` + ofSale + ` AND EXISTS (SELECT 1 FROM returns AS back WHERE back.order_id = outbox.aggregate_id AND back.seq > e.seq
		AND outbox.idempotency_key LIKE '%:' || back.return_id))`

	// Always true. It lets PostgreSQL read the epochs by their key, since a sequential scan would spoil the rest of the plan.
	epochByKey = `/*SQLite*/ /*PostgreSQL e.id > 0 AND*/`
)
