package shop

import "comanda/store/internal/outbox"

// Settling ends a ticket that needs a person without sending it. Either its effect was brought about by hand, and the
// ledger then guards its key, or it is given up.

// The actions in the operator log that other rules look for.
const (
	actionByHand        = "ticket resolved: done by hand"
	actionPaidOtherwise = "ticket resolved: paid another way"
	actionDiscarded     = "ticket discarded"
	actionRetried       = "ticket retried"
)

// againstSettle refuses a ticket that the target may yet carry out: paid by hand, or given up and refunded anew, it would
// happen twice.
func (s ticketFacts) againstSettle(a TicketAct) Objection {
	switch {
	case s.inLedger:
		return s.happened()
	case s.ticket.Status == outbox.StatusPending:
		return onItsWay
	case s.unknown || s.ticket.AcceptedAt != nil:
		return resolveFirst
	case a.Happened && s.takenBack():
		return beingTakenBack
	}
	return ""
}

// lastAct returns the newest line of the operator log about a ticket, or an empty one.
func (tx *Tx) lastAct(ticket int64) (outbox.OperatorAct, error) {
	all, err := outbox.OperatorActs(tx.outboxTx, "ticket ", outbox.TicketSubject(ticket))
	if len(all) == 0 {
		return outbox.OperatorAct{}, err
	}
	return all[len(all)-1], err
}

const paidBothWays = "this refund was paid by hand, and the gateway has made it after all: look there whether it went out twice"

// hearOfSettled applies a gateway's late news to a refund that was paid by hand. A failure leaves it paid.
func (tx *Tx) hearOfSettled(ticket int64, n News) error {
	if n.Outcome == outbox.Failed || n.Outcome == outbox.Accepted {
		return nil
	}
	if err := tx.endedTicketChanged(ticket); err != nil {
		return err
	}
	seq, err := NoteNews(tx, ticket, string(outbox.Doubtful), n)
	if err == nil {
		_, err = tx.sql.Exec(sqlReopen, ticket, paidBothWays, seq)
	}
	return err
}
