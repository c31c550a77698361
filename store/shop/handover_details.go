package shop

import (
	"cmp"

	"comanda/store/outbox"
	"comanda/store/runs"
)

// Details is a shop's word on an order, for the rules that hand it on.
type Details struct {
	Source string
	At     int64  // the shop's time of the order's last change; 0 if it gives none
	Sale   string // JSON, as Sale.Sale without the event's id
	Buyer  string // a JSON object of name, e-mail, phone and addresses; "" if the message has none of them
}

// orderBuyer is OrderSQL.Private.
const orderBuyer = `CASE WHEN ` + IsHandover + ` OR ` + outbox.HasPrivatePayload + `
	THEN coalesce((SELECT buyer FROM handover_details WHERE order_id = outbox.aggregate_id), '') ELSE '' END`

// HasOrderRules reports whether a rule hands orders on. Without one no Details are needed.
func (tx *Tx) HasOrderRules() (bool, error) {
	rules, err := tx.orderRules()
	return len(rules) > 0, err
}

// WouldNoteDetails reports whether NoteDetails would keep d.
func (tx *Tx) WouldNoteDetails(orderID string, d Details) (bool, error) {
	_, isNew, err := tx.compareDetails(orderID, d)
	return isNew, err
}

// compareDetails finds out whether d is newer than the kept word, and differs. An order that is decided and has no
// handover is never handed on: it was refused, is older than the rules, or its customer is forgotten.
func (tx *Tx) compareDetails(orderID string, d Details) (h handover, isNew bool, err error) {
	h, found, err := tx.handover(orderID)
	if err != nil {
		return h, false, err
	}
	if !found {
		_, decided, err := tx.Order(orderID)
		return h, !decided, err
	}
	if d.At != 0 && d.At < h.asOf {
		return h, false, nil
	}
	otherSale := digestOf(d.Sale) != h.saleDigest
	otherBuyer := d.Buyer != "" && digestOf(d.Buyer) != h.buyerDigest
	// The original of a restored file may have handed on a change that this later word undoes.
	mayUndoChange := h.unsure() && d.At > h.asOf
	return h, otherSale || otherBuyer || mayUndoChange, nil
}

const (
	sqlDateDetails = `UPDATE handovers SET as_of = $2 WHERE order_id = $1 AND as_of < $2`
	sqlNoteDetails = `INSERT INTO handovers (order_id, as_of, sale_digest, buyer_digest) VALUES ($1, $2, $3, $4)
	ON CONFLICT (order_id) DO UPDATE SET as_of = excluded.as_of, sale_digest = excluded.sale_digest, buyer_digest = excluded.buyer_digest`
	sqlDropDetails = `DELETE FROM handover_details WHERE order_id = $1`
	sqlKeepDetails = `INSERT INTO handover_details (order_id, source, noted_at, sale, buyer) VALUES ($1, $2, $3, $4, $5)`
)

// NoteDetails keeps a shop's word on an order, unless a newer one is known. A message without a buyer leaves the known one.
func (tx *Tx) NoteDetails(orderID string, d Details) error {
	h, isNew, err := tx.compareDetails(orderID, d)
	if err != nil {
		return err
	}
	if !isNew { // a change that was made and undone before this word may still arrive
		return tx.sql.Do(sqlDateDetails, orderID, d.At)
	}
	hasOtherBuyer := d.Buyer != "" && d.Buyer != h.buyer
	if hasOtherBuyer && h.version > 0 {
		if err := runs.PrivateDataChanged(runs.In(tx.outboxTx), orderID); err != nil {
			return err
		}
	}
	if d.Buyer != "" {
		h.buyerDigest = digestOf(d.Buyer)
	}
	if _, err := tx.sql.Exec(sqlNoteDetails, orderID, max(d.At, h.asOf), digestOf(d.Sale), h.buyerDigest); err != nil {
		return err
	}
	tx.touch(orderID)
	return outbox.Overwriting(tx.outboxTx, func() error {
		if err := tx.sql.Do(sqlDropDetails, orderID); err != nil {
			return err
		}
		_, err := tx.sql.Exec(sqlKeepDetails, orderID, d.Source, tx.Now(), d.Sale, cmp.Or(d.Buyer, h.buyer))
		return err
	})
}

// DropDetails deletes the personal data that an order's finished tickets needed.
func DropDetails(tx *Tx, orderID string) error {
	return outbox.Overwriting(tx.outboxTx, func() error {
		if _, err := tx.sql.Exec(sqlDropDetails, orderID); err != nil {
			return err
		}
		if err := runs.DropPrivateData(runs.In(tx.outboxTx), orderID); err != nil {
			return err
		}
		return outbox.DropPrivateRequests(tx.outboxTx, orderID)
	})
}
