package shop

import (
	"errors"

	"comanda/store/internal/outbox"
)

// ErrUnpaid is AddTicket's answer to a refund of an unpaid order.
var ErrUnpaid = errors.New("this order was never paid, so no money is refunded for it")

// AddTicket puts an operator's ticket on the rail unless its key is taken, and returns the ticket that has the key.
// Of a ticket that was pruned, that is no more than its remains: see [outbox.PrunedByKey].
func (tx *Tx) AddTicket(n outbox.NewTicket, who string) (t outbox.Ticket, added bool, err error) {
	if err := tx.sql.NoDraft(); err != nil {
		return t, false, err
	}
	added, err = tx.PutTicket(&t, n, who)
	return t, added, err
}

// PutTicket is AddTicket for a draft, which fills a new ticket in only after its commit.
func (tx *Tx) PutTicket(t *outbox.Ticket, n outbox.NewTicket, who string) (added bool, err error) {
	var found bool
	*t, found, err = outbox.KeyTakenBy(tx.outboxTx, n.Key)
	if err != nil {
		return false, err
	}
	if found {
		return false, nil
	}
	if err := tx.mayAddTicket(n); err != nil {
		return false, err
	}
	if _, err = tx.InsertTickets(n); err != nil {
		return false, err
	}
	tx.touch(n.OrderID)
	if err := tx.followTouched(); err != nil {
		return false, err
	}
	if err := outbox.LogOnKey(tx.outboxTx, who, "ticket added", n.Key); err != nil {
		return false, err
	}
	return true, outbox.TicketLater(tx.outboxTx, t, n.Key)
}

func (tx *Tx) mayAddTicket(n outbox.NewTicket) error {
	if n.EffectType == outbox.Centre {
		return ErrReport
	}
	if err := outbox.CheckEffectName(n.EffectType); err != nil {
		return err
	}
	if err := tx.refuseForwarded(n.OrderID); err != nil {
		return err
	}
	refund := outbox.IsRefund(n.EffectType)
	sold, err := tx.soldAtTill(n.OrderID)
	if err != nil {
		return err
	}
	if refund && sold {
		return ErrAtTill
	}
	o, decided, err := tx.Order(n.OrderID)
	if err != nil {
		return err
	}
	if refund && o.Unpaid && o.Deposit == "" {
		return ErrUnpaid
	}
	if refund && decided && tx.sql.Drafted() { // the order's book reads the ticket's id
		return tx.sql.NoDraft()
	}
	return nil
}
