package outbox

import "comanda/store/db"

// A target may keep its first answer to a key, a refusal or a 500 too (https://docs.stripe.com/api/idempotent_requests).
// Such a ticket can only go on under a new key. That is safe if no request under the old key is still running (Spent),
// and none has had an effect, which a look-up or a person must say.

// UnderKey selects the attempts of ticket $1 under its present key.
const UnderKey = `ticket_id = $1 AND seq > coalesce((SELECT max(seq) FROM retired_keys WHERE ticket_id = $1), -1)`

// The last word on a key: its newest send that the target may have read, or a later finding that it has failed. A
// function keeps the ticket's own key.
const sqlSpent = `SELECT final = 1 OR outcome IS NOT DISTINCT FROM 'rejected' AND address <> '` + InCode + `' FROM attempts WHERE ` + UnderKey + ` AND NOT ` + IsPresumed + `
	AND (final = 1 OR kind = 'send' AND coalesce(outcome, '') NOT IN ('not sent', 'not yet', 'denied', 'no place')) ORDER BY id DESC LIMIT 1`

// Spent reports whether the target has answered a ticket's present key for good.
func (tx *Tx) Spent(ticket int64) (spent bool, err error) {
	_, err = tx.sql.Find(sqlSpent, []any{ticket}, &spent)
	return spent, err
}

const (
	sqlRetireKey = `INSERT INTO retired_keys (ticket_id, wire_key, wire_body, retired_at, seq)
	SELECT id, wire_key, wire_body, $2, $3 FROM outbox WHERE id = $1 AND wire_key IS NOT NULL`
	sqlUnfreeze = `UPDATE outbox SET wire_key = NULL, wire_body = NULL, wire_head = NULL WHERE id = $1`
)

// RetireKey puts a ticket's letter aside, so that its next send freezes another.
func RetireKey(tx *Tx, ticket int64) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlRetireKey, ticket, tx.now, seq); err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlUnfreeze, ticket)
	return err
}

// RetiredKey is a key under which a ticket's attempts before Seq went out.
type RetiredKey struct {
	TicketID  int64  `json:"ticket_id"`
	WireKey   string `json:"wire_key"`
	RetiredAt int64  `json:"retired_at"`
	Seq       int64  `json:"seq"`
}

const sqlRetiredKeys = `SELECT ticket_id, wire_key, retired_at, seq FROM retired_keys WHERE ticket_id = $1 ORDER BY seq`

// RetiredKeys lists a ticket's earlier keys, oldest first.
func (tx *Tx) RetiredKeys(ticket int64) ([]RetiredKey, error) {
	return db.Collect(tx.sql, sqlRetiredKeys, []any{ticket}, func(scan func(...any) error, k *RetiredKey) error {
		return scan(&k.TicketID, &k.WireKey, &k.RetiredAt, &k.Seq)
	})
}

const sqlRetiredReceipt = `SELECT 1 FROM attempts WHERE ticket_id = $1 AND +receipt = $2 AND seq < (SELECT max(seq) FROM retired_keys WHERE ticket_id = $1)`

// OfRetiredKey reports whether a receipt was given for an earlier key of a ticket.
func (tx *Tx) OfRetiredKey(ticket int64, receipt string) (bool, error) {
	if receipt == "" {
		return false, nil
	}
	return tx.sql.Find(sqlRetiredReceipt, []any{ticket, receipt}, new(int64))
}
