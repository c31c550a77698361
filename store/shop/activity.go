package shop

import "comanda/store/outbox"

// Bucket counts the work of one span of time.
type Bucket struct {
	From    int64 // Unix milliseconds; the span ends where the next one begins
	Orders  int64 // decided in it
	Effects int64 // tickets that became done in it
}

// MinuteMS is a minute in milliseconds.
const MinuteMS = 60_000

// The two counters as they stand: the end of a primary key, and a few rows.
const (
	SQLLastOrder = `SELECT coalesce(max(rowid), 0) FROM orders`
	sqlDoneCount = `SELECT coalesce(sum(n), 0) FROM ` + outbox.TicketCounts + ` WHERE status = 'done'`
)

// Another process may have taken this minute's reading. Trimming counts by id, where a sequence would leave a gap at each rollback.
const (
	sqlNoteMinute = `INSERT INTO activity (id, minute, orders, effects)
	SELECT (SELECT coalesce(max(id), 0) + 1 FROM activity), $1, (` + SQLLastOrder + `), (` + sqlDoneCount + `)
	WHERE $1 IS DISTINCT FROM (SELECT minute FROM activity ORDER BY id DESC LIMIT 1)`
	sqlTrimActivity = `DELETE FROM activity WHERE id <= (SELECT max(id) FROM activity) - 1440`
)

// noteMinute takes a reading of the counters before the first order or effect of each minute.
func (tx *Tx) noteMinute() error {
	minute := tx.Now() / MinuteMS
	if tx.db.minute.Load() == minute {
		return nil
	}
	tx.sql.OnCommit(func() { tx.db.minute.Store(minute) })
	if err := tx.sql.Do(sqlNoteMinute, minute); err != nil {
		return err
	}
	return tx.sql.Do(sqlTrimActivity)
}

// Readings follow each other by id, so a clock that is set counts nothing twice.
const sqlActivity = `SELECT a.minute, coalesce(next.orders, (` + SQLLastOrder + `)) - a.orders, coalesce(next.effects, (` + sqlDoneCount + `)) - a.effects
	FROM activity AS a LEFT JOIN activity AS next ON next.id = (SELECT min(id) FROM activity WHERE id > a.id)
	WHERE a.minute * $3 >= $1 AND a.minute * $3 < $2`

// Activity counts orders and effects between two times (Unix milliseconds, within the last day), in equal spans. Each
// minute counts in the span in which it begins.
func (tx *Tx) Activity(from, to int64, buckets int) ([]Bucket, error) {
	if buckets < 1 || to <= from {
		return []Bucket{}, nil
	}
	all := make([]Bucket, buckets)
	for i := range all {
		all[i].From = from + (to-from)*int64(i)/int64(buckets)
	}
	return all, tx.sql.Each(sqlActivity, []any{from, to, MinuteMS}, func(scan func(...any) error) error {
		var minute, orders, effects int64
		if err := scan(&minute, &orders, &effects); err != nil {
			return err
		}
		b := &all[(minute*MinuteMS-from)*int64(buckets)/(to-from)]
		b.Orders += max(0, orders) // a counter falls when another client deletes rows
		b.Effects += max(0, effects)
		return nil
	})
}
