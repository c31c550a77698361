package outbox

import (
	"fmt"
	"slices"
	"strconv"

	"comanda/store/db"
)

// The tickets of a claim, by outbox_processing alone.
const sqlOfClaim = `SELECT id FROM outbox WHERE status = 'processing' AND claim_token = $1`

const sqlWasRenewed = sqlOfClaim + ` AND claimed_at > $2 LIMIT 1`

// Free makes the tickets of a void lease pending again. A ticket that was begun when its holder died
// is charged with the crash; the others are not.
func Free(tx *Tx, v VoidLease) (freed, parked int, err error) {
	if v.renewedAt != 0 { // the renewal may have been waiting for the write lock too
		wasRenewed, err := tx.sql.Find(sqlWasRenewed, []any{v.Token, v.renewedAt}, new(int64))
		if err != nil {
			return 0, 0, err
		}
		if wasRenewed {
			return 0, 0, nil
		}
	}
	ids, err := db.Collect(tx.sql, sqlOfClaim, []any{v.Token}, db.ScanID)
	if err != nil {
		return 0, 0, err
	}
	err = tx.forTickets(tx.unskipped(ids), v.Token, func(some []int64) error {
		return tx.sql.ForAll(len(some), func(i int) error {
			inReview, err := tx.freeOrPark(some[i], v)
			freed++
			if inReview {
				parked++
			}
			return err
		})
	})
	if err != nil {
		return freed, parked, err
	}
	if v.Dead {
		return freed, parked, tx.forgetRelay(v.Holder)
	}
	return freed, parked, nil
}

func (tx *Tx) freeOrPark(id int64, v VoidLease) (parked bool, err error) {
	parked, err = tx.parkImpossible(id)
	if err != nil {
		return parked, err
	}
	if !parked && slices.Contains(v.Begun, id) {
		parked, err = tx.chargeCrash(id, v.Token)
		if err != nil {
			return parked, err
		}
	}
	if parked {
		return true, nil
	}
	return false, tx.freeTicket(id, v)
}

// Charges a crash to a ticket that a dead holder had begun, while its void claim still stands.
const sqlCharge = `UPDATE outbox SET crashes = min(crashes, 9223372036854775000) + 1 WHERE id = $1 AND status = 'processing' AND claim_token = $2`

// Sends a ticket that has crashed the process too often to review.
const sqlParkCrashing = `UPDATE outbox SET status = 'review', claim_token = NULL, lease_holder = NULL, lease_ms = NULL, ended_seq = $4, detail = $5, cause = $6, cause_args = $7
	WHERE id = $1 AND status = 'processing' AND claim_token = $2 AND crashes >= $3`

func (tx *Tx) chargeCrash(id int64, token string) (parked bool, err error) {
	charged, err := tx.sql.Exec(sqlCharge, id, token)
	if err != nil {
		return false, err
	}
	if charged == 0 {
		return false, nil
	}
	died := NewReason("the process died while it carried this ticket out", CauseNoted, "kind", "crashed")
	if err := tx.noteAttempt(id, token, "crashed", died); err != nil {
		return false, err
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return false, err
	}
	detail := fmt.Sprintf("crashes the process: it died %d times while carrying this ticket out", reviewAfter)
	why := NewReason(detail, CauseCrashes, "times", strconv.Itoa(reviewAfter))
	n, err := tx.sql.Exec(sqlParkCrashing, why.after(id, token, reviewAfter, seq)...)
	return n > 0, err
}

// Adds an 'interrupted' attempt to a ticket that has no attempt under its void claim, for the ticket's story.
const sqlNoteInterrupted = `INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, detail, seq, ended_seq)
	SELECT id, claim_token, claimed_at, $3, 'interrupted', $4, $5, $5 FROM outbox
	WHERE id = $1 AND claim_token = $2 AND claimed_at IS NOT NULL
	AND NOT EXISTS (SELECT 1 FROM attempts AS a WHERE a.ticket_id = $1 AND a.claim_token = $2)`

// Frees a ticket of a void claim. Its former holder then finds another token, or none, and changes nothing.
const sqlFree = `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL, lease_ms = NULL, ` + tellsItsRun + `
	WHERE id = $1 AND status = 'processing' AND claim_token = $2`

func (tx *Tx) freeTicket(id int64, v VoidLease) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	why := "its relay did not settle it within the lease"
	if v.Dead {
		why = "its relay died before it was settled"
	}
	if _, err := tx.sql.Exec(sqlNoteInterrupted, id, v.Token, tx.now, why, seq); err != nil {
		return err
	}
	tx.wake = true
	return tx.change(1, sqlFree, id, v.Token)
}
