package outbox

import (
	"encoding/json"
	"fmt"

	"comanda/store/db"
	"comanda/store/outbox/form"
)

// A ticket with an open difference goes to review: at the restore if the backup has it, and otherwise in place of its first send.
//
// Most tickets and runs that only the replaced file has have simply gone out. One that is added again before the catch-up is
// repeated under its key, and needs no operator. After the catch-up it would pass for new. So it is recorded as OfSent, which
// becomes a difference only in that case. The record of a step that was rejected becomes one whenever its key comes again. That of a
// run lasts until the run ends: see package runs.

const sqlHasDifferences = `SELECT 1 FROM comanda_differences LIMIT 1`

// HasDifferences reports whether anything is on record, OfSent included. It reads nothing new in a file that never was a copy.
func HasDifferences(tx *Tx) (bool, error) {
	epoch, err := tx.Epoch()
	if err != nil {
		return false, err
	}
	if epoch.Number == 0 {
		return false, nil
	}
	return tx.sql.Find(sqlHasDifferences, nil, new(int64))
}

const (
	// lacksDifference is a condition on a row of outbox.
	lacksDifference = `(SELECT 1 FROM comanda_differences WHERE subject = outbox.idempotency_key LIMIT 1) IS NULL`

	// The id of a difference is a sequence number. $3 says that comanda has derived the key, so the catch-up means nothing for it.
	sqlSentBecomesDifference = `UPDATE /*SQLite*/ OR IGNORE /*PostgreSQL*/ comanda_differences SET kind = item, item = ''
	WHERE subject = $2 AND kind = '` + string(OfSent) + `'
	AND CASE WHEN $3 THEN item = '` + string(OfTicket) + `'
		ELSE (SELECT seq FROM outbox WHERE id = $1) > (SELECT min(caught_up_seq) FROM epochs WHERE caught_up_seq > comanda_differences.id) END
	/*SQLite*/ /*PostgreSQL AND NOT EXISTS (SELECT 1 FROM comanda_differences AS d WHERE d.subject = $2 AND d.kind = comanda_differences.item)*/`

	sqlCloseUnfinished = `DELETE FROM comanda_differences WHERE subject = $1 AND kind = '` + string(OfUnfinished) + `'`

	sqlKnownTicket = `SELECT known FROM comanda_differences WHERE subject = $1 AND kind = '` + string(OfTicket) + `'`
)

// WhyHeld returns the cause for which a claimed ticket must go to review, or the zero value. Only a caller that has found
// HasDifferences need ask.
func WhyHeld(tx *Tx, t Ticket) (Reason, error) {
	if _, err := tx.sql.Exec(sqlSentBecomesDifference, t.ID, t.Key, form.IsDerivedKey(t.Key)); err != nil {
		return Reason{}, err
	}
	if err := tx.sql.Do(sqlCloseUnfinished, t.Key); err != nil {
		return Reason{}, err
	}
	var text string
	isHeld, err := tx.sql.Find(sqlKnownTicket, []any{t.Key}, &text)
	if err != nil {
		return Reason{}, err
	}
	if !isHeld {
		return Reason{}, nil
	}
	var known KnownTicket
	_ = json.Unmarshal([]byte(text), &known) // a damaged record still holds its ticket
	return known.why(), tx.doubtIfSent(t.ID, known)
}

// doubtIfSent keeps a rollback from withdrawing, as unsent, a ticket that the replaced file had sent. A step that had not happened there
// is in no doubt.
func (tx *Tx) doubtIfSent(ticket int64, known KnownTicket) error {
	if known.Rejected {
		return tx.recordLostRejection(ticket, known)
	}
	if known.Unsent {
		return tx.CloseUnknown(ticket)
	}
	if known.Status == StatusDiscarded || known.Status == StatusDead {
		return nil
	}
	isInDoubt, err := tx.HasUnknown(ticket)
	if err != nil {
		return err
	}
	if isInDoubt {
		return nil
	}
	return PresumeSend(tx, ticket)
}

const sqlLostRejection = `UPDATE attempts SET http_status = $2, detail = $3, cause = $4, cause_args = $5
	WHERE id = (SELECT id FROM attempts WHERE ticket_id = $1 ORDER BY ` + db.Sorted + `id DESC LIMIT 1)`

