package relay

import (
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
	"comanda/store/shop"
)

// load reads a job's ticket afresh, and brings the record of its earlier sends up to date.
func (l *lane) load(j *job) error {
	if err := l.viewInSet(l.loads, j, l.readTickets); err != nil {
		return err
	}
	if l.remote.repeatable() {
		if !j.outgoing.WentOut {
			return nil
		}
		// A repeat does no harm there. With its unknown sends closed, no age, budget or new address brings it to a person.
		return l.changeAndReload(j, func(tx *outbox.Tx) error { return tx.CloseUnknown(j.ticket.ID) })
	}
	if j.restored {
		// The original file may have sent the ticket after the backup was made. It then gets a presumed send.
		return l.write(j, func(tx *outbox.Tx) error { return l.mindGap(tx, j) })
	}
	return nil
}

// changeAndReload changes the ticket and reads it again, in one transaction.
func (l *lane) changeAndReload(j *job, change func(*outbox.Tx) error) error {
	return l.write(j, func(tx *outbox.Tx) error {
		if err := change(tx); err != nil {
			return err
		}
		return l.readTickets(tx, []*job{j})
	})
}

// readTickets fills in the fields of jobs that load sets.
func (l *lane) readTickets(tx *outbox.Tx, jobs []*job) error {
	if err := l.noteRestored(tx, jobs); err != nil {
		return err
	}
	all, err := tx.Outgoings(idsOf(jobs))
	if err != nil {
		return err
	}
	return l.eachOfSet(tx, jobs, func(j *job) (err error) {
		outgoing, found := all[j.ticket.ID]
		if !found {
			return outbox.ErrNotFound
		}
		j.effect = l.r.opt.Effects[j.ticket.EffectType]
		j.outgoing = outgoing
		j.outgoing.LedgerType = j.effect.Kind().LedgerType
		if !l.remote.IgnoresGoods {
			j.outgoing.Goods, err = shop.In(tx).Goods(j.ticket)
			if err != nil {
				return err
			}
		}
		if l.remote.Vendor != "" {
			j.outgoing.Article, err = shop.In(tx).ArticleAt(j.ticket, l.remote.Vendor)
			if err != nil {
				return err
			}
		}
		if err := readResultExpression(tx, j); err != nil {
			return err
		}
		if form.IsUndoKey(j.ticket.Key) && !l.remote.inCode() {
			j.outgoing.StepOrderID, err = runs.In(tx).StepOrderID(j.ticket.ID)
			if err != nil {
				return err
			}
		}
		j.takenByShop, err = shop.In(tx).LeftToShop(j.ticket)
		return err
	})
}
