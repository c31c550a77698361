package shop

import (
	"fmt"

	"comanda/schema/health"
	"comanda/store/db"
)

// Refused is a body that was not accepted, kept for a person to read.
type Refused struct {
	Problem string // the name of the problem, "invalid-order"
	Detail  string
	EventID string // "" when it could not be read
	OrderID string // likewise
	Source  string // of a connected shop's delivery, or ""
	Digest  []byte // of the whole body; with Source, the delivery's
	Body    []byte
	Size    int // of the whole body, if Body is only its beginning
}

// The limits for refused bodies: the newest RefusedKept, RefusedBytes of each.
const (
	RefusedKept  = 1000
	RefusedBytes = 4096
)

const sqlInsertRefused = `INSERT INTO refused_bodies (received_at, problem, detail, event_id, body, body_bytes, seq, order_id, source, digest)
	VALUES ($1, $2, $3, NULLIF($4, ''), $5, $6, $7, NULLIF($8, ''), NULLIF($9, ''), $10)`

// A sender that repeats one body for hours must not push the others out.
const sqlDropRefusedCopy = `DELETE FROM refused_bodies WHERE problem = $1 AND digest = $2 AND length(digest) > 0
	AND order_id IS NOT DISTINCT FROM NULLIF($3, '') AND source IS NOT DISTINCT FROM NULLIF($4, '')`

// sqlOrderDelivered holds for a refusal r of an order that its source has delivered since for the first time, by a webhook or
// in its list. For an order that was known, the refused message may have been a cancellation. A body that is too large may
// say more than the one that has arrived. By deliveries_order.
const sqlOrderDelivered = `(r.problem <> 'too-large' AND coalesce((SELECT min(d.received_at) FROM deliveries AS d
	WHERE d.order_id = r.order_id AND d.order_id <> '' AND d.state IN ('decided', 'known', 'held', 'gone')) > r.received_at, FALSE))`

const sqlCopyIsSettled = `SELECT 1 FROM refused_bodies AS r WHERE source = $1 AND digest = $2 AND ` + sqlOrderDelivered + ` LIMIT 1`

const sqlTrimRefused = `DELETE FROM refused_bodies WHERE id <= (SELECT id FROM refused_bodies ORDER BY id DESC LIMIT 1 OFFSET $1)`

// KeepRefused keeps a refused body, cut to 4 KiB, in place of an earlier copy, and forgets the oldest beyond 1,000. It
// ignores a vendor's retry of a webhook whose order has arrived meanwhile.
func (tx *Tx) KeepRefused(r Refused) error {
	isSettled, err := tx.sql.Find(sqlCopyIsSettled, []any{r.Source, r.Digest}, new(int))
	if err != nil || isSettled {
		return err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	kept := r.Body[:min(len(r.Body), RefusedBytes)]
	if kept == nil {
		kept = []byte{}
	}
	if _, err := tx.sql.Exec(sqlDropRefusedCopy, r.Problem, r.Digest, r.OrderID, r.Source); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlInsertRefused, tx.Now(), r.Problem, r.Detail, r.EventID, kept, max(r.Size, len(r.Body)), seq, r.OrderID, r.Source, r.Digest); err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlTrimRefused, RefusedKept)
	return err
}

// RefusedBody is a body that was refused, as it was kept.
type RefusedBody struct {
	ID         int64  `json:"id"`
	ReceivedAt int64  `json:"received_at"` // Unix milliseconds
	Problem    string `json:"problem"`
	Detail     string `json:"detail"`
	EventID    string `json:"event_id"` // "" when it could not be read
	OrderID    string `json:"order_id"` // likewise
	Body       Text   `json:"body"`     // its first 4 KiB
	BodyBytes  int64  `json:"body_bytes"`
	Seq        int64  `json:"seq"`
}

// The order_id of a source's webhook may be the id of something else, such as a refund, so it is not shown.
const refusedColumns = `id, received_at, problem, detail, coalesce(event_id, ''), coalesce(CASE WHEN source IS NULL THEN order_id END, ''),
	body, body_bytes, seq`

// ScanRefused reads a refused body.
func ScanRefused(scan func(...any) error, r *RefusedBody) error {
	return scan(&r.ID, &r.ReceivedAt, &r.Problem, &r.Detail, &r.EventID, &r.OrderID, &r.Body, &r.BodyBytes, &r.Seq)
}

