package postgres

import (
	"cmp"
	"context"
	"slices"
)

// These notes stand in for those of a relay's lock file. Without them a crash would be charged to its whole claim, and
// five kills in a row would send a healthy ticket to review.
const (
	sqlNoteBegun = `INSERT INTO begun_tickets (ticket_id, holder) VALUES ($1, $2) ON CONFLICT (ticket_id) DO UPDATE SET holder = excluded.holder`
	sqlNoteEnded = `DELETE FROM begun_tickets WHERE ticket_id = $1 AND holder = $2`
	sqlBegunBy   = `SELECT ticket_id FROM begun_tickets WHERE holder = $1 AND ticket_id > 0 ORDER BY ticket_id`
	sqlTakeMarks = `DELETE FROM begun_tickets WHERE ticket_id < 0 RETURNING -ticket_id`
)

// NoteBegun notes that a holder runs the code of a ticket's effect, until end is called. It needs no write lock and no sync.
func (s *Server) NoteBegun(holder string, ticket int64) (end func(), err error) {
	write := func(text string) error {
		n := &note{Statement: Statement{text, []any{ticket, holder}}}
		s.notes.Do(n, s.writeNotes)
		return n.err
	}
	return func() { _ = write(sqlNoteEnded) }, write(sqlNoteBegun) // a stale note costs the ticket one charge at most
}

type note struct {
	Statement
	err error
}

// writeNotes goes by ticket, so that two processes can't wait for each other's rows.
func (s *Server) writeNotes(notes []*note) {
	slices.SortStableFunc(notes, func(a, b *note) int { return cmp.Compare(a.Args[0].(int64), b.Args[0].(int64)) })
	var all []Statement
	for _, n := range notes {
		all = append(all, n.Statement)
	}
	_, err := s.aside.first(context.Background(), all...)
	for _, n := range notes {
		n.err = err
	}
}

// BegunBy returns the tickets that a holder has begun and not ended, or none if that can't be read.
func (s *Server) BegunBy(holder string) (tickets []int64) {
	r, _ := s.aside.one(context.Background(), sqlBegunBy, holder)
	for _, row := range r.rows {
		tickets = append(tickets, row[0].(int64))
	}
	return tickets
}

// TakeMarks removes the notes with a negative number, which name no ticket, and returns them without their sign.
func (s *Server) TakeMarks(ctx context.Context) (marks []int64) {
	r, _ := s.aside.one(ctx, sqlTakeMarks)
	for _, row := range r.rows {
		marks = append(marks, row[0].(int64))
	}
	return marks
}
