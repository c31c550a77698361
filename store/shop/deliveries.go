package shop

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
)

// The states of a delivery.
const (
	DeliveryWaiting = "waiting" // to be mapped and decided
	DeliveryDecided = "decided" // its order was decided by it, or it has added tickets
	DeliveryKnown   = "known"   // its order or its tickets are known from an earlier one
	DeliverySkipped = "skipped" // it tells of no paid order
	DeliveryHeld    = "held"    // its order waits for a person
	DeliveryGone    = "gone"    // the shop cancelled the order
	DeliveryNews    = "news"    // it tells of a refund
	DeliverySplit   = "split"   // a batch, whose parts are deliveries of their own
	DeliveryAside   = "aside"   // it can't be used, and a person has to look
	DeliveryClosed  = "closed"  // a person has seen to it, and nothing follows from it
)

// DeliveryStates are all of them.
func DeliveryStates() []string {
	return []string{DeliveryWaiting, DeliveryDecided, DeliveryKnown, DeliverySkipped, DeliveryHeld, DeliveryGone, DeliveryNews, DeliverySplit, DeliveryAside, DeliveryClosed}
}

// How a delivery came.
const (
	ByWebhook = "webhook"
	ByPull    = "pull"
)

// Delivery is one request of a shop's system, or one order of its list, as it came.
type Delivery struct {
	ID         int64  `json:"id"`
	Source     string `json:"source"`
	CameBy     string `json:"came_by"` // ByWebhook or ByPull
	ReceivedAt int64  `json:"received_at"`
	Headers    JSON   `json:"headers,omitempty"` // an object of those that the mapping reads, names in lower case; nil in lists
	Body       Text   `json:"body,omitempty"`    // nil in lists, and once it was dropped
	Asked      Text   `json:"asked,omitempty"`   // the answer of the look-up before the mapping, or nil
	Dropped    bool   `json:"dropped"`           // its body is not kept any more
	Digest     []byte `json:"-"`                 // SHA-256 of headers and body: the same delivery again has the same
	Batch      int64  `json:"batch"`             // the delivery that this one is a part of, or 0
	State      string `json:"state"`
	Reason     string `json:"reason"`
	OrderID    string `json:"order_id"`
	Number     string `json:"number,omitempty"` // the shop's number of that order, in the list of Deliveries
	PaymentID  string `json:"-"`                // of news and cancellations: the payment that the vendor refunds, or ""
	News       string `json:"news"`             // JSON: the vendor's news of a refund, or ""
	Buyer      string `json:"-"`                // the buyer's name that it gives, for SettleDelivery; it is not read back
	Tries      int    `json:"tries"`
	DueAt      int64  `json:"due_at"`
	SettledAt  *int64 `json:"settled_at"`
	Copies     int64  `json:"copies"` // how often the same came again
	Seq        int64  `json:"seq"`

	// TicketKeys are the keys of all tickets that its mapping has given, new or not. Only a source with tickets has any.
	TicketKeys []string `json:"-"`
}

// storedNews is the column news. A source with tickets has no news of refunds, and keeps TicketKeys there as a JSON array.
func (d Delivery) storedNews() string {
	if len(d.TicketKeys) == 0 {
		return d.News
	}
	keys, _ := json.Marshal(d.TicketKeys) // strings always can be
	return string(keys)
}

// readTicketKeys reverses storedNews.
func (d *Delivery) readTicketKeys() {
	wasMapped := d.State == DeliveryDecided || d.State == DeliveryKnown
	switch {
	case strings.HasPrefix(d.News, "["):
		_ = json.Unmarshal([]byte(d.News), &d.TicketKeys) // a damaged list links nothing
		d.News = ""
	case wasMapped && d.OrderID == "" && d.Reason != "": // up to schema 100, the first five keys were stored only as the reason
		d.TicketKeys = strings.Split(d.Reason, ", ")
	}
}

const deliveryColumns = `id, source, came_by, received_at, coalesce(headers, '{}'), body, answer, has_body = 0, digest, coalesce(batch, 0), state, reason, order_id, payment_id, news, tries, due_at, settled_at, copies, seq`

