package shop

import (
	"time"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// ListPage is one page of a target's list of refunds, as its settings read it.
type ListPage struct {
	Rows    []book.Report   // one refund each, with the names of its payment if it has any
	Next    []string        // further pages
	Leads   bool            // it is no part of the list, and only says where that is
	Miss    outbox.Evidence // NotYet or NotSent if the page says that the target can't answer now
	Refused ReadCause       // ReadDenied or ReadNoList if the page says so
}

// Listing is the outcome of reading a target's list of a payment's refunds. It was read whole unless one of Outage,
// Unusable and Refused is set.
type Listing struct {
	Rows     []book.Report // as in ListPage
	Outage   *outbox.Reply // the target did not answer; its evidence is NotSent or NotYet
	Unusable string        // why rows may be missing although it did; without secrets
	Refused  ReadCause     // ReadDenied or ReadNoList if that answer was clear, so that another try would not help
	Status   int           // of the last answer; 0 if nothing was asked
	Cause    outbox.Cause  // of Unusable; the zero value if that is the words of the target or of its settings
	Dates    outbox.ResponseDates

	caused string // the Unusable that Saying has given with Cause
}

// Understood reports whether no row can be missing for a fault of the list. Another program's client sets or clears Unusable alone.
func (l Listing) Understood() bool { return l.Unusable == "" }

// Reason is Unusable with its cause.
func (l Listing) Reason() outbox.Reason {
	said := outbox.UnlessRewritten(outbox.Reason{Detail: l.Unusable, Cause: l.Cause}, l.caused)
	return outbox.Reply{}.Saying(said).Reason()
}

// Saying returns the listing with another Unusable and cause.
func (l Listing) Saying(why outbox.Reason) Listing {
	l.Unusable = why.Detail
	l.Cause = why.Cause
	l.caused = outbox.Caused(why)
	return l
}

// garbledFor is how long a list that can't be understood is tried before a person is asked.
const garbledFor = time.Hour

// Garbled is what is known of a refund whose list could not be understood. The zero value says that it has no such list.
type Garbled struct {
	Known  bool
	For    time.Duration // since the first such answer
	Waived bool          // a person has confirmed that it goes without looking
}

// Overdue reports whether it is time to ask a person.
func (g Garbled) Overdue() bool { return g.For >= garbledFor }

const (
	sqlGarbled     = `SELECT ticket_id, since, state = 'waived' FROM garbled_lists WHERE ticket_id IN (SELECT value FROM json_each($1)) ORDER BY ticket_id`
	sqlNoteGarbled = `INSERT INTO garbled_lists (ticket_id, since, state) VALUES ($1, $2, 'tried') ON CONFLICT (ticket_id) DO NOTHING`
	sqlEndGarbled  = `DELETE FROM garbled_lists WHERE ticket_id = $1`
	sqlAskOfList   = `UPDATE garbled_lists SET state = 'asked' WHERE ticket_id = $1`
	sqlWaiveList   = `UPDATE garbled_lists SET state = 'waived' WHERE ticket_id = $1 AND state = 'asked'`
)

// Garbled reads how a refund's list stands. A clock that was set may bring the question early, and never sends a refund.
func (tx *Tx) Garbled(ticket int64) (g Garbled, err error) {
	batch := tx.preloading()
	return takeRow(&batch.garbled, ticket, batch.tickets, tx.readGarbled)
}

func (tx *Tx) readGarbled(tickets []int64) (map[int64]Garbled, error) {
	all := map[int64]Garbled{}
	err := tx.sql.Each(sqlGarbled, []any{db.IDList(tickets)}, func(scan func(...any) error) error {
		var ticket, since int64
		g := Garbled{Known: true}
		err := scan(&ticket, &since, &g.Waived)
		g.For = time.Duration(outbox.Since(tx.outboxTx, since)) * time.Millisecond
		all[ticket] = g
		return err
	})
	return all, err
}

// NoteGarbled notes that a refund's list could not be understood. The hour counts from the first such note.
func (tx *Tx) NoteGarbled(ticket int64) error {
	return tx.sql.Do(sqlNoteGarbled, ticket, tx.Now())
}

// EndGarbled forgets that, and a person's word on it, since the gateway has given a clear answer.
func (tx *Tx) EndGarbled(ticket int64) error { return tx.sql.Do(sqlEndGarbled, ticket) }

// AskOfListFor parks a claimed refund with the question whether to send it without looking. false means that the claim was lost.
func (tx *Tx) AskOfListFor(token string, ticket int64, why outbox.Reason) (bool, error) {
	mayHaveGoneOut, err := tx.HasUnknown(ticket)
	if err != nil {
		return false, err
	}
	if mayHaveGoneOut { // a person must settle that doubt first
		why.Cause.Code = outbox.CauseUnknown
	}
	ours, err := tx.ParkFor(token, ticket, why)
	if err != nil {
		return false, err
	}
	if !ours {
		return false, nil
	}
	return true, tx.sql.Do(sqlAskOfList, ticket)
}

// retryGarbled applies a person's retry. Only the confirmation of a ticket that was parked with the question waives the
// list. That holds for the repeats of its send, and not for a new refund after this one was rejected or has failed.
func (tx *Tx) retryGarbled(t outbox.Ticket, confirmed, newKey bool) error {
	if t.Status == outbox.StatusReview && confirmed {
		waived, err := tx.sql.Exec(sqlWaiveList, t.ID)
		if err != nil {
			return err
		}
		if waived > 0 {
			return nil
		}
	}
	if newKey || t.Status == outbox.StatusDead {
		return tx.EndGarbled(t.ID)
	}
	return nil
}
