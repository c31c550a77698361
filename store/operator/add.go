package operator

import "comanda/store/outbox"

// AddTicket puts an operator's ticket on the rail unless its key is taken, and returns the ticket that has the key.
// Of a ticket that was pruned, that is no more than its remains: see [outbox.PrunedByKey].
func (tx *Tx) AddTicket(n outbox.NewTicket, who string) (t outbox.Ticket, added bool, err error) {
	if err := tx.sql.NeedLock(); err != nil {
		return t, false, err
	}
	added, err = tx.PutTicket(&t, n, who)
	return t, added, err
}

// PutTicket is AddTicket for an optimistic transaction, which fills a new ticket in only after its commit.
func (tx *Tx) PutTicket(t *outbox.Ticket, n outbox.NewTicket, who string) (added bool, err error) {
	var found bool
	*t, found, err = outbox.KeyTakenBy(tx.outbox, n.Key)
	if err != nil {
		return false, err
	}
	if found {
		return false, nil
	}
	if err := outbox.CheckEffectName(n.EffectType); err != nil {
		return false, err
	}
	if err := tx.hooks.BeforeAdd(n); err != nil {
		return false, err
	}
	if _, err = tx.outbox.InsertTickets(n); err != nil {
		return false, err
	}
	if err := tx.hooks.AfterAdd(n); err != nil {
		return false, err
	}
	if err := outbox.LogOnKey(tx.outbox, who, "ticket added", n.Key); err != nil {
		return false, err
	}
	return true, outbox.TicketLater(tx.outbox, t, n.Key)
}

// LogSender notes who has added the ticket with a key, as AddTicket does.
func (tx *Tx) LogSender(key, who string) error {
	return outbox.LogOnKey(tx.outbox, who, "ticket added", key)
}

// KeyHolder returns the ticket that has a key, if there is one. Of a pruned ticket, that is no more than its remains.
func (tx *Tx) KeyHolder(key string) (t outbox.Ticket, found bool, err error) {
	return outbox.KeyTakenBy(tx.outbox, key)
}

// AddInTurn inserts a ticket that waits for some earlier ones.
func AddInTurn(tx *outbox.Tx, t outbox.NewTicket, earlier []int64) error {
	key, added, err := outbox.InsertShopTicket(tx, t)
	if err != nil {
		return err
	}
	if !added || len(earlier) == 0 {
		return nil
	}
	return outbox.ComesAfter(tx, key, earlier)
}
