package shop

import "comanda/store/outbox"

// FailedLater is the outcome of the attempt that recordLateFailure adds to a ticket's story.
const FailedLater = outbox.FailedLater

// recordLateFailure records that an effect which the target had accepted or confirmed has failed there. The ticket goes to review
// with its key spent.
func (tx *Tx) recordLateFailure(f outbox.Failure) error {
	if err := tx.endedTicketChanged(f.Ticket); err != nil {
		return err
	}
	if err := tx.revive(sqlPrunedByTicket, f.Ticket); err != nil { // the ticket may have been pruned
		return err
	}
	seq, err := outbox.NoteFailure(tx.outboxTx, f)
	if err != nil {
		return err
	}
	if err := tx.bookFailure(f.Ticket); err != nil {
		return err
	}
	if err := outbox.ReopenFailed(tx.outboxTx, f, seq); err != nil {
		return err
	}
	// The unsent tickets that announce its success are withdrawn, and the rules for a failure run.
	return tx.rulesOnFailedLater(f.Ticket, seq)
}