// ScanDelivery reads a row of ListedColumns, or a whole delivery.
func ScanDelivery(scan func(...any) error, d *Delivery) error {
	err := scan(&d.ID, &d.Source, &d.CameBy, &d.ReceivedAt, (*[]byte)(&d.Headers), (*[]byte)(&d.Body), (*[]byte)(&d.Asked),
		&d.Dropped, &d.Digest, &d.Batch, &d.State, &d.Reason,
		&d.OrderID, &d.PaymentID, &d.News, &d.Tries, &d.DueAt, &d.SettledAt, &d.Copies, &d.Seq)
	d.readTicketKeys()
	return err
}

// WholeDeliveries joins deliveries with their bodies and look-ups.
const WholeDeliveries = ` FROM deliveries LEFT JOIN delivery_bodies AS b ON b.delivery_id = id LEFT JOIN delivery_answers AS a ON a.delivery_id = id `

const (
	sqlKeepDelivery = `INSERT INTO deliveries (source, came_by, received_at, digest, batch, seq, state, reason, settled_at, news)
	VALUES ($1, $2, $3, $4, NULLIF($5, 0), $6, $7, $8, $9, $10) ON CONFLICT (source, digest) DO NOTHING`
	sqlKeepBody  = `INSERT INTO delivery_bodies (delivery_id, headers, body) VALUES (last_insert_rowid(), $1, $2)`
	sqlCountCopy = `UPDATE deliveries SET copies = copies + 1 WHERE source = $1 AND digest = $2`
)

// KeepDelivery keeps a delivery, to be decided soon, and reports whether it is new. One that came before is counted,
// unless it was found in the shop's list, which shows each order many times.
func (tx *Tx) KeepDelivery(d Delivery) (fresh bool, err error) {
	d.State, d.Reason, d.SettledAt = DeliveryWaiting, "", nil
	return tx.insertDelivery(d)
}

// The triggers count only the deliveries whose state changes.
const sqlCountSettled = `INSERT INTO delivery_counts (source, state, n) VALUES ($1, $2, 1)
	ON CONFLICT (source, state) DO UPDATE SET n = delivery_counts.n + 1`

// KeepSettledDelivery is KeepDelivery for a delivery that never waits: it is kept with d's State and Reason.
func (tx *Tx) KeepSettledDelivery(d Delivery) (fresh bool, err error) {
	d.SettledAt = new(tx.Now())
	fresh, err = tx.insertDelivery(d)
	if err != nil {
		return false, err
	}
	if !fresh {
		return false, nil
	}
	return true, tx.sql.Do(sqlCountSettled, d.Source, d.State)
}

func (tx *Tx) insertDelivery(d Delivery) (fresh bool, err error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	n, err := tx.sql.Exec(sqlKeepDelivery, d.Source, d.CameBy, tx.Now(), d.Digest, d.Batch, seq,
		d.State, d.Reason, d.SettledAt, d.storedNews())
	if err != nil {
		return false, err
	}
	if n == 0 {
		if d.CameBy == ByWebhook {
			_, err = tx.sql.Exec(sqlCountCopy, d.Source, d.Digest)
		}
		return false, err
	}
	if d.CameBy == ByWebhook && d.Batch == 0 { // only then does this commit answer a sender
		tx.sql.Delivered()
	}
	_, err = tx.sql.Exec(sqlKeepBody, string(d.Headers), []byte(d.Body))
	return true, err
}

// DeliveryID returns the id of the source's delivery with this digest, or 0. An optimistic transaction must not ask for one that it has added.
func (tx *Tx) DeliveryID(source string, digest []byte) (id int64, err error) {
	_, err = tx.sql.Find(sqlDeliveryID, []any{source, digest}, &id)
	return id, err
}

const sqlHasDelivery = `SELECT 1 FROM deliveries WHERE source = $1 AND digest = $2`

// HasDelivery reports whether KeepDelivery would find a delivery with this digest.
func (tx *Tx) HasDelivery(source string, digest []byte) (bool, error) {
	return tx.sql.Find(sqlHasDelivery, []any{source, digest}, new(int))
}

