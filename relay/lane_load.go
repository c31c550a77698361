package relay

import (
	"context"

	"comanda/store"
)

// load reads a job's ticket afresh, and brings the record of its earlier sends up to date.
func (l *lane) load(j *job) error {
	j.effect = l.r.opt.Effects[j.ticket.EffectType]
	j.credential = l.credential()
	var epoch store.Epoch
	err := l.r.opt.DB.ViewDraft(context.Background(), func(tx *store.Tx) (err error) {
		epoch, err = readTicket(tx, j)
		return err
	})
	if err != nil {
		return err
	}
	j.restored = epoch.Number > 0

	if l.remote.repeatable() {
		if !j.outgoing.WentOut {
			return nil
		}
		// A repeat does no harm there. With its unknown sends closed, no age, budget or new address brings it to a person.
		return l.changeAndReload(j, func(tx *store.Tx) error { return tx.CloseUnknown(j.ticket.ID) })
	}
	if j.restored {
		// The original file may have sent the ticket after the backup was made. It then gets a presumed send.
		return l.changeAndReload(j, func(tx *store.Tx) error { return tx.MindGap(j.ticket.ID, l.remote.CanLookup) })
	}
	return nil
}

// changeAndReload changes the ticket and reads it again, in one transaction.
func (l *lane) changeAndReload(j *job, change func(*store.Tx) error) error {
	return l.write(j, func(tx *store.Tx) error {
		if err := change(tx); err != nil {
			return err
		}
		_, err := readTicket(tx, j)
		return err
	})
}

// readTicket fills in j.outgoing and j.takenByShop, and returns the file's epoch.
func readTicket(tx *store.Tx, j *job) (store.Epoch, error) {
	epoch, err := tx.Epoch()
	if err != nil {
		return epoch, err
	}
	j.outgoing, err = tx.Outgoing(j.ticket.ID, j.effect.Kind().LedgerType)
	if err != nil {
		return epoch, err
	}
	j.outgoing.Goods, err = shopOf(tx).Goods(j.ticket)
	if err != nil {
		return epoch, err
	}
	j.takenByShop, err = shopOf(tx).LeftToShop(j.ticket)
	return epoch, err
}
