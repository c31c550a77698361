package outbox

import (
	"context"
	"slices"
	"strconv"
	"time"

	"comanda/store/internal/engine"
)

// An application is often deployed before the comanda that knows its new effect. The tickets that it adds meanwhile go to
// review as being of an unknown type, and are released once a relay has the effect.

const (
	// releaseWithin is the age from which such a ticket stays with a person: a welcome mail is unwanted a week later.
	releaseWithin = 24 * time.Hour
	// clockSkew is how far the clock may be behind the newest attempt and still tell an age.
	clockSkew = time.Minute
	// releasePage is how many tickets in review one transaction reads or releases.
	releasePage = 200
)

// inReview is what decides whether a ticket in review is released.
type inReview struct {
	id, createdAt, notBefore int64
	cause                    Cause
}

const inReviewColumns = `id, created_at, not_before, cause, cause_args`

func scanInReview(scan func(...any) error, t *inReview) error {
	return scan(&t.id, &t.createdAt, &t.notBefore, (*string)(&t.cause.Code), (*string)(&t.cause.Args))
}

// isReleasable counts a scheduled ticket's age from its time. One that was added more than a day ahead of the clock has no
// known age.
func (t inReview) isReleasable(now int64) bool {
	wasUnknown := t.cause.Code == CauseEffectFailed && t.cause.Args.Get("kind") == "unknown_type"
	day := releaseWithin.Milliseconds()
	isYoung := max(t.createdAt, t.notBefore) > now-day
	return wasUnknown && isYoung && t.createdAt < now+day
}

const sqlTypesInReview = `SELECT effect_type FROM ticket_counts WHERE status = 'review' AND n > 0 ORDER BY effect_type`

// ReleaseUnknownTypes makes the tickets pending again that went to review because their type was unknown, if it is among
// the known ones and they are less than a day old. It returns their number. A released ticket keeps its time, its place in
// line and its doubts, so a relay treats it as any other.
func (db *DB) ReleaseUnknownTypes(ctx context.Context, known []string) (released int, err error) {
	var types []string
	err = db.View(ctx, func(tx *Tx) (err error) {
		types, err = engine.Collect(tx.sql, sqlTypesInReview, nil, engine.ScanText)
		return err
	})
	if err != nil {
		return 0, err
	}
	for _, effectType := range types {
		if !IsOwnEffect(effectType) || !slices.Contains(known, effectType) {
			continue
		}
		n, err := db.releaseType(ctx, effectType)
		released += n
		if err != nil {
			return released, err
		}
	}
	return released, nil
}

// By outbox_aside.
const sqlReviewPage = `SELECT ` + inReviewColumns + ` FROM outbox WHERE status = 'review' AND effect_type = $1 AND id > $2` + AndAside + `
	ORDER BY id LIMIT $3`

// releaseType goes through a type's tickets in review, oldest first. It takes the write lock only where it has found work.
func (db *DB) releaseType(ctx context.Context, effectType string) (released int, err error) {
	var after int64
	for {
		var page []inReview
		var ids []int64
		err := db.View(ctx, func(tx *Tx) (err error) {
			page, err = engine.Collect(tx.sql, sqlReviewPage, []any{effectType, after, releasePage}, scanInReview)
			ids = nil
			for _, t := range page {
				if t.isReleasable(tx.now) {
					ids = append(ids, t.id)
				}
			}
			return err
		})
		if err != nil {
			return released, err
		}
		if len(ids) > 0 {
			var n int
			err := db.Update(ctx, func(tx *Tx) (err error) {
				n, err = tx.releaseUnknown(ids)
				return err
			})
			if err != nil {
				return released, err
			}
			released += n
		}
		if len(page) < releasePage {
			return released, nil
		}
		after = page[len(page)-1].id
	}
}

const (
	sqlNewestAttemptAt = `SELECT begun_at FROM attempts ORDER BY id DESC LIMIT 1`
	sqlStillInReview   = `SELECT ` + inReviewColumns + ` FROM outbox WHERE id IN (SELECT value FROM json_each($1)) AND status || '' = 'review' ORDER BY id`
)

// releaseUnknown reads the tickets again, since a person or another relay may have been faster.
func (tx *Tx) releaseUnknown(ids []int64) (released int, err error) {
	var newestAt int64
	if _, err := tx.sql.Find(sqlNewestAttemptAt, nil, &newestAt); err != nil {
		return 0, err
	}
	clockIsBehind := tx.now+clockSkew.Milliseconds() < newestAt
	if clockIsBehind { // old tickets would look young
		return 0, nil
	}
	tickets, err := engine.Collect(tx.sql, sqlStillInReview, []any{engine.IDList(ids)}, scanInReview)
	if err != nil {
		return 0, err
	}
	for _, t := range tickets {
		if !t.isReleasable(tx.now) {
			continue
		}
		last, err := LastOnTicket(tx, t.id)
		if err != nil {
			return 0, err
		}
		if last.Code == LogUndone { // an undo sends nothing, also not later
			continue
		}
		if err := tx.releaseOne(t.id); err != nil {
			return 0, err
		}
		released++
	}
	return released, nil
}

const (
	// The ticket that it waits for, and the token of the claim that has parked it. The note of its release shares that token,
	// so that it is not numbered as another attempt.
	sqlBeforeRelease = `SELECT coalesce((SELECT max(after_id) FROM turns WHERE ticket_id = $1), 0),
	coalesce((SELECT claim_token FROM attempts WHERE ticket_id = $1 AND kind = 'claim' ORDER BY ` + engine.Sorted + `id DESC LIMIT 1), 'release')`
	sqlReleaseUnknown = `UPDATE outbox SET status = 'pending', failures = 0, ended_seq = $2, detail = $3, cause = $4, cause_args = $5
	WHERE id = $1 AND status = 'review'`
)

func (tx *Tx) releaseOne(id int64) error {
	var waitsFor int64
	var token string
	if _, err := tx.sql.Find(sqlBeforeRelease, []any{id}, &waitsFor, &token); err != nil {
		return err
	}
	note := NewWhy("its effect has been set up, and the ticket is less than a day old, so it goes out", CauseNoted, "kind", "set_up")
	if err := tx.noteAttempt(id, token, "released", note); err != nil {
		return err
	}
	var why Why
	if waitsFor != 0 { // as the trigger turns_hold words it for a pending ticket
		other := strconv.FormatInt(waitsFor, 10)
		why = NewWhy("it goes out after ticket "+other, CauseAfterTicket, "ticket", other)
	}
	tx.wake = true
	_, err := tx.changeTicket(sqlReleaseUnknown, id, why)
	return err
}
