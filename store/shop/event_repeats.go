package shop

import "comanda/store/db"

// Copies is how often an event came again after it was accepted, as far as that was noted.
type Copies struct {
	EventID string
	Copies  int64
	FirstAt int64 // Unix milliseconds
	LastAt  int64
	Seq     int64 // the sequence number at which the last of them were noted
}

const sqlNoteCopies = `INSERT INTO event_copies (event_id, copies, first_at, last_at, seq) VALUES ($1, $2, $3, $4, $5)
	ON CONFLICT (event_id) DO UPDATE SET copies = event_copies.copies + excluded.copies, last_at = excluded.last_at, seq = excluded.seq`

// NoteCopies adds copies that came of an accepted event. Seq is given by the file.
func (tx *Tx) NoteCopies(c Copies) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlNoteCopies, c.EventID, c.Copies, c.FirstAt, c.LastAt, seq)
	return err
}

const sqlOrderCopies = `SELECT event_id, copies, first_at, last_at, seq FROM event_copies
	WHERE event_id IN (SELECT event_id FROM events WHERE ` + EventOfOrder + `)`

// CopiesOf lists how often each event of an order came again.
func CopiesOf(tx *Tx, orderID string) ([]Copies, error) {
	return db.Collect(tx.sql, sqlOrderCopies, []any{orderID}, func(scan func(...any) error, c *Copies) error {
		return scan(&c.EventID, &c.Copies, &c.FirstAt, &c.LastAt, &c.Seq)
	})
}

// SQLOrderRefused lists the refused bodies that name one of an order's events, among at most 1,000 rows.
const SQLOrderRefused = `SELECT ` + refusedColumns + ` FROM refused_bodies
	WHERE event_id IN (SELECT event_id FROM events WHERE ` + EventOfOrder + `) ORDER BY id`