// SQLOpenRefusals selects the newest body of each refused order that has not arrived since. It asks when it is read, for
// 1,000 rows at most, so an accepted order pays nothing and may overtake the row of its own refusal.
//
// The event whose id was reused settles nothing. An unsigned body that names no order and no source is a stranger's.
const SQLOpenRefusals = `SELECT max(id) FROM refused_bodies AS r WHERE dismissed = 0 AND CASE
	WHEN r.source IS NOT NULL THEN NOT EXISTS (SELECT 1 FROM deliveries AS d WHERE d.source = r.source AND d.digest = r.digest)
		AND NOT ` + sqlOrderDelivered + `
	WHEN r.order_id IS NOT NULL THEN NOT EXISTS (SELECT 1 FROM (SELECT event_id FROM orders WHERE order_id = r.order_id
		UNION ALL SELECT event_id FROM events WHERE order_id = r.order_id AND ` + OtherEvent + `) AS e
		WHERE r.problem <> 'event-id-reused' OR e.event_id <> r.event_id)
	WHEN r.event_id IS NOT NULL THEN r.problem = 'event-id-reused' OR NOT EXISTS (SELECT 1 FROM events AS e WHERE e.event_id = r.event_id)
	ELSE r.problem <> 'unsigned' END
	GROUP BY coalesce(CASE WHEN r.source IS NULL THEN 'order ' || r.order_id END, 'event ' || r.event_id, 'body ' || id)`

const sqlRefusedPage = `SELECT ` + refusedColumns + ` FROM refused_bodies
	WHERE id IN (` + SQLOpenRefusals + `) AND ($1 = 0 OR id < $1) ORDER BY id DESC LIMIT $2`

// RefusedBodies lists the refused orders that need a person, newest first, below the given id; 0 means all.
func (tx *Tx) RefusedBodies(before int64, limit int) ([]RefusedBody, error) {
	return db.Collect(tx.sql, sqlRefusedPage, []any{before, limit}, ScanRefused)
}

// SQLRefusedCount is the query of Tx.RefusedCount.
const SQLRefusedCount = `SELECT count(*) FROM (` + SQLOpenRefusals + `) AS refusals`

// RefusedCount is how many refused orders need a person.
func (tx *Tx) RefusedCount() (n int64, err error) {
	_, err = tx.sql.Find(SQLRefusedCount, nil, &n)
	return n, err
}

// The seq of a delivery changes when it is settled, so it only breaks a tie of the times. By deliveries_of, for each state.
const sqlRefusedLast = `SELECT source, at FROM (SELECT source, max(received_at) AS at, max(seq) AS seq FROM refused_bodies
		WHERE source IS NOT NULL AND id IN (` + SQLOpenRefusals + `) GROUP BY source) AS refused
	WHERE NOT EXISTS (SELECT 1 FROM json_each($1, '$') AS states
		WHERE (SELECT received_at > refused.at OR (received_at = refused.at AND seq > refused.seq)
		FROM deliveries WHERE source = refused.source AND state = states.value AND came_by = 'webhook' ORDER BY id DESC LIMIT 1))`

// RefusedLast names the sources that have taken no new webhook since they refused one, each with the time of that refusal in
// Unix milliseconds. A refusal that a person has dismissed does not count.
func (tx *Tx) RefusedLast() (map[string]int64, error) {
	times := map[string]int64{}
	err := tx.sql.Each(sqlRefusedLast, []any{db.TextList(DeliveryStates())}, func(scan func(...any) error) error {
		var source string
		var at int64
		err := scan(&source, &at)
		times[source] = at
		return err
	})
	return times, err
}

const sqlRefusedTooLarge = `SELECT source, max(body_bytes) FROM refused_bodies
	WHERE problem = 'too-large' AND source IS NOT NULL AND id IN (` + SQLOpenRefusals + `) GROUP BY source ORDER BY source`

// BodiesTooLarge has a clause for each source with an open refusal of a body that was too large.
func BodiesTooLarge(tx *Tx) (health.List, error) {
	return db.Collect(tx.sql, sqlRefusedTooLarge, nil, func(scan func(...any) error, clause *health.Problem) error {
		var source string
		var size int64
		err := scan(&source, &size)
		*clause = health.New(health.BodyTooLarge, source, "KiB", (size+1023)>>10)
		return err
	})
}

const sqlDismissRefused = `UPDATE refused_bodies AS r SET dismissed = 1 FROM
	(SELECT CASE WHEN source IS NULL THEN order_id END AS order_id, event_id FROM refused_bodies WHERE id = $1) AS shown
	WHERE r.dismissed = 0 AND r.id <= $1
	AND (r.id = $1 OR r.source IS NULL AND r.order_id = shown.order_id OR coalesce(r.order_id, shown.order_id) IS NULL AND r.event_id = shown.event_id)`

// DismissRefused notes that a person has seen to a refused body and the earlier ones of its order. A later refusal counts anew.
// False means that it was not open.
func (tx *Tx) DismissRefused(id int64, who, reason string) (bool, error) {
	n, err := tx.sql.Exec(sqlDismissRefused, id)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	return true, tx.Log(who, "refusal dismissed", fmt.Sprintf("refused body %d", id), reason)
}
