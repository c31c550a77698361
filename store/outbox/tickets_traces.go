package outbox

import (
	"strings"

	"comanda/store/db"
)

// TicketTrace tells when a ticket was last touched, in the sequence over all tables. It is small whatever the ticket holds.
type TicketTrace struct {
	ID        int64
	Status    string
	Scheduled bool  // as Ticket.Scheduled
	Claimed   int64 // by a relay
	Changed   int64 // it was added, ended or parked, or a person acted on it
}

// By operator_log_subject.
const traceColumns = `id, status, created_at, due_at, not_before, claimed_seq, seq, ended_seq,
	(SELECT coalesce(max(l.seq), 0) FROM operator_log AS l WHERE l.subject = 'ticket ' || CAST(outbox.id AS TEXT))`

// TicketTraces lists the traces of the tickets that Tickets would list.
func (tx *Tx) TicketTraces(f TicketFilter) ([]TicketTrace, error) {
	if f.Status != "" && !IsStatus(f.Status) {
		return nil, nil
	}
	text, args := f.query(tx.now)
	return db.Collect(tx.sql, strings.Replace(text, TicketColumns, traceColumns, 1), args, scanTrace)
}

func scanTrace(scan func(...any) error, trace *TicketTrace) error {
	var t Ticket
	var acted int64
	err := scan(&t.ID, &t.Status, &t.CreatedAt, &t.DueAt, &t.NotBefore, &t.ClaimedSeq, &t.Seq, &t.EndedSeq, &acted)
	t.DueAt = t.ownDue()
	*trace = TicketTrace{ID: t.ID, Status: t.Status, Scheduled: t.Scheduled(), Claimed: t.ClaimedSeq, Changed: max(t.Seq, t.EndedSeq, acted)}
	return err
}
