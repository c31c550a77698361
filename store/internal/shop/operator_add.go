package shop

import (
	"cmp"
	"errors"

	"comanda/store/internal/outbox"
)

// ErrUnpaid is AddTicket's answer to a refund of an unpaid order.
var ErrUnpaid = errors.New("this order was never paid, so no money is refunded for it")

// AddTicket puts an operator's ticket on the rail unless its key is taken, and returns the ticket that has the key.
func (tx *Tx) AddTicket(n outbox.NewTicket, who string) (t outbox.Ticket, added bool, err error) {
	t, found, err := outbox.TicketByKey(tx.outboxTx, n.Key)
	if err != nil || found {
		return t, false, err
	}
	if n.EffectType == outbox.Centre {
		return t, false, ErrReport
	}
	if err := cmp.Or(outbox.CheckEffectName(n.EffectType), tx.refuseForwarded(n.OrderID)); err != nil {
		return t, false, err
	}
	if sold, err := tx.soldAtTill(n.OrderID); err != nil || sold && outbox.IsRefund(n.EffectType) {
		return t, false, cmp.Or(err, ErrAtTill)
	}
	if o, _, err := tx.Order(n.OrderID); err != nil || o.Unpaid && o.Deposit == "" && outbox.IsRefund(n.EffectType) {
		return t, false, cmp.Or(err, ErrUnpaid)
	}
	if _, err = tx.InsertTickets(n); err != nil {
		return t, false, err
	}
	tx.touch(n.OrderID)
	if err := tx.followTouched(); err != nil {
		return t, false, err
	}
	if t, _, err = outbox.TicketByKey(tx.outboxTx, n.Key); err != nil {
		return t, false, err
	}
	return t, true, tx.Log(who, "ticket added", outbox.TicketSubject(t.ID), n.Key)
}