// By deliveries_of, in the order in which they came.
const sqlWaitingDeliveries = `SELECT ` + deliveryColumns + WholeDeliveries + `WHERE source = $1 AND state = 'waiting' AND id > $2 ORDER BY id LIMIT $3`

// WaitingDeliveries lists the deliveries of a source that wait to be decided, oldest first, after the given id.
// Large ones end the list before its limit.
func (tx *Tx) WaitingDeliveries(source string, after int64, limit int) ([]Delivery, error) {
	return collectPage(tx, sqlWaitingDeliveries, []any{source, after, limit}, ScanDelivery)
}

const (
	// After a failover the id of a delivery that was lost may be another's, so the digest counts too.
	stillWaiting      = ` WHERE id = $1 AND state = 'waiting' AND (digest = $2 OR coalesce(length($2), 0) = 0)`
	sqlSettleDelivery = `UPDATE deliveries SET state = $3, reason = $4, order_id = $5, news = $6, settled_at = $7, seq = $8, payment_id = $9` + stillWaiting
	sqlKeepAnswer     = `INSERT INTO delivery_answers (delivery_id, answer) VALUES ($1, $2) ON CONFLICT (delivery_id) DO NOTHING`
)

// SettleDelivery ends the waiting of a delivery with d's State, Reason, OrderID, PaymentID, News, Asked and Buyer. It reports false, and
// the caller writes nothing else, when another server did so before.
func (tx *Tx) SettleDelivery(d Delivery) (bool, error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	n, err := tx.sql.Exec(sqlSettleDelivery, d.ID, d.Digest, d.State, d.Reason, d.OrderID, d.storedNews(), tx.Now(), seq, d.PaymentID)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	if d.Asked != nil {
		if err := tx.sql.Do(sqlKeepAnswer, d.ID, []byte(d.Asked)); err != nil {
			return true, err
		}
	}
	if d.Buyer == "" {
		return true, nil
	}
	return true, tx.keepBuyer(d)
}

const sqlPostponeDelivery = `UPDATE deliveries SET tries = tries + 1, due_at = $3, reason = $4, order_id = $5` + stillWaiting

// KeepWaiting lets a delivery wait until d's DueAt, with its Reason and OrderID, which is "" if it could not be mapped.
func (tx *Tx) KeepWaiting(d Delivery) error {
	return tx.sql.Do(sqlPostponeDelivery, d.ID, d.Digest, d.DueAt, d.Reason, d.OrderID)
}

const (
	sqlRetryDelivery = `UPDATE deliveries SET state = 'waiting', settled_at = NULL, reason = '', tries = 0, due_at = 0, seq = $2
	WHERE id = $1 AND (state = 'aside' OR state = 'closed' OR state = 'skipped' OR state = 'waiting') AND has_body = 1`
	// SQLForgetAnswer deletes the answer to a delivery's look-up.
	SQLForgetAnswer = `DELETE FROM delivery_answers WHERE delivery_id = $1`
)

// RetryDelivery has a delivery mapped again that was set aside, closed or skipped, or at once one that waits. It reports
// false for any other.
func (tx *Tx) RetryDelivery(id int64) (bool, error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	n, err := tx.sql.Exec(sqlRetryDelivery, id, seq)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	return true, outbox.Overwriting(tx.outboxTx, func() error {
		_, err := tx.sql.Exec(SQLForgetAnswer, id)
		return err
	})
}

const sqlCloseDelivery = `UPDATE deliveries SET state = 'closed', settled_at = $2, seq = $3 WHERE id = $1 AND state = 'aside'`

// CloseDelivery notes that a person has seen to a delivery that was set aside. Its body is dropped like others, counted
// from now. It reports false for a delivery in any other state.
func (tx *Tx) CloseDelivery(id int64) (bool, error) {
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	n, err := tx.sql.Exec(sqlCloseDelivery, id, tx.Now(), seq)
	return n > 0, err
}

// By deliveries_order.
const sqlSettleHeld = `UPDATE deliveries SET state = $2, reason = $3, seq = $4 WHERE order_id = $1 AND order_id <> '' AND state = 'held'`

