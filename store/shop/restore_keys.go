package shop

import (
	"fmt"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
)

// The key of a part refund comes from its id, and ids such as receipt numbers come again after a restore. The gateway knows
// that key already, so it would answer for the lost refund in place of the new one.

// lostRefundOf returns the refund that the replaced file had sent under a ticket's key, if it is of another amount, or nil.
func (tx *Tx) lostRefundOf(orderID, key string, amount money.Amount) (*KnownMovement, error) {
	open, err := tx.orderDifferences(orderID)
	for _, d := range open {
		known, _ := KnownOf[KnownMovement](d) // one that can't be read still holds the order's refunds
		hasKey := known.Teller == book.Comanda && known.Pays == key && known.State != book.Failed
		if hasKey && !sameNumber(known.Amount, amount.String()) {
			return &known, err
		}
	}
	return nil, err
}

// checkLostID refuses a new return whose id is that of a lost refund of another amount.
func (tx *Tx) checkLostID(orderID string, r book.Return) error {
	if !tx.db.mayDiffer.Load() {
		return nil
	}
	lost, err := tx.lostRefundOf(orderID, r.Key, r.Money())
	if lost == nil {
		return err
	}
	return &PartRefusal{Code: "id_taken", Why: fmt.Sprintf("the id %q is that of %s that a restore has lost: take another id", r.ID, lost.text())}
}

// WhyKeyIsSpent says that a refund of another amount had a ticket's key before a restore, or returns the zero value. That refund
// may be a difference still, or may have been entered again or reported since.
func (tx *Tx) WhyKeyIsSpent(t outbox.Ticket) (outbox.Reason, error) {
	epoch, err := tx.Epoch()
	if err != nil {
		return outbox.Reason{}, err
	}
	if epoch.Number == 0 || !outbox.IsRefund(t.EffectType) {
		return outbox.Reason{}, nil
	}
	sum, err := tx.otherAmountUnderKey(t)
	if sum == "" {
		return outbox.Reason{}, err
	}
	detail := "a refund of " + sum + " had this key before the restore: resolve this ticket as not happened, discard it, and give its amount back under another id"
	return outbox.NewReason(detail, outbox.CauseLookup, "kind", "other_amount", "sum", sum), err
}

const sqlWireKey = `SELECT wire_key FROM outbox WHERE id = $1 AND wire_key IS NOT NULL`

// otherAmountUnderKey returns a sum such as "730.00 MXN", or "".
func (tx *Tx) otherAmountUnderKey(t outbox.Ticket) (string, error) {
	b, err := ReadBook(tx, t.AggregateID)
	if NoBook(err) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	r, isReturn := b.Return(t.Key)
	if !isReturn {
		return "", nil
	}
	var wireKey string
	hasWireKey, err := tx.sql.Find(sqlWireKey, []any{t.ID}, &wireKey)
	if err != nil {
		return "", err
	}
	for _, m := range b.Rows.Movements {
		isAtGateway := m.Teller == book.Gateway && m.Kind == book.Refunded && m.State != book.Failed
		hasOtherAmount := m.Amount != "" && !sameNumber(m.Amount, r.Money().String())
		if isAtGateway && hasWireKey && m.Key == wireKey && hasOtherAmount {
			return m.Amount + " " + m.Currency, nil
		}
	}
	lost, err := tx.lostRefundOf(t.AggregateID, t.Key, r.Money())
	if lost == nil {
		return "", err
	}
	return lost.Amount + " " + lost.Currency, err
}
