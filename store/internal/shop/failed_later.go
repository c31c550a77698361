package shop

import "comanda/store/internal/outbox"

// FailedLater is the outcome of the attempt that failLater adds to a ticket's story.
const FailedLater = outbox.FailedLater

// failLater records that an effect which the target had accepted or confirmed has failed there. The ticket goes to review
// with its key spent.
func (tx *Tx) failLater(f outbox.Failure) error {
	if err := tx.endedTicketChanged(f.Ticket); err != nil {
		return err
	}
	if err := tx.revive(sqlPrunedByTicket, f.Ticket); err != nil {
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
	return tx.rulesOnFailedLater(f.Ticket, seq)
}