// SettleHeld gives the deliveries of a held order their final state. The time until their bodies are dropped does not
// begin anew.
func (tx *Tx) SettleHeld(orderID, state, reason string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlSettleHeld, orderID, state, reason, seq)
}

const sqlDelivery = `SELECT ` + deliveryColumns + WholeDeliveries + `WHERE id = $1`

// Delivery returns one delivery, or ErrNotFound.
func (tx *Tx) Delivery(id int64) (Delivery, error) {
	d, found, err := db.First(tx.sql, sqlDelivery, []any{id}, ScanDelivery)
	if err != nil {
		return d, err
	}
	if !found {
		return d, outbox.ErrNotFound
	}
	return d, nil
}

// By its primary key.
const sqlDeliveryRow = `SELECT ` + ListedColumns + ` FROM deliveries WHERE id = $1`

// DeliveryRow returns one delivery without headers, body and look-up, as a list has it; false if there is none.
func (tx *Tx) DeliveryRow(id int64) (Delivery, bool, error) {
	return db.First(tx.sql, sqlDeliveryRow, []any{id}, ScanDelivery)
}

// ListedColumns are those of a list: bodies may have a megabyte each.
const ListedColumns = `id, source, came_by, received_at, NULL, NULL, NULL, has_body = 0, '', coalesce(batch, 0), state, reason, order_id, payment_id, news, tries, due_at, settled_at, copies, seq`

// The lists of deliveries, newest first: of all, of a source in a state, and of those that were set aside.
const (
	sqlDeliveriesPage = `SELECT ` + ListedColumns + ` FROM deliveries WHERE id < $1 ORDER BY id DESC LIMIT $2`
	sqlDeliveriesOf   = `SELECT ` + ListedColumns + ` FROM deliveries WHERE source = $3 AND id < $1
	AND /*SQLite*/ state = $4 ORDER BY /*PostgreSQL state BETWEEN $4 AND $4 ORDER BY state DESC,*/ id DESC LIMIT $2` // only deliveries_of has this order
	sqlDeliveriesAside = `SELECT ` + ListedColumns + ` FROM deliveries WHERE state = 'aside' AND id < $1 ORDER BY id DESC LIMIT $2`
)

// Deliveries lists deliveries without their bodies, newest first, below the given id; 0 means all. An empty source or
// state stands for any.
func (tx *Tx) Deliveries(source, state string, before int64, limit int) ([]Delivery, error) {
	if before == 0 {
		before = math.MaxInt64
	}
	all, err := tx.newestDeliveries(source, state, before, limit)
	if err != nil {
		return all, err
	}
	return all, nameEach(tx, all, func(d Delivery) string { return d.OrderID }, func(d *Delivery, n OrderName) { d.Number = n.Number })
}

// senders is the table of the sources that have deliveries, each found by one seek. Its last row is NULL.
const senders = `senders (name) AS (SELECT min(source) FROM deliveries
	UNION ALL SELECT (SELECT min(source) FROM deliveries WHERE source > name) FROM senders WHERE name IS NOT NULL)`

const sqlSenders = `WITH RECURSIVE ` + senders + ` SELECT name FROM senders WHERE name IS NOT NULL`

// newestDeliveries merges a page of each source and state that fits. Reading by id would pass all deliveries to find the
// few of a rare source or state.
func (tx *Tx) newestDeliveries(source, state string, before int64, limit int) (all []Delivery, err error) {
	sources, states := []string{source}, []string{state}
	switch {
	case source == "" && state == "":
		return db.Collect(tx.sql, sqlDeliveriesPage, []any{before, limit}, ScanDelivery)
	case source == "" && state == DeliveryAside:
		return db.Collect(tx.sql, sqlDeliveriesAside, []any{before, limit}, ScanDelivery)
	case source == "":
		sources, err = db.Collect(tx.sql, sqlSenders, nil, db.ScanText)
		if err != nil {
			return nil, err
		}
	case state == "":
		states = DeliveryStates()
	}
	var asked [][]any
	for _, source := range sources {
		for _, state := range states {
			asked = append(asked, []any{before, limit, source, state})
		}
	}
	pages, err := db.Map(tx.sql, asked, func(args []any) ([]Delivery, error) {
		return db.Collect(tx.sql, sqlDeliveriesOf, args, ScanDelivery)
	})
	if err != nil {
		return nil, err
	}
	all = append([]Delivery{}, slices.Concat(pages...)...) // an empty list is not null in JSON
	slices.SortFunc(all, func(a, b Delivery) int { return cmp.Compare(b.ID, a.ID) })
	if limit >= 0 && len(all) > limit {
		all = all[:limit]
	}
	return all, nil
}

