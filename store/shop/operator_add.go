package shop

import (
	"errors"

	"comanda/store/outbox"
)

// ErrUnpaid is AddTicket's answer to a refund of an unpaid order.
var ErrUnpaid = errors.New("this order was never paid, so no money is refunded for it")

func (h actHooks) BeforeAdd(n outbox.NewTicket) error { return h.tx.mayAddTicket(n) }

func (h actHooks) AfterAdd(n outbox.NewTicket) error {
	h.tx.touch(n.AggregateID)
	return h.tx.followTouched()
}

func (tx *Tx) mayAddTicket(n outbox.NewTicket) error {
	if n.EffectType == outbox.Centre {
		return ErrReport
	}
	if err := tx.RefuseForwarded(n.AggregateID); err != nil {
		return err
	}
	refund := outbox.IsRefund(n.EffectType)
	sold, err := tx.soldAtTill(n.AggregateID)
	if err != nil {
		return err
	}
	if refund && sold {
		return ErrAtTill
	}
	o, decided, err := tx.Order(n.AggregateID)
	if err != nil {
		return err
	}
	if refund && o.Unpaid && o.Deposit == "" {
		return ErrUnpaid
	}
	if refund && decided && tx.sql.IsOptimistic() { // the order's book reads the ticket's id
		return tx.sql.NeedLock()
	}
	return nil
}
