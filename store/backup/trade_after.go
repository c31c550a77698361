package backup

import (
	"context"
	"database/sql"
	"time"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Point is where a backup ends in the history of its file.
type Point struct {
	Seq int64 // the last sequence number that it has; 0 if that is not known
	// LastEpochBy is a time by which its latest epoch had begun. A later epoch may have given the same numbers to other rows.
	LastEpochBy time.Time
	// HasAllUpTo is a time before which it lacks nothing, if the clock was right. It serves where Seq does not.
	HasAllUpTo time.Time
}

// Trade counts the work that came after a backup.
type Trade struct {
	Sales    int64 // at the till
	Returns  int64 // at the till
	Orders   int64 // from elsewhere
	Postings int64 // on customers' accounts, without those of sales and returns: payments, charges and corrections
	Tickets  int64 // that belong to no order

	LostRows int64 // rows of orders and of the till's journal that these sales and orders lack in the repaired file
	ByClock  bool  // the backup's end was found by its time, so the counts may be too high or too low
	IsIdle   bool  // each sequence number since the backup went to a line of the operator log, so no lost row was trade
}

// Total is the sum of all trade.
func (t Trade) Total() int64 { return t.Sales + t.Returns + t.Orders + t.Postings + t.Tickets }

// Each table is read backwards to its last older row, so the cost grows with the period and not with the file. The newest epoch
// is the repair's own.
const (
	sqlHasLaterEpoch = `SELECT EXISTS (SELECT 1 FROM epochs WHERE began_at > $1 AND id < (SELECT max(id) FROM epochs))`

	sqlSeqAtTime = `SELECT coalesce(max(seq), 0) FROM (SELECT (SELECT seq FROM orders WHERE decided_at <= $1 ORDER BY rowid DESC LIMIT 1) AS seq
	UNION ALL SELECT (SELECT seq FROM till_journal WHERE at <= $1 ORDER BY seq DESC LIMIT 1)
	UNION ALL SELECT (SELECT seq FROM credit_entries WHERE at <= $1 ORDER BY seq DESC LIMIT 1)
	UNION ALL SELECT (SELECT seq FROM outbox WHERE created_at <= $1 ORDER BY id DESC LIMIT 1)) AS newest`

	isOfLostOrder = `EXISTS (SELECT 1 FROM operator_log WHERE subject = t.aggregate_id AND act = '` + string(outbox.LogOrderLost) + `')`

	// Any of the tables may have lost rows, so an order counts if one of them knows it. An application's ticket may have no
	// sequence number, and then goes by the time $2. With a plain UNION, SQLite would read whole indexes in order to merge.
	sqlTradeAfter = `WITH tickets AS (SELECT aggregate_id, ` + isOfLostOrder + ` AS is_of_lost_order FROM outbox AS t
		WHERE id > coalesce((SELECT id FROM outbox WHERE seq <= $1 AND (seq > 0 OR created_at <= $2) ORDER BY id DESC LIMIT 1), 0)),
	journaled AS (SELECT order_id FROM till_journal WHERE seq > $1 AND kind || '' = 'sale'),
	decided AS (SELECT order_id FROM orders WHERE rowid > coalesce((SELECT rowid FROM orders WHERE seq <= $1 ORDER BY rowid DESC LIMIT 1), 0)),
	known AS (SELECT DISTINCT order_id FROM (SELECT order_id FROM journaled UNION ALL SELECT order_id FROM decided
		UNION ALL SELECT order_id FROM events WHERE outcome = 'decided'
			AND rowid > coalesce((SELECT rowid FROM events WHERE seq <= $1 ORDER BY rowid DESC LIMIT 1), 0)
		UNION ALL SELECT aggregate_id FROM tickets WHERE is_of_lost_order
			AND NOT EXISTS (SELECT 1 FROM outbox WHERE aggregate_id = tickets.aggregate_id AND seq <= $1)) AS named),
	sold AS (SELECT order_id FROM journaled
		UNION SELECT order_id FROM known WHERE EXISTS (SELECT 1 FROM events WHERE event_id = known.order_id AND source = '` + book.Till + `'))
	SELECT (SELECT count(*) FROM sold),
		(SELECT count(*) FROM till_journal WHERE seq > $1 AND kind || '' = 'return'),
		(SELECT count(*) FROM known) - (SELECT count(*) FROM sold),
		(SELECT count(*) FROM credit_entries WHERE seq > $1 AND order_id = ''),
		(SELECT count(*) FROM tickets WHERE NOT is_of_lost_order AND NOT EXISTS (SELECT 1 FROM orders WHERE order_id = tickets.aggregate_id)),
		(SELECT count(*) FROM sold) - (SELECT count(*) FROM journaled) + (SELECT count(*) FROM known) - (SELECT count(*) FROM decided),
		(SELECT e.seq - 1 - $1 = (SELECT count(*) FROM operator_log WHERE seq > $1 AND seq < e.seq
			AND id > coalesce((SELECT id FROM operator_log WHERE seq <= $1 ORDER BY id DESC LIMIT 1), 0))
		FROM epochs AS e ORDER BY e.id DESC LIMIT 1) IS TRUE`
)

// TradeAfter counts the trade after a backup in the repaired file at path. The file must be closed.
func TradeAfter(ctx context.Context, path string, backup Point) (t Trade, err error) {
	seq := backup.Seq
	upTo := backup.HasAllUpTo.UnixMilli()
	err = db.Inspect(ctx, path, func(c *sql.Conn) error {
		var hasLaterEpoch bool
		if err := c.QueryRowContext(ctx, sqlHasLaterEpoch, backup.LastEpochBy.UnixMilli()).Scan(&hasLaterEpoch); err != nil {
			return err
		}
		t.ByClock = seq == 0 || hasLaterEpoch
		if t.ByClock {
			if err := c.QueryRowContext(ctx, sqlSeqAtTime, upTo).Scan(&seq); err != nil {
				return err
			}
		}
		return c.QueryRowContext(ctx, sqlTradeAfter, seq, upTo).Scan(&t.Sales, &t.Returns, &t.Orders, &t.Postings, &t.Tickets, &t.LostRows, &t.IsIdle)
	})
	t.IsIdle = t.IsIdle && !t.ByClock
	return t, err
}
