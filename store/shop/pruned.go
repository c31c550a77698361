package shop

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// Pruned holds the remains of an order's pruned rows.
type Pruned struct {
	ReceiptSHA256 string         `json:"receipt_sha256"` // hex, of the proof receipt before the first pruning
	At            int64          `json:"at"`
	Seq           int64          `json:"seq"`
	Tickets       []PrunedTicket `json:"tickets"`
}

// PrunedTicket stands for the attempts of a ticket that was sent to a target.
type PrunedTicket struct {
	ID      int64  `json:"id"`
	Key     string `json:"idempotency_key"`
	WireKey string `json:"wire_key"`
	Receipt string `json:"receipt"` // the target's own id of the effect, or ""
	Refund  string `json:"refund"`  // the payload of a refund, or ""

	orderID string
}

const (
	prunedTicket     = `SELECT ticket_id, effect_key, wire_key, receipt, coalesce(refund, ''), order_id FROM pruned_tickets `
	sqlPrunedOrder   = `SELECT lower(hex(receipt_sha256)), pruned_at, seq FROM pruned_orders WHERE order_id = $1`
	sqlPrunedTickets = prunedTicket + `WHERE order_id = $1 ORDER BY effect_key`
)

func scanPrunedTicket(scan func(...any) error, t *PrunedTicket) error {
	return scan(&t.ID, &t.Key, &t.WireKey, &t.Receipt, &t.Refund, &t.orderID)
}

// PrunedOf returns nil for an order that is whole.
func PrunedOf(tx *Tx, orderID string) (*Pruned, error) {
	var p Pruned
	found, err := tx.sql.Find(sqlPrunedOrder, []any{orderID}, &p.ReceiptSHA256, &p.At, &p.Seq)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, nil
	}
	p.Tickets, err = db.Collect(tx.sql, sqlPrunedTickets, []any{orderID}, scanPrunedTicket)
	return &p, err
}

const (
	// By pruned_refund_key and pruned_refund_receipt.
	sqlPrunedByNews   = prunedTicket + `WHERE refund IS NOT NULL AND wire_key = $1 UNION ` + prunedTicket + `WHERE refund IS NOT NULL AND receipt = nullif($2, '')`
	sqlPrunedByTicket = prunedTicket + `WHERE refund IS NOT NULL AND (order_id, effect_key) = (SELECT aggregate_id, idempotency_key FROM outbox WHERE id = $1)`
)

// Another client may have put a ticket under the key meanwhile. It then takes the place of the pruned one.
var sqlRevive = []string{
	outbox.SQLRevive,
	`UPDATE outbox SET wire_key = $5 WHERE idempotency_key = $2 AND wire_key IS NULL`,
	`INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, receipt, detail, seq, ended_seq)
	SELECT id, 'none', $7, $7, CASE WHEN status IN ('dead', 'discarded') THEN 'rejected' ELSE '` + outbox.Confirmed + `' END, $6, 'as its pruned attempts had said', $8, $8
	FROM outbox WHERE idempotency_key = $2`,
	`DELETE FROM pruned_tickets WHERE order_id = $1 AND effect_key = $2`,
}

// revive gives the pruned refunds that a query finds their ticket and their receipt back, so that late news is applied
// to them as to any other.
func (tx *Tx) revive(query string, args ...any) error {
	all, err := db.Collect(tx.sql, query, args, scanPrunedTicket)
	if err != nil {
		return err
	}
	for _, t := range all {
		seq, err := tx.sql.Seq()
		if err != nil {
			return err
		}
		if err := tx.sql.ExecAll(sqlRevive, t.orderID, t.Key, t.ID, t.Refund, t.WireKey, t.Receipt, tx.Now(), seq); err != nil {
			return err
		}
	}
	return nil
}

// SQLPruneTicket deletes ticket $1.
var SQLPruneTicket = []string{
	`DELETE FROM limited_refunds WHERE ticket_id = $1`,
	`DELETE FROM record_reads WHERE ticket_id = $1`,
	sqlEndGarbled,
	`DELETE FROM outbox WHERE id = $1`,
}
