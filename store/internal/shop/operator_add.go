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
	if err = tx.sql.NoDraft(); err == nil {
		added, err = tx.PutTicket(&t, n, who)
	}
	return t, added, err
}

// PutTicket is AddTicket for a draft, which fills a new ticket in only after its commit.
func (tx *Tx) PutTicket(t *outbox.Ticket, n outbox.NewTicket, who string) (added bool, err error) {
	var found bool
	if *t, found, err = outbox.TicketByKey(tx.outboxTx, n.Key); err != nil || found {
		return false, err
	}
	if n.EffectType == outbox.Centre {
		return false, ErrReport
	}
	if err := cmp.Or(outbox.CheckEffectName(n.EffectType), tx.refuseForwarded(n.OrderID)); err != nil {
		return false, err
	}
	if sold, err := tx.soldAtTill(n.OrderID); err != nil || (sold && outbox.IsRefund(n.EffectType)) {
		return false, cmp.Or(err, ErrAtTill)
	}
	o, decided, err := tx.Order(n.OrderID)
	if err != nil || (o.Unpaid && o.Deposit == "" && outbox.IsRefund(n.EffectType)) {
		return false, cmp.Or(err, ErrUnpaid)
	}
	if decided && outbox.IsRefund(n.EffectType) && tx.sql.Drafted() { // the order's book reads the ticket's id
		return false, tx.sql.NoDraft()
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
