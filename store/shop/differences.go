package shop

import (
	"math"

	"comanda/store/db"
)

// IsDiffering selects the unsettled events that contradict their order's decision, by events_differing.
const IsDiffering = `differs <> '[]' AND settled_seq IS NULL`

const (
	sqlDifferingPage = `SELECT ` + EventColumns + ` FROM events WHERE ` + IsDiffering + ` AND seq < $1 ORDER BY seq DESC LIMIT $2`
	// SQLDifferingCount is the query of Tx.DifferingCount.
	SQLDifferingCount = `SELECT count(*) FROM events WHERE ` + IsDiffering
)

// DifferingEvents lists the unsettled events that contradict the standing decision of their order, newest first, those
// with a seq below the given one; 0 means all. Their bodies, of up to a megabyte each, are left out.
func (tx *Tx) DifferingEvents(before int64, limit int) ([]Event, error) {
	if before == 0 {
		before = math.MaxInt64
	}
	return db.Collect(tx.sql, sqlDifferingPage, []any{before, limit}, func(scan func(...any) error, e *Event) error {
		err := ScanEvent(scan, e)
		e.Body = nil
		return err
	})
}

// DifferingCount is how many there are.
func (tx *Tx) DifferingCount() (n int64, err error) {
	_, err = tx.sql.Find(SQLDifferingCount, nil, &n)
	return n, err
}

const (
	sqlSettleDifference = `UPDATE events SET settled_seq = $2 WHERE event_id = $1 AND ` + IsDiffering + ` RETURNING order_id`
	sqlReopenDifference = `UPDATE events SET settled_seq = NULL WHERE event_id = $1 AND settled_seq IS NOT NULL RETURNING order_id`
	// By events_order_id.
	sqlSettleDifferences = `UPDATE events SET settled_seq = $2 WHERE order_id = $1 AND ` + OtherEvent + ` AND ` + IsDiffering
)

// SettleDifference notes that a person has seen to a differing event; the decision stands. False means that it was not open.
func (tx *Tx) SettleDifference(eventID, who, reason string) (bool, error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	var order string
	found, err := tx.sql.Find(sqlSettleDifference, []any{eventID, seq}, &order)
	if err != nil {
		return false, err
	}
	if !found {
		return false, nil
	}
	return true, tx.Log(who, "order difference settled", order, reason)
}

// ReopenDifference undoes SettleDifference.
func (tx *Tx) ReopenDifference(eventID, who string) (bool, error) {
	var order string
	found, err := tx.sql.Find(sqlReopenDifference, []any{eventID}, &order)
	if err != nil {
		return false, err
	}
	if !found {
		return false, nil
	}
	return true, tx.Log(who, "order reopened", order, "")
}

// settleDifferences settles an order's differing events, because the event at seq agrees with the decision again.
func (tx *Tx) settleDifferences(orderID string, seq int64) error {
	return tx.sql.Do(sqlSettleDifferences, orderID, seq)
}