const sqlOrderDeliveries = `SELECT ` + ListedColumns + ` FROM deliveries WHERE order_id = $1 AND order_id <> '' ORDER BY id`

// OrderDeliveries lists the deliveries that told of an order, oldest first, without their bodies.
func (tx *Tx) OrderDeliveries(orderID string) ([]Delivery, error) {
	return db.Collect(tx.sql, sqlOrderDeliveries, []any{orderID}, ScanDelivery)
}

const sqlUnreadAfter = `SELECT id FROM deliveries /*SQLite*/ INDEXED BY deliveries_unread /*PostgreSQL*/ WHERE source = $1 AND id > $2 AND state = 'waiting' AND tries > 0 AND order_id = '' LIMIT 1`

// UnreadAfter returns a later delivery of the source that was tried and could not be mapped yet, or 0.
func (tx *Tx) UnreadAfter(source string, id int64) (later int64, err error) {
	_, err = tx.sql.Find(sqlUnreadAfter, []any{source, id}, &later)
	return later, err
}

// DeliveryCount is how many deliveries of a source are in a state.
type DeliveryCount struct {
	Source string `json:"source"`
	State  string `json:"state"`
	N      int64  `json:"n"`
	Last   int64  `json:"last"` // the id of the newest
}

// Triggers keep the counts of settled deliveries. The rest is read in deliveries_of: each source's waiting
// deliveries, and the newest of each state. PostgreSQL is asked for an order that no other index has.
const sqlDeliveryCounts = `WITH RECURSIVE ` + senders + `,
	counts AS MATERIALIZED (SELECT source, state, n FROM delivery_counts WHERE source > ''
		UNION ALL SELECT name, 'waiting', (SELECT count(*) FROM deliveries WHERE source = name AND state = 'waiting') FROM senders)
	SELECT source, state, n, coalesce((SELECT id FROM deliveries AS d WHERE d.source = c.source
		AND /*SQLite*/ d.state = c.state ORDER BY /*PostgreSQL d.state BETWEEN c.state AND c.state ORDER BY d.state DESC,*/ id DESC LIMIT 1), 0)
	FROM counts AS c WHERE n > 0 ORDER BY source, state`

// DeliveryCounts counts the deliveries of each source by their state.
func (tx *Tx) DeliveryCounts() ([]DeliveryCount, error) {
	return db.Collect(tx.sql, sqlDeliveryCounts, nil, func(scan func(...any) error, c *DeliveryCount) error {
		return scan(&c.Source, &c.State, &c.N, &c.Last)
	})
}

// By deliveries_aside, which holds nothing of an ordinary day.
const sqlAsideCount = `SELECT count(*) FROM deliveries WHERE state = 'aside'`

// AsideCount is how many deliveries were set aside.
func (tx *Tx) AsideCount() (n int64, err error) {
	_, err = tx.sql.Find(sqlAsideCount, nil, &n)
	return n, err
}

// By deliveries_of, for each source that has deliveries.
const sqlWaitingSources = `WITH RECURSIVE ` + senders + `
	SELECT name, 'waiting', count(*), max(id) FROM senders CROSS JOIN deliveries WHERE source = name AND state = 'waiting' GROUP BY name`

// WaitingSources counts the deliveries that wait, by source.
func (tx *Tx) WaitingSources() ([]DeliveryCount, error) {
	return db.Collect(tx.sql, sqlWaitingSources, nil, func(scan func(...any) error, c *DeliveryCount) error {
		return scan(&c.Source, &c.State, &c.N, &c.Last)
	})
}