// recordLostRejection adds a closed send with CauseDiffers. If the step is discarded, its run reads the failure there.
func (tx *Tx) recordLostRejection(ticket int64, known KnownTicket) error {
	if err := PresumeSend(tx, ticket); err != nil {
		return err
	}
	why := known.why()
	if err := tx.sql.Do(sqlLostRejection, ticket, known.HTTPStatus, why.Detail, string(why.Cause.Code), string(why.Cause.Args)); err != nil {
		return err
	}
	return tx.CloseUnknown(ticket)
}

func (k KnownTicket) why() Reason {
	const before = "in the file that the restore replaced, this ticket "
	switch {
	case k.Rejected:
		return NewReason(before+"was rejected by its service: discard it, unless it should go out although its run has gone on without it", CauseDiffers, "kind", "rejected")
	case k.Status == StatusDiscarded:
		return NewReason(before+"was discarded: discard it again, unless it should go out after all", CauseDiffers, "kind", "discarded")
	case k.Status == StatusDead:
		return NewReason(before+"had ended as a dead letter: discard it, unless it should go out after all", CauseDiffers, "kind", "dead")
	case k.ByHand:
		return NewReason(before+"was done by an operator's word: resolve it as happened, since a send could make it happen twice", CauseDiffers, "kind", "by_hand")
	case k.Status == StatusDone:
		return NewReason(before+"was done: resolve it as happened, since a send could make it happen twice", CauseDiffers, "kind", "done")
	}
	return NewReason(before+"was sent and had not ended: ask its target whether it happened", CauseDiffers, "kind", "sent")
}

const (
	// A ticket that the backup has as claimed meets WhyHeld once its lease is void.
	sqlTicketsToHold = `SELECT outbox.id, d.known FROM comanda_differences AS d JOIN outbox ON outbox.idempotency_key = d.subject
	WHERE d.kind = '` + string(OfTicket) + `' AND outbox.status || '' IN ('pending', 'review', 'dead') ORDER BY d.id`
	sqlHoldDiffering = `UPDATE /*SQLite*/ OR IGNORE /*PostgreSQL*/ outbox SET status = 'review', processed_at = NULL, ended_seq = $2,
	detail = $3, cause = $4, cause_args = $5 WHERE id = $1 AND status || '' IN ('pending', 'review', 'dead')`
)

// HoldDifferingTickets sends the unfinished tickets with an open difference to review.
func HoldDifferingTickets(tx *Tx) error {
	type differing struct {
		id    int64
		known KnownTicket
	}
	all, err := db.Collect(tx.sql, sqlTicketsToHold, nil, func(scan func(...any) error, d *differing) error {
		var text string
		err := scan(&d.id, &text)
		_ = json.Unmarshal([]byte(text), &d.known) // as in WhyHeld
		return err
	})
	if err != nil {
		return err
	}
	for _, d := range all {
		if err := tx.doubtIfSent(d.id, d.known); err != nil {
			return err
		}
		if _, err := tx.changeTicket(sqlHoldDiffering, d.id, d.known.why()); err != nil {
			return fmt.Errorf("hold ticket %d: %w", d.id, err)
		}
		if err := tx.hooks.Changed(d.id); err != nil {
			return err
		}
	}
	return nil
}

const sqlCloseOfTicket = `DELETE FROM comanda_differences WHERE subject = $1
	AND (kind = '` + string(OfTicket) + `' OR kind = '` + string(OfSent) + `' AND item = '` + string(OfTicket) + `')
	AND (NOT $2 OR NOT ` + wasRejected + `)`

// wasRejected is KnownTicket.Rejected for a row of comanda_differences.
const wasRejected = `(json_extract(known, '$.rejected') IS NOT NULL)`

// CloseDifferenceOf goes with an operator's act on a ticket. A retry releases only a ticket that has shown its difference. That a
// rejected step has not happened is no news, and does not say whether it should go out.
func CloseDifferenceOf(tx *Tx, was Ticket, act ActionCode) error {
	if act == LogRetried && was.Cause.Code != CauseDiffers {
		return nil
	}
	return tx.sql.Do(sqlCloseOfTicket, was.Key, act == LogDidNotHappen)
}

const sqlDropArrivedSent = `DELETE FROM comanda_differences WHERE kind = '` + string(OfSent) + `' AND item = '` + string(OfTicket) + `'
	AND NOT ` + wasRejected + ` AND (SELECT seq FROM outbox WHERE idempotency_key = subject) <= coalesce((SELECT min(caught_up_seq) FROM epochs
		WHERE caught_up_seq > comanda_differences.id), 0)`

// dropArrivedSent follows a catch-up. The tickets that were added again in time need their records no more.
func (tx *Tx) dropArrivedSent() error { return tx.sql.Do(sqlDropArrivedSent) }
