package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/store/outbox"
)

// hooks are all that follows for a shop when the outbox changes a ticket. [outbox.Hooks] says when each is called.
type hooks struct{ tx *Tx }

func (db *DB) newHooks(tx *outbox.Tx) outbox.Hooks {
	return hooks{&Tx{outboxTx: tx, sql: outbox.SQL(tx), db: db}}
}

func (h hooks) BeforeInsert(tickets []outbox.NewTicket) error {
	var orderIDs []string
	for _, t := range tickets {
		orderIDs = append(orderIDs, t.AggregateID)
	}
	return h.tx.ordersChanged(slices.Compact(orderIDs))
}

func (h hooks) Inserted(tickets []outbox.NewTicket, firstSeq int64) error {
	if err := h.tx.touchShopLines(tickets); err != nil {
		return err
	}
	return h.tx.rulesOnDecided(tickets, firstSeq)
}

func (h hooks) Accepted(ticket int64) error { return h.tx.bookTickets(book.Pending, ticket) }

func (h hooks) Changed(ticket int64) error { return h.tx.touchTicket(ticket) }

func (h hooks) BeforeDone() error { return h.tx.noteMinute() }

func (h hooks) Done(tickets []int64, ledgerType string) error {
	if ledgerType == outbox.Record {
		return h.tx.recordsDone(tickets...)
	}
	if outbox.TargetOf(ledgerType) == outbox.LedgerRefund {
		if err := h.tx.bookTickets(book.Done, tickets...); err != nil {
			return err
		}
	}
	if err := h.tx.applyRules(stageDone, tickets...); err != nil {
		return err
	}
	return h.tx.linesDone(tickets)
}

func (h hooks) DoneTooLate(ticket int64) error {
	if err := h.tx.endedTicketChanged(ticket); err != nil {
		return err
	}
	if err := h.tx.bookTickets(book.Done, ticket); err != nil {
		return err
	}
	if err := h.tx.recordsDone(ticket); err != nil {
		return err
	}
	return h.tx.applyRules(stageDone, ticket)
}

func (h hooks) Failed(ticket int64) error {
	if err := h.tx.bookFailure(ticket); err != nil {
		return err
	}
	return h.tx.rulesOnFailed(ticket)
}

func (h hooks) MarkedDead(ticket int64, orderID string) error {
	if err := h.tx.touchTicket(ticket); err != nil { // another refund may have waited for this one's answer
		return err
	}
	if err := h.tx.rulesOnFailed(ticket); err != nil {
		return err
	}
	return h.tx.lineEnded(orderID)
}

func (h hooks) ClockSet(step int64, boot string) error {
	if err := h.tx.stepRechecks(step); err != nil {
		return err
	}
	return h.tx.stepSources(step, boot)
}

// EpochBegins has the refunds that awaited the end of an earlier epoch looked up anew, and the sources' lists read.
func (h hooks) EpochBegins() error {
	if err := h.tx.makeListsDue(); err != nil {
		return err
	}
	return h.tx.lookUpAnew()
}

func (h hooks) BeforeCommit() error { return h.tx.followTouched() }
